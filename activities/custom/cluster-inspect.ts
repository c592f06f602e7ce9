import { z } from 'zod'
import { leaderProblem, leadersIn, standingUnder } from '../../dsl/inventory/safety-rule.ts'
import { type Json, recordOf } from '../../dsl/util/json.ts'
import { type ActionContext, defineAction } from '../engine/action/action.ts'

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

const output = z.strictObject({
  healthy: z
    .boolean()
    .describe('All members are healthy, and at most one leads; under the rule primary, exactly one'),
  margin: z
    .int()
    .describe(
      'How many voting members could fail before the quorum is lost, or the rule of the kind is broken; negative if too few are known to be healthy',
    ),
  leader: z.string().describe('The member that leads; "" if none or several do'),
  problems: z.array(z.string()).describe('What is wrong, one sentence each'),
  members: z.array(member).describe('All members'),
  byName: z.record(z.string(), member).describe('The same members, by name'),
})

export const clusterInspect = defineAction({
  name: 'cluster.inspect',
  title: 'look at every member',
  doc: 'Asks every member how it is, whatever the cluster runs. For etcd, etcd.inspect says more. Changes nothing, so it can be used as a gate.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output,
  example: { cluster: 'demo' },
  complete: (given) => {
    const { members } = given
    if (!Array.isArray(members)) return given
    const named = members.map((one: Json) => [String(recordOf(one)['name']), one] as const)
    return { byName: Object.fromEntries(named), ...given }
  },
  run: ({ cluster }, context) => inspectMembers(cluster, context),
})

export async function inspectMembers(
  cluster: string,
  context: ActionContext,
): Promise<z.output<typeof output>> {
  const members = (await context.members(cluster)).map(({ unreachableSinceMs: _since, ...rest }) => rest)
  const rule = context.rule(cluster)
  const ofLeaders = leaderProblem(rule, members)
  const problems = [
    ...members.filter(({ healthy }) => !healthy).map(({ why }) => why),
    ...(ofLeaders === undefined ? [] : [ofLeaders]),
  ]
  return {
    healthy: problems.length === 0,
    margin: standingUnder(rule, members).margin,
    leader: ofLeaders === undefined ? (leadersIn(members)[0] ?? '') : '',
    problems,
    members,
    byName: Object.fromEntries(members.map((one) => [one.name, one])),
  }
}
