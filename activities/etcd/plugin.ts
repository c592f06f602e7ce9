import type { SystemConnections } from '../engine/action/environment.ts'
import { stopAt } from '../engine/action/preview-context.ts'
import { bucketsOf } from './backup/bucket.ts'
import { etcdClusterNamed } from './client/look-up.ts'
import { type EtcdPool, createEtcdPool } from './client/pool.ts'
import { previewCluster } from './client/preview.ts'
import { changeObserver } from './client/record-changes.ts'
import { etcdKind } from './kind.ts'
import { withEtcdBinaries } from './upgrade/pod-programs.ts'
import type { Plugin } from '../engine/action/plugin.ts'
import { etcdActions } from './actions.ts'
import { ownHostsOf } from './client/environment.ts'
import { checkInventory } from './survey/check-inventory.ts'
import { describeRoutes, findRoutes } from './check/routes.ts'
import { tlsSource } from './client/tls-files.ts'
import { memberPlaces } from './check/member-places.ts'
import { startProbe } from './probe/probe.ts'
import { backUpContinuously } from './changes/continuous.ts'

export const etcdPlugin: Plugin = {
  actions: etcdActions,
  kind: etcdKind,
  connect: (environment) => etcdConnections(createEtcdPool(ownHostsOf(environment))),
  async checkInventory(environment, cluster) {
    const checked = await checkInventory(environment, cluster)
    const routes = await findRoutes(environment, cluster)
    return { ...checked, routes, notes: describeRoutes(routes) }
  },
  checkCredentials: async ({ name, tls }) => tls && tlsSource(name, tls)(),
  places: memberPlaces,
  startProbe,
  backUpContinuously,
}

export const etcdConnections = (pool: EtcdPool): SystemConnections => ({
  pools: { etcd: pool },
  close: () => pool.close(),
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
