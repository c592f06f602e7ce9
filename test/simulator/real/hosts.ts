import { parse } from 'yaml'
import { until } from '../../support/until.ts'
import { whyUnhealthy } from '../../odd/judge.ts'
import type { Place } from '../../odd/setup.ts'
import type { Site } from '../../odd/site.ts'
import { sightText } from '../../odd/witness.ts'

/** Reads the state of real hosts and switches their power, without Quorate. */

/** Like `Scene` in world/accidents.ts. */
export interface RealScene {
  readonly site: Site
  readonly members: readonly Place[]
  readonly spare: Place | undefined
}

export const thatAreOn = ({ lab, places: all }: Site, places = all): readonly Place[] =>
  places.filter(({ machine }) => lab.state(machine) === 'up')

export function listedInInventory({ operator, lab }: Site): {
  readonly members: Readonly<Record<string, string>>
  readonly spares?: readonly string[]
} {
  return parse(operator.inventoryText()).clusters[lab.cluster]
}

export function realSceneAround(site: Site, index: number): RealScene {
  const { members, spares = [] } = listedInInventory(site)
  const places = site.places.filter(({ host }) => Object.values(members).includes(host))
  const first = index % places.length
  return {
    site,
    members: [...places.slice(first), ...places.slice(0, first)],
    spare: site.places.find(({ host }) => spares.includes(host)),
  }
}

export async function servingPlaces({ witness, places }: Site): Promise<readonly Place[]> {
  const { serving } = await witness.look()
  return places.filter(({ host }) => serving.some((one) => one.host === host))
}

/** Cuts the power of all at once, so that none of them sees the others fail. */
export async function cutPower(site: Site, places: readonly Place[]): Promise<void> {
  const machines = thatAreOn(site, places).map(({ machine }) => machine)
  // The installation must be on disk, as on a host that has run for a while.
  await Promise.all(machines.map((machine) => site.lab.flush(machine)))
  await Promise.all(machines.map((machine) => site.lab.kill(machine)))
}

export async function restorePower(site: Site, places: readonly Place[]): Promise<void> {
  const off = places.filter((place) => !thatAreOn(site).includes(place))
  await Promise.all(off.map(({ machine }) => site.lab.boot(machine)))
}

/** A member starts an election after at most two timeouts of 1 s. Source: etcd's raft, `resetRandomizedElectionTimeout`. */
const twoElectionsMs = 4000

/** Waits until the cluster is healthy, or until elections have stopped changing who answers and who serves. */
export async function untilSettled({ witness }: Site): Promise<void> {
  let [last, sinceMs] = ['', 0]
  await until('the members to settle', async () => {
    const [lookedMs, sight] = [Date.now(), await witness.look()]
    if (last !== sightText(sight)) [last, sinceMs] = [sightText(sight), lookedMs]
    return whyUnhealthy(sight) === undefined || lookedMs - sinceMs > twoElectionsMs
  })
}

/** Returns the clients' keys on each serving member, by host. */
export async function readServedKeys(site: Site): Promise<Record<string, readonly string[]>> {
  const read = async (place: Place) => {
    const answer = await site.witness.insist(place, 'get', '--prefix', '--keys-only', 'w')
    const { kvs = [] } = JSON.parse(answer) as { kvs?: { key: string }[] }
    return [place.host, kvs.map(({ key }) => Buffer.from(key, 'base64').toString()).toSorted()] as const
  }
  return Object.fromEntries(await Promise.all((await servingPlaces(site)).map(read)))
}

/** Searches each data directory for the clients' keys. Returns one text per host that has any. */
export async function readStoredKeys(site: Site): Promise<ReadonlyMap<string, string>> {
  const search = `find "$data/member" -type f ! -name '*.tmp' -exec head -qc 2000000 {} + 2>/dev/null |
grep -aoE 'w[0-9]+/h[0-9]' | sort -u`
  const found = await Promise.all(
    thatAreOn(site).map(async (place) => [place.host, await site.shell(place, search)] as const),
  )
  return new Map(found.filter(([, keys]) => keys !== ''))
}
