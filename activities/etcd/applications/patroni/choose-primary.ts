import { listed } from '../../../../dsl/util/near.ts'
import { slotOf } from './hold.ts'
import type { PatroniAnswer } from './rest-api.ts'
import type { PatroniServer } from './state.ts'

export type PrimaryChoice =
  | { readonly is: 'running' | 'promotable'; readonly server: PatroniServer }
  | { readonly is: 'missing' | 'stopped' | 'conflicting'; readonly why: string }

/** Returns the servers in `expected` that have not registered. */
function missingServers(expected: readonly string[], servers: readonly PatroniServer[]): string[] {
  const present = new Set(servers.map(({ name }) => slotOf(name)))
  return expected.filter((name) => !present.has(slotOf(name)))
}

/**
 * Chooses the primary once every server has reported its position. A running primary keeps its role unless another
 * server has been promoted after it. Otherwise, a replica is chosen if no server has later WAL.
 */
export function choosePrimary(expected: readonly string[], servers: readonly PatroniServer[]): PrimaryChoice {
  const timeline = Math.max(...servers.map((one) => one.timeline))
  const primaries = servers.filter(({ isPrimary }) => isPrimary)
  const [primary] = primaries
  if (primaries.length > 1) return { is: 'conflicting', why: `${namesOf(primaries)} all run as primaries.` }
  const missing = missingServers(expected, servers)
  if (servers.length === 0) return { is: 'missing', why: 'No server has registered in the restored etcd.' }
  if (missing.length > 0)
    return {
      is: 'missing',
      why: `${listed(missing, 10)} did not register in the restored etcd, and may have the newest rows.`,
    }
  const stopped = servers.filter((one) => !one.isRunning || one.timeline === 0 || one.position === 0)
  // A primary that runs without the lock is paused, so nobody starts the others.
  if (stopped.length > 0)
    return {
      is: primary ? 'missing' : 'stopped',
      why: `PostgreSQL on ${namesOf(stopped)} reports no WAL position.`,
    }
  if (primary)
    return primary.timeline === timeline
      ? { is: 'running', server: primary }
      : {
          is: 'conflicting',
          why: `${primary.name} runs as the primary, but another server has a later timeline.`,
        }
  const position = Math.max(...servers.map((one) => one.position))
  const newest = servers.filter((one) => one.timeline === timeline && one.position === position)
  if (newest.length === 0)
    return {
      is: 'conflicting',
      why: 'The servers have diverged: the longest WAL is not on the latest timeline.',
    }
  // Among equals, prefer the primary that was demoted during the outage. It has received no WAL since it restarted.
  const [server] = newest
    .filter(({ priority }) => priority > 0)
    .toSorted((a, b) => Number(a.hasReplicated) - Number(b.hasReplicated) || b.priority - a.priority)
  return server
    ? { is: 'promotable', server }
    : { is: 'conflicting', why: `The newest rows are on ${namesOf(newest)}, whose tags forbid a promotion.` }
}

/**
 * Judges what the servers of a frozen hold say. Returns undefined if none of them accepts writes.
 *
 * A primary stays in failsafe mode only while every server that could replace it confirms it, so the others need not
 * answer. Source: Patroni 4.1.4, `check_failsafe_topology` and `is_healthiest_node` in patroni/ha.py.
 */
export function judgeAnswers(
  expected: readonly string[],
  answers: readonly PatroniAnswer[],
): PrimaryChoice | undefined {
  const primary = answers.find(({ isPrimary, isStandbyLeader }) => isPrimary && !isStandbyLeader)
  if (!primary) return undefined
  const reported = answers.filter((one) => one.isPrimary || (one.timeline > 0 && one.position > 0))
  const choice = choosePrimary([], reported)
  if (choice.is !== 'running' || (primary.isCutOff && primary.isFailsafe)) return choice
  const silent = missingServers(expected, reported)
  if (primary.isCutOff && primary.isPaused && silent.length === 0) return choice
  const doubt =
    silent.length > 0 ? `${listed(silent, 10)} did not answer` : 'it is neither paused nor in failsafe mode'
  return { is: 'missing', why: `${primary.name} keeps running as the primary, but ${doubt}.` }
}

const namesOf = (servers: readonly PatroniServer[]): string =>
  listed(
    servers.map(({ name }) => name),
    10,
  )

/** Describes each server's timeline and WAL position, the latter in PostgreSQL's notation. */
export function positionsText(servers: readonly PatroniServer[]): string {
  const hex = (part: number) => Math.floor(part).toString(16).toUpperCase()
  const each = servers.map(({ name, timeline, position }) =>
    position === 0
      ? `${name}: unknown`
      : `${name}: timeline ${timeline || 'unknown'} at ${hex(position / 2 ** 32)}/${hex(position % 2 ** 32)}`,
  )
  return each.length === 0 ? '' : `WAL positions: ${each.join('; ')}.`
}
