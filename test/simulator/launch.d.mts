import type { Outcome, Patch, Series } from './series.ts'

export const pastDefects: readonly {
  readonly name: string
  readonly patches: readonly Patch[]
  /** The first seed that finds it, and the signature of that failure. */
  readonly seed: number
  readonly breaks: string
}[]

export function seedsFrom(first: number, count: number): number[]
export function simulate(
  series: Series,
  options?: { readonly threads?: number; readonly shrinks?: boolean },
): Promise<Outcome>
