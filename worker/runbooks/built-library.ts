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

/** The built-in runbooks as the build compiled them. Compiling them all takes several seconds. */
export interface BuiltLibrary {
  /** The runbooks and parts that were compiled, and the digest of their texts. */
  readonly names: readonly string[]
  readonly digest: string
  readonly compiled: readonly CompiledRunbook[]
}

export const builtLibraryFile = (): string => join(packageRoot(), 'dist', 'library.json')

export const digestOfTexts = (texts: Iterable<string>): string =>
  createHash('sha256')
    .update(JSON.stringify([...texts]))
    .digest('hex')

/**
 * Returns the built runbooks by name. `textsOf` returns the current texts of the named files. There are none if a
 * built-in file has been edited, or if a custom one has the same name.
 */
export function readBuiltLibrary(
  textsOf: (names: readonly string[]) => Iterable<string>,
  catalogue: Catalogue,
): Map<string, CompiledRunbook> {
  if (!existsSync(builtLibraryFile())) return new Map()
  const { names, digest, compiled }: BuiltLibrary = JSON.parse(readFileSync(builtLibraryFile(), 'utf8'))
  if (digestOfTexts(textsOf(names)) !== digest) return new Map()
  return new Map(
    compiled
      .filter(({ program }) => Object.keys(program.actions).every((name) => catalogue.has(name)))
      .map((one) => [one.program.name, one]),
  )
}
