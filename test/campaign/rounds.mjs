// Divides the campaign into rounds that each fit the time limit. A seed selects one round.

/** Two test files run concurrently on two CPUs, because they spend half of their time waiting. */
export const atOnce = 2
/** The last files of a round do not end together, so a round of 150 minutes is filled for 140. */
const roundSeconds = 140 * 60 * atOnce

/**
 * Every round runs its share of each matrix, and the other parts are dealt out, longest first. There are as many rounds
 * as the time limit requires, so that many consecutive seeds run every case.
 *
 * `parts` are `{ path, seconds, isMatrix }`. A matrix's `seconds` are for all of its cases.
 */
export function roundOf(seed, parts) {
  const all = parts.reduce((sum, { seconds }) => sum + seconds, 0)
  const count = Math.max(1, Math.ceil(all / roundSeconds))
  const shares = parts
    .filter(({ isMatrix }) => isMatrix)
    .map((one) => ({ ...one, seconds: one.seconds / count }))
  const rounds = Array.from({ length: count }, () => ({ seconds: 0, parts: [] }))
  for (const part of longestFirst(parts.filter(({ isMatrix }) => !isMatrix))) {
    const shortest = rounds.reduce((best, one) => (one.seconds < best.seconds ? one : best))
    shortest.parts.push(part)
    shortest.seconds += part.seconds
  }
  const index = seed % count
  const own = longestFirst([...shares, ...rounds[index].parts])
  return {
    index,
    count,
    paths: own.map(({ path }) => path),
    minutes: Math.round(own.reduce((sum, { seconds }) => sum + seconds, 0) / atOnce / 60),
  }
}

const longestFirst = (parts) =>
  parts.toSorted((left, right) => right.seconds - left.seconds || (left.path < right.path ? -1 : 1))
