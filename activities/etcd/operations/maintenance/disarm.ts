import { z } from 'zod'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { type ActionContext, defineAction, type Precondition } from '../../../engine/action/action.ts'
import type { Alarm } from '../../access/client/answers.ts'
import { inspectCluster } from '../../quorum/status/inspect.ts'
import { unlessProblems } from '../../../common/answer.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { clusterNamed, hostOfMember } from '../../../common/look-up.ts'
import { until } from '../../../common/until.ts'
import { judgeDisarm } from './judge-disarm.ts'
import { defaultDisarmShare } from '../../quorum/status/fragmentation.ts'
import { withQuotas } from '../../quorum/status/metrics.ts'
import { findAnyServing } from '../upgrade/members-now.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  member: z.string().optional().describe('Disarm only the alarms of this member'),
  gone: z
    .boolean()
    .default(false)
    .describe('Disarm only CORRUPT alarms of removed members, for example after a manual removal'),
  atMost: z
    .number()
    .gt(0)
    .max(1)
    .default(defaultDisarmShare)
    .describe('Maximum fraction of its quota that a database can use for NOSPACE to be disarmed'),
})
type DisarmRequest = z.output<typeof input>

const causeGone: Precondition<DisarmRequest> = {
  name: 'alarm-cause-gone',
  requires: 'No database is near its quota, and any member with a CORRUPT alarm has been removed.',
  inputs: ['cluster', 'member', 'gone', 'atMost'],
  establishedBy: [
    'etcd.compact',
    'etcd.defragment',
    'etcd.member.remove',
    'etcd.member.withdraw',
    'service.start',
    'service.startTogether',
    'service.restart',
  ],
  onAnyHost: true,
  check: async (asked, context) => unlessProblems((await judgeAlarms(asked, context)).refused),
}

export const alarmDisarm = defineAction({
  name: 'etcd.alarm.disarm',
  title: 'disarm resolved alarms',
  doc: 'Disarms NOSPACE if no database is near its quota, so that the cluster accepts writes again. Disarms CORRUPT only for a member that has been removed, and only if all remaining members have the same keys. Refuses to run while the corrupted member is still in the cluster, because it must be replaced. Waits until every reachable member reports the alarms as disarmed.',
  effect: 'change',
  needs: ['api', 'members'],
  unattended: true,
  names: { member: 'member' },
  subject: ['cluster'],
  input,
  output: z.strictObject({
    disarmed: z.array(z.string()).describe('The disarmed alarms, such as "NOSPACE on etcd-1"'),
  }),
  example: { cluster: 'demo' },
  preconditions: [causeGone],
  run: async (asked, context) => {
    const { endpoint, members, alarms, refused } = await judgeAlarms(asked, context)
    if (refused.length > 0) throw new RefusedError(refused.join(' '), { precondition: 'alarm-cause-gone' })
    for (const alarm of alarms) await endpoint.disarm(alarm, { signal: context.signal })
    await untilDisarmed(context, asked.cluster, alarms)
    const nameOf = (id: string) =>
      members.find((each) => each.id === id)?.name ?? `the member with ID ${id}, which is gone`
    return { disarmed: alarms.map(({ kind, memberId }) => `${kind} on ${nameOf(memberId)}`).toSorted() }
  },
})

async function judgeAlarms({ cluster: name, member, gone, atMost }: DisarmRequest, context: ActionContext) {
  const cluster = clusterNamed(context.inventory, name)
  const only = member === undefined ? undefined : hostOfMember(cluster, member)
  const options = { signal: context.signal }
  const endpoint = await findAnyServing(context, name)
  const raised = (await endpoint.alarms(options)).filter(({ kind }) => kind !== 'NONE')
  if (raised.length === 0) return { endpoint, members: [], alarms: [], refused: [] }
  const hash = raised.some(({ kind }) => kind === 'CORRUPT')
  const seen = await inspectCluster(cluster, context.cluster(name), { hash, ...options })
  const members = await withQuotas(
    { context, cluster },
    seen.members.filter(({ id }) => id !== ''),
  )
  const id = members.find(({ host }) => host === only)?.id
  const own = only === undefined ? raised : raised.filter(({ memberId }) => memberId === id)
  const isMember = ({ memberId }: Alarm): boolean => members.some((view) => view.id === memberId)
  const alarms = gone ? own.filter((alarm) => alarm.kind === 'CORRUPT' && !isMember(alarm)) : own
  const agree = seen.comparable && seen.agree
  return { endpoint, members, alarms, refused: judgeDisarm({ alarms, members, agree, atMost }) }
}

/** Waits until no reachable member lists the alarms. Each member has its own alarm list. */
async function untilDisarmed(context: ActionContext, name: string, alarms: readonly Alarm[]): Promise<void> {
  const cluster = clusterNamed(context.inventory, name)
  const hosts = Object.values(cluster.members)
  const isRaised = async () => {
    const lists = await Promise.allSettled(
      hosts.map((host) => context.cluster(name).endpoint(host).alarms({ signal: context.signal })),
    )
    const raised = lists.flatMap((list) => (list.status === 'fulfilled' ? list.value : []))
    return raised.some(({ kind, memberId }) =>
      alarms.some((alarm) => alarm.kind === kind && alarm.memberId === memberId),
    )
  }
  await until(async () => ((await isRaised()) ? undefined : true), {
    timeoutMs: timeoutsOf(cluster).agreement,
    signal: context.signal,
    overdue: () =>
      new ActionError(
        `Members of ${name} still report alarms after they were disarmed, or have raised them again. Check the database sizes with etcd-inspect.`,
      ),
  })
}
