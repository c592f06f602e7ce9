import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { InputError } from '../../../common/failure.ts'
import type { Environment } from '../../../engine/action/environment.ts'
import { etcdErrorOf } from '../../access/client/errors.ts'
import { isRejection } from '../../quorum/status/serving.ts'

export interface AccessCheck {
  readonly answer: Answer
  /** True if the cluster needs another user or password than the inventory has. */
  readonly needsLogin: boolean
}

/**
 * Checks whether any member accepts the inventory's credentials for administration. The request is for the hash of a
 * future revision, which needs the root role and reads no keys. Source: etcd 3.4 to 3.7,
 * `authMaintenanceServer.HashKV` in v3rpc/maintenance.go.
 */
export async function checkAccess({ etcd }: Environment, cluster: Cluster): Promise<AccessCheck> {
  const ask = (host: string) => etcd.cluster(cluster).endpoint(host).hash(Number.MAX_SAFE_INTEGER)
  try {
    const failures = await Promise.all(Object.values(cluster.members).map((host) => etcdErrorOf(ask(host))))
    if (failures.some((failure) => failure === undefined || failure.code === 'futureRevision'))
      return { answer: yes, needsLogin: false }
    const rejection = failures.find(isRejection)
    if (!rejection)
      return { answer: unknown(failures[0]?.message ?? 'The cluster has no members.'), needsLogin: false }
    const needsLogin = ['notAuthenticated', 'wrongPassword', 'permissionDenied'].includes(rejection.code)
    return { answer: no(rejection.message), needsLogin }
  } catch (error) {
    // The TLS files or the password cannot be read on this machine.
    if (error instanceof InputError) return { answer: no(error.message), needsLogin: false }
    throw error
  }
}
