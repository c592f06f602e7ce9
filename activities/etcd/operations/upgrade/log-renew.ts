import { z } from 'zod'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import type { EtcdEndpoint } from '../../access/client/cluster.ts'
import { readSettings } from '../../config/files/settings-on-host.ts'
import { type EtcdError, etcdErrorOf } from '../../access/client/errors.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { until } from '../../../common/until.ts'
import { minorOf } from '../../access/client/versions.ts'
import type { Inspection } from '../../quorum/status/inspection.ts'
import { flawForUpgrade, hasOldLog, type LogFlaw } from './old-log.ts'
import { type MemberHost, memberHosts } from '../../access/host/etcd-host.ts'
import { inspectMembers, leaderEndpoint } from './members-now.ts'
import { unlessRefused } from '../../../common/unless-refused.ts'

export const logRenew = defineAction({
  name: 'etcd.log.renew',
  title: 'snapshot past incompatible log entries',
  doc: 'Forces every member to take a new raft snapshot so that its log no longer contains entries that the next minor version cannot replay. 3.7 cannot replay entries written by 3.5, and 3.6 cannot replay a member move if another member has since reused the old peer URL. The snapshot is triggered by appending log entries that do not change any keys or the revision, which takes a few seconds per 10,000 entries. Does nothing if no member needs a snapshot. A raft snapshot is not a backup.',
  effect: 'change',
  needs: ['api', 'host', 'process'],
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    entries: z.int().describe('Number of log entries added'),
    members: z.array(z.string()).describe('The members that needed a new snapshot'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 60 * 60_000,
  preconditions: [
    {
      name: 'leader-takes-entries',
      requires: 'The cluster has a leader on a host in the inventory and has no active alarms.',
      inputs: ['cluster'],
      check: unlessRefused(findLeader),
    },
  ],
  probe: async ({ cluster }, context) => {
    const needing = await findOldLogs(cluster, await inspectMembers(context, cluster), context)
    return needing.length === 0 ? { entries: 0, members: [] } : undefined
  },
  run: async (asked, context) => {
    const { seen, leader } = await findLeader(asked, context)
    const needing = await findOldLogs(asked.cluster, seen, context)
    const entries = await renew(asked.cluster, leader, needing, context)
    return { entries, members: needing.map(({ member }) => member) }
  },
})

/**
 * Forces a raft snapshot on etcd 3.6 members that would fail to restart once a member with these peer URLs joins.
 * Returns true if it added log entries. A host that cannot be read does not block the join, but its member may need a
 * snapshot too, so it gets enough entries for one.
 */
export async function renewBeforeAdding(
  cluster: string,
  seen: Inspection,
  coming: readonly string[],
  context: ActionContext,
): Promise<boolean> {
  const found = await Promise.allSettled(
    memberHosts(cluster, context)
      .filter(({ member }) => seen.byName[member]?.healthy && minorOf(seen.byName[member].version) === 6)
      .map(async (host) => stillOld([await logOf(host, seen, { coming })])),
  )
  const needing = found.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
  const endpoint = leaderEndpoint(context, cluster, seen)
  const least = found.some(({ status }) => status === 'rejected') ? snapshotCounts.since36 + perRound : 0
  if ((needing.length === 0 && least === 0) || endpoint === undefined) return false
  let entries = await renew(cluster, endpoint, needing, context)
  while (entries < least) entries += await addEntries(endpoint, context.signal)
  return true
}

/** Appends log entries until every member has taken a snapshot. Returns the number of entries added. */
async function renew(
  cluster: string,
  leader: EtcdEndpoint,
  needing: readonly MemberLog[],
  context: ActionContext,
) {
  const most = Math.max(...needing.map(({ snapshotCount }) => snapshotCount)) + 2 * perRound
  let entries = 0
  for (let left = needing; left.length > 0; left = await stillOld(left)) {
    if (entries >= most) {
      await awaitSnapshots(context, cluster, left, entries)
      break
    }
    const text = `forcing a raft snapshot on ${namesOf(left)}`
    context.progress({ text, done: entries, total: most, unit: 'entries' })
    entries += await addEntries(leader, context.signal)
  }
  return entries
}

/** Source: `DefaultSnapshotCount` in server/etcdserver/server.go. */
const snapshotCounts = { before36: 100_000, since36: 10_000 }
const perRound = 2000
const parallelCalls = 32

type MemberLog = Awaited<ReturnType<typeof logOf>>

const namesOf = (logs: readonly MemberLog[]): string => logs.map(({ member }) => member).join(', ')

async function findOldLogs(cluster: string, seen: Inspection, context: ActionContext) {
  const read = (host: MemberHost) => logOf(host, seen, flawForUpgrade(versionOf(host, seen)))
  return stillOld(await Promise.all(memberHosts(cluster, context).map(read)))
}

const versionOf = ({ member }: MemberHost, seen: Inspection): string =>
  seen.byName[member]?.version || seen.version

async function logOf(host: MemberHost, seen: Inspection, flaw: LogFlaw) {
  const settings = await readSettings(host.remote, host.layout)
  const usual = minorOf(versionOf(host, seen)) < 6 ? snapshotCounts.before36 : snapshotCounts.since36
  // The number of log entries between two raft snapshots.
  const snapshotCount = Number(settings?.get('snapshot-count')) || usual
  return { ...host, flaw, walDir: settings?.get('wal-dir'), snapshotCount }
}

async function stillOld(logs: readonly MemberLog[]): Promise<readonly MemberLog[]> {
  const old = await Promise.all(logs.map((log) => hasOldLog(log, log.flaw, log.walDir)))
  return logs.filter((_, index) => old[index])
}

async function findLeader({ cluster }: { readonly cluster: string }, context: ActionContext) {
  const seen = await inspectMembers(context, cluster)
  const leader = leaderEndpoint(context, cluster, seen)
  if (leader && seen.alarms.length === 0) return { seen, leader }
  throw new RefusedError(`${cluster} is not healthy: ${seen.problems.join(' ')}`, {
    precondition: 'leader-takes-entries',
  })
}

/** Tries to add `perRound` entries to the log. Returns how many etcd acknowledged, and throws its error if none. */
export async function addEntries(
  endpoint: Pick<EtcdEndpoint, 'lengthenLog'>,
  signal: AbortSignal,
): Promise<number> {
  let left = perRound
  const failures: EtcdError[] = []
  const work = async () => {
    while (left > 0) {
      signal.throwIfAborted()
      left--
      const failure = await etcdErrorOf(endpoint.lengthenLog({ signal }))
      if (failure) failures.push(failure)
    }
  }
  await Promise.all(Array.from({ length: parallelCalls }, work))
  if (failures[0] && failures.length === perRound) throw failures[0]
  return perRound - failures.length
}

/** Waits for the last raft snapshots, which members may still be writing to disk. Throws `ActionError` after a timeout. */
function awaitSnapshots(
  context: ActionContext,
  cluster: string,
  left: readonly MemberLog[],
  entries: number,
) {
  return until(async () => ((await stillOld(left)).length === 0 ? true : undefined), {
    timeoutMs: timeoutsOf(context.inventory.clusters[cluster]).agreement,
    everyMs: 1000,
    signal: context.signal,
    overdue: () =>
      new ActionError(
        `${namesOf(left)} did not take a new raft snapshot even though ${entries} entries were added to the log of ${cluster}. Check snapshot-count and the disk, then retry.`,
      ),
  })
}
