import { bytesText } from '../../../dsl/util/duration.ts'
import { list, message, they } from './finding.ts'
import { listed } from '../../../dsl/util/near.ts'
import { countOf } from '../../../dsl/util/text.ts'
import { sentences } from '../../engine/action/finding.ts'

type Host = { readonly host: string }
type Member = Host & { readonly member: string }
type Hosts = readonly string[]
type Reach = Host & Record<'closedFrom' | 'openFrom', Hosts> & { readonly itself: string }
type Expiry = { readonly path: string; readonly days: number; readonly endsAt: string }

/** Describes when a certificate expires, as a verb phrase. */
export function expiry({ days, endsAt }: Omit<Expiry, 'path'>): string {
  const date = endsAt.slice(0, 10)
  if (days < 0) return `expired on ${date}`
  return days === 0
    ? `expires today (${endsAt.slice(0, 16)})`
    : `expires in ${countOf(days, 'day')} (${date})`
}

type Disk = Member & {
  readonly holds: 'data' | 'write-ahead log'
  readonly freeBytes: number
  readonly diskBytes: number
  readonly databaseBytes: number | undefined
  readonly copies: Hosts
  readonly log: string | undefined
}

const disk = (advice: string) => (e: Disk) =>
  sentences(
    `${e.host} has ${bytesText(e.freeBytes)} of ${bytesText(e.diskBytes)} free where ${e.member} stores its ${e.holds}${e.databaseBytes === undefined ? '' : ` (its database is ${bytesText(e.databaseBytes)})`}. etcd exits when its disk is full.`,
    e.log,
    advice,
    e.copies.length > 0 && `Earlier runs left these copies there: ${list(e.copies)}.`,
  )

export const ofHosts = {
  'host-unreachable': message(
    'A spare, or the host of a serving member, is unreachable over SSH.',
    ({ host, member, ssh }: Member & { ssh: string }) =>
      `${host}${member ? ` is serving (${member}) but` : ', a spare,'} is unreachable over SSH, so no runbook can act on it: ${ssh}`,
  ),
  'host-left-out': message(
    'A host that was left out of the cluster is still unreachable.',
    ({ host, cluster }: Host & { cluster: string }) =>
      `${host} is still unreachable, and ${cluster} continued without it. When the host is back, run etcd-fence-returned. If a recovery left it out, a running worker stops its etcd before that. If the host is gone for good, remove it from leftOut in the inventory.`,
  ),
  'fence-damaged': message(
    'The fence on a host is missing, empty or incomplete, so it does not prevent etcd from starting there.',
    ({ host }: Host) =>
      `The fence on ${host} is missing, empty or incomplete, as after a power failure or a manual removal, so etcd could start there with stale data.`,
  ),
  'host-returned': message(
    'A host that was left out of the cluster is back online and may serve stale data.',
    ({ host, cluster, service, isLed }: Host & { cluster: string; service: string; isLed: boolean }) =>
      `${host} is back after ${cluster} continued without it${service === 'running' ? ', and etcd is running there with the old data' : ''}.${isLed ? ` It has a leader, so it and ${cluster} both accept writes.` : ''}`,
  ),
  'host-returned-unseen': message(
    'etcd is running on a host that was left out of the cluster, and the worker cannot reach that host.',
    ({ host, cluster, heardFrom }: Host & { cluster: string; heardFrom: Hosts }) =>
      `${cluster} continued without ${host}, but etcd there replies to ${list(heardFrom)}, and may accept writes as the old cluster. Make ${host} reachable over SSH, or power it off.`,
  ),
  'old-cluster-serving': message(
    'Hosts that a recovery left out have formed a quorum of the old cluster, and accept writes.',
    ({ hosts, cluster, noSsh }: { hosts: Hosts; cluster: string; noSsh: Hosts }) =>
      `${cluster} is split: the old members on ${list(hosts)}, which a recovery left out, have formed a quorum and accept writes that do not reach ${cluster}.${noSsh.length === 0 ? '' : ` SSH cannot reach ${list(noSsh)}, so stop etcd there by other means, or repair SSH.`}`,
  ),
  'host-fenced': message(
    'A host that a recovery left out is back, and a worker has fenced it.',
    ({ host, cluster }: Host & { cluster: string }) =>
      `${host} is back, and a worker has stopped and fenced its old member. It becomes a spare of ${cluster} once its data is moved aside. etcd-fence-returned does that, and lists any writes that it had accepted.`,
  ),
  'peer-port-closed': message(
    'Some hosts cannot connect to the peer URL of a member.',
    ({ host, closedFrom, openFrom, itself }: Reach) => {
      const advice =
        openFrom.length > 0
          ? `although ${they(openFrom, 'is', 'are')} able to. Check the firewalls and routes between them`
          : itself === 'open'
            ? `although the port is open on ${host} itself. Check its firewall and network`
            : 'although its service manager reports that etcd is running. etcd may be hung or listening on a different address'
      return `${they(closedFrom, 'is', 'are')} unable to reach the peer port of ${host}, ${advice}.`
    },
  ),
  'peer-packets-dropped': message(
    'Small packets reach the peer port of a member, but large ones do not.',
    ({ member, paths }: Member & { paths: Hosts }) =>
      `Large packets are dropped ${list(paths)}, so ${member} can exchange heartbeats but not data. Compare the MTU of the hosts (ip link) with that of every tunnel and switch between them, and allow ICMP "fragmentation needed" messages.`,
  ),
  'peer-name-unresolved': message(
    'The host name in the peer URL of a member does not resolve.',
    ({ host, name, from }: Host & { name: string; from: Hosts }) =>
      `${list(from)} cannot resolve ${name}, which the members use to reach ${host}. Add that name to DNS or to /etc/hosts there.`,
  ),
  'peer-url-not-served': message(
    'A member listens only on loopback, or with a scheme that does not match its peer URL.',
    ({ member, host, urls, listens }: Member & { urls: Hosts; listens: Hosts }) =>
      `The other members connect to ${member} at ${list(urls)}, but listen-peer-urls on ${host} is ${list(listens)}. Change that setting to match and restart etcd there. The configuration does not affect the peer URLs in the member list; to change those, use etcd-enable-tls or etcd-readdress.`,
  ),
  'member-on-other-port': message(
    'A member listens on another port than the member list and the inventory have for it.',
    ({ member, host, flag, listens, url }: Member & Record<'flag' | 'listens' | 'url', string>) =>
      `${member} is expected at ${url}, which is in force, but ${flag} on ${host} is ${listens}. Put the expected port back in that setting and in ${flag.includes('peer') ? 'initial-advertise-peer-urls' : 'advertise-client-urls'}, and restart etcd there.`,
  ),
  'peer-ca-differs': message(
    'A member does not use the same CA as most other members.',
    (
      e: Member & Record<'certificate' | 'ca', string | undefined> & Record<'rejectedBy' | 'rejected', Hosts>,
    ) =>
      sentences(
        e.rejectedBy.length > 0 &&
          `${e.certificate} on ${e.host} was not signed by the CA that ${they(e.rejectedBy, 'trusts', 'trust')}.`,
        e.rejected.length > 0 &&
          `${e.ca} on ${e.host} does not include the CA that signed the peer certificates of ${list(e.rejected)}.`,
        `Install the other members' CA and certificates signed by it on ${e.host}, then restart etcd there.`,
      ),
  ),
  'certificate-lacks-address': message(
    'A certificate of a member is not valid for the address in its peer or client URL.',
    ({ certificates }: Member & { certificates: Hosts }) =>
      `${certificates.join('; ')}. Members and clients reject such certificates, and a restore would not help. Have new ones issued, each for its host's own address.`,
  ),
  'certificate-lacks-client-use': message(
    'A member certificate is only valid for server authentication, but etcd also uses it as a client certificate.',
    ({ certificates, refusedBy }: Host & { certificates: Hosts; refusedBy: 'peers' | 'gateway' }) =>
      `${they(certificates, 'is', 'are')} not valid for client authentication, so ${refusedBy === 'peers' ? 'the other members reject its connections' : 'requests to the HTTP gateway (/v3) fail, while gRPC clients work'}. etcd needs the extended key usages serverAuth and clientAuth.`,
  ),
  'next-start-fails': message(
    'A member is running, but its next start would fail or cause damage.',
    ({ obstacle }: Host & { kind: string; obstacle: string }) => obstacle,
  ),
  'next-start-differs': message(
    'The next start of a member would apply a change.',
    ({ obstacle }: Host & { kind: string; obstacle: string }) => obstacle,
  ),
  'certificates-expire': message(
    'Member certificates have expired or will expire within 30 days.',
    ({ certificates }: { certificates: Hosts }) =>
      `Certificates need to be renewed: ${certificates.join('; ')}.`,
  ),
  'worker-certificate-expires': message(
    "The worker's client certificate or CA has expired or will expire within 30 days.",
    (e: Expiry & { cluster: string }) =>
      `${e.path}, which the worker uses for ${e.cluster}, ${expiry(e)}. Renew it on the worker's machine.`,
  ),
  'disk-full': message(
    'etcd cannot allocate another segment of its write-ahead log.',
    disk('Free up disk space first, but do not delete anything in the data directory.'),
  ),
  'disk-low': message(
    'A disk has too little free space for a defragmentation or a backup.',
    disk('Free up disk space, but do not delete anything in the data directory.'),
  ),
  'old-private-keys': message(
    'Earlier runs left behind private keys that etcd no longer uses.',
    ({ paths }: { paths: readonly string[] }) =>
      `Old private keys are still on the hosts: ${listed(paths, 3)}.`,
  ),
  'unencrypted-snapshots': message(
    'A restore left behind unencrypted snapshots.',
    ({ paths }: { paths: readonly string[] }) =>
      `Unencrypted snapshots from a restore are still on the hosts: ${listed(paths, 3)}.`,
  ),
  'clocks-differ': message(
    'The clocks of two hosts are more than a second apart.',
    ({ hosts, apartMs }: { hosts: Hosts; apartMs: number }) =>
      `The clocks of ${hosts.join(' and ')} are ${(apartMs / 1000).toFixed(1)} s apart. Leases and certificates depend on accurate clocks. Check time synchronization on both hosts.`,
  ),
}
