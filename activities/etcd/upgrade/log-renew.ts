import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { readSettings } from '../config/settings-on-host.ts'
import { EtcdError } from '../client/errors.ts'
import { inspectCluster } from '../inspect/inspect.ts'
import { no, yes } from '../../common/answer.ts'
import { ActionError, RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { until } from '../../common/until.ts'
import { hasOldLog } from './old-log.ts'

export const logRenew = defineAction({
  name: 'etcd.log.renew',
  title: 'leave the log entries of older versions behind',
  doc: 'Makes every member take a new raft snapshot, so that its log no longer begins with entries that etcd 3.7 cannot read. For this it adds log entries that change neither keys nor revision, which takes a few seconds for each 10,000. Does nothing if no member needs it. A raft snapshot is not a backup.',
  effect: 'change',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    entries: z.int().describe('Number of log entries that were added'),
    members: z.array(z.string()).describe('The members that needed it'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 60 * 60_000,
  preconditions: [
    {
      name: 'leader-takes-entries',
      requires: 'The cluster has a leader on a host of the inventory, and no alarm.',
      inputs: ['cluster'],
      check: async ({ cluster }, context) => {
        const leader = await leaderOf(context, clusterNamed(context.inventory, cluster))
        return 'why' in leader ? no(leader.why) : yes
      },
    },
  ],
  probe: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const needing = await stillOld(context, cluster, await allSettings(context, cluster))
    return needing.length === 0 ? { entries: 0, members: [] } : undefined
  },
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const all = await allSettings(context, cluster)
    const needing = await stillOld(context, cluster, all)
    const leader = await leaderOf(context, cluster)
    if ('why' in leader) throw new RefusedError(leader.why, { precondition: 'leader-takes-entries' })
    const most = Math.max(...all.map(({ snapshotCount }) => snapshotCount)) + 2 * perRound
    let entries = 0
    for (let left = needing; left.length > 0; left = await stillOld(context, cluster, left)) {
      if (entries >= most) {
        await lastSnapshots(context, cluster, left, entries)
        break
      }
      context.progress({
        text: left.map(({ member }) => member).join(', '),
        done: entries,
        total: most,
        unit: 'entries',
      })
      await addEntries(leader.value, context.signal)
      entries += perRound
    }
    return { entries, members: needing.map(({ member }) => member) }
  },
})

const perRound = 2000
const parallelCalls = 32

interface MemberLog {
  readonly member: string
  readonly host: string
  readonly walDir: string | undefined
  /** Number of log entries between two raft snapshots. */
  readonly snapshotCount: number
}

const allSettings = (context: ActionContext, cluster: Cluster): Promise<readonly MemberLog[]> =>
  Promise.all(
    Object.entries(cluster.members).map(([member, host]) => settingsOf(context, cluster, member, host)),
  )

async function settingsOf(
  context: ActionContext,
  cluster: Cluster,
  member: string,
  host: string,
): Promise<MemberLog> {
  const settings = await readSettings(context.host(host), layoutOn(cluster, host))
  const count = Number(settings?.get('snapshot-count') ?? 10_000)
  return { member, host, walDir: settings?.get('wal-dir'), snapshotCount: count || 10_000 }
}

async function stillOld(
  context: ActionContext,
  cluster: Cluster,
  seats: readonly MemberLog[],
): Promise<readonly MemberLog[]> {
  const old = await Promise.all(seats.map((seat) => hasOldLog(context, cluster, seat)))
  return seats.filter((_seat, index) => old[index])
}

async function leaderOf(
  context: ActionContext,
  cluster: Cluster,
): Promise<{ readonly value: EtcdEndpoint } | { readonly why: string }> {
  const etcd = context.cluster(cluster.name)
  const seen = await inspectCluster(cluster, etcd, { hash: false, signal: context.signal })
  const host = seen.byName[seen.leader]?.host
  if (host === undefined || host === '' || seen.alarms.length > 0)
    return { why: `${cluster.name} is not healthy: ${seen.problems.join(' ')}` }
  return { value: etcd.endpoint(host) }
}

/** Adds `perRound` entries to the log. Ignores errors of etcd, because the next round adds the missing entries. */
async function addEntries(endpoint: EtcdEndpoint, signal: AbortSignal): Promise<void> {
  let left = perRound
  const work = async () => {
    while (left > 0) {
      signal.throwIfAborted()
      left--
      await endpoint.lengthenLog({ signal }).catch((error: unknown) => {
        if (!(error instanceof EtcdError)) throw error
      })
    }
  }
  await Promise.all(Array.from({ length: parallelCalls }, work))
}

/** Waits for the last raft snapshots, which members may still be writing to disk. Throws `ActionError` after a timeout. */
function lastSnapshots(
  context: ActionContext,
  cluster: Cluster,
  left: readonly MemberLog[],
  entries: number,
) {
  return until(async () => ((await stillOld(context, cluster, left)).length === 0 ? true : undefined), {
    timeoutMs: 15_000,
    everyMs: 1000,
    signal: context.signal,
    overdue: () =>
      new ActionError(
        `${left.map(({ member }) => member).join(', ')} took no new raft snapshot, although ${entries} entries were added to the log of ${cluster.name}. Check snapshot-count and the disk there, then retry.`,
      ),
  })
}
