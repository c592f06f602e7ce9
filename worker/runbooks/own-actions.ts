import { basename, extname, resolve } from 'node:path'
import { readText } from '../../activities/common/text-file.ts'
import { readCustomAction } from '../../dsl/compile/own-action.ts'
import { readCustomKind } from '../../dsl/compile/own-kind.ts'
import type { Checked } from '../../dsl/yaml/problem.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { nameOnItsLine, hasTopKey } from '../../dsl/yaml/top-keys.ts'
import { rewrittenIn } from '../../dsl/yaml/rewritten-values.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { yamlFilesIn } from './runbooks.ts'
import { builtInKinds } from '../../dsl/systems.ts'

export type Own = Awaited<ReturnType<typeof loadOwn>>

/**
 * Loads custom actions and cluster kinds from the `QUORATE_ACTIONS` directories, skipping other YAML files. An invalid
 * file or a duplicate name does not prevent the other files from loading.
 */
export async function loadOwn(directories: readonly string[], builtIn: Catalogue) {
  /** One message for each file that cannot be used. */
  const problems: string[] = []
  const files: { readonly file: string; readonly text: string }[] = []
  for (const directory of directories) {
    const found = await yamlFilesIn(directory).catch((error: unknown) => {
      problems.push(`Cannot read the actions in ${directory}: ${messageOf(error)}.`)
      return []
    })
    for (const file of found.map((one) => resolve(one))) files.push({ file, text: await readText(file) })
  }
  const taken = new Map([...builtIn.keys()].map((name) => [name, 'Quorate']))
  const actions = files
    .filter(({ text }) => hasTopKey(text, 'action'))
    .flatMap(({ file, text }) => accepted(file, text, readCustomAction(file, text), ({ spec }) => spec.name))
  const catalogue = new Map([...builtIn, ...actions.map(({ spec }) => [spec.name, spec] as const)])
  taken.clear()
  for (const name of builtInKinds) taken.set(name, 'Quorate')
  const kinds = files
    .filter(({ text }) => hasTopKey(text, 'kind') && !hasTopKey(text, 'apiversion'))
    .flatMap(({ file, text }) =>
      accepted(file, text, readCustomKind(file, text, catalogue), ({ name }) => name),
    )
  const used = new Set([...actions, ...kinds].map(({ file }) => file))
  const warnings = files
    .filter(({ file }) => used.has(file))
    .flatMap(({ file, text }) =>
      rewrittenIn(file, text).map((one) => `Warning: ${printProblems([one], new Map([[file, text]]))}`),
    )
  const broken = files
    .filter(({ file, text }) => hasTopKey(text, 'action') && !used.has(file))
    .map(({ file, text }) => [nameOnItsLine(text) ?? basename(file, extname(file)), file] as const)
  return { actions, kinds, problems, warnings, broken: new Map(broken) }

  function accepted<Value>(
    file: string,
    text: string,
    read: Checked<Value>,
    nameOf: (value: Value) => string,
  ): readonly Value[] {
    if (!read.ok) {
      problems.push(printProblems(read.problems, new Map([[file, text]])).trim())
      return []
    }
    const name = nameOf(read.value)
    const other = taken.get(name)
    if (other !== undefined)
      problems.push(`${file}: the name ${name} is already used by ${other}. Choose a different name.`)
    else taken.set(name, file)
    return other === undefined ? [read.value] : []
  }
}
