import type { Outcome, Series } from './series.ts'

export function seedsFrom(first: number, count: number): number[]
export function simulate(
  series: Series,
  options?: { readonly threads?: number; readonly shrinks?: boolean },
): Promise<Outcome>
