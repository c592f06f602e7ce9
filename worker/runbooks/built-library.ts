import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../activities/common/package-root.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Program } from '../../dsl/program/program.ts'

export interface CompiledRunbook {
  readonly program: Program
  readonly warnings: readonly string[]
  readonly hash: string
}

/**
 * The first line of the file in which the build stores the compiled built-in runbooks. Compiling them all takes several
 * seconds. Each has a line of its own, because most commands need only one.
 */
export interface LibraryHead {
  /** The runbooks and parts that were compiled, and the digest of their texts. */
  readonly names: readonly string[]
  readonly digest: string
  /** The runbooks on the following lines. */
  readonly runbooks: readonly string[]
}

export const builtLibraryFile = (): string => join(packageRoot(), 'dist', 'library.jsonl')

export const digestOfTexts = (texts: Iterable<string>): string =>
  createHash('sha256')
    .update(JSON.stringify([...texts]))
    .digest('hex')

/**
 * Returns a function that finds a built runbook. `textsOf` returns the current texts of the named files. There are none
 * if a built-in file has been edited, or if a custom one has the same name.
 */
export function readBuiltLibrary(
  textsOf: (names: readonly string[]) => Iterable<string>,
  catalogue: Catalogue,
): (name: string) => CompiledRunbook | undefined {
  if (!existsSync(builtLibraryFile())) return () => undefined
  const [head, ...lines] = linesOf(readFileSync(builtLibraryFile()))
  const { names, digest, runbooks }: LibraryHead = JSON.parse(String(head))
  if (digestOfTexts(textsOf(names)) !== digest) return () => undefined
  return (name) => {
    const line = lines[runbooks.indexOf(name)]
    const built: CompiledRunbook | undefined = line && JSON.parse(String(line))
    return built && Object.keys(built.program.actions).every((one) => catalogue.has(one)) ? built : undefined
  }
}

function* linesOf(bytes: Buffer): Generator<Buffer> {
  for (let start = 0, end = bytes.indexOf('\n'); end >= 0; start = end + 1, end = bytes.indexOf('\n', start))
    yield bytes.subarray(start, end)
}
