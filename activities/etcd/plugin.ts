import type { BuiltInSystem } from '../engine/action/environment.ts'
import { stopAt } from '../engine/action/preview-context.ts'
import { bucketsOf } from './backup/bucket.ts'
import { etcdClusterNamed } from './client/look-up.ts'
import type { EtcdPool } from './client/pool.ts'
import { previewCluster } from './client/preview.ts'
import { changeObserver } from './client/record-changes.ts'
import { etcdKind } from './kind.ts'
import { withEtcdBinaries } from './upgrade/pod-programs.ts'

/** Plugs etcd into the engine. */
export const etcdSystem = (pool: EtcdPool): BuiltInSystem => ({
  name: 'etcd',
  kind: etcdKind,
  clients: (inventory, recorder) => ({
    cluster: (name) => pool.cluster(etcdClusterNamed(inventory, name), changeObserver(recorder)),
    bucket: bucketsOf(inventory, () => recorder.touch()),
  }),
  previewClients: (inventory, record) => ({
    cluster: (name) => previewCluster(pool.cluster(etcdClusterNamed(inventory, name)), record),
    bucket: bucketsOf(inventory, (change) => stopAt(record, { kind: 'call', ...change })),
  }),
  prepareCommands: withEtcdBinaries,
})
