import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { minorOf } from '../client/versions.ts'
import { checkMembers } from './check.ts'
import { whyNotDowngrade } from './judge-downgrade.ts'
import { leaderLast, order, staged } from './upgrade-check.ts'

export const downgradeCheck = defineAction({
  name: 'etcd.downgrade.check',
  title: 'check that the cluster can be downgraded',
  doc: 'Checks whether a cluster can be downgraded to a version. A downgrade goes one minor version at a time and requires every member to be reachable. On hosts where the version is staged, also checks that the target version accepts the current settings. Reports any blockers and the order in which to downgrade the members: followers by name, then the leader. Changes nothing.',
  effect: 'read',
  subject: ['cluster', 'version'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    version: z.string().describe('The target version, such as 3.5.35'),
  }),
  output: z.strictObject({
    problems: z.array(z.string()).describe('Problems that block the downgrade'),
    clusterVersion: z.string().describe('The cluster version after the downgrade, such as 3.5.0'),
    staged,
    order,
  }),
  example: { cluster: 'demo', version: '3.5.35' },
  timeoutMs: 180_000,
  run: async ({ cluster: name, version }, context) => {
    const { seen, members } = await checkMembers(context, name, version)
    const { clusterVersion, downgradeTo } = seen
    return {
      problems: [...whyNotDowngrade({ cluster: name, to: version, clusterVersion, downgradeTo, members })],
      clusterVersion: `3.${minorOf(version)}.0`,
      staged: members.every(({ staged }) => staged),
      order: leaderLast(seen, ({ version: runs }) => runs !== version),
    }
  },
})
