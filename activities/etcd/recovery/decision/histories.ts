import { type Copy, isInPlace, placeOf } from '../survey/copy.ts'

/** Orders copies by the writes that they have. Revisions rank only the copies of one history. */

/** A member's database that has not been read may have any revision. */
const highestRevision = (one: Copy): number => one.revision ?? (isInPlace(one) ? Infinity : -1)

function includesDirectly(one: Copy, other: Copy): boolean {
  const verdict = one.versus[placeOf(other)]
  return verdict === 'contains' || (verdict === 'related' && highestRevision(one) >= highestRevision(other))
}

/** True if nothing suggests that `other` has a write which `one` lacks. `all` are the copies that can link the two. */
export function includes(one: Copy, other: Copy, all: readonly Copy[]): boolean {
  const place = placeOf(other)
  if (one.versus[place] === 'lacks') return false
  const reached = new Set([one])
  for (const link of reached) for (const next of all) if (includesDirectly(link, next)) reached.add(next)
  return [...reached].some((each) => placeOf(each) === place)
}

/** Among equals, a log has the latest writes, and data in place is the most likely to be intact. */
const rankOf = (one: Copy): readonly number[] => [
  highestRevision(one),
  Number(one.kind === 'survivor'),
  Number(isInPlace(one) && one.kind === 'survivor'),
  Number(one.kind === 'backup'),
  ...(one.kind === 'survivor' && one.log ? [one.log.commit, one.log.term, one.log.index] : [0, 0, 0]),
]

function byPreference(a: Copy, b: Copy): number {
  const [first, second] = [rankOf(a), rankOf(b)]
  const at = first.findIndex((value, index) => value !== second[index])
  return at < 0 ? placeOf(a).localeCompare(placeOf(b)) : (second[at] ?? 0) - (first[at] ?? 0)
}

/** Returns the best copy of each history: those among `some` whose writes no other one has. */
export function bestOfEach(some: readonly Copy[], all: readonly Copy[]): readonly Copy[] {
  return some
    .toSorted(byPreference)
    .reduce<readonly Copy[]>(
      (best, one) =>
        best.some((other) => includes(other, one, all))
          ? best
          : [...best.filter((other) => !includes(one, other, all)), one],
      [],
    )
}
