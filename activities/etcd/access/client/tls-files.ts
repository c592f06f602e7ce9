import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import type { ClientTls } from '../../../../dsl/inventory/inventory.ts'
import { InputError } from '../../../common/failure.ts'
import { secrets } from '../../../common/redact/secrets.ts'
import { certificateBlocks } from '../../../common/pem.ts'

/** The trusted CAs and the client certificate for a connection, in PEM format. */
export interface TlsMaterial {
  readonly ca: Buffer
  readonly cert?: Buffer
  readonly key?: Buffer
}

/** Returns the current TLS material. The same object is returned until a file changes. */
export type TlsSource = () => Promise<TlsMaterial>

/**
 * Reads a cluster's TLS files and reloads them when they change, so renewing a certificate needs no restart. Throws
 * `InputError` with the path and inventory key if a file is unreadable, has expired or does not match the others.
 * During a renewal the new certificate may briefly be paired with the old key, so the previous material stays in use
 * for ten seconds.
 */
export function tlsSource(cluster: string, tls: ClientTls): TlsSource {
  let loaded: Loaded | undefined
  let failingSinceMs: number | undefined
  let pending: Promise<TlsMaterial> | undefined
  const load = async (): Promise<TlsMaterial> => {
    const state = await stateOf(tls)
    try {
      if (loaded?.state !== state) loaded = { state, ...(await read(cluster, tls)) }
      failingSinceMs = undefined
    } catch (error) {
      failingSinceMs ??= Date.now()
      if (loaded === undefined || Date.now() - failingSinceMs > renewalMs) throw error
    }
    loaded.files.forEach(refuseExpired)
    return loaded.material
  }
  return () =>
    (pending ??= load().finally(() => {
      pending = undefined
    }))
}

const renewalMs = 10_000

interface Loaded {
  readonly material: TlsMaterial
  /** The inode, size and modification time of each file, used to detect changes. */
  readonly state: string
  readonly files: readonly CertificateFile[]
}

interface TlsFile {
  readonly pem: Buffer
  /** Creates an error that names the file and its key in the inventory. */
  readonly invalid: (problem: string) => InputError
}

interface CertificateFile extends TlsFile {
  readonly certificates: readonly X509Certificate[]
}

async function stateOf(tls: ClientTls): Promise<string> {
  const states = await Promise.all(
    Object.values(tls).map(async (path) => {
      const seen = await stat(path, { bigint: true }).catch(() => undefined)
      return seen ? `${seen.dev}:${seen.ino}:${seen.size}:${seen.mtimeNs}` : 'absent'
    }),
  )
  return states.join(' ')
}

async function read(cluster: string, tls: ClientTls): Promise<Omit<Loaded, 'state'>> {
  const [ca, cert, key] = await Promise.all([
    readTlsFile(cluster, 'ca', tls.ca),
    tls.cert === undefined ? undefined : readTlsFile(cluster, 'cert', tls.cert),
    tls.key === undefined ? undefined : readTlsFile(cluster, 'key', tls.key),
  ])
  const files = [{ ...ca, certificates: certificatesIn(ca) }]
  const [own] = cert ? certificatesIn(cert) : []
  if (cert && own) files.push({ ...cert, certificates: [own] })
  if (key) {
    secrets.addLines(`clusters.${cluster}.tls.key`, key.pem.toString('latin1'))
    const parsed = privateKey(key)
    if (own && !own.checkPrivateKey(parsed)) throw key.invalid(`does not match the certificate ${tls.cert}`)
  }
  return { material: { ca: ca.pem, ...(cert && { cert: cert.pem }), ...(key && { key: key.pem }) }, files }
}

async function readTlsFile(cluster: string, key: keyof ClientTls, path: string): Promise<TlsFile> {
  const invalid = (problem: string) =>
    new InputError(`${path} (clusters.${cluster}.tls.${key} in the inventory) ${problem}.`)
  const pem = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    throw invalid(`cannot be used: ${whyUnreadable.get(error.code) ?? error.message}`)
  })
  return { pem, invalid }
}

const whyUnreadable: ReadonlyMap<string | undefined, string> = new Map([
  ['ENOENT', 'no such file'],
  ['EACCES', 'this user does not have permission to read it'],
])

function certificatesIn({ pem, invalid }: TlsFile): readonly X509Certificate[] {
  try {
    const certificates = certificateBlocks(pem.toString('latin1')).map((block) => new X509Certificate(block))
    if (certificates.length > 0) return certificates
  } catch {
    // An unreadable certificate gets the same error as a file without certificates.
  }
  throw invalid('does not contain a readable PEM certificate')
}

function privateKey({ pem, invalid }: TlsFile): KeyObject {
  try {
    return createPrivateKey(pem)
  } catch {
    throw pem.includes('ENCRYPTED')
      ? invalid('is encrypted with a passphrase, which Quorate does not support')
      : invalid('does not contain a readable PEM private key')
  }
}

/** Throws if the client certificate has expired, or if all trusted CAs have. */
function refuseExpired({ certificates, invalid }: CertificateFile): void {
  const [first, ...others] = certificates.map(whyNotValid)
  if (first !== undefined && others.every((why) => why !== undefined)) throw invalid(first)
}

function whyNotValid({ validFrom, validTo }: X509Certificate): string | undefined {
  const now = Date.now()
  if (Date.parse(validTo) < now) return `expired on ${utc(validTo)}: renew it`
  if (Date.parse(validFrom) > now) return `is not valid before ${utc(validFrom)}: check this machine's clock`
  return undefined
}

function utc(date: string): string {
  return new Date(date).toISOString().slice(0, 16).replace('T', ' ') + ' UTC'
}
