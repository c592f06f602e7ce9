import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CertificateAuthority, createAuthority } from '../../../lab/hosts/pki.ts'
import type { HostsWorld } from '../../hosts/world.ts'

export interface Certificates {
  /** A directory with one subdirectory per host, as `etcd-enable-tls` expects. */
  readonly directory: string
  /** The certificate and key of a client, and the CA. */
  readonly client: NonNullable<HostsWorld['tls']>
}

/**
 * Issues a server and a peer certificate for each host, in one subdirectory of `directory` per host, and returns
 * `directory`. The certificates are valid for a year unless `days` is set.
 */
export async function certificatesFrom(
  authority: CertificateAuthority,
  world: Pick<HostsWorld, 'lab'>,
  directory: string,
  days?: number,
): Promise<string> {
  for (const { name, address } of world.lab.hosts) {
    mkdirSync(join(directory, name), { recursive: true })
    const names = [address, name, 'localhost', '127.0.0.1']
    for (const use of ['server', 'peer'])
      await authority.issue(join(directory, name, use), { commonName: name, names }, days)
  }
  return directory
}

/** Creates a CA for a cluster without TLS, and issues certificates for all hosts and one client. */
export async function issueCertificates(world: HostsWorld): Promise<Certificates> {
  const pki = join(world.directory, 'pki')
  const authority = await createAuthority(pki, 'throw-away')
  await authority.issue(join(pki, 'client'), { commonName: 'quorate', names: [] })
  const directory = await certificatesFrom(authority, world, join(world.directory, 'certificates'))
  const ca = readFileSync(authority.certificate)
  for (const { name } of world.lab.hosts) writeFileSync(join(directory, name, 'ca.crt'), ca)
  const [cert, key] = ['client.crt', 'client.key'].map((name) => readFileSync(join(pki, name)))
  if (!cert || !key) throw new Error('no client certificate')
  return { directory, client: { ca, cert, key } }
}

/** Adds the client certificate to the inventory so that Quorate uses it. */
export function configureCertificate(world: HostsWorld): void {
  const inventory = readFileSync(world.lab.inventory, 'utf8')
  const files = { ca: 'ca.crt', cert: 'client.crt', key: 'client.key' }
  const paths = Object.entries(files).map(([key, name]) => `${key}: ${join(world.directory, 'pki', name)}`)
  writeFileSync(
    world.lab.inventory,
    inventory.replace(/^( +)members:/m, `$1tls: { ${paths.join(', ')} }\n$1members:`),
  )
}
