import { readFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import { workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import type { Answer } from '../../../common/answer.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { readOutput } from '../../access/host/ask.ts'
import { bootIdFile, readMachineId } from '../../access/host/machine-id.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { type BackupLocation, defaultLocation, workerLocation } from '../snapshots/destinations.ts'
import type { CopyTarget } from '../snapshots/store-copies.ts'
import { type BackedUpSize, hasBackupRoom, type SpaceDemand, type Thinning } from './room.ts'

/** How long to wait for a host while there are others to choose from. */
export const patienceMs = 3000

/** Asks some hosts which machine they are, in the background. */
export class Machines {
  readonly #scope: ClusterScope
  readonly #late = sleep(patienceMs, undefined, { ref: false })
  readonly #asked

  constructor(scope: ClusterScope, hosts: readonly string[]) {
    this.#scope = scope
    const ask = (host: string) => attempt(() => readMachineId(scope.context.host(host)))
    this.#asked = new Map([...new Set(hosts)].map((host) => [host, ask(host)]))
    // A question that nobody waits for may reject when the step ends.
    void Promise.allSettled(this.#asked.values())
  }

  /** Returns the hosts that respond promptly. */
  async responding(): Promise<readonly string[]> {
    const answers = [...this.#asked].map(async ([host, asked]) => {
      const answer = await Promise.race([asked, this.#late])
      return answer && 'value' in answer ? [host] : []
    })
    return (await Promise.all(answers)).flat()
  }

  /**
   * Yields the default locations on machines other than that of `taker`: those on `hosts`, prompt ones first, and then
   * the worker's. Other containers on its machine come last. Adds the reasons for skipping the others to `skipped`.
   */
  async *besides(taker: string, hosts: readonly string[], skipped: string[]): AsyncIterable<BackupLocation> {
    const { cluster, context } = this.#scope
    const [first, prompt] = await Promise.all([this.#asked.get(taker), this.responding()])
    const isSame = (machine: string) => first !== undefined && 'value' in first && first.value === machine
    const sorted = hosts.toSorted((a, b) => Number(prompt.includes(b)) - Number(prompt.includes(a)))
    const neighbors: string[] = []
    for (const host of sorted.filter((one) => one !== taker)) {
      const answer = await this.#asked.get(host)
      if (answer && 'why' in answer) skipped.push(answer.why)
      else if (!answer || !isSame(answer.value)) yield defaultLocation(cluster, context.host(host))
      else if (
        context.host(host).address !== context.host(taker).address &&
        !(await this.#sharesFiles(host, taker))
      )
        neighbors.push(host)
      else skipped.push(`${host} is the same machine as ${taker}.`)
    }
    const own = await readFile(bootIdFile, 'utf8').catch(() => hostname())
    if (isSame(own.trim())) skipped.push(`The worker runs on the same machine as ${taker}.`)
    else yield* workerLocation(context)
    yield* neighbors.map((host) => defaultLocation(cluster, context.host(host)))
  }

  /** Tells two addresses of one host from two containers, whose root directories differ. */
  async #sharesFiles(...hosts: readonly [string, string]): Promise<boolean> {
    const ask = (host: string) =>
      attempt(() => readOutput(this.#scope.context.host(host), 'The root directory', 'stat -c %d:%i /', []))
    const [one, other] = await Promise.all(hosts.map(ask))
    return !one || !other || 'why' in one || 'why' in other || one.value === other.value
  }
}

/** Adds the check for free space to a location. A bucket has none. */
export function targetAt(
  { host, directory }: BackupLocation,
  size: BackedUpSize,
  fits: (demand: SpaceDemand) => Promise<Answer>,
): CopyTarget {
  const requireRoom = async () => {
    const room = await fits({ host, directories: [directory], size })
    if (room.is !== 'yes') throw new ActionError(room.why)
  }
  return isNoHost(host) && host !== workersMachine ? { host, directory } : { host, directory, requireRoom }
}

/** Yields each location as it is, and then again the full ones, with thinning. */
export async function* secondTargets(
  scope: ClusterScope,
  locations: AsyncIterable<BackupLocation>,
  size: BackedUpSize,
  thinning: Thinning,
): AsyncIterable<CopyTarget> {
  const full: BackupLocation[] = []
  const second = (place: BackupLocation, fits: (demand: SpaceDemand) => Promise<Answer>) => ({
    ...targetAt(place, size, fits),
    allowsDirect: !isNoHost(place.host),
  })
  for await (const place of locations)
    yield second(place, async (demand) => {
      const room = await hasBackupRoom(scope, demand)
      if (room.is === 'no') full.push(place)
      return room
    })
  for (const place of full) yield second(place, (demand) => thinning.makeRoom(demand))
}

export const onlyOneCopy = (host: string, reasons: readonly string[]): string =>
  [
    `There is only one copy, on ${host === workersMachine ? "the worker's machine" : host}.`,
    ...new Set(reasons),
    'Add a spare to the inventory, or a destination under backup.places.',
  ].join(' ')
