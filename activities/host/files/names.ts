import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { RunIdentity } from '../../../workflows/contract/ports.ts'

/** The paths of etcd's data directory and write-ahead log on a host. */
export type DataPlace = Pick<EtcdLayout, 'dataDir' | 'walDir'>

/**
 * Returns the directory of the log that belongs to a data directory, or to a renamed one at `path`. A log outside of
 * the data directory always gets the same suffix.
 */
export function logOf(place: DataPlace, path = place.dataDir): string {
  const apart = logApart(place)
  return apart === undefined ? `${path}${logWithin(place)}` : `${apart}${path.slice(place.dataDir.length)}`
}

/** Returns the directory of a log outside of the data directory, else undefined. */
export function logApart({ dataDir, walDir }: DataPlace): string | undefined {
  return walDir?.startsWith(`${dataDir}/`) ? undefined : walDir
}

/** Returns the path of the log relative to the data directory, with a slash in front. */
export function logWithin({ dataDir, walDir }: DataPlace): string {
  return walDir?.startsWith(`${dataDir}/`) ? walDir.slice(dataDir.length) : '/member/wal'
}

interface Placed {
  readonly host: string
  readonly place: DataPlace
}

/** Returns the reason why data cannot be copied from one host to another, or "". */
export function whyNotAlike(from: Placed, to: Placed): string {
  const apart = [from, to].map(({ place }) => logApart(place) !== undefined)
  const alike = apart[0] === apart[1] && (apart[0] || logWithin(from.place) === logWithin(to.place))
  if (alike) return ''
  return `According to the inventory, the log is in ${logOf(from.place)} on ${from.host} and in ${logOf(to.place)} on ${to.host}. Give both hosts a walDir outside of the data directory, or the same path within it.`
}

/** Returns the end of the path at which a run builds a new data directory. */
export const stagingSuffix = (run: Pick<RunIdentity, 'key'>): string => `.quorate-${run.key}`

/** Returns the path beside the data directory at which a run builds a new one. */
export function stagingPath(dataDir: string, run: Pick<RunIdentity, 'key'>): string {
  return `${dataDir}${stagingSuffix(run)}`
}

/** Returns how the suffixes of the directories begin that a run sets aside. The time in UTC follows. */
export const asidePrefix = (run: Pick<RunIdentity, 'key'>): string => `${stagingSuffix(run)}-`

/** Returns the suffix of a copy beside or inside a data directory. */
export const suffixOf = (dataDir: string, path: string): string =>
  path.slice(dataDir.length).replace(/^\//, '')

/** Returns the arguments of the scripts that move a data directory. `note` is a file in the work directory, or "". */
export function moveWords(place: DataPlace, suffix: string, note = ''): readonly string[] {
  return [place.dataDir, logApart(place) ?? '', suffix, note]
}

/** Returns the arguments of `setAsideScript`. `note` is a file to delete, or "". */
export function setAsideWords(
  place: DataPlace,
  run: Pick<RunIdentity, 'key'>,
  note: string,
): readonly string[] {
  return moveWords(place, asidePrefix(run), note)
}
