import { z } from 'zod'
import { memberStopped } from '../../../dsl/inventory/cluster-model.ts'
import { no, yes } from '../../common/answer.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { waitForAll } from '../../common/on-every-host.ts'
import { defineAction, type Precondition } from '../../engine/action/action.ts'
import { backupPlaces, findBackups } from '../backup/store.ts'
import { stopMember } from '../service/actions.ts'
import { jobStorable, onHosts, restartSound, serviceManagerRight } from '../service/preconditions.ts'

const backedUp: Precondition<{ readonly cluster: string }> = {
  name: 'backup-of-this-run',
  requires: 'This run has taken a backup of the cluster.',
  inputs: ['cluster'],
  establishedBy: ['etcd.backup'],
  onAnyHost: true,
  check: async ({ cluster: name }, context) => {
    const places = backupPlaces(clusterNamed(context.inventory, name), context)
    const { backups, unknown } = await findBackups(context, name, places)
    if (backups.some(({ manifest, present }) => present && manifest.run === context.run.id)) return yes
    return no([`${name} is stopped as a whole only after etcd.backup in the same run.`, ...unknown].join(' '))
  },
}

export const serviceStopTogether = defineAction({
  name: 'service.stopTogether',
  title: 'stop etcd on several hosts at once',
  doc: 'Stops members at the same time, and so ends the quorum on purpose. The guard of the quorum is not asked. Instead the run must have taken a backup, and every member must be able to start again.',
  effect: 'disrupt',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster the members belong to'),
    hosts: z.array(z.string()).min(1).describe('The hosts to stop etcd on'),
    outage: z.literal(true).describe('The cluster is down until its members are started again'),
  }),
  output: z.strictObject({ stopped: z.array(z.string()).describe('These hosts') }),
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
