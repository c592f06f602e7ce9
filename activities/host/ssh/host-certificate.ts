// SSH host certificates. Source: OpenSSH, PROTOCOL.certkeys.
import { createPublicKey, type JsonWebKey, verify } from 'node:crypto'
import { authoritiesFor, hostKeyFingerprint, isRevoked, matchesPattern } from './known-hosts.ts'
import { encoded, WireReader } from './wire.ts'

/** The key that a certificate vouches for, in SSH wire format, or the reason why the certificate was rejected. */
export type CertifiedKey = { readonly key: Buffer } | { readonly why: string }

export interface KnownAs {
  /** The contents of the known_hosts file. */
  readonly knownHosts: string
  readonly address: string
  readonly port: number
}

/** Validates a host certificate against the `@cert-authority` and `@revoked` lines of a known_hosts file. */
export function judgeHostCertificate(blob: Buffer, known: KnownAs, nowMs: number): CertifiedKey {
  try {
    const certificate = parsed(blob)
    const why = whyInvalid(certificate, known, nowMs)
    return why === undefined ? { key: certificate.key } : { why }
  } catch {
    return { why: 'its certificate cannot be parsed' }
  }
}

function whyInvalid(certificate: ReturnType<typeof parsed>, known: KnownAs, nowMs: number) {
  const { blob, key, authority, names, fromMs, untilMs } = certificate
  const { knownHosts, address, port } = known
  if ([blob, key, authority].some((each) => isRevoked(knownHosts, address, port, each)))
    return 'its certificate or the CA has been revoked'
  if (!authoritiesFor(knownHosts, address, port).some((each) => each.equals(authority)))
    return `its certificate was issued by a different CA, ${hostKeyFingerprint(authority)}`
  if (!isSigned(certificate.signed, certificate.signature, authority))
    return 'its certificate signature is invalid or uses SHA-1'
  if (!certificate.isForHost) return 'its certificate is a user certificate, not a host certificate'
  if (certificate.hasCriticalOptions) return 'its certificate has critical options'
  if (nowMs < fromMs) return 'its certificate is not yet valid'
  if (nowMs >= untilMs) return `its certificate expired at ${new Date(untilMs).toISOString()}`
  if (!names.some((name) => matchesPattern(name, address.toLowerCase())))
    return `its certificate is for ${JSON.stringify(names.slice(0, 10))}, not for ${address}`
  return undefined
}

function parsed(blob: Buffer) {
  const reader = new WireReader(blob)
  const [, type] =
    /^(ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d+)-cert-v01@openssh\.com$/.exec(reader.text()) ?? []
  if (type === undefined) throw new RangeError('not a certificate')
  const timeMs = (): number => Number(reader.take(8).readBigUInt64BE()) * 1000
  const _nonce = reader.string()
  const key = encoded(type, reader.string(), ...(type === 'ssh-ed25519' ? [] : [reader.string()]))
  const [_serial, kind, _id, principals] = [reader.take(8), reader.number(), reader.string(), reader.string()]
  const [fromMs, untilMs, critical] = [timeMs(), timeMs(), reader.string()]
  const [_extensions, _reserved, authority] = [reader.string(), reader.string(), reader.string()]
  const signed = blob.subarray(0, reader.at)
  const names: string[] = []
  for (const list = new WireReader(principals); !list.ended;) names.push(list.text())
  const facts = { isForHost: kind === 2, hasCriticalOptions: critical.length > 0, names, fromMs, untilMs }
  return { blob, key, authority, signed, signature: reader.string(), ...facts }
}

const curves: Readonly<Record<string, { crv: string; hash: string; bytes: number }>> = {
  'ecdsa-sha2-nistp256': { crv: 'P-256', hash: 'sha256', bytes: 32 },
  'ecdsa-sha2-nistp384': { crv: 'P-384', hash: 'sha384', bytes: 48 },
  'ecdsa-sha2-nistp521': { crv: 'P-521', hash: 'sha512', bytes: 66 },
}

/** Signature formats. Sources: RFC 8709 for Ed25519, RFC 8332 for RSA, and RFC 5656 for ECDSA. */
function isSigned(signed: Buffer, signature: Buffer, authority: Buffer): boolean {
  const [key, parts] = [new WireReader(authority), new WireReader(signature)]
  const [type, algorithm, value] = [key.text(), parts.text(), parts.string()]
  const holds = (hash: string | null, jwk: JsonWebKey, bytes = value): boolean =>
    verify(
      hash,
      signed,
      { key: createPublicKey({ key: jwk, format: 'jwk' }), dsaEncoding: 'ieee-p1363' },
      bytes,
    )
  if (type === 'ssh-rsa') {
    const [, bits] = /^rsa-sha2-(256|512)$/.exec(algorithm) ?? []
    const [e, n] = [key.string(), key.string()]
    return bits !== undefined && holds(`sha${bits}`, { kty: 'RSA', e: inJwk(e), n: inJwk(n) })
  }
  if (algorithm !== type) return false
  if (type === 'ssh-ed25519') return holds(null, { kty: 'OKP', crv: 'Ed25519', x: inJwk(key.string()) })
  const curve = curves[type]
  if (curve === undefined) throw new RangeError('unknown key type')
  const { crv, hash, bytes } = curve
  const [, point] = [key.string(), key.string()]
  const [x, y] = [inJwk(point.subarray(1, 1 + bytes)), inJwk(point.subarray(1 + bytes))]
  const numbers = new WireReader(value)
  const padded = (): Buffer => Buffer.concat([Buffer.alloc(bytes), numbers.string()]).subarray(-bytes)
  return holds(hash, { kty: 'EC', crv, x, y }, Buffer.concat([padded(), padded()]))
}

const inJwk = (bytes: Buffer): string => bytes.toString('base64url')
