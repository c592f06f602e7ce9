import type { Host } from '../../../dsl/inventory/inventory.ts'
import { listed } from '../../../dsl/util/near.ts'
import { describeHost } from '../../host/ssh/ssh-words.ts'
import { type AskedHost, isUsed, type SeenCluster } from './clusters.ts'
import type { ClientCertificate } from './client-certificate.ts'
import type { Remark } from './told.ts'

/** Returns remarks about the members and certificates of a cluster. */
export function clusterRemarks(
  where: string,
  { seats, certain }: SeenCluster,
  certificate: ClientCertificate | undefined,
): readonly Remark[] {
  const members = seats.map(({ member }) => member)
  const unstarted = members.filter(({ name }) => name === '')
  const moved = seats.flatMap(({ member, former }) => (former ? [`${member.name} at ${former}`] : []))
  return [
    moved.length > 0 && {
      seen: `the members call ${listed(moved)}, but the hosts have other addresses now`,
      hint: 'The inventory has the new ones. etcd-readdress changes the membership.',
    },
    !certain && {
      seen: 'no member told the membership, so the members are those of initial-cluster, which may be old',
      hint: 'Look at the cluster with `quorate run etcd-inspect`, and discover it again when it serves.',
    },
    unstarted.length > 0 && {
      seen: `a member was added for ${listed(unstarted.flatMap(({ peerUrls }) => peerUrls))} and has never started`,
      hint: 'It is not in the inventory. Finish it or take it out: quorate run etcd-finish-join.',
    },
    certificate?.isNeeded === true &&
      certificate.own === undefined && {
        seen: `members accept only clients with a certificate of ${certificate.ca}, and none was found on their hosts`,
        hint: 'Issue one for this machine, and name its files under `tls` of the cluster.',
      },
  ].flatMap((remark) => (remark === false ? [] : [{ where, ...remark }]))
}

/** A host that did not answer. */
export interface Silent {
  readonly host: Host
  readonly via: Readonly<Record<string, Host>>
  readonly why: string
}

/** Returns a remark for each host that did not answer. `members` are the hosts that run a member. */
export function silentRemarks(silent: readonly Silent[], members: ReadonlySet<Host>): readonly Remark[] {
  return silent.map(({ host, why }) => ({
    where: host.address,
    seen: why.replace(`Host ${describeHost(host)}: `, ''),
    hint: members.has(host)
      ? 'A member runs there, and its settings are taken to be those of the others. Discover again when the host answers.'
      : 'The host was left out.',
  }))
}

interface DiscoveredFacts {
  readonly hosts: readonly (AskedHost & { readonly named: boolean })[]
  readonly clusters: readonly SeenCluster[]
  /** Spares on which nothing starts etcd. */
  readonly bare: ReadonlySet<string>
}

/** Returns remarks about the hosts that answered. */
export function hostRemarks({ hosts, clusters, bare }: DiscoveredFacts): readonly Remark[] {
  const seated = new Set(clusters.flatMap(({ seats }) => seats.map(({ etcd }) => etcd)))
  return hosts.flatMap((host) => {
    const used = host.etcds.filter((etcd) => seated.has(etcd) || isUsed(host, etcd))
    const strange = used.filter((etcd) => !seated.has(etcd))
    const isUnplaced = used.length === 0 && host.named && clusters.length > 1
    const remarks: readonly Omit<Remark, 'where'>[] = [
      ...used.flatMap((etcd) => etcd.remarks),
      ...strange.map(({ from, process }) => ({
        seen: `${from} ${process ? 'runs an etcd' : 'has data'} that belongs to none of the clusters`,
        hint: 'The host is not among the spares. Find out whose data that is. If it is of no use, set it aside and discover again.',
      })),
      ...host.look.unread.map((what) => ({ seen: `${what} could not be read`, hint: moreRights })),
      ...(bare.has(host.name) ? [nothingStarts] : []),
      ...(isUnplaced ? [unplaced] : []),
    ]
    return remarks.map((remark) => ({ where: host.name, ...remark }))
  })
}

const moreRights = 'Log in as root, or let the user run sudo. Name its password with --sudo-password.'

const nothingStarts = {
  seen: 'nothing on the host starts etcd',
  hint: 'Set etcd up there as on the other hosts before a member moves there, or write the commands that control it under etcd.service of the host.',
}

const unplaced = {
  seen: 'no etcd runs there',
  hint: 'Write the host under `spares` of the cluster that it is for.',
}
