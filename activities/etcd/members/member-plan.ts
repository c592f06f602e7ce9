import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { inspectWithData } from '../inspect/as-it-is.ts'
import { findLogsElsewhere } from '../config/logs-elsewhere.ts'
import { membershipRequest, planMembers, plannedChange } from './plan-members.ts'
import { etcdHost } from '../host/etcd-host.ts'

export const memberPlan = defineAction({
  name: 'etcd.member.plan',
  title: 'plan the membership changes',
  doc: 'Plans the order in which members are added, removed, replaced or moved, their names, and the failure tolerance after each step. Failed members come first, then followers, then the leader. Reports everything that prevents the change. Changes nothing.',
  effect: 'read',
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
    const text = plan.steps.map((step, index) => `${index + 1}. ${step.text}`).join('\n')
    return { ...plan, problems: [...plan.problems, ...elsewhere], text }
  },
})
