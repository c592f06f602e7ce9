import { basename, extname, resolve } from 'node:path'
import { readTextSync } from '../../activities/common/text-file.ts'
import { digestOf } from '../../audit/record/chain.ts'
import { type CustomAction, readCustomAction } from '../../dsl/compile/own-action.ts'
import { readCustomKind } from '../../dsl/compile/own-kind.ts'
import type { Checked } from '../../dsl/yaml/problem.ts'
import type { Catalogue, JsonSchema } from '../../dsl/program/action-spec.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { nameOnItsLine, hasTopKey } from '../../dsl/yaml/top-keys.ts'
import { rewrittenIn } from '../../dsl/yaml/rewritten-values.ts'
import { cached } from '../../dsl/util/cached.ts'
import { mapValues, recordOf } from '../../dsl/util/json.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { yamlFilesIn } from './runbooks.ts'
import { builtInKinds } from '../../dsl/systems.ts'

export type Own = ReturnType<typeof ownFrom>

interface OwnFile {
  readonly file: string
  readonly text: string
  readonly defines: 'action' | 'kind' | undefined
}

/**
 * Loads custom actions and cluster kinds from the `QUORATE_ACTIONS` directories, skipping other YAML files. An invalid
 * file or a duplicate name does not prevent the other files from loading.
 */
export const loadOwn = (directories: readonly string[], builtIn: Catalogue): Own =>
  followOwn(directories, builtIn)()

/** Returns a function like `loadOwn` that parses only changed files, and returns the same object if there are none. */
export function followOwn(directories: readonly string[], builtIn: Catalogue): () => Own {
  let known: ReadonlyMap<string, OwnFile> = new Map()
  let last: { readonly parts: readonly (OwnFile | string)[]; readonly own: Own } | undefined
  return () => {
    const { files, unreadable } = readFiles(directories, known)
    known = files
    const used = [...files.values()].filter(({ defines }) => defines !== undefined)
    const parts = [...used, ...unreadable]
    if (last?.parts.length !== parts.length || last.parts.some((part, at) => part !== parts[at]))
      last = { parts, own: ownFrom(used, unreadable, builtIn) }
    return last.own
  }
}

function readFiles(directories: readonly string[], known: ReadonlyMap<string, OwnFile>) {
  const files = new Map<string, OwnFile>()
  const unreadable: string[] = []
  const tryReading = (what: string, read: () => void): void => {
    try {
      read()
    } catch (error) {
      unreadable.push(`Cannot read ${what}: ${messageOf(error)}.`)
    }
  }
  const readFile = (file: string): void => {
    const [text, before] = [readTextSync(file), known.get(file)]
    files.set(file, before?.text === text ? before : { file, text, defines: definedBy(text) })
  }
  for (const directory of directories)
    tryReading(`the actions in ${directory}`, () => {
      for (const file of yamlFilesIn(resolve(directory))) tryReading(file, () => readFile(file))
    })
  return { files, unreadable }
}

function definedBy(text: string): OwnFile['defines'] {
  if (hasTopKey(text, 'action')) return 'action'
  return hasTopKey(text, 'kind') && !hasTopKey(text, 'apiversion') ? 'kind' : undefined
}

function ownFrom(files: readonly OwnFile[], unreadable: readonly string[], builtIn: Catalogue) {
  /** One message for each file that cannot be used. */
  const problems = [...unreadable]
  const taken = new Map([...builtIn.keys()].map((name) => [name, 'Quorate']))
  const actions = files
    .filter(({ defines }) => defines === 'action')
    .flatMap((one) => accepted(one, actionIn(one), ({ spec }) => spec.name))
  const catalogue = new Map([...builtIn, ...actions.map(({ spec }) => [spec.name, spec] as const)])
  taken.clear()
  for (const name of builtInKinds) taken.set(name, 'Quorate')
  const kinds = files
    .filter(({ defines }) => defines === 'kind')
    .flatMap((one) => accepted(one, readCustomKind(one.file, one.text, catalogue), ({ name }) => name))
  const used = new Set([...actions, ...kinds].map(({ file }) => file))
  const warnings = files.filter(({ file }) => used.has(file)).flatMap((one) => warningsIn(one))
  const brokenFiles = (what: OwnFile['defines']): ReadonlyMap<string, string> =>
    new Map(
      files
        .filter(({ file, defines }) => defines === what && !used.has(file))
        .map(({ file, text }) => [nameOnItsLine(text) ?? basename(file, extname(file)), file]),
    )
  return {
    actions,
    kinds,
    problems,
    warnings,
    broken: brokenFiles('action'),
    brokenKinds: brokenFiles('kind'),
  }

  function accepted<Value>(
    { file, text }: OwnFile,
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

const warningsIn = cached(({ file, text }: OwnFile) =>
  rewrittenIn(file, text).map((one) => `Warning: ${printProblems([one], new Map([[file, text]]))}`),
)

const actionIn = cached(({ file, text }: OwnFile): Checked<CustomAction> => {
  const read = readCustomAction(file, text)
  return read.ok ? { ...read, value: withVersion(read.value) } : read
})

/** Ignores descriptions and the file's path, which differs between workers. Runs pin the title and the timeout. */
function withVersion(action: CustomAction): CustomAction {
  const { spec, on, run, stopOnError, secrets, harm } = action
  const [input, output] = [spec.input, spec.output].map(withoutDescriptions)
  const version = {
    declaration: digestOf({ effect: spec.effect, needs: spec.needs, input, output, secrets, harm }),
    program: digestOf({ on, run, stopOnError }),
  }
  return { ...action, spec: { ...spec, version } }
}

const withoutDescriptions = ({ properties }: JsonSchema) =>
  mapValues(recordOf(properties), (field) => ({ ...recordOf(field), description: '' }))
