import { type Answer, no, unknown, yes } from '../../activities/common/answer.ts'
import { attempt } from '../../activities/common/failure.ts'
import { withRedaction } from '../../activities/common/redact/leaving.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { hostOfPeer } from '../../activities/etcd/client/membership.ts'
import { inspectCluster } from '../../activities/etcd/inspect/inspect.ts'
import type { Inspection } from '../../activities/etcd/inspect/inspection.ts'
import { type Cluster, type Inventory, peerUrl } from '../../dsl/inventory/inventory.ts'
import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { own } from '../../dsl/util/json.ts'
import { type CurrentInventory, joinInventory } from './kept.ts'
import { formerKeys } from './keys.ts'
import { type MemberCheck, readMembersOnHosts } from '../../activities/etcd/check/member-places.ts'

/**
 * Compares the changes that the inventory files lack with etcd's member list or, without quorum, with the hosts. An
 * audit log that was restored from a backup can have a change but lack the later one that reversed it.
 */

export interface InventoryDoubt {
  readonly cluster: string
  /** False if the members could not be asked. */
  readonly isContradicted: boolean
  readonly message: string
  readonly remedy: string
  /** The changes without which the inventory matches the members. Empty if there are no such changes. */
  readonly outdated: readonly KeptChange[]
}

export const clustersWithPending = ({ pending }: Pick<CurrentInventory, 'pending'>): readonly string[] => [
  ...new Set(pending.map(({ cluster }) => cluster)),
]

/** Returns a doubt for each cluster whose members do not confirm its pending changes. */
export async function findDoubts(current: CurrentInventory): Promise<readonly InventoryDoubt[]> {
  const found = await Promise.all(clustersWithPending(current).map((name) => findDoubt(current, name)))
  return found.filter((doubt) => doubt !== undefined)
}

export async function findDoubt(
  current: CurrentInventory,
  name: string,
  signal?: AbortSignal,
): Promise<InventoryDoubt | undefined> {
  const { inventory, files, all } = current
  const [merged, written] = [inventory?.clusters[name], files.inventory.clusters[name]]
  if (!inventory || !merged || !written) return undefined
  if (merged.kind !== undefined) return unconfirmed(name, 'Only etcd members are asked.')
  const affected = Object.keys({ ...written.members, ...merged.members }).filter(
    (member) => placeOf(written, member) !== placeOf(merged, member),
  )
  if (affected.length === 0) return undefined
  const pending = current.pending.filter(({ cluster }) => cluster === name)
  let seen = await askQuorum(formerKeys()(inventory, all), merged, signal)
  // After a recovery, the old members can return and form a quorum of their own where the files expect them.
  if (!seen && !pending.some(isRecovery)) seen = await askQuorum(files.inventory, written, signal)
  const noQuorum = unconfirmed(name, 'No quorum of its members responded.')
  // Those old members also have their data, so the hosts prove nothing then.
  if (!seen && pending.some(isRecovery)) return noQuorum
  const check: MemberCheck = seen
    ? (cluster, member) => isAsExpected(cluster, member, seen, pending.some(changesScheme))
    : await readMembersOnHosts(formerKeys()(inventory, all), merged)
  const answersFor = (cluster: Cluster) => affected.map((member) => check(cluster, member))
  const fits = (cluster: Cluster) => answersFor(cluster).every(({ is }) => is === 'yes')
  // Hosts can contradict a change, but only a quorum confirms its addresses.
  if (fits(merged)) return seen ? undefined : noQuorum
  const reasons = (kind: 'no' | 'unknown') =>
    answersFor(merged)
      .flatMap((answer) => (answer.is === kind ? [answer.why] : []))
      .join('; ')
  if (reasons('no') === '') return seen ? unconfirmed(name, `${reasons('unknown')}.`) : noQuorum
  return {
    cluster: name,
    isContradicted: true,
    message: `The members of ${name} contradict the changes stored in the audit log: ${reasons('no')}.`,
    remedy: `If a run is changing ${name}, wait for it. Otherwise, run \`quorate inventory forget ${name} --yes\`, then correct the file until \`quorate inventory check ${name}\` passes.`,
    outdated: await findOutdated(current, name, fits),
  }
}

const unconfirmed = (cluster: string, why: string): InventoryDoubt => ({
  cluster,
  isContradicted: false,
  message: `Could not confirm the changes that the audit log has for ${cluster}. ${why}`,
  remedy: `Run \`quorate inventory check ${cluster}\` before you commit them.`,
  outdated: [],
})

const isRecovery = ({ facts }: KeptChange): boolean =>
  facts.some(({ of, to }) => of === 'formerId' || (of === 'idle' && to === 'leftOut'))

const changesScheme = ({ facts }: KeptChange): boolean =>
  facts.some(({ of }) => of === 'scheme' || of === 'hostScheme')

const movesMembers = (change: KeptChange): boolean => change.before !== change.after || changesScheme(change)

function placeOf(cluster: Cluster, member: string): string | undefined {
  const host = own(cluster.members, member)
  const layout = host === undefined ? undefined : cluster.etcd[host]
  return layout && `${host} (${peerUrl(layout)})`
}

/** Returns undefined unless a quorum responds, because a single member's list may be out of date. */
async function askQuorum(inventory: Inventory, cluster: Cluster, signal: AbortSignal | undefined) {
  const environment = createEnvironment({ loadInventory: async () => inventory, record: unrecorded })
  const options = { hash: false, ...(signal && { signal }) }
  const seen = await closeAfter(environment, () =>
    attempt(() => withRedaction(() => inspectCluster(cluster, environment.etcd.cluster(cluster), options))),
  )
  return 'value' in seen && seen.value.quorumLives === 'yes' ? seen.value : undefined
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
      `${member} is on ${owner ?? 'a host'} (${peerUrls.join(', ')}), not ${placeOf(cluster, member)}`,
    )
  // The peer URL has a DNS name, which does not tell the host.
  return view.host === host && view.serves === 'yes' ? yes : unknown(`${member} does not respond on ${host}`)
}

/** Leaves out the newest changes, one by one, until the inventory fits. */
async function findOutdated(current: CurrentInventory, name: string, fits: (cluster: Cluster) => boolean) {
  const moves = current.pending.filter((change) => change.cluster === name && movesMembers(change))
  for (let from = moves.length - 1; from >= 0; from--) {
    const outdated = moves.slice(from)
    const others = current.all.filter((change) => !outdated.includes(change))
    const cluster = (await joinInventory(current.files, others)).inventory?.clusters[name]
    if (cluster && fits(cluster)) return outdated
  }
  return []
}
