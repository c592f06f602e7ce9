import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment, pluginOf } from '../../activities/environment.ts'
import type { Cluster, Inventory } from '../../dsl/inventory/inventory.ts'
import type { KeptChange } from '../../dsl/inventory/kept-changes.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { type CurrentInventory, joinInventory } from './kept.ts'
import { formerKeys } from './keys.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'

/**
 * Compares the changes that the inventory files lack with the member list or, without quorum, with the hosts. An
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
  const { places } = pluginOf(merged) ?? {}
  if (!places) return unconfirmed(name, 'Members of its kind are not asked.')
  const affected = Object.keys({ ...written.members, ...merged.members }).filter(
    (member) => places.placeOf(written, member) !== places.placeOf(merged, member),
  )
  if (affected.length === 0) return undefined
  const pending = current.pending.filter(({ cluster }) => cluster === name)
  const askQuorum = (version: Inventory, cluster: Cluster) =>
    using(version, (own) => places.askQuorum(own, cluster, pending.some(changesScheme), signal))
  let seen = await askQuorum(formerKeys()(inventory, all), merged)
  // After a recovery, the old members can return and form a quorum of their own where the files expect them.
  if (!seen && !pending.some(isRecovery)) seen = await askQuorum(files.inventory, written)
  const noQuorum = unconfirmed(name, 'No quorum of its members responded.')
  // Those old members also have their data, so the hosts prove nothing then.
  if (!seen && pending.some(isRecovery)) return noQuorum
  const check = seen ?? (await using(formerKeys()(inventory, all), (own) => places.askHosts(own, merged)))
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

function using<Value>(inventory: Inventory, ask: (environment: Environment) => Promise<Value>) {
  const environment = createEnvironment({ loadInventory: async () => inventory, record: unrecorded })
  return closeAfter(environment, () => ask(environment))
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
