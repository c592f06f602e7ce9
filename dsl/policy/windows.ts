import { localMomentText, offsetMomentText } from '../util/moment.ts'
import { listed } from '../util/near.ts'
import { windowSearchMs } from '../util/time-window.ts'
import { restricts, type RuledInventory, type RunTarget } from './permit.ts'
import type { Policy } from './policy.ts'
import { frozenPeriodOf, searchOf } from './rule-times.ts'

/** The reason why a target cannot be disrupted at some moment. */
export interface Closure {
  readonly kind: 'window' | 'freeze'
  /** The name of the freeze, or of the window that opens first. */
  readonly rule: string
  /** Whole sentences, which include the next opening. */
  readonly why: string
  /** The next moment at which a window is open and no freeze applies. Absent if there is none. */
  readonly opensMs?: number
  /** The same moment, in a form that `parseMoment` reads without a zone. */
  readonly opens?: string
}

/**
 * Returns why a target is closed to disruptions, or undefined if it is open. Each cluster of the target must be in one
 * of its own windows, if it has any, so that a host shared with a test cluster does not open a production cluster.
 */
export function closureOf(
  policy: Policy | undefined,
  target: RunTarget,
  inventory: RuledInventory,
  atMs: number,
): Closure | undefined {
  const parts = partsOf(target).map((part) => calendarOf(policy, part, inventory))
  const obstacle = obstacleAt(parts, atMs)
  if (obstacle === undefined) return undefined
  const { kind, rule, zone, text } = obstacle
  const next = openingAfter(parts, obstacle)
  if (typeof next === 'string') return { kind, rule, why: `${text} ${next}` }
  const lead = kind === 'window' && next === obstacle.untilMs ? 'The next one opens' : 'The next opening is'
  const why = `${text} ${lead} on ${localMomentText(next, zone)}.`
  return { kind, rule, why, opensMs: next, opens: offsetMomentText(next, zone) }
}

const partsOf = (target: RunTarget): readonly RunTarget[] =>
  target.clusters.length === 0 ? [target] : target.clusters.map((name) => ({ ...target, clusters: [name] }))

type PartCalendar = ReturnType<typeof calendarOf>

function calendarOf(policy: Policy | undefined, part: RunTarget, inventory: RuledInventory) {
  const { windows = [], freezes = [] } = policy ?? {}
  return {
    subject: part.clusters[0] ?? (part.hosts.length === 1 ? listed(part.hosts) : 'This run'),
    windows: windows
      .filter((rule) => restricts(rule, part, inventory))
      .map((rule) => ({ ...rule, search: searchOf(rule) })),
    freezes: freezes
      .filter((rule) => restricts(rule, part, inventory))
      .map((rule) => ({ ...rule, ...frozenPeriodOf(rule) })),
  }
}

/** A rule that keeps a target closed at least until `untilMs`. */
interface Obstacle extends Pick<Closure, 'kind' | 'rule'> {
  readonly untilMs: number
  readonly zone: string
  readonly text: string
}

const obstacleAt = (parts: readonly PartCalendar[], atMs: number): Obstacle | undefined =>
  longest(parts.flatMap((part) => freezesAt(part, atMs))) ??
  longest(parts.flatMap((part) => closedWindowAt(part, atMs) ?? []))

const longest = (obstacles: readonly Obstacle[]) => obstacles.toSorted(byEnd).at(-1)

const byEnd = (one: { readonly untilMs: number }, other: { readonly untilMs: number }): number =>
  one.untilMs === other.untilMs ? 0 : one.untilMs - other.untilMs

const freezesAt = ({ subject, freezes }: PartCalendar, atMs: number): readonly Obstacle[] =>
  freezes
    .filter(({ fromMs, untilMs }) => fromMs <= atMs && atMs < untilMs)
    .map(({ name, untilMs, zone = 'UTC', reason }) => ({
      kind: 'freeze',
      rule: name,
      untilMs,
      zone,
      text: `${subject} is under the change freeze "${name}"${reason ? ` (${reason.trim().replace(/\.$/, '')})` : ''}.`,
    }))

function closedWindowAt({ subject, windows }: PartCalendar, atMs: number): Obstacle | undefined {
  const [first] = windows
    .map(({ name, zone, search }) => ({ rule: name, zone, untilMs: search('open', atMs) ?? Infinity }))
    .toSorted(byEnd)
  if (first === undefined || first.untilMs === atMs) return undefined
  return { ...first, kind: 'window', text: `${subject} is outside its maintenance window "${first.rule}".` }
}

/** Returns the next opening, or a sentence that says why there is none. */
function openingAfter(parts: readonly PartCalendar[], first: Obstacle): number | string {
  let [obstacle, searchedFromMs] = [first, first.untilMs]
  for (;;) {
    const { kind, rule, untilMs } = obstacle
    if (kind === 'freeze') {
      if (untilMs === Infinity)
        return `${obstacle === first ? 'It' : `The freeze "${rule}" follows, and`} lasts until it is removed from the policy.`
      searchedFromMs = untilMs
    } else if (untilMs === Infinity || untilMs > searchedFromMs + windowSearchMs)
      return `The windows of ${listed(parts.map(({ subject }) => subject))} have no time in common.`
    const next = obstacleAt(parts, untilMs)
    if (next === undefined) return untilMs
    obstacle = next
  }
}
