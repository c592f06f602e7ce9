import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { inspectWithData } from '../inspect/as-it-is.ts'
import { findLogsElsewhere } from '../config/logs-elsewhere.ts'
import { planMembers } from './plan-members.ts'

const names = z.array(z.string()).default([])

export const memberPlan = defineAction({
  name: 'etcd.member.plan',
  title: 'work out the order of the members',
  doc: 'Plans the order in which members are added, removed, replaced or moved, their names, and the margin after each step. Dead members come first, then followers, then the leader. Reports everything that prevents the change. Changes nothing.',
  effect: 'read',
  subject: ['change', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    change: z.enum(['expand', 'shrink', 'replace', 'move']).describe('The kind of change'),
    members: names.describe('The members to remove, replace or move; empty if `size` is set'),
    hosts: names.describe('The hosts of new members, or the new host of each member, in the same order'),
    names: names.describe(
      'Names of new members, in the order of the hosts. A name that is missing or "" is chosen automatically',
    ),
    size: z.int().min(0).default(0).describe('The number of voters to shrink to; 0 if `members` is set'),
    even: z.boolean().default(false).describe('Allow an even number of voters at the end'),
  }),
  output: z.strictObject({
    problems: z.array(z.string()).describe('The problems, one sentence each'),
    steps: z
      .array(
        z.strictObject({
          member: z.string().describe('The existing member; "" if a member is only added'),
          name: z
            .string()
            .describe('The name after the step, which is new if the member is added or replaced'),
          from: z.string().describe('The host of the existing member; "" if a member is only added'),
          host: z.string().describe('The host of the new or moved member; "" if a member is only removed'),
          failed: z.boolean().describe('True if the existing member is not healthy'),
          isLeader: z.boolean().describe('True if the existing member is the leader'),
          margin: z.int().describe('How many voters may fail after this step'),
          text: z.string().describe('The step as text, with its margin'),
        }),
      )
      .describe('The steps in their order, one for each member'),
    voters: z.int().describe('The number of voters at the end'),
    margin: z.int().describe('How many voters may fail at the end'),
    lowest: z.int().describe('The smallest margin during the change; negative if the quorum would be lost'),
    text: z.string().describe('The whole plan, one line for each step'),
  }),
  example: { cluster: 'demo', change: 'expand', hosts: ['host-4', 'host-5'] },
  run: async ({ cluster: name, ...asked }, context) => {
    const { withData } = await inspectWithData(context, name)
    const cluster = clusterNamed(context.inventory, name)
    const plan = planMembers(cluster, withData, asked)
    const { steps, problems, voters, margin, lowest } = plan
    const hosts = new Set(steps.flatMap(({ from }) => (from === '' ? [] : [from])))
    return {
      problems: [...problems, ...(await findLogsElsewhere(context, cluster, [...hosts]))],
      steps: steps.map((step) => ({ ...step })),
      voters,
      margin,
      lowest,
      text: steps.map(({ text }, index) => `${index + 1}. ${text}`).join('\n'),
    }
  },
})
