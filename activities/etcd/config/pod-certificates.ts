import { dirname } from 'node:path/posix'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { ActionError, attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { readTextOnHost } from '../../host/inspect/text-on-host.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'
import { serviceManager } from '../managers/manager.ts'
import { profileOf } from './certificate-profile.ts'
import { findExistingFiles } from './certificates.ts'
import { readOwnAddresses } from './own-addresses.ts'
import { type EtcdHost, etcdHost } from '../host/etcd-host.ts'
import { askScript } from '../host/ask.ts'
import { certificatesIn } from '../../host/inspect/judge-certificate.ts'

/** Certificates of etcd that kubeadm makes. A host that never was a control plane has none. */
export interface PodCertificates {
  /** The directory of etcd's certificates, such as `/etc/kubernetes/pki/etcd`. */
  readonly directory: string
  /** A host of a member that has the key of the authority, and kubeadm. */
  readonly signer: string
}

/**
 * Returns the certificates that can be made for a host with static pods, or `undefined` if there is nothing to make: the
 * host has them, etcd uses others than kubeadm's, or no member's host has the key of their authority.
 */
export async function findMissingCertificates(
  cluster: Cluster,
  name: string,
  settings: ReadonlyMap<string, string>,
  hostNamed: (name: string) => RemoteHost,
): Promise<PodCertificates | undefined> {
  const files = ['cert-file', 'key-file', 'peer-cert-file', 'peer-key-file'].map((flag) => settings.get(flag))
  const directory = dirname(files[0] ?? '')
  const isOfKubeadm = files.every((file, index) => file === `${directory}/${made[index]}`)
  if (!serviceManager(layoutOn(cluster, name).service).isSetUpByKubeadm || !isOfKubeadm) return undefined
  const there = await findExistingFiles(hostNamed(name), files.map(String))
  if (there.size === files.length) return undefined
  for (const signer of Object.values(cluster.members).filter((host) => host !== name)) {
    const signs = await attempt(() => canSign(hostNamed(signer), directory))
    if ('value' in signs && signs.value) return { directory, signer }
  }
  return undefined
}

const made = ['server.crt', 'server.key', 'peer.crt', 'peer.key']

/**
 * Lets kubeadm on the host of a member make the certificates for another host. The key of the authority does not leave
 * that host. A certificate that the host has with its key stays.
 */
export async function makeCertificates(
  host: EtcdHost,
  { directory, signer }: PodCertificates,
): Promise<void> {
  const { name, remote: here, cluster, context } = host
  const { address } = host.layout
  const { remote: there, layout } = etcdHost({ cluster, host: signer }, context)
  const [own] = await readOwnAddresses(here, address)
  if (own === undefined)
    throw new ActionError(
      `The IP address of ${name} is unknown: ${address} is none of its own. Correct the address in the inventory.`,
    )
  const theirs = [layout.address, ...(await readOwnAddresses(there, layout.address))]
  const profile = await readProfileWords(there, directory, theirs)
  const argv = ['sh', '-c', signScript, 'sign', directory, await readNodeName(here), own, address, ...profile]
  const signed = await there.exec({ argv, prints: 'data', privileged: true, timeoutMs: 60_000 })
  if (signed.code !== 0)
    throw new ActionError(
      `kubeadm on ${signer} made no certificates for etcd on ${name}: ${whyFailed(signed)}.`,
    )
  const placed = await here.exec({
    argv: ['sh', '-c', placeScript, 'place', directory],
    stdin: signed.stdout,
    privileged: true,
  })
  if (placed.code !== 0)
    throw new ActionError(
      `The certificates for etcd could not be written to ${directory} on ${name}: ${whyFailed(placed)}.`,
    )
}

/**
 * Returns the last arguments of `signScript`, with which new certificates are like those of a host. They leave out the
 * addresses in `own`. kubeadm's defaults apply where a certificate is missing or damaged.
 */
export async function readProfileWords(
  host: RemoteHost,
  directory: string,
  own: readonly string[],
): Promise<readonly string[]> {
  const [server, peer] = await Promise.all(
    ['server', 'peer'].map(async (name) => {
      const [certificate] = certificatesIn((await readTextOnHost(host, `${directory}/${name}.crt`)) ?? '')
      return certificate && profileOf(certificate, own)
    }),
  )
  const more = (names: readonly string[] = []) => names.map((name) => `, "${name}"`).join('')
  return [server?.algorithm ?? '', server?.validity ?? '', more(server?.names), more(peer?.names)]
}

/** Returns the name that kubeadm gives the node of a host. */
export const readNodeName = async (host: RemoteHost): Promise<string> =>
  (await host.exec({ reads: true, argv: ['uname', '-n'] })).stdout.trim().toLowerCase()

/** Returns true if a host has kubeadm, and the authority of etcd with its key. */
export async function canSign(host: RemoteHost, directory: string): Promise<boolean> {
  return (await askScript(host, canSignScript, [directory])).code === 0
}

const canSignScript = shellScript('etcd/config/pod-certificates-can-sign.sh')

export const signScript = shellScript('etcd/config/pod-certificates-sign.sh')

const placeScript = shellScript('etcd/config/pod-certificates-place.sh')
