import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { listenUrls, peerListenUrls } from './listen-urls.ts'
import { movedMemberUrls } from './member-urls.ts'
import { type Mounts, pathSeen } from './mounts.ts'
import type { SettingChanges } from '../settings/settings-text.ts'
import { urlsIn } from '../settings/urls.ts'

interface MemberSettings {
  readonly member: string
  /** The host the settings are for. */
  readonly layout: EtcdLayout
  /** The host that the current settings come from. */
  readonly base: EtcdLayout
  readonly current: ReadonlyMap<string, string>
  /** `NAME=PEER-URL` of every member, separated by commas. Left out if a discovery service is used. */
  readonly initialCluster?: string | undefined
  readonly state: 'new' | 'existing'
  readonly token?: string | undefined
  /** The IP addresses to listen on, if the inventory names the host by a DNS name. */
  readonly bind?: readonly string[]
  /** Directories of the host that etcd sees under another path. */
  readonly mounts?: Mounts | undefined
}

/**
 * Returns the settings that etcd on a host needs to run as a certain member. Removes those that would form or find
 * another cluster at the next start. etcd ignores the initial cluster if it has data; it is still set, for people who
 * read the file.
 * Source: etcd's configuration flags.
 */
export function memberSettings(settings: MemberSettings): SettingChanges {
  const { member, layout, base, current, initialCluster, state, token, bind = [], mounts } = settings
  const move = { from: base, to: layout, bind, sameHost: base === layout }
  const listed = urlsIn(initialCluster).flatMap((each) =>
    each.startsWith(`${member}=`) ? [each.slice(member.length + 1)] : [],
  )
  const peerUrls =
    listed.length > 0
      ? listed
      : movedMemberUrls(urlsIn(current.get('initial-advertise-peer-urls')), move, 'peerPort')
  // The inventory says with which scheme clients reach the member.
  const clientUrls = movedMemberUrls(urlsIn(current.get('advertise-client-urls')), move, 'clientPort').map(
    (url) => (url.endsWith(`:${layout.clientPort}`) ? url.replace(/^https?:/, `${layout.scheme}:`) : url),
  )
  return {
    name: member,
    'data-dir': pathSeen(mounts, layout.dataDir),
    'wal-dir': layout.walDir === undefined ? null : pathSeen(mounts, layout.walDir),
    'listen-peer-urls': peerListenUrls(current.get('listen-peer-urls') ?? '', move, peerUrls),
    'listen-client-urls': listenUrls(current.get('listen-client-urls') ?? '', move, 'clientPort'),
    'initial-advertise-peer-urls': peerUrls.join(','),
    'advertise-client-urls': [...new Set(clientUrls)].join(','),
    ...(initialCluster !== undefined && { 'initial-cluster': initialCluster, ...noDiscovery }),
    'initial-cluster-state': state,
    ...(token !== undefined && { 'initial-cluster-token': token }),
    'force-new-cluster': null,
  }
}

/** Removes the settings with which etcd refuses to start if there is an initial cluster. */
const noDiscovery: SettingChanges = {
  discovery: null,
  'discovery-token': null,
  'discovery-endpoints': null,
  'discovery-srv': null,
}

/** Returns `NAME=PEER-URL` for every peer URL of every member, separated by commas and sorted. */
export function initialClusterText(peers: Readonly<Record<string, string | readonly string[]>>): string {
  return Object.entries(peers)
    .flatMap(([name, urls]) => [urls].flat().map((url) => `${name}=${url}`))
    .toSorted()
    .join(',')
}
