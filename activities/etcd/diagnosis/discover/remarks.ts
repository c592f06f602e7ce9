import type { Host } from '../../../../dsl/inventory/inventory.ts'
import { listed } from '../../../../dsl/util/near.ts'
import { describeHost } from '../../../host/ssh/ssh-words.ts'
import { type ScannedHost, isUsed, type SeenCluster } from './clusters.ts'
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
      seen: `the member list has ${listed(moved)}, but the host addresses have changed`,
      hint: 'The inventory has the new addresses. Run etcd-readdress to update the member list.',
    },
    !certain && {
      seen: 'no member returned the member list, so it was taken from initial-cluster and may be out of date',
      hint: 'Check the cluster with `quorate run etcd-inspect`, then run discovery again once it is serving requests.',
    },
    unstarted.length > 0 && {
      seen: `a member was added for ${listed(unstarted.flatMap(({ peerUrls }) => peerUrls))} but has never started`,
      hint: 'It was not added to the inventory. To complete the join or remove the member, use: quorate run etcd-finish-join.',
    },
    certificate?.isNeeded === true &&
      certificate.own === undefined && {
        seen: `the members require a client certificate signed by ${certificate.ca}, but none was found on their hosts`,
        hint: 'Issue a certificate for this machine and specify its files under `tls` for the cluster.',
      },
  ].flatMap((remark) => (remark === false ? [] : [{ where, ...remark }]))
}

/** A host that did not respond. */
export interface Silent {
  readonly host: Host
  readonly via: Readonly<Record<string, Host>>
  readonly why: string
}

/** Returns a remark for each host that did not respond. `members` are the hosts that run a member. */
export function silentRemarks(silent: readonly Silent[], members: ReadonlySet<Host>): readonly Remark[] {
  return silent.map(({ host, why }) => ({
    where: host.address,
    seen: why.replace(`Host ${describeHost(host)}: `, ''),
    hint: members.has(host)
      ? 'This host runs a member, which is assumed to be configured like the others. Run discovery again when the host is reachable.'
      : 'The host was skipped.',
  }))
}

/** Returns remarks about the hosts that responded. `bare` lists the spares that have no etcd service. */
export function hostRemarks(
  hosts: readonly ScannedHost[],
  clusters: readonly SeenCluster[],
  bare: ReadonlySet<string>,
): readonly Remark[] {
  const seated = new Set(clusters.flatMap(({ seats }) => seats.map(({ etcd }) => etcd)))
  return hosts.flatMap((host) => {
    const used = host.etcds.filter((etcd) => seated.has(etcd) || isUsed(host, etcd))
    const strange = used.filter((etcd) => !seated.has(etcd))
    const isUnplaced = used.length === 0 && host.named && clusters.length > 1
    const remarks: readonly Omit<Remark, 'where'>[] = [
      ...used.flatMap((etcd) => etcd.remarks),
      ...strange.map(({ from, process }) => ({
        seen: `${from} ${process ? 'runs an etcd instance' : 'has data'} that does not belong to any discovered cluster`,
        hint: 'The host was not added as a spare. Find out which cluster the data belongs to. If it is no longer needed, move it aside and run discovery again.',
      })),
      ...host.look.unread.map((what) => ({ seen: `${what} could not be read`, hint: moreRights })),
      ...(bare.has(host.name) ? [nothingStarts] : []),
      ...(isUnplaced ? [unplaced] : []),
    ]
    return remarks.map((remark) => ({ where: host.name, ...remark }))
  })
}

const moreRights =
  'Log in as root or give the user sudo access. If sudo needs a password, use --sudo-password.'

const nothingStarts = {
  seen: 'no etcd service was found on the host',
  hint: 'Before moving a member to this host, set up etcd as on the other hosts, or add the commands that control it under etcd.service for this host.',
}

const unplaced = {
  seen: 'etcd is not running on this host',
  hint: 'Add the host to the `spares` of the cluster that it is intended for.',
}
