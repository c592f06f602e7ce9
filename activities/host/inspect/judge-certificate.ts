import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { bareAddress } from '../../../dsl/util/address.ts'
import { certificateBlocks } from '../../common/pem.ts'

/** A certificate of a member, with the requirements for it. */
export interface Certified {
  /** The name for messages, such as `/etc/etcd/pki/peer.crt on h4`. */
  readonly where: string
  readonly pem: string
  /** The name or address that clients and peers connect to. */
  readonly address: string
  /** The certificate authorities that the other members trust, with their name for messages. */
  readonly authority: { readonly where: string; readonly pem: string }
  readonly nowMs: number
  /** The time that the certificate must remain valid. Default 0. */
  readonly spareMs?: number
}

const serverUse = '1.3.6.1.5.5.7.3.1'
const clientUse = '1.3.6.1.5.5.7.3.2'

/**
 * Returns the problems of a member's certificate, one sentence each, with advice. Every certificate of a member must be
 * valid for server and client use: peers connect to each other, and etcd's gateway connects to its own client port.
 * Source: etcd, "Transport security model".
 */
export function certificateProblems(certified: Certified): readonly string[] {
  const { where, pem, address } = certified
  const [certificate] = certificatesIn(pem)
  if (!certificate)
    return [`${where} contains no valid certificate in PEM format: put the member's certificate there.`]
  return [
    ...(namesAddress(certificate, address)
      ? []
      : [
          `${where} does not name ${address} (it names ${namesOf(certificate).join(', ') || 'nothing'}): issue one that does.`,
        ]),
    ...untrusted(certified),
    ...missingUses(certificate).map(
      (use) => `${where} is not valid for ${use} use: issue one for server and client.`,
    ),
    ...whyNotValidNow(certificate, certified),
  ]
}

/** Returns true if one of the authorities signed the first certificate in a text. Ignores the rest of a chain. */
export function isSignedBy(pem: string, authorities: string): boolean {
  const [certificate] = certificatesIn(pem)
  const issuers = certificatesIn(authorities)
  return (
    certificate !== undefined &&
    issuers.some((issuer) => certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey))
  )
}

/** Returns the time when the first certificate in a text expires, or undefined if there is none. */
export function expiryOf(pem: string): number | undefined {
  const [certificate] = certificatesIn(pem)
  return certificate && Date.parse(certificate.validTo)
}

/** Returns the readable certificates in a text. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  const blocks = certificateBlocks(pem)
  return blocks.flatMap((block) => {
    try {
      return [new X509Certificate(block)]
    } catch {
      return []
    }
  })
}

/** Returns the names in a certificate as openssl takes them: `DNS:h1` and `IP:10.0.0.1`. Node writes `IP Address:`. */
export const namesOf = ({ subjectAltName = '' }: X509Certificate): readonly string[] =>
  subjectAltName
    .split(', ')
    .filter(Boolean)
    .map((name) => name.replace(/^IP Address:(.*)/, (_, address: string) => `IP:${bareAddress(address)}`))

export function namesAddress(certificate: X509Certificate, address: string): boolean {
  return (isIP(address) === 0 ? certificate.checkHost(address) : certificate.checkIP(address)) !== undefined
}

/** Returns the uses that a certificate does not allow. Without a list of uses it allows all. */
export function missingUses({ keyUsage }: X509Certificate): readonly string[] {
  const uses: readonly string[] | undefined = keyUsage
  if (uses === undefined) return []
  return [...(uses.includes(serverUse) ? [] : ['server']), ...(uses.includes(clientUse) ? [] : ['client'])]
}

function untrusted({ where, pem, authority }: Certified): readonly string[] {
  if (isSignedBy(pem, authority.pem)) return []
  return certificatesIn(authority.pem).length === 0
    ? [
        `${authority.where} contains no valid certificate in PEM format: put the members' certificate authority there.`,
      ]
    : [`${where} was not signed by ${authority.where}, which the other members trust: issue it there.`]
}

export function whyNotValidNow(
  { validFrom, validTo }: X509Certificate,
  { where, nowMs, spareMs = 0 }: Pick<Certified, 'where' | 'nowMs' | 'spareMs'>,
): readonly string[] {
  if (Date.parse(validTo) < nowMs) return [`${where} expired on ${day(validTo)}: renew it.`]
  if (Date.parse(validTo) < nowMs + spareMs) return [`${where} expires on ${day(validTo)}: renew it.`]
  if (Date.parse(validFrom) > nowMs)
    return [`${where} is not valid before ${day(validFrom)}: compare the clocks.`]
  return []
}

function day(date: string): string {
  return new Date(date).toISOString().slice(0, 10)
}
