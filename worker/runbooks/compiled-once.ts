import { isDeepStrictEqual } from 'node:util'
import { digestOf } from '../../audit/record/chain.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { type CompiledRunbook, digestOfTexts, type LibraryHead } from './built-library.ts'
import {
  builtFor,
  isRunbook,
  ownRunbooks,
  readRunbooks,
  runbookNamed,
  type RunbookOnDisk,
  textsOf,
} from './runbooks.ts'

/** Returns the text of `builtLibraryFile`. */
export async function buildLibrary(catalogue: Catalogue): Promise<string> {
  const sources = await readRunbooks([ownRunbooks()])
  const runbooks = sources.filter(isRunbook).map(({ name }) => name)
  const head: LibraryHead = {
    names: sources.map(({ name }) => name),
    digest: digestOfTexts(textsOf(sources).values()),
    runbooks,
  }
  const lines = [head, ...runbooks.map((name) => compile(name, sources, catalogue))]
  return lines.map((line) => `${JSON.stringify(line)}\n`).join('')
}

/** Caches the most recently read runbooks and their compiled programs. They rarely change between runs. */
let last:
  | {
      readonly sources: readonly RunbookOnDisk[]
      readonly catalogue: Catalogue
      readonly built: ReturnType<typeof builtFor>
      readonly compiled: Map<string, CompiledRunbook>
    }
  | undefined

/** Throws `InputError` for an unknown or invalid runbook. */
export function compiledOnce(
  name: string,
  sources: readonly RunbookOnDisk[],
  catalogue: Catalogue,
): CompiledRunbook {
  if (last?.catalogue !== catalogue || !isDeepStrictEqual(last.sources, sources))
    last = { sources, catalogue, built: builtFor(sources, catalogue), compiled: new Map() }
  const compiled = last.compiled.get(name) ?? last.built(name) ?? compile(name, last.sources, catalogue)
  last.compiled.set(name, compiled)
  return compiled
}

function compile(name: string, sources: readonly RunbookOnDisk[], catalogue: Catalogue): CompiledRunbook {
  const { program, warnings } = runbookNamed(name, sources, catalogue)
  return { program, hash: digestOf(program), warnings }
}
