import type { X509Certificate } from 'node:crypto'
import { namesOf, missingUses, namesAddress, whyNotValidNow } from '../../host/inspect/judge-certificate.ts'
import { type TlsUse, tlsUses } from './certificate-settings.ts'
import type { HeldTls } from './new-files.ts'
import { problemsOf } from '../../common/problems.ts'

export interface HostTls {
  readonly host: string
  /** The address by which others reach it. */
  readonly address: string
  readonly now: Readonly<Record<TlsUse['name'], HeldTls>>
  /** The new files. A file that is left out does not change. */
  readonly next: Readonly<Record<TlsUse['name'], HeldTls>>
  /** The file of the peers' authorities, if it was changed after etcd read it. */
  readonly unread?: string | undefined
}

export interface ClientTlsHeld {
  readonly authorities: readonly X509Certificate[]
  readonly chain?: readonly X509Certificate[]
}

export interface CertificateFacts {
  readonly hosts: readonly HostTls[]
  /** The worker's own TLS files; missing if it does not use TLS with the members. */
  readonly client?: ClientTlsHeld
  readonly nowMs: number
}

export interface CertificateVerdict {
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
}

/**
 * Judges whether new certificates can be put in place one member after another. Each certificate must be valid, and all
 * members must trust each other while some have new files and some have old ones. Pure.
 */
export function judgeCertificates(facts: CertificateFacts): CertificateVerdict {
  const own = facts.hosts.flatMap((host) => tlsUses.flatMap((use) => ownProblems(host, use, facts.nowMs)))
  return {
    problems: problemsOf(
      own,
      peerProblems(facts.hosts),
      unreadAuthorities(facts.hosts),
      clientProblems(facts),
    ),
    warnings: facts.hosts.flatMap((host) => tlsUses.flatMap((use) => warnings(host, use, facts.nowMs))),
  }
}

/** Returns true if a certificate chain leads to one of the authorities. */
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
  if (!leaf) return key ? [`${host} gets a ${use.name} key without its certificate.`] : []
  const former = now[use.name].chain?.[0]
  const asksClients = use.name === 'peer' || (next.server.authorities ?? now.server.authorities) !== undefined
  // A member is both server and client to its peers. If clients need a certificate, the server certificate is also used by
  // clients: by etcd's HTTP gateway and by etcdctl. Source: etcd, "Transport security model", and `embed.Config.ClientTLSInfo`.
  const lacking = missingUses(leaf).filter((role) => role === 'server' || asksClients)
  const problems = problemsOf(
    key === undefined &&
      former?.publicKey.equals(leaf.publicKey) !== true &&
      'needs its key, which is not in the directory',
    key !== undefined && !leaf.checkPrivateKey(key) && 'does not match the key beside it',
    !namesAddress(leaf, address) &&
      `does not name ${address}, by which others reach it (it names ${namesOf(leaf).join(', ') || 'nothing'})`,
    lacking.map(
      (role) =>
        `cannot be used by a ${role}, as etcd also uses it: add ${role}Auth to its extended key usage`,
    ),
  )
  return [
    ...problems.map((problem) => `${certificate} ${problem}.`),
    ...whyNotValidNow(leaf, { where: certificate, nowMs }),
  ]
}

/** Checks each pair of members: one has the new files, and the other has the old or the new ones. */
function peerProblems(hosts: readonly HostTls[]): readonly string[] {
  return hosts.flatMap((one) =>
    hosts
      .filter((other) => other.host !== one.host)
      .flatMap((other) => {
        const [newOne, nowOther, newOther] = [merged(one), other.now.peer, merged(other)]
        return problemsOf(
          !accepted(nowOther, newOne) && distrust(other.host, 'has now', one.host, 'will show'),
          !accepted(newOne, nowOther) && distrust(one.host, 'will have', other.host, 'shows now'),
          !accepted(newOther, newOne) && distrust(other.host, 'will have', one.host, 'will show'),
        )
      }),
  )
}

/**
 * etcd reads its authorities only at its start, so of a changed file only those count that signed the present certificates.
 * Source: etcd 3.4 to 3.7, `TLSInfo.ServerConfig` in pkg/transport.
 */
function unreadAuthorities(hosts: readonly HostTls[]): readonly string[] {
  return hosts.flatMap(({ host, now, unread }) => {
    const { authorities = [] } = now.peer
    const proven = authorities.filter((one) => hosts.some((each) => trusts([one], each.now.peer.chain ?? [])))
    const needsMore = ({ next: { peer } }: HostTls) =>
      peer.chain !== undefined && trusts(authorities, peer.chain) && !trusts(proven, peer.chain)
    return unread !== undefined && hosts.some(needsMore)
      ? `${unread} on ${host} was changed after etcd started, and etcd reads it only then, so it may not know the authority of the new certificates. Restart the members first (etcd-rolling-restart).`
      : []
  })
}

function merged({ now, next }: HostTls): HeldTls {
  return { ...now.peer, ...next.peer }
}

/** Returns true if one side accepts the other's certificate. A member without TLS accepts all and is accepted. */
function accepted({ authorities }: HeldTls, { chain }: HeldTls): boolean {
  return !authorities || !chain || trusts(authorities, chain)
}

function distrust(by: string, has: string, of: string, shows: string): string {
  return `The peer authority that ${by} ${has} did not sign the certificate that ${of} ${shows}, so these members could not talk to each other during the change. First put authorities in place that hold both the old and the new one, then the certificates, and then remove the old authority.`
}

function clientProblems({ hosts, client }: CertificateFacts): readonly string[] {
  if (!client) return []
  const problems = hosts.flatMap(({ host, next: { server } }) => [
    server.chain &&
      !trusts(client.authorities, server.chain) &&
      `Quorate's own authority (tls.ca of the cluster in the inventory) did not sign the new server certificate of ${host}. Other clients may have the same problem. First add the new authority to the old one on all clients.`,
    server.authorities &&
      client.chain &&
      !trusts(server.authorities, client.chain) &&
      `The new authority for clients on ${host} did not sign Quorate's own certificate (tls.cert of the cluster in the inventory): keep the old authority beside the new one until all clients have new certificates.`,
  ])
  return problems.filter((problem) => typeof problem === 'string')
}

const soonMs = 30 * 24 * 3600_000

function warnings({ host, next }: HostTls, { name }: TlsUse, nowMs: number): readonly string[] {
  const [leaf] = next[name].chain ?? []
  if (!leaf || Date.parse(leaf.validTo) < nowMs || Date.parse(leaf.validTo) - nowMs > soonMs) return []
  const day = new Date(leaf.validTo).toISOString().slice(0, 10)
  return [`The new ${name} certificate of ${host} expires on ${day} already.`]
}
