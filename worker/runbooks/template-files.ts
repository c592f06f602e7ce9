import { realpathSync, statSync } from 'node:fs'
import { dirname, isAbsolute, join, normalize, sep } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import type { TemplateFiles } from '../../dsl/compile/compiler.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** Every start of a run reads the templates of all runbooks. */
const maxFiles = 100

/** Reads the template files that a runbook names. Never throws: the compiler reports each reason where the path is. */
export const readTemplates = (runbook: string, paths: readonly string[]): TemplateFiles =>
  Object.fromEntries(
    paths.map((path, index) => [
      path,
      index < maxFiles
        ? readTemplate(runbook, path)
        : { why: `a runbook can name at most ${maxFiles} templates` },
    ]),
  )

function readTemplate(runbook: string, path: string): TemplateFiles[string] {
  const outside = "Put the file in the runbook's directory or below it"
  if (isAbsolute(path) || path.split(/[/\\]/).includes('..'))
    return { why: `its path is absolute or contains "..". ${outside}` }
  if (/^(?:parts\/)?[^/]*\.ya?ml$/i.test(normalize(path)))
    return { why: 'a YAML file there is read as a runbook. Move it to a subdirectory such as templates/' }
  const file = join(dirname(runbook), path)
  try {
    const stats = statSync(file, { throwIfNoEntry: false })
    if (stats === undefined) return { why: `${file} does not exist. The path is relative to the runbook` }
    // Opening a named pipe would block the worker.
    if (!stats.isFile()) return { why: `${file} is not a regular file` }
    // The runbook can itself be a link, with its templates next to the link or next to its target.
    const homes = [realpathSync(dirname(runbook)), dirname(realpathSync(runbook))]
    const real = realpathSync(file)
    if (!homes.some((home) => real.startsWith(join(home, sep))))
      return { why: `a symbolic link leads out of the directory. ${outside}` }
    return { file, text: readTextSync(real) }
  } catch (error) {
    return { why: messageOf(error) }
  }
}
