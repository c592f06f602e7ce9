import { join } from 'node:path/posix'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { managingPrograms } from '../../../../dsl/etcd/managers.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { attempt } from '../../../common/failure.ts'
import type { Keyspace } from '../../access/client/keyspace.ts'
import { type ClusterScope, etcdHost } from '../../access/host/etcd-host.ts'
import { decryption, encryption } from './age.ts'
import { hostFiles, readWhole } from './files.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'
import { yes } from '../../../common/answer.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { Precondition } from '../../../engine/action/action.ts'
import { sha256Of } from '../../../common/sha256.ts'

/** k3s and RKE2 keep their CA keys in etcd, encrypted with the server token. A restore on new servers needs it. */

const mostTokenBytes = 1024

/**
 * Checks a token against the data. A token is `K10HASH::USER:PASSWORD` or only the password, whose hash names the key.
 * Source: k3s, `normalizeToken` in pkg/cluster/storage.go, and `storageKey` in pkg/cluster/encrypt.go.
 */
export async function tokenFits(token: Buffer, keyspace: Pick<Keyspace, 'get'>): Promise<boolean> {
  const password = token
    .toString()
    .trim()
    .replace(/^K10[^:]*::[^:]*:/, '')
  return (await keyspace.get(Buffer.from(`/bootstrap/${sha256Of(password).slice(0, 12)}`), 0)) !== undefined
}

/** Returns the hosts to read the token from. There are none unless it exists and can be stored encrypted. */
export function tokenHosts({ managed, backup }: Pick<Cluster, 'managed' | 'backup'>): readonly string[] {
  if (!managed || managed.saveToken === false || !backup?.recipients.length) return []
  return managingPrograms[managed.by].serverDirectory ? managed.logins : []
}

/** Returns the encrypted token, if the cluster has one to save. After a rotation, some servers still have the old one. */
export async function sealToken({ cluster, context }: ClusterScope, first: string, live: Keyspace) {
  const [hosts, encrypt] = [tokenHosts(cluster), encryption(cluster)]
  if (hosts.length === 0 || !encrypt) return { problems: [] }
  const reasons: string[] = []
  for (const host of hosts.toSorted((a, b) => Number(b === first) - Number(a === first))) {
    const { remote, layout } = etcdHost({ cluster, host }, context)
    const path = join(layout.dataDir, '../../token')
    const read = await attempt(async () => {
      const token = await readWhole(hostFiles(remote, context.signal), path, mostTokenBytes)
      return (await tokenFits(token, live)) ? buffer(encrypt(Readable.from([token]))) : undefined
    })
    if ('value' in read && read.value) return { token: read.value.toString('base64'), problems: [] }
    reasons.push('why' in read ? read.why : `${path} on ${host} does not match the data.`)
  }
  return { problems: [`The backup lacks the server token. ${reasons.join(' ')}`] }
}

export const tokenDecryptable: Precondition<{ readonly cluster: string }> = {
  name: 'snapshot-decryptable',
  requires: 'If `managed.saveToken` is true, the inventory specifies an age identity file.',
  inputs: ['cluster'],
  check: async ({ cluster: name }, { inventory }) => {
    const cluster = clusterNamed(inventory, name)
    return cluster.managed?.saveToken
      ? checkAsPrecondition(() => decryption(cluster, 'The server token'))
      : yes
  },
}

export async function openToken(cluster: Cluster, sealed: string): Promise<Buffer> {
  const decrypt = await decryption(cluster, 'The server token')
  return buffer(decrypt(Readable.from([Buffer.from(sealed, 'base64')])))
}
