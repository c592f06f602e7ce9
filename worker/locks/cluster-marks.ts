import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { attempt } from '../../activities/common/failure.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { callLeaseScript, type Mark, type LeaseCall } from '../../activities/host/files/marks.ts'
import { sha256 } from '../../audit/record/chain.ts'
import type { MarkedChange } from '../../activities/engine/execute/run-lock.ts'
import { listed } from '../../dsl/util/near.ts'
import type { Cluster, Inventory } from '../../dsl/inventory/inventory.ts'
import { own } from '../../dsl/util/json.ts'
import { endpointsOf, accessOf } from '../../dsl/inventory/sections.ts'

/** A lock lease expires if it is not renewed for this long. All versions of Quorate must use the same value. */
export const leaseTtlMs = 120_000

/** The lock leases found on the hosts of one cluster. */
export interface LeaseObservation {
  readonly marks: readonly Mark[]
  readonly answered: readonly string[]
  /** Member hosts that did not respond. Their leases are unknown. */
  readonly silent: readonly string[]
  /** True if fewer than half of the member hosts responded, so another installation's leases could go unnoticed. */
  readonly isBlind: boolean
}

export interface Asking extends Omit<LeaseCall, 'subject'> {
  /** Default: the member hosts and the spares. */
  readonly hosts?: readonly string[]
  /** Waits for every host. By default, the remaining hosts get `graceMs` after the first response. */
  readonly patient?: boolean
  /** Stops waiting as soon as enough member hosts have responded to rule out `isBlind`. */
  readonly untilSighted?: boolean
}

/** How long to wait for the remaining hosts, so that a powered-off host does not delay a run until it times out. */
const graceMs = 2000

/** Sends a lock lease request to a cluster's hosts in parallel. Does not throw if a host fails. */
export async function queryHostLeases(
  environment: Pick<Environment, 'inventory' | 'hosts'>,
  name: string,
  { hosts: only, patient = false, untilSighted = false, ...call }: Asking,
): Promise<LeaseObservation> {
  const inventory = await environment.inventory()
  const cluster = own(inventory.clusters, name)
  if (cluster === undefined) return { marks: [], answered: [], silent: [], isBlind: false }
  const logins = [...new Set(Object.values(cluster.members))].filter(
    (host) => !inventory.hosts[host]?.ssh.without,
  )
  const members = logins.length > 0 ? logins : [accessOf(cluster).workHost ?? []].flat()
  const answers = new Map<string, readonly Mark[]>()
  const isBlind = () => 2 * members.filter((host) => !answers.has(host)).length > members.length
  let onAnswer = (): void => undefined
  const first = new Promise<void>((answered) => (onAnswer = answered))
  const all = Promise.all(
    (only ?? [...new Set([...members, ...cluster.spares])]).map(async (host) => {
      const subject = logins.length > 0 ? subjectOf(cluster, host) : sha256(cluster.name).slice(0, 12)
      const got = await attempt(() =>
        callLeaseScript(environment.hosts(inventory).host(host), { ...call, subject }),
      )
      if ('why' in got) return
      answers.set(host, got.value)
      if (!untilSighted || !isBlind()) onAnswer()
    }),
  )
  await (patient
    ? all
    : Promise.race([all, first.then(() => sleep(untilSighted ? 0 : graceMs, undefined, { ref: false }))]))
  const silent = members.filter((host) => !answers.has(host))
  return {
    marks: [...answers.values()].flat(),
    answered: [...answers.keys()],
    silent,
    isBlind: isBlind(),
  }
}

export const unknownText = (cluster: string, { silent }: LeaseObservation): string =>
  `Could not determine whether another Quorate installation is changing ${cluster}, because most member hosts are unreachable: ${listed(silent, 5)}.`

/** Recovery proceeds without hosts that an operator has confirmed are off. Other kinds of cluster may not need SSH. */
export const needsSight = (
  { clusters }: Inventory,
  { cluster, harms, quorum }: Omit<MarkedChange, 'key'>,
): boolean => harms && quorum === 'kept' && own(clusters, cluster)?.kind === undefined

/** Identifies a cluster on a host. Cluster names can differ between inventories, and a host can serve several. */
const subjectOf = (cluster: Cluster, host: string): string =>
  sha256(own(endpointsOf(cluster), host)?.dataDir ?? cluster.name).slice(0, 12)

/** Identifies a permanent worker's mark. The workers of one installation share it, whatever their machines are called. */
export const installationKey = (stateDirectory: string): string =>
  sha256(resolve(stateDirectory)).slice(0, 16)

/** True if a lease is valid. Uses the absolute age, so setting the clock back can at most double its lifetime. */
export const isLive = ({ lost, ageMs }: Mark): boolean => !lost && Math.abs(ageMs) < leaseTtlMs
