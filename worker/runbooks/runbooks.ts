import { existsSync, readdirSync } from 'node:fs'
import { basename, extname, join, relative, resolve, sep } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { InputError } from '../../activities/common/failure.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { compileRunbook, runbookName } from '../../dsl/compile/compile.ts'
import type { Library, RunbookText, TemplateFiles } from '../../dsl/compile/compiler.ts'
import { similarTo, suggest } from '../../dsl/util/near.ts'
import { printProblems, problemLine } from '../../dsl/yaml/print.ts'
import type { Checked } from '../../dsl/yaml/problem.ts'
import type { Program } from '../../dsl/program/program.ts'
import { type Listing, listings } from '../../dsl/program/listing.ts'
import { readYaml } from '../../dsl/yaml/read-yaml.ts'
import { stringIn } from '../../dsl/yaml/yaml-node.ts'
import { packageRoot } from '../../activities/common/package-root.ts'
import { hasTopKey, topKeys } from '../../dsl/yaml/top-keys.ts'
import { cached } from '../../dsl/util/cached.ts'
import { templatePathsOf } from '../../dsl/compile/template-paths.ts'
import { readBuiltLibrary } from './built-library.ts'
import { readTemplates } from './template-files.ts'

export interface RunbookOnDisk {
  /** The file path. It is relative if the file is under the working directory. */
  readonly file: string
  readonly text: string
  /** The `name` in the file, falling back to the file name. */
  readonly name: string
  /** Set for a file of the built-in library. */
  readonly builtIn?: true
  readonly listed?: Listing
  readonly templates?: TemplateFiles
}

export interface RunbookFound extends RunbookOnDisk {
  readonly compiled: Checked<Program>
}

/** Returns the directory of the built-in runbooks. */
export const ownRunbooks = (): string => join(packageRoot(), 'runbooks')

/** True for the name of a built-in runbook. A custom one cannot replace it. */
export const isBuiltIn = (name: string): boolean =>
  existsSync(join(ownRunbooks(), `${basename(name)}.yaml`)) && name === basename(name)

/**
 * Reads all runbooks and parts from the directories and their `parts` subdirectories, sorted by directory and name.
 * Skips other YAML files.
 */
export async function readRunbooks(directories: readonly string[]): Promise<readonly RunbookOnDisk[]> {
  const all = new Set(directories.flatMap((one) => [one, join(one, 'parts')]))
  const files = [...all].filter(existsSync).map(yamlFilesIn)
  const sources = await Promise.all(files.flat().map(readRunbook))
  return sources.filter((source) => !settingsFiles.has(source))
}

/** Recognises an inventory, a policy or an action by its required keys. */
const isSettingsFile = (text: string): boolean =>
  !hasTopKey(text, 'runbook', 'part') &&
  hasTopKey(text, 'inventory', 'roles', 'action', 'kind', 'channels', 'rules', 'silences')

/** Returns false for a part: a reusable file that runbooks can call but users cannot start. */
export const isRunbook = ({ text }: RunbookOnDisk): boolean => !topKeys(text).has('part')

/** The last content read from each file. Every run reads all runbooks, and they rarely change. */
const cache = new Map<string, RunbookOnDisk>()
const settingsFiles = new WeakSet<RunbookOnDisk>()

/** Reads a runbook and its template files. Throws when the runbook cannot be read. */
export async function readRunbook(path: string): Promise<RunbookOnDisk> {
  // The async API is six times slower for this many small files.
  const text = readTextSync(path)
  const known = cache.get(path)
  const shorter = relative(process.cwd(), path)
  const file = shorter.startsWith('..') ? path : shorter
  const paths = known?.text === text ? Object.keys(known.templates ?? {}) : templatePathsOf(file, text)
  const templates = paths.length > 0 ? readTemplates(file, paths) : undefined
  if (known?.text === text && isDeepStrictEqual(known.templates, templates)) return known
  const name = runbookName(file, text) ?? basename(path, extname(path))
  const isInLibrary = resolve(path).startsWith(ownRunbooks() + sep)
  const source: RunbookOnDisk = {
    file,
    text,
    name,
    ...(isInLibrary && { builtIn: true }),
    ...listingIn(file, text),
    ...(templates && { templates }),
  }
  if (isSettingsFile(text)) settingsFiles.add(source)
  cache.set(path, source)
  return source
}

/** Parses the file only if the value is not a plain word on the key's line. */
function listingIn(file: string, text: string): Pick<RunbookOnDisk, 'listed'> {
  const written = topKeys(text).get('listed')
  const isPlain = written === undefined || /^\w+$/.test(written)
  const yaml = isPlain ? undefined : readYaml(file, text)
  const word = yaml?.ok ? stringIn(yaml.value.root, 'listed') : written
  const listed = listings.find((one) => one === word)
  return listed ? { listed } : {}
}

/** Reads and compiles all runbooks in the directories. They can call each other. */
export async function findRunbooks(
  directories: readonly string[],
  catalogue: Catalogue,
): Promise<readonly RunbookFound[]> {
  const sources = await readRunbooks(directories)
  return sources.filter(isRunbook).map(compilerOf(sources, catalogue))
}

export const builtFor = (sources: readonly RunbookOnDisk[], catalogue: Catalogue) =>
  readBuiltLibrary((names) => textsOf(sources.filter(({ name }) => names.includes(name))).values(), catalogue)

/** Returns a function that compiles one of the sources, unless the build has done that. */
export function compilerOf(sources: readonly RunbookOnDisk[], catalogue: Catalogue) {
  const library = libraryOf(sources)
  let built: ReturnType<typeof builtFor> | undefined
  return (source: RunbookOnDisk): RunbookFound => {
    const known = source.builtIn && (built ??= builtFor(sources, catalogue))(source.name)
    return known && known.warnings.length === 0
      ? { ...source, compiled: { ok: true, value: known.program } }
      : compiled(source, catalogue, library)
  }
}

export function compiled(source: RunbookOnDisk, catalogue: Catalogue, library: Library): RunbookFound {
  return { ...source, compiled: compileRunbook({ ...source, catalogue, library }) }
}

/**
 * Returns the runbooks that others can call, by name. Earlier groups take precedence. A name that occurs twice in one
 * group is ambiguous and cannot be called.
 */
export function libraryOf(...groups: readonly (readonly RunbookOnDisk[])[]): Library {
  const library = new Map<string, RunbookText>()
  for (const group of groups) {
    const earlier = new Set(library.keys())
    for (const { name, ...entry } of group.filter((source) => !earlier.has(source.name))) {
      const first = library.get(name)
      library.set(name, first === undefined ? entry : { ...first, also: entry.file })
    }
  }
  return library
}

/** Returns the text of each file, for printing problems. */
export const textsOf = (sources: readonly RunbookOnDisk[]): ReadonlyMap<string, string> =>
  new Map(
    sources
      .flatMap((source) => [source, ...Object.values(source.templates ?? {})])
      .flatMap((one) => ('text' in one ? [[one.file, one.text]] : [])),
  )

/**
 * Finds and compiles a runbook by name. Throws `InputError` if the name is unknown or ambiguous, or the file is
 * invalid.
 */
export function runbookNamed(
  name: string,
  sources: readonly RunbookOnDisk[],
  catalogue: Catalogue,
): { readonly program: Program; readonly warnings: readonly string[] } {
  const [first, second] = sources.filter((source) => source.name === name)
  if (!first) throw new InputError(unknown(name, sources))
  if (!isRunbook(first))
    throw new InputError(`"${name}" is a part and cannot be started directly. Start a runbook that calls it.`)
  if (second)
    throw new InputError(
      `Two runbooks are named "${name}": ${first.file} and ${second.file}. Remove or rename one.`,
    )
  const program = compiled(first, catalogue, sharedLibrary(sources)).compiled
  if (program.ok)
    return {
      program: program.value,
      warnings: (program.warnings ?? []).slice(0, maxWarnings).map(problemLine),
    }
  throw new InputError(
    `The runbook "${name}" has errors.\n${printProblems(program.problems, textsOf(sources))}`,
  )
}

/** The compiler caches called runbooks by library. */
const sharedLibrary = cached((sources: readonly RunbookOnDisk[]) => libraryOf(sources))

/** The number of warnings is limited because they are stored in the run's history. */
const maxWarnings = 20

function unknown(name: string, sources: readonly RunbookOnDisk[]): string {
  const names = sources.filter(isRunbook).map((source) => source.name)
  const hint = suggest(name, names) ?? 'This worker has no runbooks.'
  const own = similarTo(name, names)
    ? ''
    : ' To use custom runbooks, set QUORATE_RUNBOOKS to their directory when you start the worker.'
  return `Unknown runbook "${name}". ${hint} \`quorate runbooks --all\` and the quorate-START-HERE workflow list all runbooks.${own}`
}

/** Returns the YAML files in a directory, without tests. */
export function yamlFilesIn(directory: string): readonly string[] {
  return readdirSync(directory)
    .filter((name) => /\.ya?ml$/i.test(name) && !/\.test\.ya?ml$/i.test(name))
    .toSorted()
    .map((name) => join(directory, name))
}
