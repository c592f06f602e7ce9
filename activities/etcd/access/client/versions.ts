/** Returns the number of minor versions between the oldest and the newest version; 0 for an empty list. */
export function minorSkew(versions: readonly string[]): number {
  const minors = versions.map(minorOf)
  return minors.length === 0 ? 0 : Math.max(...minors) - Math.min(...minors)
}

/** Returns the lowest version, or "" for an empty list. */
export function oldest(versions: readonly string[]): string {
  return versions.toSorted(compareVersions)[0] ?? ''
}

/** Returns the highest version, or "" for an empty list. */
export function newest(versions: readonly string[]): string {
  return versions.toSorted(compareVersions).at(-1) ?? ''
}

/** Returns a negative number if `a` is older than `b`, and 0 if they are equal. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [numbersOf(a), numbersOf(b)]
  const at = left.findIndex((number, index) => number !== right[index])
  return at < 0 ? 0 : (left[at] ?? 0) - (right[at] ?? 0)
}

/** Returns true if a version contains a fix. `firsts` lists the first fixed release of each affected minor version. */
export function hasFix(version: string, firsts: readonly string[]): boolean {
  const first = firsts.find((one) => minorOf(one) === minorOf(version))
  return first === undefined
    ? minorOf(version) > Math.max(...firsts.map(minorOf))
    : compareVersions(version, first) >= 0
}

export function nextPatch(version: string): string {
  const [major, minor, patch = 0] = numbersOf(version)
  return `${major}.${minor}.${patch + 1}`
}

/** Returns the minor version: 6 for 3.6.16. */
export function minorOf(version: string): number {
  return numbersOf(version)[1] ?? 0
}

/** Parses a version without its suffix: `3.6.16-rc.1` becomes 3, 6 and 16. */
function numbersOf(version: string): readonly number[] {
  const [, ...parts] = /^v?(\d+)\.(\d+)\.(\d+)/.exec(version) ?? []
  return [0, 1, 2].map((index) => Number(parts[index] ?? 0))
}
