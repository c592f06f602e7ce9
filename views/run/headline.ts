import type { DownMember } from '../../dsl/inventory/down-members.ts'
import { durationText, momentText } from '../../dsl/util/duration.ts'
import { listed } from '../../dsl/util/near.ts'
import { auditWaitMs } from '../../dsl/util/outage.ts'
import { isoTime } from '../../dsl/util/text.ts'
import type { RunPhase } from '../../workflows/contract/ports.ts'
import { type Line, linesOf, strong, toned } from './lines.ts'
import { stateWords } from './run.ts'

/** The lines that precede everything else about a run: members that are down, then a wait for the audit log. */

const mostNamed = 5

/** Describes the members in each state. A fleet's members are qualified with their clusters. */
function groupsOf(down: readonly DownMember[]) {
  const isFleet = new Set(down.map(({ cluster }) => cluster)).size > 1
  const nameOf = ({ member, cluster }: DownMember) => (isFleet ? `${member} of ${cluster}` : member)
  return (['stopped', 'unknown'] as const).flatMap((state) => {
    const members = down.filter((one) => one.state === state)
    const verb = state === 'unknown' ? 'may be' : members.length === 1 ? 'is' : 'are'
    const claim = `${listed(members.map(nameOf), mostNamed)} ${verb} down`
    return members.length === 0 ? [] : [{ state, members, claim }]
  })
}

/** `etcd-1 is down: the run stopped it on h1 at 2026-01-01T10:00:00Z.` */
export const downText = (down: readonly DownMember[]): string =>
  groupsOf(down)
    .map(({ state, members, claim }) => {
      const them = members.length === 1 ? 'it' : 'them'
      const hosts = listed([...new Set(members.map(({ host }) => host))], mostNamed)
      const at = isoTime(Math.max(...members.map(({ changedMs }) => changedMs)))
      return state === 'stopped'
        ? `${claim}: the run stopped ${them} on ${hosts} at ${at}.`
        : `${claim}: the run has not seen ${them} healthy since a step on ${hosts} at ${at}.`
    })
    .join(' ')

export const downLines = (down: readonly DownMember[] = []): readonly Line[] =>
  linesOf(down.length > 0 && toned('warn', strong(downText(down))))

interface Headline {
  readonly down?: readonly DownMember[]
  readonly progress: readonly { readonly auditOutage?: string }[]
}

export function headlineLines({ down, progress }: Headline): readonly Line[] {
  const why = progress.find(({ auditOutage }) => auditOutage !== undefined)?.auditOutage
  const wait = `Waiting for the audit log. The run continues if it is back within ${durationText(auditWaitMs)}.`
  return linesOf(downLines(down), why !== undefined && toned('warn', `${wait} ${why}`))
}

/** Returns a run's state for a list: `etcd-1 is down; awaiting a decision`. */
export function listedState(
  run: Parameters<typeof stateWords>[0] & Pick<Headline, 'down'> & Scheduled,
): string {
  const { phase, scheduledMs } = run
  const time = scheduledMs !== undefined && isBeforeStart(run) && `scheduled for ${momentText(scheduledMs)}`
  const state = time && phase === 'scheduled' ? '' : stateWords(run)
  return [...groupsOf(run.down ?? []).map(({ claim }) => claim), state, time].filter(Boolean).join('; ')
}

interface Scheduled {
  readonly open?: boolean
  readonly phase?: RunPhase
  readonly scheduledMs?: number
}

/** True for a run whose time is still to come. Without search attributes, a list does not have the phase. */
export const isBeforeStart = ({ open, phase, scheduledMs = 0 }: Scheduled): boolean =>
  open === true && (phase === 'scheduled' || scheduledMs > Date.now())
