import type { X509Certificate } from 'node:crypto'
import {
  namesOf,
  missingUses,
  namesAddress,
  whyNotValidNow,
} from '../../../host/inspect/judge-certificate.ts'
import { type TlsUse, tlsUses } from './certificate-settings.ts'
import type { HeldTls } from './new-files.ts'
import { problemsOf } from '../../../common/problems.ts'

export interface HostTls {
  readonly host: string
  /** The address that peers and clients use to reach the host. */
  readonly address: string
  readonly now: Readonly<Record<TlsUse['name'], HeldTls>>
  /** The new files. Omitted files stay unchanged. */
  readonly next: Readonly<Record<TlsUse['name'], HeldTls>>
  /** The path of the peer CA file, if it was modified after etcd loaded it. */
  readonly unread?: string | undefined
  /** The address for clients, if the member does not respond there. */
  readonly silentAt?: string | undefined
}

export interface CertificateFacts {
  readonly hosts: readonly HostTls[]
  /** The worker's own TLS files; absent if it does not use TLS with the members. */
  readonly client?: HeldTls | undefined
  readonly nowMs: number
}

/**
 * Checks whether new certificates can be rolled out one member at a time. Each certificate must be valid, and all
 * members must trust each other while some have the new files and some have the old ones.
 */
export function judgeCertificates(facts: CertificateFacts) {
  const { hosts, nowMs } = facts
  const own = hosts.flatMap((host) => tlsUses.flatMap((use) => ownProblems(host, use, nowMs)))
  return {
    problems: problemsOf(
      own,
      hosts.map(keptProblem),
      peerProblems(hosts),
      unreadAuthorities(hosts),
      clientProblems(facts),
    ),
    warnings: hosts.flatMap((host) => tlsUses.flatMap((use) => warnings(host, use, nowMs))),
  }
}

/** Returns true if a certificate chain leads to one of the CAs. */
export function trusts(authorities: readonly X509Certificate[], chain: readonly X509Certificate[]): boolean {
  let current = chain[0]
  const seen = new Set<string>()
  while (current && !seen.has(current.fingerprint256)) {
    const at: X509Certificate = current
    if (authorities.some((one) => one.fingerprint256 === at.fingerprint256 || issued(at, one))) return true
    seen.add(at.fingerprint256)
    current = chain.find((one) => one !== at && issued(at, one))
  }
  return false
}

function issued(certificate: X509Certificate, by: X509Certificate): boolean {
  return certificate.checkIssued(by) && certificate.verify(by.publicKey)
}

function ownProblems({ host, address, now, next }: HostTls, use: TlsUse, nowMs: number): readonly string[] {
  const { chain, key } = next[use.name]
  const [leaf] = chain ?? []
  const certificate = `The new ${use.name} certificate of ${host}`
  if (!leaf) return key ? [`There is a new ${use.name} key for ${host} but no matching certificate.`] : []
  const former = now[use.name].chain?.[0]
  const asksClients = use.name === 'peer' || (next.server.authorities ?? now.server.authorities) !== undefined
  // A member is both a server and a client to its peers. If client certificates are required, etcd's HTTP gateway and
  // etcdctl also use the server certificate as a client certificate.
  // Source: etcd, "Transport security model", and `embed.Config.ClientTLSInfo`.
  const lacking = missingUses(leaf).filter((role) => role === 'server' || asksClients)
  const problems = problemsOf(
    key === undefined &&
      former?.publicKey.equals(leaf.publicKey) !== true &&
      'needs its key, which is not in the directory',
    key !== undefined && !leaf.checkPrivateKey(key) && 'does not match the key in the same directory',
    !namesAddress(leaf, address) &&
      `is not valid for ${address}, the address used to reach the host (it covers ${namesOf(leaf).join(', ') || 'nothing'})`,
    lacking.map(
      (role) =>
        `is not valid for ${role} authentication, which etcd also uses it for. Add ${role}Auth to its extended key usage`,
    ),
  )
  return [
    ...problems.map((problem) => `${certificate} ${problem}.`),
    ...whyNotValidNow(leaf, { where: certificate, nowMs }),
  ]
}

/** A member would stay out of reach if it kept a server certificate for another address. */
function keptProblem({ host, now, next, silentAt }: HostTls): string | undefined {
  const [kept] = next.server.chain ? [] : (now.server.chain ?? [])
  return kept && silentAt !== undefined && !namesAddress(kept, silentAt)
    ? `The server certificate of ${host} is not valid for ${silentAt}, and the directory has no new one. Add it and its key to the subdirectory ${host}.`
    : undefined
}

/** Checks each pair of members in which one has the new files and the other has either the old or the new files. */
function peerProblems(hosts: readonly HostTls[]): readonly string[] {
  return hosts.flatMap((one) =>
    hosts
      .filter((other) => other.host !== one.host)
      .flatMap((other) => {
        const [newOne, nowOther, newOther] = [merged(one), other.now.peer, merged(other)]
        return problemsOf(
          !accepted(nowOther, newOne) && distrust(other.host, 'trusts now', one.host, 'will present'),
          !accepted(newOne, nowOther) && distrust(one.host, 'will trust', other.host, 'presents now'),
          !accepted(newOther, newOne) && distrust(other.host, 'will trust', one.host, 'will present'),
        )
      }),
  )
}

/**
 * etcd only loads its CAs at startup. If the file has changed since, only the CAs that signed the current certificates
 * are known to be loaded.
 * Source: etcd 3.4 to 3.7, `TLSInfo.ServerConfig` in pkg/transport.
 */
function unreadAuthorities(hosts: readonly HostTls[]): readonly string[] {
  return hosts.flatMap(({ host, now, unread }) => {
    const { authorities = [] } = now.peer
    const proven = authorities.filter((one) => hosts.some((each) => trusts([one], each.now.peer.chain ?? [])))
    const needsMore = ({ next: { peer } }: HostTls) =>
      peer.chain !== undefined && trusts(authorities, peer.chain) && !trusts(proven, peer.chain)
    return unread !== undefined && hosts.some(needsMore)
      ? `${unread} on ${host} was modified after etcd started. etcd only reads it at startup, so it may not trust the CA of the new certificates. Restart the members first (etcd-rolling-restart).`
      : []
  })
}

function merged({ now, next }: HostTls): HeldTls {
  return { ...now.peer, ...next.peer }
}

/** Returns true if one side accepts the other's certificate. Always true if either side does not use TLS. */
function accepted({ authorities }: HeldTls, { chain }: HeldTls): boolean {
  return !authorities || !chain || trusts(authorities, chain)
}

function distrust(by: string, has: string, of: string, shows: string): string {
  return `The peer CA that ${by} ${has} did not sign the certificate that ${of} ${shows}, so these members could not talk to each other during the change. First install a CA bundle that contains both the old and the new CA, then install the certificates, and finally remove the old CA.`
}

function clientProblems({ hosts, client }: CertificateFacts): readonly string[] {
  if (!client) return []
  return hosts.flatMap(({ host, next: { server } }) =>
    problemsOf(
      !accepted(client, server) &&
        `Quorate's own CA (tls.ca of the cluster in the inventory) did not sign the new server certificate of ${host}. Other clients may have the same problem. First add the new CA alongside the old one on all clients.`,
      !accepted(server, client) &&
        `The new client CA on ${host} did not sign Quorate's own certificate (tls.cert of the cluster in the inventory). Keep the old CA alongside the new one until all clients have new certificates.`,
    ),
  )
}

const soonMs = 30 * 24 * 3600_000

function warnings({ host, next }: HostTls, { name }: TlsUse, nowMs: number): readonly string[] {
  const [leaf] = next[name].chain ?? []
  if (!leaf || Date.parse(leaf.validTo) < nowMs || Date.parse(leaf.validTo) - nowMs > soonMs) return []
  const day = new Date(leaf.validTo).toISOString().slice(0, 10)
  return [`The new ${name} certificate of ${host} expires soon, on ${day}.`]
}
