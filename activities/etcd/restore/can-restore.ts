import { isNoHost } from '../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { readMatchOutlook } from '../upgrade/match.ts'
import { allOf, type Answer, no, unknown, unlessProblems, yes } from '../../common/answer.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { checkPodDataDir } from '../config/pod-data.ts'
import { findStartObstacles } from '../service/start-obstacles.ts'
import { hasRoom, type Need } from '../../host/inspect/room.ts'
import { findSnapshot, type NamedSnapshot } from './named-snapshot.ts'
import { hasBegun, restoreNeeds, snapshotNeed } from './preconditions.ts'
import { whyTooOld } from './snapshot-verify.ts'
import { checkSurvivor } from './survivor-preconditions.ts'

interface Restore {
  readonly seats: readonly Readonly<Record<'member' | 'host' | 'model', string>>[]
  readonly snapshotHost: string
  readonly snapshotPath: string
  readonly survivor: string
}

/** The data to restore. */
interface Source {
  readonly host: string
  readonly bytes: number
  /** The etcd version that wrote the data; "" if unknown. */
  readonly version: string
  /** Additional disk space needed on the source host. */
  readonly needs: readonly Need[]
  readonly snapshot?: NamedSnapshot
}

/**
 * Runs the checks that the preconditions of individual actions cannot run before the first change. Each host must have
 * the right etcd version and enough free space for the data that it will receive. Each spare must be able to start its
 * member. The preflight covers all other requirements.
 */
export async function canRestore(context: ActionContext, cluster: Cluster, restore: Restore) {
  const { seats } = restore
  const [found, outlooks] = await Promise.all([
    sourceOf(context, cluster, restore),
    Promise.all(
      seats.map(({ host, model }) => readMatchOutlook(context, { cluster: cluster.name, host, from: model })),
    ),
  ])
  const source = 'is' in found ? undefined : found
  const written = new Set(
    [...seats, ...(source && !isNoHost(source.host) ? [source] : [])].map(({ host }) => host),
  )
  const checks = [
    ...seats.flatMap(({ member, host, model }, at) => {
      const { changes = false, version = '', answer = yes } = outlooks[at] ?? {}
      const tooOld = version && whyTooOld(`The snapshot for ${host}`, version, source?.version ?? '')
      return [
        async () => allOf([answer, unlessProblems([tooOld || undefined])]),
        () => checkPodDataDir(context.host(host), layoutOn(cluster, host)),
        async () => {
          if (host === model) return yes
          const asked = { member, from: model, to: host, canListen: false, hasProgram: !changes }
          return unlessProblems(Object.values(await findStartObstacles(cluster, asked, context)).flat())
        },
      ]
    }),
    ...[...written].map((name) => () => roomOn(context, cluster, name, restore, source)),
  ]
  const answers = await Promise.all(checks.map((check) => attempt(check)))
  return {
    answer: allOf([
      'is' in found ? found : yes,
      ...answers.map((each) => ('why' in each ? unknown(each.why) : each.value)),
    ]),
    snapshot: source?.snapshot,
    newPrograms: seats.filter((_, at) => outlooks[at]?.changes).map(({ host }) => host),
  }
}

/** Returns the data to restore. If the data is unknown, returns an `Answer` on whether the restore can proceed. */
async function sourceOf(
  context: ActionContext,
  cluster: Cluster,
  restore: Restore,
): Promise<Source | Answer> {
  const { survivor, snapshotHost: host, snapshotPath: path } = restore
  if (survivor !== '') {
    const remote = context.host(survivor)
    const { copy, databaseBytes: bytes } = await checkSurvivor(remote, layoutOn(cluster, survivor))
    return { host: survivor, bytes, version: '', needs: [copy, snapshotNeed(remote, bytes)] }
  }
  if (path === '') return yes
  if (host === '') return no('Set both snapshotHost and snapshotPath, or neither.')
  const found = await findSnapshot(context, cluster, { host, path })
  if ('is' in found) return found
  return {
    host,
    bytes: found.bytes,
    version: found.backup?.manifest.storageVersion ?? '',
    needs: [],
    snapshot: found,
  }
}

/** Checks free space. A survivor's temporary copy is removed before the restore, so the two are checked separately. */
async function roomOn(
  context: ActionContext,
  cluster: Cluster,
  name: string,
  { seats }: Restore,
  source: Source | undefined,
): Promise<Answer> {
  const host = context.host(name)
  const isSeat = seats.some((seat) => seat.host === name)
  if (isSeat && (await hasBegun(host, layoutOn(cluster, name), context))) return yes
  const bytes = source?.bytes ?? 0
  const own = source?.host === name ? source.needs : []
  const restoring = [
    ...own.filter(({ asCopy }) => !asCopy),
    snapshotNeed(host, bytes),
    ...(isSeat ? restoreNeeds(layoutOn(cluster, name), bytes) : []),
  ]
  return allOf(await Promise.all([hasRoom(host, restoring), own.length === 0 ? yes : hasRoom(host, own)]))
}
