import type { Program } from './program.ts'

type Listed = Pick<Program, 'name' | 'situation' | 'actions' | 'effect'>

/**
 * Groups runbooks by `situation`. Read-only and quorum recovery runbooks come first. Runbooks without a situation come
 * last.
 */
export function bySituation<Runbook extends Listed>(
  programs: readonly Runbook[],
  otherwise = 'Other runbooks',
): readonly (readonly [situation: string, readonly Runbook[]])[] {
  const groups = new Map<string, Runbook[]>()
  for (const program of programs.toSorted((a, b) => rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1))) {
    const { situation = otherwise } = program
    groups.set(situation, [...(groups.get(situation) ?? []), program])
  }
  return [...groups]
}

const rankOf = ({ situation, actions, effect }: Listed): number =>
  situation === undefined
    ? 3
    : effect === 'read'
      ? 0
      : Object.values(actions).some((one) => one.recovery === 'plan')
        ? 1
        : 2
