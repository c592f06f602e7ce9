import { generateKeyPairSync, sign, X509Certificate } from 'node:crypto'

/** A certificate and its key, in PEM. */
export interface OneTimeCertificate {
  readonly cert: string
  readonly key: string
}

/**
 * Creates the credentials of one temporary etcd. The self-signed certificate is the only CA that it trusts, and also
 * its server's, peer's and client's certificate. It names the user `root`, who exists whenever authentication is
 * enabled (etcd, `AuthInfoFromTLS` and `AuthEnable` in server/auth/store.go). It has no expiry, so that the host's clock
 * does not matter: nothing trusts it once that etcd has stopped.
 *
 * Node cannot issue certificates, so this fills in the structure of RFC 5280, section 4.1.
 */
export function createOneTimeCertificate(): OneTimeCertificate {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const algorithm = sequence(oids.ecdsaWithSha256)
  const root = sequence(der(tags.set, sequence(oids.commonName, der(tags.text, Buffer.from('root')))))
  const isCa = der(tags.boolean, Buffer.of(0xff))
  const loopback = der(tags.ipAddress, Buffer.of(127, 0, 0, 1))
  const signed = sequence(
    der(tags.version, der(tags.integer, Buffer.of(2))),
    der(tags.integer, Buffer.of(1)),
    algorithm,
    root,
    sequence(der(tags.utcTime, Buffer.from('700101000000Z')), der(tags.time, Buffer.from('99991231235959Z'))),
    root,
    publicKey.export({ type: 'spki', format: 'der' }),
    der(
      tags.extensions,
      sequence(extension(oids.basicConstraints, isCa), extension(oids.subjectAltName, loopback)),
    ),
  )
  const signature = der(tags.bits, Buffer.of(0), sign('sha256', signed, privateKey))
  return {
    cert: new X509Certificate(sequence(signed, algorithm, signature)).toString(),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
  }
}

/** Returns the two lines that throwaway-functions.sh reads from stdin. */
export const certificateLines = ({ cert, key }: OneTimeCertificate): string =>
  [cert, key].map((pem) => `${pem.replaceAll('\n', String.raw`\n`)}\n`).join('')

const tags = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  text: 0x0c,
  utcTime: 0x17,
  time: 0x18,
  sequence: 0x30,
  set: 0x31,
  ipAddress: 0x87,
  version: 0xa0,
  extensions: 0xa3,
}

const oids = {
  ecdsaWithSha256: Buffer.from('06082a8648ce3d040302', 'hex'),
  commonName: Buffer.from('0603550403', 'hex'),
  basicConstraints: Buffer.from('0603551d13', 'hex'),
  subjectAltName: Buffer.from('0603551d11', 'hex'),
}

/** Encodes a value of less than 64 KiB. Source: ITU-T X.690, section 8.1. */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const size = length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.of(tag, ...size), content])
}

const sequence = (...parts: readonly Buffer[]): Buffer => der(tags.sequence, ...parts)

const extension = (oid: Buffer, value: Buffer): Buffer => sequence(oid, der(tags.octets, sequence(value)))
