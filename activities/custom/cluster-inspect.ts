import { z } from 'zod'
import { defineAction } from '../engine/action/action.ts'

const member = z.strictObject({
  name: z.string().describe('The name of the member'),
  host: z.string().describe('Its host'),
  reachable: z.boolean().describe('It answers'),
  serves: z
    .enum(['yes', 'no', 'unknown'])
    .describe('It answers clients. "no" only if it is known to be down'),
  healthy: z.boolean().describe('It is healthy'),
  why: z.string().describe('Why it is not healthy; "" if it is'),
  isLeader: z.boolean().describe('It leads'),
  isLearner: z.boolean().describe('It has no vote'),
  version: z.string().describe('Its version'),
  lag: z.int().describe('How many log entries it is behind, in etcd'),
})

export const clusterInspect = defineAction({
  name: 'cluster.inspect',
  title: 'look at every member',
  doc: 'Asks every member how it is, whatever the cluster runs. For etcd, etcd.inspect says more. Changes nothing, so it can be used as a gate.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    healthy: z.boolean().describe('All members are healthy'),
    margin: z
      .int()
      .describe(
        'How many voting members could fail before the quorum is lost; negative if too few are known to be healthy',
      ),
    leader: z.string().describe('The member that leads; "" if there is none'),
    problems: z.array(z.string()).describe('What is wrong, one sentence each'),
    members: z.array(member).describe('All members'),
  }),
  example: { cluster: 'demo' },
  run: async ({ cluster }, context) => {
    const members = (await context.members(cluster)).map(({ unreachableSinceMs: _since, ...rest }) => rest)
    const voters = members.filter(({ isLearner }) => !isLearner)
    const quorum = Math.floor(voters.length / 2) + 1
    return {
      healthy: members.every(({ healthy }) => healthy),
      margin: voters.filter(({ healthy }) => healthy).length - quorum,
      leader: members.find(({ isLeader }) => isLeader)?.name ?? '',
      problems: members.filter(({ healthy }) => !healthy).map(({ why }) => why),
      members,
    }
  },
})
