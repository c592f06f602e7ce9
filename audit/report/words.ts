import type { RunOutcome } from '../record/event.ts'
import { type Integrity, integrityOf } from '../verify/integrity.ts'
import type { RunRow, Verification } from '../record/store.ts'
import { type Markup, html } from './markup.ts'
import type { RunSummaryFacts, Call, Report, TryStatus } from './model.ts'
import { counted, lasted, moment } from './times.ts'
import { own } from '../../dsl/util/json.ts'

/** A status label. The word carries the meaning; the sign and colour only reinforce it. */
export interface Label {
  readonly sign: string
  readonly word: string
  readonly tone: 'good' | 'bad' | 'warn' | ''
}

export const outcomes: Readonly<Record<RunOutcome | 'open', Label>> = {
  done: { sign: '✓', word: 'done', tone: 'good' },
  failed: { sign: '✗', word: 'failed', tone: 'bad' },
  aborted: { sign: '✗', word: 'aborted', tone: 'bad' },
  rolledBack: { sign: '↶', word: 'rolled back', tone: 'warn' },
  cancelled: { sign: '–', word: 'cancelled', tone: 'warn' },
  terminated: { sign: '✗', word: 'terminated', tone: 'bad' },
  timedOut: { sign: '✗', word: 'timed out', tone: 'bad' },
  planned: { sign: '·', word: 'plan only', tone: '' },
  open: { sign: '…', word: 'no end recorded', tone: 'warn' },
}

export const statuses: Readonly<Record<TryStatus, Label>> = {
  done: { sign: '✓', word: 'done', tone: 'good' },
  found: { sign: '=', word: 'already in place', tone: 'good' },
  skipped: { sign: '·', word: 'skipped', tone: 'warn' },
  failed: { sign: '✗', word: 'failed', tone: 'bad' },
  unknown: { sign: '?', word: 'outcome unknown', tone: 'bad' },
  refused: { sign: '⊘', word: 'refused', tone: 'warn' },
  asked: { sign: '·', word: 'asked for approval', tone: '' },
  cancelled: { sign: '–', word: 'cancelled', tone: 'warn' },
  unfinished: { sign: '…', word: 'no end recorded', tone: 'bad' },
  repeated: { sign: '↻', word: 'retried after its worker died', tone: 'warn' },
}

export const verdicts = {
  passed: { sign: '✓', word: 'passed', tone: 'good' },
  overridden: { sign: '!', word: 'overridden', tone: 'warn' },
  refused: { sign: '⊘', word: 'refused', tone: 'warn' },
} as const satisfies Readonly<Record<string, Label>>

/** Returns the label for an outcome. An unknown outcome can come from a newer Quorate or a tampered audit log. */
export const outcomeLabel = (outcome: string): Label =>
  own(outcomes, outcome) ?? { sign: '?', word: 'unknown outcome', tone: 'warn' }

export const badge = ({ sign, word, tone }: Label): Markup =>
  html`<span class="badge ${tone}"><span aria-hidden="true">${sign}</span> ${word}</span>`

/**
 * Returns the label for a call. `succeeded` means that the enclosing action succeeded, so a failed call was an expected
 * result, such as "no such file".
 */
export const callLabel = ({ status }: Call, succeeded: boolean): Label =>
  succeeded && status === 'failed' ? { sign: '·', word: 'negative result', tone: '' } : statuses[status]

export const unknownIfIncomplete = 'unknown: the record is incomplete'

export function gapText({ availability }: RunSummaryFacts): string {
  if (availability === undefined) return 'not measured'
  const { writes, stopped } = availability
  if (writes.firstMs === undefined)
    return `not measured: ${writes.refusal ?? stopped ?? 'no write was acknowledged'}`
  const at = writes.longestGapAtMs === undefined ? '' : `, at ${moment(writes.longestGapAtMs)} UTC`
  const during = writes.longestGapDuring === undefined ? '' : `, during “${writes.longestGapDuring}”`
  return `${lasted(writes.longestGapMs)}${at}${during}`
}

export const integrityLabels = {
  modified: { sign: '✗', word: 'log modified', tone: 'bad' },
  missing: { sign: '✗', word: 'missing from the log', tone: 'bad' },
  'unknown-key': { sign: '!', word: 'unknown key', tone: 'warn' },
  unsealed: { sign: '?', word: 'not sealed', tone: 'warn' },
  unverified: { sign: '?', word: 'not verified', tone: '' },
} as const satisfies Readonly<Record<Exclude<Integrity, 'intact'>, Label>>

export function verificationLabel(verification: Verification | undefined): Label {
  if (verification === undefined) return { sign: '?', word: 'not verified', tone: 'warn' }
  const { ok, events, checkpoints, wrong, notes } = verification
  if (integrityOf(verification) === 'missing') return integrityLabels.missing
  if (wrong.length > 0)
    return { sign: '✗', word: `audit log modified: ${counted(wrong.length, 'finding')}`, tone: 'bad' }
  const isIncomplete = notes.some(({ incomplete }) => incomplete)
  const prefix = isIncomplete ? 'incomplete; ' : ''
  if (!ok) return { sign: '!', word: `${prefix}not verified: signed by an unknown key`, tone: 'warn' }
  const unchanged = `${prefix}${counted(events, 'event')} unchanged, ${counted(checkpoints, 'checkpoint')}`
  if (checkpoints === 0) return { sign: '?', word: `${unchanged}: not sealed yet`, tone: 'warn' }
  const from = notes.find(({ unsealed }) => unsealed)?.seq
  if (from !== undefined)
    return { sign: '?', word: `${prefix}not verified: no seal covers event ${from} and later`, tone: 'warn' }
  const word = `${unchanged}, signed by a trusted key`
  return isIncomplete ? { sign: '!', word, tone: 'warn' } : { sign: '✓', word, tone: 'good' }
}

/** Lists caveats that limit what the report can show. Most runs have none. */
export function cautionsOf(report: Report): readonly string[] {
  const { bypassed, repeated, unfinished, answer, history, troubles, recovery } = report
  return [
    ...bypassed.map(
      ({ atMs, reason, failure, held }) =>
        `At ${moment(atMs)} UTC, changes were allowed even though the audit log could not be written (${failure}). Reason given: ${reason}. Written afterwards: ${counted(held, 'event')}.`,
    ),
    ...unfinished
      .filter(({ step, atMs }) => !troubles.some((one) => one.step === step && one.atMs === atMs))
      .map(
        ({ step, what, host, atMs }) =>
          `${step}: “${what}”${host === undefined ? '' : ` on ${host}`} started at ${moment(atMs)} UTC, but no outcome was recorded. It may have taken effect.`,
      ),
    ...repeated.map(
      ({ step, attempt, atMs }) =>
        `${step}: attempt ${attempt} started at ${moment(atMs)} UTC, because the worker of the previous attempt had died or stopped responding.`,
    ),
    ...(recovery?.source?.whyMore && answer.recovers !== true
      ? [
          'This run was executed by an earlier version of Quorate. The approval request and the outputs may imply that the full extent of the data loss was known. The summary shows only what the events prove.',
        ]
      : []),
    ...(answer.runbook === undefined ? ['The start of the run was not recorded.'] : []),
    ...(answer.outcome !== 'open' && history === undefined
      ? ['The run’s Temporal history has not been copied to the audit log.']
      : []),
  ]
}

/** Describes whether a run is sealed. Also flags a run that was modified, is incomplete or was not verified. */
export function sealText(
  run: Pick<RunRow, 'sealed' | 'events'> & {
    readonly integrity?: Integrity
    readonly changed?: boolean
    readonly unknownKey?: true
    readonly incomplete?: true
  },
): string {
  const { changed, sealed, events } = run
  if (changed === true) return run.integrity === 'missing' ? 'MISSING' : 'CHANGED'
  const incomplete = run.incomplete ? ', INCOMPLETE' : ''
  if (run.unknownKey) return `UNKNOWN KEY${incomplete}`
  if (sealed === 0) return `not yet${incomplete}`
  return `${sealed < events ? 'partly' : 'yes'}${changed === undefined ? ', not verified' : ''}${incomplete}`
}
