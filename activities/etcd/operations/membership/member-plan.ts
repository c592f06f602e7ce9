import { z } from 'zod'
import { commandText } from '../../../../dsl/program/named-command.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { inspectWithData } from '../../quorum/status/as-it-is.ts'
import { findLogsElsewhere } from '../../config/files/logs-elsewhere.ts'
import { membershipRequest, planMembers, plannedChange } from './plan-members.ts'
import { type ClusterScope, etcdHost } from '../../access/host/etcd-host.ts'
import { hasAlarm, type Inspection } from '../../quorum/status/inspection.ts'
import { withQuotas } from '../../quorum/status/metrics.ts'
import { describeFull } from '../../quorum/status/fragmentation.ts'

export const memberPlan = defineAction({
  name: 'etcd.member.plan',
  title: 'plan the membership changes',
  doc: 'Plans the order in which members are added, removed, replaced or moved, their names, and the failure tolerance after each step. Failed members come first, then followers, then the leader. Reports everything that prevents the change. Changes nothing.',
  effect: 'read',
  needs: ['api'],
  subject: ['change', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    ...membershipRequest.shape,
  }),
  output: z.strictObject({
    problems: z.array(z.string()).describe('The problems, one sentence each'),
    steps: z.array(plannedChange).describe('The steps in order, one per member'),
    voters: z.int().describe('The final number of voting members'),
    margin: z
      .int()
      .describe('The final failure tolerance: how many voting members can fail without losing quorum'),
    lowest: z
      .int()
      .describe('The lowest failure tolerance during the change; negative if quorum would be lost'),
    text: z.string().describe('The whole plan, one line per step'),
  }),
  example: { cluster: 'demo', change: 'expand', hosts: ['host-4', 'host-5'] },
  run: async ({ cluster: name, ...asked }, context) => {
    const { withData } = await inspectWithData(context, name)
    const cluster = clusterNamed(context.inventory, name)
    const plan = planMembers(cluster, withData, asked)
    const leaving = new Set(plan.steps.map(({ from }) => from).filter(Boolean))
    const elsewhere = await findLogsElsewhere(
      [...leaving].map((host) => etcdHost({ cluster, host }, context)),
    )
    const full = await whyStillFull({ context, cluster }, withData, leaving)
    const text = plan.steps.map((step, index) => `${index + 1}. ${step.text}`).join('\n')
    return { ...plan, problems: [...plan.problems, ...elsewhere, ...full], text }
  },
})

/** NOSPACE may name only a member that is leaving, although the other databases are just as full. */
async function whyStillFull(scope: ClusterScope, seen: Inspection, leaving: ReadonlySet<string>) {
  if (!hasAlarm(seen, 'NOSPACE')) return []
  // Healthy members leave last, so they are still in the cluster when the alarm is disarmed.
  const staying = seen.members.filter(({ host, healthy }) => healthy || !leaving.has(host))
  const full = describeFull(await withQuotas(scope, staying))
  if (full.length === 0) return []
  const next = seen.members.every(({ reachable }) => reachable)
    ? `Use ${commandText({ runbook: 'etcd-maintenance', cluster: scope.cluster.name })} first.`
    : 'Start or remove the unreachable members (etcd-remove-member), then run etcd-maintenance.'
  return [`The NOSPACE alarm would remain active: ${full.join(', ')}. ${next}`]
}
