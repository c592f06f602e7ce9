import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { readMatchOutlook } from '../../config/binaries/match.ts'
import { allOf, type Answer, unknown, unlessProblems, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { checkPodDataDir } from '../../config/files/pod-data.ts'
import { findStartObstacles } from '../../diagnosis/start/start-obstacles.ts'
import { hasRoom, type Need } from '../../../host/inspect/room.ts'
import { findSnapshot, type NamedSnapshot } from '../survey/named-snapshot.ts'
import { hasBegunRestore, restoreNeeds, snapshotNeed } from './preconditions.ts'
import { whyTooOld } from './snapshot-verify.ts'
import { measureSurvivor } from './survivor-preconditions.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'

interface Restore {
  readonly seats: readonly Readonly<Record<'member' | 'host' | 'model', string>>[]
  /** False if no host has a configuration, so that the backup must supply one. */
  readonly hasModel: boolean
  readonly snapshot?: Readonly<Record<'host' | 'path', string>>
  /** A data directory and its database. `isOpened`: a temporary etcd starts on a copy of it. */
  readonly data?: Readonly<Record<'host' | 'path' | 'file', string>> & { readonly isOpened: boolean }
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
  const saved = restore.hasModel ? undefined : source?.snapshot?.backup?.manifest.config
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
          if (host === model && !saved) return yes
          const asked = { member, from: model, to: host, saved, canListen: false, hasProgram: !changes }
          return unlessProblems(Object.values(await findStartObstacles(cluster, asked, context)).flat())
        },
      ]
    }),
    ...[...written].map((name) => () => {
      // The host of a snapshot does not have to belong to the cluster.
      const seat = seats.find(({ host }) => host === name)
      return roomOn(context.host(name), source, seat && etcdHost({ cluster, host: name }, context))
    }),
  ]
  const answers = await Promise.all(checks.map((check) => attempt(check)))
  return {
    answer: allOf([
      'is' in found ? found : yes,
      ...answers.map((each) => ('why' in each ? unknown(each.why) : each.value)),
    ]),
    saved,
    newPrograms: seats.filter((_, at) => outlooks[at]?.changes).map(({ host }) => host),
  }
}

/** Returns the data to restore. If the data is unknown, returns an `Answer` on whether the restore can proceed. */
async function sourceOf(
  context: ActionContext,
  cluster: Cluster,
  restore: Restore,
): Promise<Source | Answer> {
  const { data, snapshot: place } = restore
  if (data) {
    const { copy, snapshot } = await measureSurvivor(etcdHost({ cluster, host: data.host }, context), data)
    return {
      host: data.host,
      bytes: snapshot.bytes,
      version: '',
      needs: data.isOpened ? [copy, snapshot] : [],
    }
  }
  if (!place) return yes
  const { host } = place
  const found = await findSnapshot(context, cluster, place)
  if ('is' in found) return found
  const version = found.backup?.manifest.storageVersion ?? ''
  return { host, bytes: found.bytes, version, needs: [], snapshot: found }
}

/** Checks free space. A survivor's temporary copy is removed before the restore, so the two are checked separately. */
async function roomOn(host: RemoteHost, source: Source | undefined, seat?: EtcdHost): Promise<Answer> {
  if (seat && (await hasBegunRestore(seat))) return yes
  const bytes = source?.bytes ?? 0
  const own = source?.host === host.name ? source.needs : []
  const restoring = [
    ...own.filter(({ asCopy }) => !asCopy),
    snapshotNeed(host, bytes),
    ...(seat ? restoreNeeds(seat.layout, bytes) : []),
  ]
  return allOf(await Promise.all([hasRoom(host, restoring), own.length === 0 ? yes : hasRoom(host, own)]))
}
