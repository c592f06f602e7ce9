import { readFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { InputError } from '../../activities/common/failure.ts'
import type { CertificateOnHost } from '../../activities/etcd/diagnosis/discover/client-certificate.ts'
import type { OpenDiscovery } from '../../activities/etcd/diagnosis/discover/discover.ts'
import { makeDirectory, replaceFile } from '../../disk/durable.ts'

/** A client certificate on a host, and the files next to the inventory that it is copied to. */
export interface FoundCertificate extends CertificateOnHost {
  readonly cluster: string
  readonly tls: Readonly<Record<string, string>>
}

/** Returns the paths for a cluster's client certificate, as they are written in the inventory. */
export function filesBeside(cluster: string, { own }: CertificateOnHost): FoundCertificate['tls'] {
  const file = (name: string) => join('pki', cluster, name)
  return { ca: file('ca.crt'), ...(own && { cert: file('client.crt'), key: file('client.key') }) }
}

/**
 * Builds the prompt for copying a certificate. A member's own certificate also works, but anyone with its key can
 * impersonate that member.
 */
export function copyQuestion({ cluster, host, ca, own }: FoundCertificate): string {
  const certificate =
    own === undefined
      ? `the CA certificate ${ca}`
      : `the ${own.forServers ? "member's own" : 'client'} certificate ${own.cert} with its key`
  return `${cluster} uses TLS. Copy ${certificate} from ${host} to ${join('pki', cluster)}/?`
}

/**
 * Copies a client certificate and its key from a host into files that only the current user can read. Throws
 * `InputError` if the files already exist with different content.
 */
export async function copyCertificate(
  inventory: string,
  { tls, host, caText, own }: FoundCertificate,
  read: OpenDiscovery['read'],
): Promise<void> {
  const texts = {
    ca: caText,
    ...(own && { cert: own.certText, key: await read(host, own.key) }),
  }
  const files = Object.entries(texts).map(
    ([key, text]) => [join(dirname(inventory), tls[key] ?? key), text] as const,
  )
  await Promise.all(files.map(([path, text]) => refuseOther(path, text)))
  for (const [path, text] of files) {
    makeDirectory(dirname(path), 0o700)
    replaceFile(path, text, { mode: 0o600 })
  }
}

async function refuseOther(path: string, text: string): Promise<void> {
  const present = await readFile(path, 'utf8').catch(() => undefined)
  if (present === undefined || present === text) return
  throw new InputError(
    `${relative('.', path)} already exists with different content. Nothing was written. Move it aside, or specify your own files under \`tls\` in the inventory.`,
  )
}
