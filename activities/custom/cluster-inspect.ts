import { z } from 'zod'
import { leaderProblem, leadersIn, standingUnder, type SafetyRule } from '../../dsl/inventory/safety-rule.ts'
import { type Json, recordOf } from '../../dsl/util/json.ts'
import { defineAction } from '../engine/action/action.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'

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

export const clusterStanding = z.strictObject({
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
  doc: 'Queries the status of every member, for any kind of cluster. Changes nothing, so it can be used as a gate.',
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: clusterStanding,
  example: { cluster: 'demo' },
  complete: (given) => {
    const { members } = given
    if (!Array.isArray(members)) return given
    const named = members.map((one: Json) => [String(recordOf(one)['name']), one] as const)
    return { byName: Object.fromEntries(named), ...given }
  },
  run: async ({ cluster }, context) =>
    clusterStandingOf(await context.members(cluster), context.rule(cluster)),
})

export function clusterStandingOf(
  seen: readonly MemberStatus[],
  rule: SafetyRule,
): z.output<typeof clusterStanding> {
  const members = seen.map(({ unreachableSinceMs: _since, ...rest }) => rest)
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
