import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { attempt } from '../../../common/failure.ts'
import { withRedaction } from '../../../common/redact/leaving.ts'
import { hasData, readDataDirectories } from '../../access/host/data-directories.ts'
import { readFence } from '../../access/managers/fence-note.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { own } from '../../../../dsl/util/json.ts'
import type { MemberCheck, MemberPlaces } from '../../../engine/action/plugin.ts'
import type { Environment } from '../../../engine/action/environment.ts'
import { hostOfPeer } from '../../access/client/membership.ts'
import { inspectCluster } from '../../quorum/status/inspect.ts'
import type { Inspection } from '../../quorum/status/inspection.ts'
import { peerUrl } from '../../../../dsl/etcd/layout.ts'

export const memberPlaces: MemberPlaces = {
  placeOf: memberLocation,
  askHosts,
  async askQuorum({ etcd }, asked, withScheme, signal) {
    const options = { hash: false, ...(signal && { signal }) }
    const seen = await attempt(() => withRedaction(() => inspectCluster(asked, etcd.cluster(asked), options)))
    if ('why' in seen || seen.value.quorumLives !== 'yes') return undefined
    return (cluster, member) => isAsExpected(cluster, member, seen.value, withScheme)
  },
}

function memberLocation(cluster: Cluster, member: string): string | undefined {
  const host = own(cluster.members, member)
  const layout = host === undefined ? undefined : cluster.etcd[host]
  return layout && `${host} (${peerUrl(layout)})`
}

/** Checks whether a member is where `cluster` expects it, or has left if `cluster` does not have it. */
function isAsExpected(cluster: Cluster, member: string, seen: Inspection, withScheme: boolean): Answer {
  const [host, view] = [own(cluster.members, member), own(seen.byName, member)]
  if (!view?.id) return host === undefined ? yes : no(`${member} is not a member`)
  if (host === undefined) return no(`${member} is still a member`)
  const { peerUrls, clientUrls } = view
  const scheme = cluster.etcd[host]?.scheme
  if (withScheme && !clientUrls.some((url) => url.startsWith(`${scheme}:`)))
    return no(`${member} does not use ${scheme}`)
  const owner = hostOfPeer(cluster, { peerUrls })
  if (owner === host) return yes
  if (hostOfPeer(cluster, view) !== host)
    return no(
      `${member} is on ${owner ?? 'a host'} (${peerUrls.join(', ')}), not ${memberLocation(cluster, member)}`,
    )
  // The peer URL has a DNS name, which does not tell the host.
  return view.host === host && view.serves === 'yes' ? yes : unknown(`${member} does not respond on ${host}`)
}

/**
 * Reads from the hosts where the members are, for a cluster without quorum. Missing data alone proves nothing, because
 * a disk may have been lost. A member has left a host only if that host is also fenced, and a spare has data instead.
 */
async function askHosts(environment: Environment, merged: Cluster): Promise<MemberCheck> {
  const inventory = await environment.inventory()
  const states = new Map<string, 'member' | 'vacated'>()
  const read = async ([name, layout]: readonly [string, Cluster['etcd'][string]]): Promise<void> => {
    const host = environment.hosts(inventory).host(name)
    const [directories, fence] = await Promise.all([
      readDataDirectories(host, layout),
      readFence(host, layout),
    ])
    const data = hasData(directories, name).is
    if (data === 'yes' && fence.state === 'down') states.set(name, 'member')
    if (data === 'no' && fence.state === 'up') states.set(name, 'vacated')
  }
  await Promise.all(
    Object.entries(merged.etcd).map((entry) => attempt(() => withRedaction(() => read(entry)))),
  )
  const occupied = merged.spares.filter((host) => states.get(host) === 'member')
  return (cluster, member) => {
    const host = own(cluster.members, member)
    const state = host === undefined ? undefined : states.get(host)
    if (state === 'member') return yes
    return state === 'vacated' && occupied.length > 0
      ? no(
          `${host} is fenced and has no data of ${member}, but ${occupied.join(', ')} has data and is not fenced`,
        )
      : unknown(`The hosts do not show where ${member} is`)
  }
}
