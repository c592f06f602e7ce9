import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { readHostFacts } from '../host/facts.ts'
import { whyTooOld } from './snapshot-verify.ts'

export const snapshotFits = defineAction({
  name: 'snapshot.fits',
  title: 'check that etcd can run the snapshot',
  doc: "Checks that a host's etcd is new enough for a snapshot that snapshot.verify has read on another host.",
  effect: 'read',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to restore'),
    host: z.string().describe('The host to restore a member on'),
    storageVersion: z.string().describe('Storage version of the data, from snapshot.verify'),
  }),
  output: z.strictObject({
    ok: z.boolean().describe("The host's etcd has the minor version of the data or a newer one"),
    why: z.string().describe('Why it cannot run the snapshot, as a sentence; "" if it can'),
    etcdVersion: z.string().describe("Version of the host's etcd"),
  }),
  example: { cluster: 'demo', host: 'host-2', storageVersion: '3.6.0' },
  run: async ({ cluster: name, host, storageVersion }, context) => {
    const layout = layoutOn(clusterNamed(context.inventory, name), host)
    const { etcd: etcdVersion = '' } = await readHostFacts(context.host(host), layout)
    const why = whyTooOld(`The snapshot for ${host}`, etcdVersion, storageVersion)
    return { ok: why === '', why, etcdVersion }
  },
})
