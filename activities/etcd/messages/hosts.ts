import { bytesText } from '../../../dsl/util/duration.ts'
import { list, message, sentences, they } from './finding.ts'
import { listed } from '../../../dsl/util/near.ts'

type Host = { readonly host: string }
type Hosts = readonly string[]
type Expiry = { readonly path: string; readonly days: number; readonly endsAt: string }

/** Says when a certificate expires, as the end of a sentence. */
export function expiry({ days, endsAt }: Omit<Expiry, 'path'>): string {
  const date = endsAt.slice(0, 10)
  if (days < 0) return `expired on ${date}`
  return days === 0 ? `expires today (${endsAt.slice(0, 16)})` : `expires in ${days} days (${date})`
}

type Disk = Host & {
  readonly member: string
  readonly holds: 'data' | 'write-ahead log'
  readonly freeBytes: number
  readonly diskBytes: number
  readonly databaseBytes: number | undefined
  readonly copies: Hosts
  readonly log: string | undefined
}

const disk = (advice: string) => (e: Disk) =>
  sentences(
    `${e.host} has ${bytesText(e.freeBytes)} of ${bytesText(e.diskBytes)} free where ${e.member} keeps its ${e.holds}${e.databaseBytes === undefined ? '' : ` (its database has ${bytesText(e.databaseBytes)})`}: etcd dies on a full disk.`,
    e.log,
    advice,
    e.copies.length > 0 && `Runs have left these copies there: ${list(e.copies)}.`,
  )

export const ofHosts = {
  'host-unreachable': message(
    'A spare, or the host of a member that serves, does not answer over SSH.',
    ({ host, member, ssh }: Host & { member: string; ssh: string }) =>
      `${host}${member ? ` serves (${member}), but` : ', a spare,'} does not answer over SSH, so no runbook can act on it: ${ssh}`,
  ),
  'host-left-out': message(
    'The cluster continued without a host, which still does not answer.',
    ({ host, cluster }: Host & { cluster: string }) =>
      `${host} still does not answer, and ${cluster} continued without it. When the host is back, etcd must be fenced there: run etcd-fence-returned, which can be scheduled. If the host is gone for good, remove it from leftOut in the inventory.`,
  ),
  'host-returned': message(
    'A host that the cluster continued without is back, and may serve old data.',
    ({ host, cluster, service }: Host & { cluster: string; service: string }) =>
      `${host} is back, after ${cluster} continued without it${service === 'running' ? ', and etcd runs there with the old data' : ''}.`,
  ),
  'peer-port-closed': message(
    'Some hosts cannot connect to the peer URL of a member.',
    ({
      host,
      closedFrom,
      openFrom,
      itself,
    }: Host & Record<'closedFrom' | 'openFrom', Hosts> & { itself: string }) => {
      const advice =
        openFrom.length > 0
          ? `which ${they(openFrom, 'reaches', 'reach')}: check the firewalls and routes between them`
          : itself === 'open'
            ? `which is open on ${host} itself: check its firewall and its network`
            : 'although its service manager reports that etcd runs: etcd may hang, or listen on another address'
      return `${they(closedFrom, 'does', 'do')} not reach the peer port of ${host}, ${advice}.`
    },
  ),
  'peer-name-unresolved': message(
    'The host name in the peer URL of a member does not resolve.',
    ({ host, name, from }: Host & { name: string; from: Hosts }) =>
      `${list(from)} cannot resolve ${name}, by which the members call ${host}. Add that name to DNS or to /etc/hosts there.`,
  ),
  'peer-url-not-served': message(
    'A member listens only on loopback, or with another scheme than its peer URL has.',
    ({ member, host, urls, listens }: Host & { member: string; urls: Hosts; listens: Hosts }) =>
      `The members call ${member} at ${list(urls)}, but listen-peer-urls on ${host} is ${list(listens)}. Make that setting match, and restart etcd there. Settings do not change the peer URLs in the membership: etcd-enable-tls and etcd-readdress do.`,
  ),
  'peer-ca-differs': message(
    'A member and most others do not trust the same certificate authority.',
    (
      e: Host & { member: string } & Record<'certificate' | 'ca', string | undefined> &
        Record<'rejectedBy' | 'rejected', Hosts>,
    ) =>
      sentences(
        e.rejectedBy.length > 0 &&
          `${e.certificate} on ${e.host} was not signed by the CA that ${they(e.rejectedBy, 'trusts', 'trust')}.`,
        e.rejected.length > 0 &&
          `${e.ca} on ${e.host} lacks the CA that signed the peer certificates of ${list(e.rejected)}.`,
        `Give ${e.host} the CA of the other members and certificates from it, and restart etcd there.`,
      ),
  ),
  'certificate-lacks-client-use': message(
    'A certificate of a member is valid only for servers, and etcd also uses it as a client.',
    ({ certificates, refusedBy }: Host & { certificates: Hosts; refusedBy: 'peers' | 'gateway' }) =>
      `${they(certificates, 'is', 'are')} not valid for client authentication, so ${refusedBy === 'peers' ? 'the other members refuse its connections' : 'requests to the HTTP gateway (/v3) fail, while gRPC clients work'}. etcd needs the extended key usages serverAuth and clientAuth.`,
  ),
  'next-start-fails': message(
    'A member runs, but its next start would fail or do harm.',
    ({ obstacle }: Host & { kind: string; obstacle: string }) => obstacle,
  ),
  'next-start-differs': message(
    'The next start of a member would apply a change.',
    ({ obstacle }: Host & { kind: string; obstacle: string }) => obstacle,
  ),
  'certificates-expire': message(
    'Certificates of members have expired, or will within 30 days.',
    ({ certificates }: { certificates: Hosts }) => `Certificates expire: ${certificates.join('; ')}.`,
  ),
  'worker-certificate-expires': message(
    "The worker's client certificate or CA has expired, or will within 30 days.",
    (e: Expiry & { cluster: string }) =>
      `${e.path}, which the worker uses for ${e.cluster}, ${expiry(e)}: renew it on the worker's machine.`,
  ),
  'disk-full': message(
    'etcd cannot allocate another segment of its write-ahead log.',
    disk('Make room first, and delete nothing in the data directory.'),
  ),
  'disk-low': message('A disk has too little room for a defragmentation or a backup.', disk('Make room.')),
  'disk-slow': message(
    "More than 1 % of a member's disk writes were slower than the thresholds of etcd's own alerts.",
    (e: Host & { member: string; metric: string; slow: number; count: number; seconds: number }) =>
      `The disk of ${e.member} on ${e.host} is slow: since its start, ${e.slow} of ${e.count} writes took more than ${e.seconds} s (${e.metric}). Give etcd a faster disk, or move other work off it.`,
  ),
  'member-slow': message(
    'A member answered only after a first request had timed out. It is not down.',
    (e: Host & { member: string; answerMs: number; figures: Hosts }) =>
      sentences(
        `${e.member} on ${e.host} needed ${(e.answerMs / 1000).toFixed(1)} s to answer. That host, the network or the worker is slow.`,
        e.figures.length > 0 && `Since its start etcd has counted: ${list(e.figures)}.`,
      ),
  ),
  'old-private-keys': message(
    'Runs have left private keys that etcd no longer uses.',
    ({ paths }: { paths: readonly string[] }) =>
      `Former private keys are still on the hosts: ${listed(paths, 3)}.`,
  ),
  'unencrypted-snapshots': message(
    'A restore has left unencrypted snapshots.',
    ({ paths }: { paths: readonly string[] }) =>
      `Unencrypted snapshots of a restore are still on the hosts: ${listed(paths, 3)}.`,
  ),
  'clocks-differ': message(
    'The clocks of two hosts are more than a second apart.',
    ({ hosts, apartMs }: { hosts: Hosts; apartMs: number }) =>
      `The clocks of ${hosts.join(' and ')} are ${(apartMs / 1000).toFixed(1)} s apart, and leases and certificates depend on them. Check the time service on both.`,
  ),
}
