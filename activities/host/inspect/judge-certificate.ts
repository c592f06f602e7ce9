import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { bareAddress } from '../../../dsl/util/address.ts'
import { certificateBlocks } from '../../common/pem.ts'
import { problemsOf } from '../../common/problems.ts'

/** A member certificate and the requirements it must meet. */
export interface Certified {
  /** The label used in messages, such as `/etc/etcd/pki/peer.crt on h4`. */
  readonly where: string
  readonly pem: string
  /** The name or address that clients and peers connect to. */
  readonly address: string
  /** The CAs that the other members trust, and the label used for them in messages. */
  readonly authority: { readonly where: string; readonly pem: string }
  readonly nowMs: number
  /** The minimum remaining validity. Default 0. */
  readonly spareMs?: number
}

const serverUse = '1.3.6.1.5.5.7.3.1'
const clientUse = '1.3.6.1.5.5.7.3.2'

/**
 * Returns the problems with a member's certificate, each with advice. Every member certificate must be valid for both
 * server and client authentication, because peers connect to each other and etcd's gateway connects to its own client
 * port.
 * Source: etcd, "Transport security model".
 */
export function certificateProblems(certified: Certified): readonly string[] {
  const { where, pem, address } = certified
  const [certificate] = certificatesIn(pem)
  if (!certificate)
    return [`${where} contains no valid PEM certificate. Install the member's certificate at that path.`]
  return problemsOf(
    !namesAddress(certificate, address) &&
      `${where} is not valid for ${address} (it covers ${namesOf(certificate).join(', ') || 'no names'}). Issue a certificate that includes this address.`,
    whyUntrusted(certified),
    missingUses(certificate).map(
      (use) =>
        `${where} is not valid for ${use} authentication. Issue a certificate for both server and client authentication.`,
    ),
    whyNotValidNow(certificate, certified),
  )
}

/** Returns true if one of the CAs signed the first certificate in `pem`. Ignores the rest of a chain. */
export function isSignedBy(pem: string, authorities: string): boolean {
  const [certificate] = certificatesIn(pem)
  const issuers = certificatesIn(authorities)
  return (
    certificate !== undefined &&
    issuers.some((issuer) => certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey))
  )
}

/** Returns the expiry time of the first certificate in `pem`, or undefined if there is none. */
export function expiryOf(pem: string): number | undefined {
  const [certificate] = certificatesIn(pem)
  return certificate && Date.parse(certificate.validTo)
}

/** Returns the certificates in `pem` that can be parsed. */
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

/** Returns a certificate's SANs in openssl syntax: `DNS:h1` and `IP:10.0.0.1`. Node uses `IP Address:` instead. */
export const namesOf = ({ subjectAltName = '' }: X509Certificate): readonly string[] =>
  subjectAltName
    .split(', ')
    .filter(Boolean)
    .map((name) => name.replace(/^IP Address:(.*)/, (_, address: string) => `IP:${bareAddress(address)}`))

export function namesAddress(certificate: X509Certificate, address: string): boolean {
  return (isIP(address) === 0 ? certificate.checkHost(address) : certificate.checkIP(address)) !== undefined
}

/** Returns the required key usages that a certificate lacks. A certificate with no usage list allows all of them. */
export function missingUses({ keyUsage }: X509Certificate): readonly string[] {
  const uses: readonly string[] | undefined = keyUsage
  if (uses === undefined) return []
  return [...(uses.includes(serverUse) ? [] : ['server']), ...(uses.includes(clientUse) ? [] : ['client'])]
}

function whyUntrusted({ where, pem, authority }: Certified): string | undefined {
  if (isSignedBy(pem, authority.pem)) return undefined
  return certificatesIn(authority.pem).length === 0
    ? `${authority.where} contains no valid PEM certificate. Install the members' CA certificate at that path.`
    : `${where} was not signed by ${authority.where}, which the other members trust. Reissue it from that CA.`
}

export function whyNotValidNow(
  { validFrom, validTo }: X509Certificate,
  { where, nowMs, spareMs = 0 }: Pick<Certified, 'where' | 'nowMs' | 'spareMs'>,
): readonly string[] {
  if (Date.parse(validTo) < nowMs) return [`${where} expired on ${day(validTo)}. Renew it.`]
  if (Date.parse(validTo) < nowMs + spareMs) return [`${where} expires on ${day(validTo)}. Renew it.`]
  if (Date.parse(validFrom) > nowMs)
    return [`${where} is not valid before ${day(validFrom)}. Check for clock skew.`]
  return []
}

function day(date: string): string {
  return new Date(date).toISOString().slice(0, 10)
}
