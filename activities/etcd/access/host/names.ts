import type { RunIdentity } from '../../../../workflows/contract/ports.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The paths of etcd's data directory and write-ahead log on a host. */
export type DataLayout = Pick<EtcdLayout, 'dataDir' | 'walDir'>

/**
 * Returns the WAL directory that belongs to a data directory. `path` is the data directory's new name if it was
 * renamed. An external WAL directory is always renamed with the same suffix.
 */
export function logOf(place: DataLayout, path = place.dataDir): string {
  const apart = externalWalDir(place)
  return apart === undefined ? `${path}${logWithin(place)}` : `${apart}${path.slice(place.dataDir.length)}`
}

/** Returns the WAL directory if it is outside the data directory, otherwise undefined. */
export function externalWalDir({ dataDir, walDir }: DataLayout): string | undefined {
  return walDir?.startsWith(`${dataDir}/`) ? undefined : walDir
}

/** Returns the WAL path relative to the data directory, with a leading slash. */
export function logWithin({ dataDir, walDir }: DataLayout): string {
  return walDir?.startsWith(`${dataDir}/`) ? walDir.slice(dataDir.length) : '/member/wal'
}

interface Placed {
  readonly host: string
  readonly place: DataLayout
}

/** Returns the reason why data cannot be copied from one host to another. Returns "" if the copy is possible. */
export function whyNotAlike(from: Placed, to: Placed): string {
  const apart = [from, to].map(({ place }) => externalWalDir(place) !== undefined)
  const alike = apart[0] === apart[1] && (apart[0] || logWithin(from.place) === logWithin(to.place))
  if (alike) return ''
  return `According to the inventory, the write-ahead log is in ${logOf(from.place)} on ${from.host} and in ${logOf(to.place)} on ${to.host}. Give both hosts a walDir outside the data directory, or the same path inside it.`
}

/** Returns the suffix of the path where a run builds a new data directory. */
export const stagingSuffix = (run: Pick<RunIdentity, 'key'>): string => `.quorate-${run.key}`

/** Returns the path where a run builds a new data directory, next to the existing one. */
export function stagingPath(dataDir: string, run: Pick<RunIdentity, 'key'>): string {
  return `${dataDir}${stagingSuffix(run)}`
}

/** Returns the start of the suffix for directories that a run moves aside. A UTC timestamp follows it. */
export const asidePrefix = (run: Pick<RunIdentity, 'key'>): string => `${stagingSuffix(run)}-`

/** Returns the suffix of a copy next to or inside a data directory. */
export const suffixOf = (dataDir: string, path: string): string =>
  path.slice(dataDir.length).replace(/^\//, '')

/** Returns the arguments for the scripts that move a data directory. `note` is a file in the work directory, or "". */
export function moveWords(place: DataLayout, suffix: string, note = ''): readonly string[] {
  return [place.dataDir, externalWalDir(place) ?? '', suffix, note]
}

/** Returns the arguments for `setAsideScript`. `note` is a file to delete, or "". */
export function setAsideWords(
  place: DataLayout,
  run: Pick<RunIdentity, 'key'>,
  note: string,
): readonly string[] {
  return moveWords(place, asidePrefix(run), note)
}
