import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { packageRoot } from '../../activities/common/package-root.ts'
import { digestOf } from '../../audit/record/chain.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import {
  isRunbook,
  ownRunbooks,
  readRunbooks,
  runbookNamed,
  type RunbookOnDisk,
  textsOf,
} from './runbooks.ts'

type Compiled = ReturnType<typeof runbookNamed> & { readonly hash: string }

/** The built-in runbooks as the build compiled them. Compiling them all takes a worker several seconds. */
interface BuiltLibrary {
  /** The runbooks and parts that were compiled, and the digest of their texts. */
  readonly names: readonly string[]
  readonly digest: string
  readonly compiled: readonly Compiled[]
}

export const builtLibraryFile = (): string => join(packageRoot(), 'dist', 'library.json')

export async function buildLibrary(catalogue: Catalogue): Promise<BuiltLibrary> {
  const sources = await readRunbooks([ownRunbooks()])
  return {
    names: sources.map(({ name }) => name),
    digest: digestOfTexts(sources),
    compiled: sources.filter(isRunbook).map(({ name }) => compile(name, sources, catalogue)),
  }
}

/** Caches the most recently read runbooks and their compiled programs. They rarely change between runs. */
let last:
  | {
      readonly sources: readonly RunbookOnDisk[]
      readonly catalogue: Catalogue
      readonly compiled: Map<string, Compiled>
    }
  | undefined

/** Throws `InputError` for an unknown or invalid runbook. */
export function compiledOnce(
  name: string,
  sources: readonly RunbookOnDisk[],
  catalogue: Catalogue,
): Compiled {
  if (last?.catalogue !== catalogue || !isDeepStrictEqual(last.sources, sources)) {
    const built = builtFor(sources, catalogue).map((one) => [one.program.name, one] as const)
    last = { sources, catalogue, compiled: new Map(built) }
  }
  const compiled = last.compiled.get(name) ?? compile(name, last.sources, catalogue)
  last.compiled.set(name, compiled)
  return compiled
}

function compile(name: string, sources: readonly RunbookOnDisk[], catalogue: Catalogue): Compiled {
  const { program, warnings } = runbookNamed(name, sources, catalogue)
  return { program, hash: digestOf(program), warnings }
}

/** Returns nothing if a built-in file has been edited, or if a custom one has the same name. */
function builtFor(sources: readonly RunbookOnDisk[], catalogue: Catalogue): readonly Compiled[] {
  if (!existsSync(builtLibraryFile())) return []
  const { names, digest, compiled }: BuiltLibrary = JSON.parse(readFileSync(builtLibraryFile(), 'utf8'))
  if (digestOfTexts(sources.filter(({ name }) => names.includes(name))) !== digest) return []
  return compiled.filter(({ program }) => Object.keys(program.actions).every((name) => catalogue.has(name)))
}

const digestOfTexts = (sources: readonly RunbookOnDisk[]): string => digestOf([...textsOf(sources).values()])
