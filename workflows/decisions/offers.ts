import { decisionNames } from '../../dsl/policy/decision-names.ts'
import { capitalized } from '../../dsl/util/text.ts'
import { phaseAppearances } from '../../views/run/run.ts'
import type { Borrower, DecisionKind, RunPhase, UpdateName, Waiting } from '../contract/ports.ts'
import type { Offered } from '../contract/run-api.ts'

/** The part of a run's state that determines which decisions are possible. */
export interface RunSituation {
  readonly phase: RunPhase
  readonly waiting: Waiting | undefined
  readonly paused: boolean
  readonly cancelRequested: boolean
  readonly lentTo?: Borrower | undefined
}

export function offered(run: RunSituation): Offered {
  const reasons = decisionNames.map((name) => [name, withheld(name, run)] as const)
  return {
    offers: reasons.flatMap(([name, reason]) => (reason === undefined ? [name] : [])),
    withheld: Object.fromEntries(reasons.filter(([, reason]) => reason !== undefined)),
  }
}

/** Returns why `retry` cannot reload the runbook now, or undefined if it can. */
export function whyNoReload(run: RunSituation): string | undefined {
  const { waiting } = run
  if (waiting?.approval?.edit) return 'The run is already asking about an edit. Reject that first.'
  if (waiting?.approval) return 'No step has failed. To correct the runbook, reject the question first.'
  if (waiting && !waiting.canReload)
    return notOffered('retry', run) ?? 'Only a run of a runbook can be reloaded.'
  const { phase, paused, cancelRequested, lentTo } = run
  return notOffered('retry', {
    phase,
    paused,
    cancelRequested,
    lentTo,
    waiting: waiting && { ...waiting, offers: ['retry'] },
  })
}

/** Returns why a decision is currently unavailable, or undefined if it is available. */
export function notOffered(name: UpdateName, run: RunSituation): string | undefined {
  const reason = withheld(name, run)
  if (reason === undefined) return undefined
  if (ends.has(run.phase))
    return `The run has finished (${phaseWords(run.phase)}) and no longer accepts decisions.`
  if (run.lentTo) return `${capitalized(reason)}.`
  if (name === 'pause' && run.paused && !run.cancelRequested)
    return `${capitalized(reason)}. Send "resume" to continue.`
  if (name === 'rollback' && run.phase === 'running' && !run.waiting)
    return `${capitalized(reason)}. You can roll back once a step fails or times out. Cancelling undoes nothing.`
  if (name === 'pause' || name === 'resume' || !run.waiting) return `${capitalized(reason)}.`
  return `"${name}" is not available: ${reason}. Available decisions: ${run.waiting.offers.join(', ')}.`
}

function withheld(name: UpdateName, run: RunSituation): string | undefined {
  if (ends.has(run.phase)) return 'the run has finished'
  if (run.lentTo) return `the remedy ${run.lentTo.run} holds this run's lock; decide once it has ended`
  if (name === 'pause' && run.cancelRequested)
    return 'the run is being cancelled and will stop before its next step'
  if (name === 'pause') return run.paused ? 'the run is already paused' : undefined
  if (name === 'resume' && !run.paused && run.waiting?.approval?.window)
    return 'the run continues by itself when the policy allows changes; only emergency access lets it go on sooner'
  if (name === 'resume')
    return run.paused ? undefined : `the run is not paused: it is ${phaseWords(run.phase)}`
  if (!run.waiting && run.phase === 'waiting') return 'the question has just been answered'
  if (!run.waiting) return `no step is waiting for a decision: the run is ${phaseWords(run.phase)}`
  return run.waiting.offers.includes(name) ? undefined : reasonOf(name, run.waiting)
}

/** Returns why a decision is not offered. Uses the interpreter's reason if there is one, otherwise a default reason. */
function reasonOf(name: DecisionKind, { withheld: reasons, approval }: Waiting): string {
  return (
    reasons[name] ??
    (approval && name !== 'answer' ? undefined : answers[name]) ??
    'it does not apply right now'
  )
}

const answers: Readonly<Partial<Record<DecisionKind, string>>> = {
  approve: 'the run is not waiting for approval',
  reject: 'the run is not waiting for approval',
  confirm: 'the run is not waiting for manual work',
  answer: 'the run is not waiting for a value',
}

/** Wording for each phase, to follow "the run is". */
export function phaseWords(phase: RunPhase): string {
  if (phase === 'queued') return 'waiting for its lock'
  return phase === 'waiting' ? 'waiting for a decision' : phaseAppearances[phase].word
}

const ends: ReadonlySet<RunPhase> = new Set(['done', 'rolledBack', 'aborted', 'cancelled', 'failed'])
