import { listenUrls, peerListenUrls } from './listen-urls.ts'
import { movedMemberUrls } from './member-urls.ts'
import { type Mounts, pathSeen } from './mounts.ts'
import type { SettingChanges, SettingValues } from '../formats/settings-text.ts'
import { urlsIn } from '../formats/urls.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

interface MemberSettings {
  readonly member: string
  /** The host the settings are for. */
  readonly layout: EtcdLayout
  /** The host that the current settings come from. */
  readonly base: EtcdLayout
  readonly current: SettingValues
  /** Comma-separated `NAME=PEER-URL` for every member. Omitted if a discovery service is used. */
  readonly initialCluster?: string | undefined
  readonly state: 'new' | 'existing'
  readonly token?: string | undefined
  /** The IP addresses to listen on, if the inventory identifies the host by a DNS name. */
  readonly bind?: readonly string[]
  /** Host directories that etcd sees under a different path. */
  readonly mounts?: Mounts | undefined
}

/**
 * Returns the settings that etcd on a host needs to run as a given member, and removes any that would bootstrap or
 * discover another cluster at the next start. etcd ignores `initial-cluster` once it has data, but the setting is
 * still written for the benefit of anyone reading the file.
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
  // The inventory determines which scheme clients use to reach the member.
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

/** Removes the discovery settings, because etcd refuses to start if they are combined with an initial cluster. */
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
