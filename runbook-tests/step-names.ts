/**
 * True if a name in a test matches a step, identified by its path in a run or its key in the program. A name is the
 * step ID (`stop`), optionally qualified by the enclosing steps (`members/stop`) and the iteration
 * (`members[etcd-1]/stop`).
 */
export function matchesStep(name: string, path: string): boolean {
  const wanted = segments(name)
  const own = segments(path).slice(-wanted.length)
  return own.length === wanted.length && wanted.every((part, index) => matchesPart(part, own[index] ?? ''))
}

/** Returns a score that is higher for more specific names. */
export function precision(name: string): number {
  return segments(name).reduce((sum, part) => sum + (part.includes('[') ? 3 : 2), 0)
}

/** Strips the iterations from a name, so that it can be compared with keys in a program. */
export const withoutIterations = (name: string): string => segments(name).map(bare).join('/')

const segments = (path: string): readonly string[] => path.split('/')

const bare = (segment: string): string => segment.replace(/\[.*\]$/, '')

const matchesPart = (wanted: string, own: string): boolean =>
  wanted === own || (!wanted.includes('[') && wanted === bare(own))
