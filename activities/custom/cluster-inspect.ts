import { z } from 'zod'
import { leaderProblem, leadersIn, standingUnder } from '../../dsl/inventory/safety-rule.ts'
import { type Json, recordOf } from '../../dsl/util/json.ts'
import { type ActionContext, defineAction } from '../engine/action/action.ts'

const member = z.strictObject({
  name: z.string().describe('The name of the member'),
  host: z.string().describe('The host of the member'),
  reachable: z.boolean().describe('Whether the member responds'),
  serves: z
    .enum(['yes', 'no', 'unknown'])
    .describe('Whether the member serves clients. "no" only if it is known to be down'),
  healthy: z.boolean().describe('Whether the member is healthy'),
  why: z.string().describe('Why the member is unhealthy; "" if it is healthy'),
  isLeader: z.boolean().describe('Whether the member is the leader'),
  isLearner: z.boolean().describe('Whether the member is a learner (non-voting)'),
  version: z.string().describe('The version that the member runs'),
  lag: z.int().describe('How many log entries the member is behind (etcd only)'),
})

const output = z.strictObject({
  healthy: z
    .boolean()
    .describe(
      'Whether all members are healthy and there is at most one leader (exactly one under the "primary" rule)',
    ),
  margin: z
    .int()
    .describe(
      'Failure tolerance: how many voting members can fail without losing quorum or violating the rule of the cluster kind. Negative if too few members are known to be healthy',
    ),
  leader: z.string().describe('The name of the leader; "" if there is no leader or more than one'),
  problems: z.array(z.string()).describe('The problems found, one sentence per problem'),
  members: z.array(member).describe('All members'),
  byName: z.record(z.string(), member).describe('The same members, by name'),
})

export const clusterInspect = defineAction({
  name: 'cluster.inspect',
  title: 'inspect all members',
  doc: 'Queries the status of every member, for any kind of cluster. For etcd, etcd.inspect returns more detail. Changes nothing, so it can be used as a gate.',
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
  const problems = members.filter(({ healthy }) => !healthy).map(({ why }) => why)
  if (ofLeaders !== undefined) problems.push(ofLeaders)
  return {
    healthy: problems.length === 0,
    margin: standingUnder(rule, members).margin,
    leader: ofLeaders === undefined ? (leadersIn(members)[0] ?? '') : '',
    problems,
    members,
    byName: Object.fromEntries(members.map((one) => [one.name, one])),
  }
}
