import { ifAnswered } from '../../access/client/errors.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'

/** Returns the status of the member on a host, or `undefined` if no member responds. */
export const askStatus = ({ name, cluster, context }: EtcdHost) =>
  ifAnswered(context.cluster(cluster.name).endpoint(name).status({ signal: context.signal }))
