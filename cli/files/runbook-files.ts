import { dirname, resolve } from 'node:path'
import { loadActionSpecs } from '../action-specs.ts'
import { directoriesIn } from './directories-in.ts'
import { joinedUp } from '../home.ts'
import type { Library } from '../../dsl/compile/compiler.ts'
import type { RunbookFound, RunbookOnDisk } from '../../worker/runbooks/runbooks.ts'
import { asListed, type ListedProgram } from '../../dsl/program/listing.ts'

/** Finds and compiles the built-in runbooks and those in `QUORATE_RUNBOOKS` and any extra directories. */
export async function loadLocalRunbooks(
  environment: NodeJS.ProcessEnv,
  more: readonly string[] = [],
): Promise<readonly RunbookFound[]> {
  const catalogue = await loadActionSpecs(environment)
  const { findRunbooks } = await import('../../worker/runbooks/runbooks.ts')
  const directories = [...(await directoriesOf(environment)), ...more.map((directory) => resolve(directory))]
  return findRunbooks(directories, catalogue)
}

/** Returns the runbooks that compile, by name. */
export const programsOf = (found: readonly RunbookFound[]): ReadonlyMap<string, ListedProgram> =>
  new Map(found.flatMap((one) => (one.compiled.ok ? [[one.name, asListed(one.compiled.value, one)]] : [])))

/** Returns a cached version of `loadLocalRunbooks` that recompiles only after a file has changed. */
export function cachedRunbooks(environment: NodeJS.ProcessEnv): () => Promise<readonly RunbookFound[]> {
  let cache: { readonly key: string; readonly found: readonly RunbookFound[] } | undefined
  return async () => {
    const catalogue = await loadActionSpecs(environment)
    const { compilerOf, isRunbook, readRunbooks } = await import('../../worker/runbooks/runbooks.ts')
    const sources = await readRunbooks(await directoriesOf(environment))
    const key = JSON.stringify([sources, [...catalogue.values()].filter(({ version }) => version)])
    if (cache?.key === key) return cache.found
    cache = { key, found: sources.filter(isRunbook).map(compilerOf(sources, catalogue)) }
    return cache.found
  }
}

/** Finds and compiles one runbook. Also returns all runbook names, for suggestions if the name is misspelled. */
export async function loadLocalRunbook(name: string, environment: NodeJS.ProcessEnv) {
  const catalogue = await loadActionSpecs(environment)
  const { compilerOf, isRunbook, readRunbooks, textsOf } = await import('../../worker/runbooks/runbooks.ts')
  const sources = await readRunbooks(await directoriesOf(environment))
  const runbooks = sources.filter(isRunbook)
  const source = runbooks.find((source) => source.name === name)
  return {
    found: source && compilerOf(sources, catalogue)(source),
    names: runbooks.map((source) => source.name),
    texts: textsOf(sources),
  }
}

export type CompileFiles = ReturnType<typeof filesCompiler>

/**
 * Returns a function that compiles files. A runbook can call runbooks in its own directory and any that a worker would
 * find. The function caches the files it reads, and throws if a file cannot be read.
 */
export function filesCompiler(environment: NodeJS.ProcessEnv) {
  let everywhere: readonly RunbookOnDisk[] | undefined
  // Keyed by directory. Files in the same directory share one library.
  const beside = new Map<string, { readonly sources: readonly RunbookOnDisk[]; readonly library: Library }>()
  const found = new Map<string, RunbookFound>()
  return async (paths: readonly string[]) => {
    const catalogue = await loadActionSpecs(environment)
    const { compiled, libraryOf, readRunbook, readRunbooks, textsOf } =
      await import('../../worker/runbooks/runbooks.ts')
    const all = (everywhere ??= await readRunbooks(await directoriesOf(environment)))
    const files: RunbookFound[] = []
    for (const path of paths) {
      const directory = dirname(resolve(path))
      const sources = beside.get(directory)?.sources ?? (await readRunbooks([directory]))
      const library = beside.get(directory)?.library ?? libraryOf(sources, all)
      beside.set(directory, { sources, library })
      const file = found.get(path) ?? compiled(await readRunbook(path), catalogue, library)
      found.set(path, file)
      files.push(file)
    }
    /** The contents of these files and of every runbook that they can call, by path. */
    const texts = textsOf([...all, ...files, ...[...beside.values()].flatMap(({ sources }) => sources)])
    return { files, texts }
  }
}

async function directoriesOf(environment: NodeJS.ProcessEnv): Promise<readonly string[]> {
  const { ownRunbooks } = await import('../../worker/runbooks/runbooks.ts')
  const list = environment['QUORATE_RUNBOOKS'] ?? joinedUp(environment)?.runbooks ?? ''
  return [ownRunbooks(), ...directoriesIn(list)]
}
