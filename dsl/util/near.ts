/** Returns the most likely candidate for a misspelled name. Returns undefined for a tie or if no candidate is close. */
export function nearest(wanted: string, candidates: Iterable<string>): string | undefined {
  const [name, ...others] = allNearest(wanted, candidates)
  return others.length === 0 ? name : undefined
}

/** Returns `Did you mean "x"?`, or `"x" or "y"` for a tie. Undefined if there are no close matches or more than two. */
export function didYouMean(wanted: string, candidates: Iterable<string>): string | undefined {
  return questionAbout(allNearest(wanted, candidates), 2)
}

function questionAbout(names: readonly string[], most: number): string | undefined {
  if (names.length === 0 || names.length > most) return undefined
  return `Did you mean ${names.map((name) => `"${name}"`).join(' or ')}?`
}

/** Returns `Did you mean "x"?` with the closest names, falling back to a few names that contain the word. */
export function similarTo(wanted: string, names: readonly string[]): string | undefined {
  const alike = wanted.length < 4 ? [] : names.filter((name) => name.includes(wanted.toLowerCase()))
  return didYouMean(wanted, names) ?? questionAbout(alike, 4)
}

/** Suggests similar names, falling back to a list of the available names. */
export function suggest(wanted: string, candidates: Iterable<string>): string | undefined {
  const names = [...candidates]
  return similarTo(wanted, names) ?? (names.length === 0 ? undefined : `Available: ${listed(names, 12)}.`)
}

/** Returns the end of an "unknown name" message: the closest name, or a list of the available names. */
export function alternatives(wanted: string, candidates: readonly string[]): string {
  const near = nearest(wanted, candidates)
  if (near !== undefined) return `did you mean "${near}"?`
  return candidates.length === 0 ? 'there are none' : `available: ${listed(candidates, 12)}`
}

/** Joins names as `a, b and c`. Names beyond `most` are summarized as a count. */
export function listed(names: readonly string[], most = Infinity): string {
  if (names.length > most) return `${names.slice(0, most).join(', ')} and ${names.length - most} more`
  if (names.length < 2) return names.join('')
  return `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

/** Limits the name length, because a comparison takes quadratic time and memory. */
const maxCompared = 200

/** Returns the candidates with the smallest case-insensitive edit distance. */
function allNearest(wanted: string, candidates: Iterable<string>): readonly string[] {
  const close = [...new Set(candidates)].flatMap((name) => {
    const limit = allowance(wanted, name)
    const isComparable = name.length <= maxCompared && Math.abs(wanted.length - name.length) <= limit
    if (!isComparable) return []
    const distance = editDistance(wanted.toLowerCase(), name.toLowerCase())
    return distance > limit ? [] : [{ name, distance }]
  })
  const least = Math.min(...close.map(({ distance }) => distance))
  return close.filter(({ distance }) => distance === least).map(({ name }) => name)
}

/** Returns the maximum edit distance: a third of the longer name, but at least one and at most four. */
function allowance(wanted: string, name: string): number {
  const longest = Math.max(wanted.length, name.length)
  return Math.min(4, Math.max(1, Math.floor(longest / 3)))
}

/** Computes the optimal string alignment distance: insertions, deletions, substitutions and adjacent swaps. */
function editDistance(from: string, to: string): number {
  const rows: number[][] = []
  const at = (row: number, column: number): number => rows[row]?.[column] ?? Infinity
  for (let row = 0; row <= from.length; row++) {
    const current: number[] = []
    rows.push(current)
    for (let column = 0; column <= to.length; column++) {
      const replaced = at(row - 1, column - 1) + (from[row - 1] === to[column - 1] ? 0 : 1)
      const isSwap = from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1]
      const swapped = row > 1 && column > 1 && isSwap ? at(row - 2, column - 2) + 1 : Infinity
      const changed = Math.min(at(row - 1, column) + 1, at(row, column - 1) + 1, replaced, swapped)
      current.push(row === 0 || column === 0 ? row + column : changed)
    }
  }
  return at(from.length, to.length)
}
