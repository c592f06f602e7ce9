import { lstatSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createFile, makeDirectory } from '../../disk/durable.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { alignedLines, filled } from '../../dsl/util/text.ts'
import { type Command, UsageError } from '../command.ts'
import { choiceOf } from '../flag-values.ts'
import { runbookFiles } from './new.ts'

export const init: Command = {
  name: 'init',
  usage: '[DIRECTORY] [--ci github|gitlab]',
  summary: 'start a repository of runbooks, with a test, editor schemas and a CI job',
  details: `Writes runbooks/, the schemas, a CI job, a README and .gitignore to DIRECTORY, by default the current one.
Existing files are kept, and listed. The job installs Quorate from the file that its variable QUORATE_PACKAGE names.`,
  flags: { ci: { value: 'SERVICE', help: 'the CI service: github (default) or gitlab' } },
  positionals: { min: 0, max: 1 },
  async run({ positionals: [directory = '.'], flags, print }) {
    const ci = choiceOf('--ci', flags.text('ci') ?? 'github', ['github', 'gitlab'] as const)
    const { repositoryFiles } = await import('../files/new-repository.ts')
    const sets = repositoryFiles(await runbookFiles('restart-follower'), ci).map((files) =>
      files.map(({ path, text }) => ({ path: join(directory, path), text })),
    )
    for (const { path } of sets.flat()) requireDirectory(dirname(path))
    const kept = sets.flat().flatMap(({ path }) => (lstatSync(path, { throwIfNoEntry: false }) ? [path] : []))
    const files = sets.filter((set) => !set.some(({ path }) => kept.includes(path))).flat()
    for (const { path, text } of files) {
      makeDirectory(dirname(path))
      createFile(path, text)
    }
    const written = files.map(({ path }) => path)
    const lines = filled([
      written.length > 0 ? 'Created:' : 'Nothing was written.',
      ...written.map(indented),
      kept.length > 0 && 'Kept as they are:',
      ...kept.map(indented),
      directory === '.' ? 'Next steps:' : `Next steps, after ${argvText(['cd', directory])}:`,
      ...alignedLines(nextSteps).map(indented),
      'For the CI job, set its variable QUORATE_PACKAGE to the URL or path of the file from `npm pack`.',
    ])
    print({ written, kept }, lines.join('\n'))
  },
}

const indented = (line: string): string => `  ${line}`

const nextSteps = [
  ['quorate test runbooks', 'runs the tests, without a cluster'],
  ['quorate inventory discover HOST', 'describes an etcd cluster'],
  ['quorate inventory import FILE', 'converts an Ansible inventory'],
  ['git init', 'if this is not a repository yet'],
]

/** Throws if a file is in the place of a directory or of one of its parents. */
function requireDirectory(path: string): void {
  if (path !== dirname(path)) requireDirectory(dirname(path))
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() === false)
    throw new UsageError(
      `${path} is not a directory. Move it, or choose another directory. Nothing was written.`,
    )
}
