import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import type { ClientTls } from '../../../dsl/inventory/inventory.ts'
import { InputError } from '../../common/failure.ts'
import { secrets } from '../../common/redact/secrets.ts'
import { certificateBlocks } from '../../common/pem.ts'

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
    refuseExpired(cluster, loaded)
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

interface CertificateFile {
  readonly key: keyof ClientTls
  readonly path: string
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
    readKey(cluster, 'ca', tls.ca),
    tls.cert === undefined ? undefined : readKey(cluster, 'cert', tls.cert),
    tls.key === undefined ? undefined : readKey(cluster, 'key', tls.key),
  ])
  const files = [certificatesIn(cluster, 'ca', tls.ca, ca)]
  if (cert && tls.cert !== undefined) files.push(certificatesIn(cluster, 'cert', tls.cert, cert))
  if (key) {
    secrets.addLines(`clusters.${cluster}.tls.key`, key.toString('latin1'))
    refuseOtherKey(cluster, tls, files, privateKey(cluster, tls.key ?? '', key))
  }
  return { material: { ca, ...(cert && { cert }), ...(key && { key }) }, files }
}

function readKey(cluster: string, key: keyof ClientTls, path: string): Promise<Buffer> {
  return readFile(path).catch((error: NodeJS.ErrnoException) => {
    const why = whyUnreadable.get(error.code) ?? error.message
    throw invalidFile(cluster, key, path, `cannot be used: ${why}`)
  })
}

const whyUnreadable: ReadonlyMap<string | undefined, string> = new Map([
  ['ENOENT', 'no such file'],
  ['EACCES', 'this user does not have permission to read it'],
])

function certificatesIn(cluster: string, key: keyof ClientTls, path: string, pem: Buffer): CertificateFile {
  const blocks = certificateBlocks(pem.toString('latin1'))
  try {
    const certificates = blocks.map((block) => new X509Certificate(block))
    if (certificates.length > 0) return { key, path, certificates }
  } catch {
    // An unreadable certificate gets the same error as a file without certificates.
  }
  throw invalidFile(cluster, key, path, 'does not contain a readable PEM certificate')
}

function privateKey(cluster: string, path: string, pem: Buffer): KeyObject {
  try {
    return createPrivateKey(pem)
  } catch {
    const encrypted = pem.includes('ENCRYPTED')
    throw invalidFile(
      cluster,
      'key',
      path,
      encrypted
        ? 'is encrypted with a passphrase, which Quorate does not support'
        : 'does not contain a readable PEM private key',
    )
  }
}

function refuseOtherKey(
  cluster: string,
  tls: ClientTls,
  files: readonly CertificateFile[],
  key: KeyObject,
): void {
  const [own] = files.find((file) => file.key === 'cert')?.certificates ?? []
  if (own === undefined || own.checkPrivateKey(key)) return
  throw invalidFile(cluster, 'key', tls.key ?? '', `does not match the certificate ${tls.cert}`)
}

/** Throws if the client certificate has expired, or if all trusted CAs have. */
function refuseExpired(cluster: string, { files }: Loaded): void {
  for (const { key, path, certificates } of files) {
    const checked = key === 'cert' ? certificates.slice(0, 1) : certificates
    const reasons = checked.map(whyNotValid)
    const [first] = reasons
    if (first !== undefined && reasons.every((why) => why !== undefined))
      throw invalidFile(cluster, key, path, first)
  }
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

function invalidFile(cluster: string, key: keyof ClientTls, path: string, problem: string): InputError {
  return new InputError(`${path} (clusters.${cluster}.tls.${key} in the inventory) ${problem}.`)
}
