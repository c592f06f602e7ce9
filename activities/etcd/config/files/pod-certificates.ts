import { dirname } from 'node:path/posix'
import { ActionError, attempt } from '../../../common/failure.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { profileOf } from './certificate-profile.ts'
import { findExistingFiles } from './certificates.ts'
import { readOwnAddresses } from './own-addresses.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { askScript, outputOf } from '../../access/host/ask.ts'
import { certificatesIn } from '../../../host/inspect/judge-certificate.ts'
import type { SettingValues } from '../formats/settings-text.ts'

/** The etcd certificates that kubeadm generates. A host that has never been a control plane node has none. */
export interface PodCertificates {
  /** The directory of etcd's certificates, such as `/etc/kubernetes/pki/etcd`. */
  readonly directory: string
  /** A member's host that has kubeadm and the CA key. */
  readonly signer: string
}

/**
 * Returns the certificates to generate for a static pod host. Returns `undefined` if the host already has them, etcd
 * does not use kubeadm's certificates, or no member's host has the CA key.
 */
export async function findMissingCertificates(
  { name, remote, layout, cluster, context }: EtcdHost,
  settings: SettingValues,
): Promise<PodCertificates | undefined> {
  const files = ['cert-file', 'key-file', 'peer-cert-file', 'peer-key-file'].map((flag) => settings.get(flag))
  const directory = dirname(files[0] ?? '')
  const isOfKubeadm = files.every((file, index) => file === `${directory}/${made[index]}`)
  if (!serviceManager(layout.service).isSetUpByKubeadm || !isOfKubeadm) return undefined
  const there = await findExistingFiles(remote, files.map(String))
  if (there.size === files.length) return undefined
  for (const signer of Object.values(cluster.members).filter((host) => host !== name)) {
    const signs = await attempt(() => canSign(context.host(signer), directory))
    if ('value' in signs && signs.value) return { directory, signer }
  }
  return undefined
}

const made = ['server.crt', 'server.key', 'peer.crt', 'peer.key']

/**
 * Generates a host's certificates by running kubeadm on a member's host, so the CA key never leaves that host.
 * Existing certificate and key pairs are not replaced.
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
      `Could not determine the IP address of ${name}: ${address} does not resolve to any of its addresses. Fix the address in the inventory.`,
    )
  const theirs = [layout.address, ...(await readOwnAddresses(there, layout.address))]
  const profile = await readProfileWords(there, directory, theirs)
  const argv = ['sh', '-c', signScript, 'sign', directory, await readNodeName(here), own, address, ...profile]
  const signed = await there.exec({ argv, prints: 'data', privileged: true, timeoutMs: 60_000 })
  const stdin = outputOf(signed, `kubeadm on ${signer} could not generate the etcd certificates for ${name}`)
  const place = ['sh', '-c', placeScript, 'place', directory]
  const placed = await here.exec({ argv: place, stdin, privileged: true })
  outputOf(placed, `Could not write the etcd certificates to ${directory} on ${name}`)
}

/**
 * Returns the trailing arguments for `signScript` that make new certificates match a host's existing ones, excluding
 * the addresses in `own`. kubeadm's defaults apply if a certificate is missing or damaged.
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

/** Returns the node name that kubeadm uses for a host. */
export const readNodeName = async (host: RemoteHost): Promise<string> =>
  (await host.exec({ reads: true, argv: ['uname', '-n'] })).stdout.trim().toLowerCase()

/** Returns true if a host has kubeadm and the etcd CA certificate and key. */
export async function canSign(host: RemoteHost, directory: string): Promise<boolean> {
  return (await askScript(host, canSignScript, [directory])).code === 0
}

const canSignScript = shellScript('etcd/config/files/pod-certificates-can-sign.sh')

export const signScript = shellScript('etcd/config/files/pod-certificates-sign.sh')

const placeScript = shellScript('etcd/config/files/pod-certificates-place.sh')
