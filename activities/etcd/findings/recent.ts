import { bytesText } from '../../../dsl/util/duration.ts'
import { countOf } from '../../../dsl/util/text.ts'
import { sentences } from '../../engine/action/finding.ts'
import { type ExitCause, exitCauses } from '../access/managers/known-exits.ts'
import { list, message } from './finding.ts'

type Member = Readonly<Record<'host' | 'member', string>>
type Counted = Readonly<Record<'count' | 'periodMs', number>>

export type ElectionCause = 'memory' | 'exits' | 'disk' | 'stall' | 'latency' | 'network' | 'unknown'

type Unstable = Counted & {
  cluster: string
  lastAt: string | undefined
  failedProposals: number
  cause: ElectionCause
  members: readonly string[]
  roundTripMs?: number
  electionTimeoutMs?: number | undefined
}

/** Formats a period in its largest sensible unit. */
export function periodText(ms: number): string {
  const minutes = Math.max(1, Math.ceil(ms / 60_000))
  if (minutes < 120) return countOf(minutes, 'minute')
  return minutes < 48 * 60
    ? countOf(Math.round(minutes / 60), 'hour')
    : countOf(Math.round(minutes / 1440), 'day')
}

export const inTheLast = (ms: number): string => `in the last ${periodText(ms).replace(/^1 /, '')}`

const fasterDisk = 'Give etcd a faster disk, or move other work off it.'
const moreMemory = "Raise etcd's memory limit, or free memory on its host."

function causeText({ cause, members, roundTripMs = 0, electionTimeoutMs }: Unstable): string {
  const [likely, who] = ['The likely cause is', list(members)]
  const timeout = electionTimeoutMs
    ? `the election timeout of ${electionTimeoutMs} ms`
    : 'the default election timeout'
  return {
    memory: `${likely} that the leader runs out of memory (${who}). ${moreMemory}`,
    exits: `${likely} that etcd keeps exiting (${who}). Its log or its service manager shows why; fix that.`,
    disk: `${likely} a slow disk (${who}). ${fasterDisk}`,
    stall: `${likely} that the leader's process stalls (${who}), as under a CPU limit, swapping or a paused virtual machine. Give etcd CPU and memory of its own.`,
    latency: `${likely} network latency: a round trip from ${who} takes up to ${roundTripMs} ms, too long for ${timeout}. It must be at least ten times the round trip.`,
    network: `${likely} the network: the leader kept running but heard from too few members (${who}). Check the links between the hosts for packet loss.`,
    unknown:
      "The cause is unknown. Compare the hosts' load, disks and network at the times of the elections in etcd's log.",
  }[cause]
}

const killed = "The kernel's log shows whether it ran out of memory."

const restartTexts: Readonly<Partial<Record<ExitCause, string>>> = {
  outOfMemory: `It ran out of memory. ${moreMemory}`,
  stopped:
    'It was stopped cleanly, but not by a run. Find what stops it, such as a liveness probe or a configuration tool.',
  killed: `It was killed by a signal. ${killed}`,
  noEnd: `It logged no exit, so it was probably killed or its host went down. ${killed}`,
  unknown: 'The cause is unknown. Read its log from before the last start.',
}

export const ofRecent = {
  'leader-unstable': message(
    'There were at least three elections in an hour, apart from handovers and those that runs caused.',
    (e: Unstable) =>
      sentences(
        `The leader of ${e.cluster} is unstable: there were ${e.count} elections ${inTheLast(e.periodMs)}${e.lastAt ? `, the last at ${e.lastAt.slice(11, 19)} UTC` : ''}.`,
        `Writes pause during each${e.failedProposals > 0 ? `, and ${e.failedProposals} have failed` : ''}.`,
        causeText(e),
      ),
  ),
  'member-restarts': message(
    'A member that is running now restarted at least three times in an hour, apart from restarts by runs.',
    (e: Member & Counted & { cause: ExitCause; line: string; stops?: number | undefined }) =>
      sentences(
        `${e.member} on ${e.host} restarted ${e.count} times ${inTheLast(e.periodMs)}${e.stops ? `: ${countOf(e.stops, 'time')} after a clean stop, and ${countOf(e.count - e.stops, 'time')} without one` : ''}.`,
        restartTexts[e.cause] ?? `${exitCauses[e.cause].text} Its log says "${e.line}". Fix that.`,
      ),
  ),
  'disk-slow': message(
    "More than 1% of a member's recent disk writes were slower than the thresholds in etcd's own alerts, or five took over a second.",
    (e: Member & { metric: string; slow: number; count?: number; seconds: number; periodMs: number }) =>
      `The disk of ${e.member} on ${e.host} is slow: ${inTheLast(e.periodMs)}, ${e.slow}${e.count ? ` of ${e.count}` : ''} writes took more than ${e.seconds} s (${e.metric}). ${fasterDisk}`,
  ),
  'proposals-failed': message(
    'Many writes through a member failed, although there was no election or restart.',
    (e: Member & Counted & { slowDisks: readonly string[] }) =>
      sentences(
        `${e.count} writes through ${e.member} on ${e.host} timed out or were dropped ${inTheLast(e.periodMs)}, although the leader did not change.`,
        e.slowDisks.length > 0
          ? `The likely cause is a slow disk (${list(e.slowDisks)}). ${fasterDisk}`
          : "The cause is unknown. Compare the clients' timeouts with the slow requests in etcd's log.",
      ),
  ),
  'member-slow': message(
    'A member responded only after the first request timed out. It is not down.',
    (e: Member & { answerMs: number; figures: readonly string[] }) =>
      sentences(
        `${e.member} on ${e.host} took ${(e.answerMs / 1000).toFixed(1)} s to respond. That host, the network or the worker is slow.`,
        e.figures.length > 0 && `Since it started, etcd has recorded: ${list(e.figures)}.`,
      ),
  ),
  'database-growing': message(
    'The space in use has grown steadily over several inspections, and will reach the quota within two weeks.',
    (
      e: Readonly<Record<'bytes' | 'quotaBytes' | 'bytesPerHour' | 'periodMs' | 'leftMs', number>> & {
        cluster: string
        uncompacted: boolean
      },
    ) =>
      sentences(
        `The database of ${e.cluster} will reach its quota of ${bytesText(e.quotaBytes)} in about ${periodText(e.leftMs)}, and then refuse writes.`,
        `It uses ${bytesText(e.bytes)}, and grew by at least ${bytesText(e.bytesPerHour)} an hour ${inTheLast(e.periodMs)}.`,
        e.uncompacted
          ? 'The likely cause is old revisions, because nothing compacted them in that time.'
          : 'The likely cause is that clients store more and more data.',
      ),
  ),
}
