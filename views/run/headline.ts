import type { DownMember } from '../../dsl/inventory/down-members.ts'
import { commandText } from '../../dsl/program/named-command.ts'
import { systemOf } from '../../dsl/systems.ts'
import { durationText, momentText } from '../../dsl/util/duration.ts'
import { listed } from '../../dsl/util/near.ts'
import { auditWaitMs } from '../../dsl/util/outage.ts'
import { isoTime } from '../../dsl/util/text.ts'
import type { RunPhase } from '../../workflows/contract/ports.ts'
import { type Line, linesOf, strong, toned, withCode } from './lines.ts'
import { isFinalPhase, stateWords } from './run.ts'

/** The lines that precede everything else about a run: members that are down, then a wait for the audit log. */

const mostNamed = 5

/** Describes the members in each state. A fleet's members are qualified with their clusters. */
function groupsOf(down: readonly DownMember[], hasEnded: boolean) {
  const isFleet = new Set(down.map(({ cluster }) => cluster)).size > 1
  const nameOf = ({ member, cluster }: DownMember) => (isFleet ? `${member} of ${cluster}` : member)
  return [false, true].flatMap((isFound) =>
    (['stopped', 'unknown'] as const).flatMap((state) => {
      const members = down.filter((one) => one.state === state && Boolean(one.isFound) === isFound)
      const [maybe, one, several] = hasEnded ? ['may have been', 'was', 'were'] : ['may be', 'is', 'are']
      const verb = state === 'unknown' ? maybe : members.length === 1 ? one : several
      const claim = `${listed(members.map(nameOf), mostNamed)} ${verb} down`
      return members.length === 0 ? [] : [{ state, isFound, members, claim }]
    }),
  )
}

/** `etcd-1 is down: the run stopped it on h1 at 2026-01-01T10:00:00Z.` */
export const downText = (down: readonly DownMember[], hasEnded = false): string =>
  groupsOf(down, hasEnded)
    .map(({ state, isFound, members, claim }) => {
      const [they, them] = members.length === 1 ? ['it', 'it'] : ['they', 'them']
      const hosts = listed([...new Set(members.map(({ host }) => host))], mostNamed)
      const at = isoTime(Math.max(...members.map(({ changedMs }) => changedMs)))
      const evidence = isFound
        ? `${they} did not answer on ${hosts} at ${at}`
        : state === 'stopped'
          ? `the run stopped ${them} on ${hosts} at ${at}`
          : `the run ${hasEnded ? 'had' : 'has'} not seen ${them} healthy since a step on ${hosts} at ${at}`
      return `${claim}${hasEnded ? ' when the run ended' : ''}: ${evidence}.`
    })
    .join(' ')

/** Returns the sentence that names the next step for members that a run has left down. */
export function inspectionAdvice(down: readonly DownMember[]): string {
  const commands = down.map(({ cluster, inspection = systemOf({ kind: '' }).runbooks.inspect }) =>
    commandText({ runbook: inspection, cluster }),
  )
  return `To see what to do: ${listed([...new Set(commands)], mostNamed)}`
}

/** The first sentences of a finished run's outcome, or "". */
export const leftDownText = (down: readonly DownMember[] = []): string =>
  down.length === 0 ? '' : `${downText(down, true)} ${inspectionAdvice(down)}.`

export const downLines = (down: readonly DownMember[] = [], hasEnded = false): readonly Line[] =>
  down.length === 0
    ? []
    : linesOf(
        toned('warn', strong(downText(down, hasEnded))),
        hasEnded && toned('warn', ...withCode(inspectionAdvice(down))),
      )

interface Headline {
  readonly open?: boolean
  readonly phase?: RunPhase
  readonly down?: readonly DownMember[]
  readonly progress: readonly { readonly auditOutage?: string }[]
}

export function headlineLines({ open, phase, down, progress }: Headline): readonly Line[] {
  const why = progress.find(({ auditOutage }) => auditOutage !== undefined)?.auditOutage
  const wait = `Waiting for the audit log. The run continues if it is back within ${durationText(auditWaitMs)}.`
  return linesOf(
    downLines(down, open === false || isFinalPhase(phase)),
    why !== undefined && toned('warn', `${wait} ${why}`),
  )
}

/** Returns a run's state for a list: `etcd-1 is down; awaiting a decision`. */
export function listedState(
  run: Parameters<typeof stateWords>[0] & Pick<Headline, 'down'> & Scheduled,
): string {
  const { phase, scheduledMs } = run
  const time = scheduledMs !== undefined && isBeforeStart(run) && `scheduled for ${momentText(scheduledMs)}`
  const state = time && phase === 'scheduled' ? '' : stateWords(run)
  return [...groupsOf(run.down ?? [], run.open === false).map(({ claim }) => claim), state, time]
    .filter(Boolean)
    .join('; ')
}

interface Scheduled {
  readonly open?: boolean
  readonly phase?: RunPhase
  readonly scheduledMs?: number
}

/** True for a run whose time is still to come. Without search attributes, a list does not have the phase. */
export const isBeforeStart = ({ open, phase, scheduledMs = 0 }: Scheduled): boolean =>
  open === true && (phase === 'scheduled' || scheduledMs > Date.now())
