import type { StoreDestination } from '../../../../dsl/inventory/backup-settings.ts'
import type { BackupProblem, BackupVerdict } from '../../../../views/backup-verdict.ts'
import { segmentsReach, revisionOf } from '../continuous/chain.ts'
import { idleEveryMs } from '../continuous/follow.ts'
import type { Holdings } from '../continuous/holdings.ts'
import { writableDestinations } from '../snapshots/destinations.ts'
import { pathIn } from '../snapshots/files.ts'
import { type Backup, knownDefect } from '../snapshots/store.ts'
import { byPreference } from '../snapshots/view.ts'
import { backupProblem, takeBackupAdvice } from './problem.ts'
import type { Circumstances, LatestPoint } from './latest-point.ts'
import { unencryptedBuckets } from '../snapshots/unencrypted.ts'

type DestinationState = BackupVerdict['destinations'][number]

/** Judges each destination by itself. `source` is the best snapshot in any of them. */
export function judgeDestinations(
  holdings: Holdings,
  circumstances: Circumstances,
  source: Backup | undefined,
  point: LatestPoint | undefined,
): { destinations: DestinationState[]; problems: BackupProblem[] } {
  const { cluster } = circumstances
  const { withheld } = unencryptedBuckets(cluster, holdings)
  const places = writableDestinations(cluster).filter(({ host = '' }) => !withheld.includes(host))
  const named = places.flatMap(({ host, directory }) => (host === undefined ? [] : { host, directory }))
  const own = byPreference(holdings).filter(
    ({ manifest }) => holdings.lineage.ownershipOf(manifest) !== 'other',
  )
  const isIn = ({ host, path, manifest }: Backup, place: StoreDestination) =>
    host === place.host && path === pathIn(place.directory, manifest.file)
  const stateOf = (name: string, held: readonly Backup[], isSilent: boolean): DestinationState => {
    const newest = held.find((one) => knownDefect(one) === '')
    const isCurrent = held.some(
      (one) => one.manifest.sha256 === source?.manifest.sha256 && knownDefect(one) === '',
    )
    const state = isSilent ? 'unreadable' : isCurrent ? 'current' : newest ? 'behind' : 'empty'
    return { name, state, takenAt: newest?.manifest.takenAt ?? '' }
  }
  const problems: BackupProblem[] = []
  const hasBegun = holdings.chains.length > 0
  const chains = judgeChains(
    named.filter(({ host }) => !holdings.silent.includes(host)),
    circumstances,
    source,
    point,
    hasBegun,
  )
  const destinations = named.map((place) => {
    const held = own.filter((one) => isIn(one, place))
    const state = stateOf(place.host, held, holdings.silent.includes(place.host))
    // A damaged copy is a problem of its own.
    const hasCopy = held.some(({ manifest }) => manifest.sha256 === source?.manifest.sha256)
    if (source && !hasCopy && state.state !== 'unreadable' && own.includes(source)) {
      const message = `${place.host} lacks the newest backup, and has ${state.takenAt ? `none since ${state.takenAt}` : 'no other'}. Unless one is running, check that it can be written. ${takeBackupAdvice(cluster)}`
      problems.push(
        backupProblem('backup-destination-behind', message, {
          destination: place.host,
          isDecisive: false,
          needsBackup: true,
        }),
      )
    }
    const isBehind = state.state === 'current' && chains.some(({ destination }) => destination === place.host)
    return isBehind ? { ...state, state: 'behind' as const } : state
  })
  if (named.length === 0 || named.length < places.length) {
    const held = own.filter((one) => !named.some((place) => isIn(one, place)))
    destinations.push(stateOf('hosts', held, held.length === 0 && holdings.silent.length > 0))
  }
  // Without a backup, any directory that cannot be read may hold one.
  const silent = [...new Set(holdings.silent)].filter(
    (host) => !source || named.some((one) => one.host === host),
  )
  const unreadable = silent.map((host) => {
    const message = `The backups in ${host} cannot be listed, so new ones may not arrive there either. \`quorate backups ${cluster.name}\` shows why.`
    return backupProblem('backup-destination-unreadable', message, { destination: host, isDecisive: !source })
  })
  return { destinations, problems: [...chains, ...unreadable, ...problems] }
}

/** Allows for the write of a segment, and for the clocks of different workers. */
const graceMs = 10_000

/** Finds the destinations whose continuous backup has a gap, or is over a minute behind. */
function judgeChains(
  places: readonly { readonly host: string; readonly directory: string }[],
  { cluster, now, isServing }: Circumstances,
  source: Backup | undefined,
  point: LatestPoint | undefined,
  hasBegun: boolean,
): readonly BackupProblem[] {
  const { continuous } = cluster.backup ?? {}
  if (!continuous) return []
  const dueMs = now.ms - idleEveryMs - continuous.storeEveryMs - graceMs
  const after = source ? revisionOf(source.manifest) : 0
  // Destinations can fill each other's gaps, but then the loss of any one of them would cost writes.
  const hasWholeChain =
    !point?.isCutShort &&
    !!point?.chains.some(({ pieces }) => segmentsReach(pieces, after, now.ms).revision >= point.revision)
  return places.flatMap(({ host: destination, directory }) => {
    const chain = point?.chains.find(
      ({ place }) => place.host === destination && place.directory === directory,
    )
    const reach = source && chain && segmentsReach(chain.pieces, after, now.ms)
    const damaged = chain?.damaged.find(
      ({ first, last }) => reach && first <= reach.revision + 1 && last > reach.revision,
    )
    const fault = damaged ? `the segment ${damaged.name} is damaged` : reach?.hole
    if (fault) {
      const message = `The continuous backup in ${destination} has a gap: ${fault}. ${takeBackupAdvice(cluster)}`
      return backupProblem('backup-gap', message, {
        destination,
        isDecisive: !hasWholeChain,
        needsBackup: true,
      })
    }
    // A snapshot that has just been taken may not be followed by a segment yet.
    const wholeMs = reach?.wholeMs || (source ? Date.parse(source.manifest.takenAt) : 0)
    if (!isServing || (wholeMs >= dueMs && wholeMs <= now.ms + graceMs)) return []
    const state = reach?.wholeMs
      ? `is only complete up to ${new Date(wholeMs).toISOString()}`
      : 'has no changes after the newest snapshot'
    const message = `The continuous backup in ${destination} ${state}. Check that a worker is running and can write there. Its log has the reason.`
    // Without a permanent worker, no changes were ever stored, and the snapshots are all that is expected.
    return backupProblem('backup-lags', message, {
      destination,
      isDecisive: hasBegun && (point?.untilMs ?? dueMs) < dueMs,
    })
  })
}
