import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { attempt } from '../../activities/common/failure.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { callMarks, type Mark, type MarkCall } from '../../activities/host/files/marks.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { own } from '../../dsl/util/json.ts'

/** A mark that was not renewed for this time keeps nobody away. Every version of Quorate must agree on it. */
export const markLastsMs = 120_000

/** The marks on the hosts of one cluster. */
export interface Sighting {
  readonly marks: readonly Mark[]
  readonly answered: readonly string[]
  /** The hosts of members that gave no answer. What they have is unknown. */
  readonly silent: readonly string[]
  /** Fewer than half of the members' hosts answered, so another Quorate may have marked only the others. */
  readonly isBlind: boolean
}

export interface Asking extends Omit<MarkCall, 'subject'> {
  /** Default: the hosts of the members, and the spares. */
  readonly hosts?: readonly string[]
  /** Waits for every host. By default the others have `graceMs` after the first answer. */
  readonly patient?: boolean
}

/** A host that is off answers only by a timeout, and no run should wait for that. */
const graceMs = 2000

/** Calls the hosts of a cluster at the same time. Never throws because of a host. */
export async function askHosts(
  environment: Pick<Environment, 'inventory' | 'hosts'>,
  name: string,
  { hosts: only, patient = false, ...call }: Asking,
): Promise<Sighting> {
  const inventory = await environment.inventory()
  const cluster = own(inventory.clusters, name)
  if (cluster === undefined) return { marks: [], answered: [], silent: [], isBlind: false }
  const members = [...new Set(Object.values(cluster.members))]
  const answers = new Map<string, readonly Mark[]>()
  let onAnswer = (): void => undefined
  const first = new Promise<void>((resolve) => (onAnswer = resolve))
  const all = Promise.all(
    (only ?? [...new Set([...members, ...cluster.spares])]).map(async (host) => {
      const subject = subjectOf(cluster, host)
      const got = await attempt(() =>
        callMarks(environment.hosts(inventory).host(host), { ...call, subject }),
      )
      if ('why' in got) return
      answers.set(host, got.value)
      onAnswer()
    }),
  )
  await (patient ? all : Promise.race([all, first.then(() => sleep(graceMs, undefined, { ref: false }))]))
  const silent = members.filter((host) => !answers.has(host))
  return {
    marks: [...answers.values()].flat(),
    answered: [...answers.keys()],
    silent,
    isBlind: 2 * silent.length > members.length,
  }
}

/** Two inventories may give a cluster different names, and a host may have members of several clusters. */
const subjectOf = ({ kind, name, etcd }: Cluster, host: string): string =>
  createHash('sha256')
    .update((kind === undefined ? own(etcd, host)?.dataDir : undefined) ?? name)
    .digest('hex')
    .slice(0, 12)

/** A clock that was set back must not make a mark last longer than twice its time. */
export const isLive = ({ lost, ageMs }: Mark): boolean => !lost && Math.abs(ageMs) < markLastsMs
