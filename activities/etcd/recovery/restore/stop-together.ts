import { z } from 'zod'
import { memberStopped } from '../../../../dsl/inventory/cluster-model.ts'
import { no, yes } from '../../../common/answer.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { defineAction, type Precondition } from '../../../engine/action/action.ts'
import { findBackups } from '../../backup/snapshots/store.ts'
import { backupLocations } from '../../backup/snapshots/destinations.ts'
import { stopMember } from '../../operations/service/actions.ts'
import {
  jobStorable,
  onHosts,
  restartSound,
  serviceManagerRight,
} from '../../operations/service/preconditions.ts'

const backedUp: Precondition<{ readonly cluster: string }> = {
  name: 'backup-of-this-run',
  requires: 'This run has taken a backup of the cluster.',
  inputs: ['cluster'],
  establishedBy: ['etcd.backup'],
  onAnyHost: true,
  check: async ({ cluster: name }, context) => {
    const places = backupLocations(clusterNamed(context.inventory, name), context)
    const { backups, unknown } = await findBackups(context, name, places)
    if (backups.some(({ manifest, present }) => present && manifest.run === context.run.id)) return yes
    return no(
      [`Stopping all of ${name} requires an etcd.backup earlier in the same run.`, ...unknown].join(' '),
    )
  },
}

export const serviceStopTogether = defineAction({
  name: 'service.stopTogether',
  title: 'stop etcd on several hosts at once',
  doc: 'Stops several members at the same time, deliberately breaking quorum. The quorum guard does not apply. Instead, the run must have taken a backup, and every member must be able to restart.',
  effect: 'disrupt',
  needs: ['api', 'host', 'process'],
  service: 'stops',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster the members belong to'),
    hosts: z.array(z.string()).min(1).describe('The hosts to stop etcd on'),
    outage: z
      .literal(true)
      .describe('Acknowledges that the cluster will be down until its members are started again'),
  }),
  output: z.strictObject({ stopped: z.array(z.string()).describe('The hosts on which etcd was stopped') }),
  example: { cluster: 'demo', hosts: ['host-1', 'host-2', 'host-3'], outage: true },
  timeoutMs: 5 * 60_000,
  preconditions: [backedUp, ...[serviceManagerRight, jobStorable, restartSound].map(onHosts)],
  harm: () => ({ kind: 'outage' }),
  predict: ({ hosts }, model) => hosts.reduce(memberStopped, model),
  run: async ({ cluster, hosts }, context) => {
    await waitForAll(hosts.map((host) => stopMember({ cluster, host, alone: true }, context)))
    return { stopped: hosts }
  },
})
