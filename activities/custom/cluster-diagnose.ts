import { z } from 'zod'
import { defineAction } from '../engine/action/action.ts'
import { adviceFields, adviceOf } from '../engine/action/advice.ts'
import { planRemedies } from '../engine/action/check-remedies.ts'
import { clusterStanding, clusterStandingOf } from './cluster-inspect.ts'

export const clusterDiagnose = defineAction({
  name: 'cluster.diagnose',
  title: 'find problems and their remedies',
  doc: 'Examines a cluster of any kind, and returns its findings with their codes and remedies. Changes nothing.',
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    hash: z.boolean().default(true).describe('Also compare the data of the members, if the kind can'),
    plan: z.boolean().default(false).describe('Recommend a runbook only if its plan is accepted'),
  }),
  output: clusterStanding.pick({ healthy: true, margin: true, leader: true, members: true }).extend({
    summary: z.string().describe('One-line summary of the cluster'),
    ...adviceFields,
    unknown: z.array(z.string()).describe('Checks that could not be completed, with reasons'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 15 * 60_000,
  run: async ({ cluster, hash, plan }, context) => {
    const seen = await context.diagnose(cluster, hash)
    const findings = plan ? await planRemedies(seen.findings, cluster, context) : seen.findings
    const { healthy, margin, leader, members } = clusterStandingOf(seen.members, context.rule(cluster))
    const count = members.filter((member) => member.healthy).length
    return {
      healthy: healthy && findings.every(({ severity }) => severity === 'upkeep'),
      margin,
      leader,
      members,
      summary: `${count} of ${members.length} members are known to be healthy.`,
      ...adviceOf({ cluster, unknown: seen.unknown }, findings),
      findings: [...findings],
      unknown: [...seen.unknown],
    }
  },
})
