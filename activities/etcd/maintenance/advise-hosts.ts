import { bytesText } from '../../../dsl/util/duration.ts'
import type { Advice, SurveyedHost, Surveyed } from './survey-view.ts'

/** Advice on hosts and the network between them. */
export function adviceOnHosts(seen: Surveyed): readonly Advice[] {
  return [
    ...leftOut(seen),
    ...unreachable(seen),
    ...network(seen),
    ...certificates(seen),
    ...disks(seen).filter(({ upkeep }) => upkeep),
    ...clocks(seen.hosts),
  ]
}

/** Returns advice for every host under `leftOut` in the inventory. */
function leftOut({ cluster, hosts }: Surveyed): readonly Advice[] {
  const left = hosts.filter((host) => host.leftOut)
  return left.map(({ host, reachable, service }) =>
    reachable
      ? {
          runbook: 'etcd-fence-returned',
          inputs: {},
          text: `${host} is back, after ${cluster} continued without it${service === 'running' ? ', and etcd runs there with the old data' : ''}. Fence it with etcd-fence-returned.`,
        }
      : {
          upkeep: true,
          text: `${host} still does not answer, and ${cluster} continued without it. When the host is back, etcd must be fenced there: run etcd-fence-returned, which can be scheduled. If the host is gone for good, remove it from leftOut in the inventory.`,
        },
  )
}

function unreachable({ hosts, etcd }: Surveyed): readonly Advice[] {
  return hosts
    .filter((host) => !host.reachable && !host.leftOut)
    .filter(({ member }) => member === '' || etcd.byName[member]?.reachable === true)
    .map(({ host, member, why }) => ({
      host,
      upkeep: true,
      text: `${host}${member === '' ? ', a spare,' : ` serves (${member}), but`} does not answer over SSH, so no runbook can act on it: ${why}`,
    }))
}

/** Returns advice on peer ports that other hosts cannot reach. Skips a port if nothing seems to listen on it. */
function network({ hosts, ways }: Surveyed): readonly Advice[] {
  return hosts.flatMap(({ host: to, member, service }): Advice[] => {
    if (member === '') return []
    const others = ways.filter((way) => way.to === to && way.from !== to && way.state !== 'unknown')
    const closed = others.filter(({ state }) => state === 'closed').map(({ from }) => from)
    const open = others.filter(({ state }) => state === 'open').map(({ from }) => from)
    const own = ways.find((way) => way.to === to && way.from === to)?.state
    const serves = service === 'running' || own === 'open' || open.length > 0
    if (closed.length === 0 || !serves) return []
    const who = `${closed.join(', ')} ${closed.length > 1 ? 'do' : 'does'} not reach the peer port of ${to}`
    const advice =
      open.length > 0
        ? `which ${open.join(', ')} ${open.length > 1 ? 'reach' : 'reaches'}: check the firewalls and routes between them`
        : own === 'open'
          ? `which is open on ${to} itself: check its firewall and its network`
          : 'although its service manager reports that etcd runs: etcd may hang, or listen on another address'
    const ofMembers = closed.some((from) => hosts.some((each) => each.host === from && each.member !== ''))
    return [{ host: to, text: `${who}, ${advice}.`, ...(!ofMembers && { upkeep: true }) }]
  })
}

const soonDays = 30

/** Explains the input `certificates` of etcd-renew-certificates. */
export const directoryHint = 'DIRECTORY must have one subdirectory of new files for each host.'

function certificates({ cluster, hosts, certificates: own }: Surveyed): readonly Advice[] {
  const ofHosts = hosts.flatMap(({ host, certificates: all }) => all.map((each) => ({ ...each, host })))
  const expiring = ofHosts.filter(({ days }) => days < soonDays).toSorted((a, b) => a.days - b.days)
  return [
    ...(expiring.length === 0
      ? []
      : [
          {
            runbook: 'etcd-renew-certificates',
            inputs: { certificates: 'DIRECTORY' },
            afterRepair: true as const,
            ...(expiring.every(({ days }) => days >= 0) && { upkeep: true as const }),
            text: `Certificates expire: ${expiring.map(({ path, host, days, endsAt }) => `${path} on ${host} ${when(days, endsAt)}`).join('; ')}. Replace them with etcd-renew-certificates. ${directoryHint}`,
          },
        ]),
    ...own
      .filter(({ days }) => days < soonDays)
      .map(({ path, days, endsAt }) => ({
        ...(days >= 0 && { upkeep: true as const }),
        text: `${path}, which the worker uses for ${cluster}, ${days < 0 ? '' : 'expires '}${when(days, endsAt)}: renew it on the worker's machine.`,
      })),
  ]
}

function when(days: number, endsAt: string): string {
  const date = endsAt.slice(0, 10)
  return days < 0
    ? `expired on ${date}`
    : days === 0
      ? `today (${endsAt.slice(0, 16)})`
      : `in ${days} days (${date})`
}

const lowShare = 0.1
const lowBytes = 2 ** 30

/** The size of a log segment, which etcd allocates at once. Source: etcd, `SegmentSizeBytes` in wal.go. */
const segmentBytes = 64_000_000

/** Returns advice on disks that are so full that etcd cannot run. Nothing else helps before there is room. */
export const adviceOnFullDisks = (seen: Surveyed): readonly Advice[] =>
  disks(seen).filter(({ upkeep }) => !upkeep)

/** Returns true if etcd cannot allocate another segment of its log. */
export function isFull(host: SurveyedHost): boolean {
  return [host.freeBytes, host.logFreeBytes].some((bytes) => bytes >= 0 && bytes < leastBytes(host))
}

/** An etcd that ends may give up the segment that it has allocated ahead, and needs that room again at its start. */
const leastBytes = ({ lastStart }: SurveyedHost): number =>
  (lastStart.cause === 'noSpace' ? 2 : 1) * segmentBytes

/** Returns advice on disks that are nearly full, because etcd dies on a full disk. */
function disks({ hosts, databases, etcd }: Surveyed): readonly Advice[] {
  return hosts.flatMap((seen): Advice[] => {
    const { host, member, freeBytes, diskBytes, logFreeBytes, logDiskBytes, lastStart, copies } = seen
    if (member === '') return []
    const database = databases.find((each) => each.member === member)?.sizeBytes ?? seen.databaseBytes
    const size = database < 0 ? '' : ` (its database has ${bytesText(database)})`
    const short = [
      isShort(freeBytes, diskBytes, Math.max(leastBytes(seen), 2 * database)) &&
        `${bytesText(freeBytes)} of ${bytesText(diskBytes)} free where ${member} keeps its data${size}: etcd dies on a full disk, and there is no room for a defragmentation or a backup.`,
      isShort(logFreeBytes, logDiskBytes, 2 * segmentBytes) &&
        `${bytesText(logFreeBytes)} of ${bytesText(logDiskBytes)} free where ${member} keeps its write-ahead log: etcd dies on a full disk.`,
    ].filter((text) => text !== false)
    const died = lastStart.cause === 'noSpace' && !etcd.byName[member]?.reachable ? ` ${lastStart.text}` : ''
    const kept =
      copies.length === 0
        ? ''
        : ` Runs have left these copies there: ${copies.map(({ path }) => path).join(', ')}.`
    const first = isFull(seen) ? ' first, and delete nothing in the data directory' : ''
    return short.map((text) => ({
      host,
      text: `${host} has ${text}${died} Make room${first}.${kept}`,
      ...(!isFull(seen) && { upkeep: true }),
    }))
  })
}

function isShort(freeBytes: number, diskBytes: number, neededBytes: number): boolean {
  if (freeBytes < 0 || diskBytes <= 0) return false
  return freeBytes <= neededBytes || (freeBytes < lowShare * diskBytes && freeBytes < lowBytes)
}

const clockMs = 1000

function clocks(hosts: readonly SurveyedHost[]): readonly Advice[] {
  const known = hosts
    .filter(({ clockWithinMs }) => clockWithinMs >= 0)
    .toSorted((a, b) => a.clockOffsetMs - b.clockOffsetMs)
  const [first, last] = [known[0], known.at(-1)]
  if (!first || !last) return []
  const apartMs = last.clockOffsetMs - first.clockOffsetMs - last.clockWithinMs - first.clockWithinMs
  if (apartMs < clockMs) return []
  return [
    {
      upkeep: true,
      text: `The clocks of ${first.host} and ${last.host} are ${((last.clockOffsetMs - first.clockOffsetMs) / 1000).toFixed(1)} s apart, and leases and certificates depend on them. Check the time service on both.`,
    },
  ]
}
