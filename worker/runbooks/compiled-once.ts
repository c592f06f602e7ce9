import { isDeepStrictEqual } from 'node:util'
import { digestOf } from '../../audit/record/chain.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { type BuiltLibrary, type CompiledRunbook, digestOfTexts } from './built-library.ts'
import {
  builtFor,
  isRunbook,
  ownRunbooks,
  readRunbooks,
  runbookNamed,
  type RunbookOnDisk,
  textsOf,
} from './runbooks.ts'

export async function buildLibrary(catalogue: Catalogue): Promise<BuiltLibrary> {
  const sources = await readRunbooks([ownRunbooks()])
  return {
    names: sources.map(({ name }) => name),
    digest: digestOfTexts(textsOf(sources).values()),
    compiled: sources.filter(isRunbook).map(({ name }) => compile(name, sources, catalogue)),
  }
}

/** Caches the most recently read runbooks and their compiled programs. They rarely change between runs. */
let last:
  | {
      readonly sources: readonly RunbookOnDisk[]
      readonly catalogue: Catalogue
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
    last = { sources, catalogue, compiled: builtFor(sources, catalogue) }
  const compiled = last.compiled.get(name) ?? compile(name, last.sources, catalogue)
  last.compiled.set(name, compiled)
  return compiled
}

function compile(name: string, sources: readonly RunbookOnDisk[], catalogue: Catalogue): CompiledRunbook {
  const { program, warnings } = runbookNamed(name, sources, catalogue)
  return { program, hash: digestOf(program), warnings }
}
