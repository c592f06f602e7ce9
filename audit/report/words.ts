import type { RunOutcome } from '../record/event.ts'
import type { RunRow, Verification } from '../record/store.ts'
import { type Markup, html } from './markup.ts'
import type { RunSummaryFacts, Call, Report, TryStatus } from './model.ts'
import { counted, lasted, moment } from './times.ts'

/** A state in words. The sign and the colour only support the word. */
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
  open: { sign: '…', word: 'no end on record', tone: 'warn' },
}

export const statuses: Readonly<Record<TryStatus, Label>> = {
  done: { sign: '✓', word: 'done', tone: 'good' },
  found: { sign: '=', word: 'already in place', tone: 'good' },
  failed: { sign: '✗', word: 'failed', tone: 'bad' },
  unknown: { sign: '?', word: 'outcome unknown', tone: 'bad' },
  refused: { sign: '⊘', word: 'refused', tone: 'warn' },
  cancelled: { sign: '–', word: 'cancelled', tone: 'warn' },
  unfinished: { sign: '…', word: 'no end on record', tone: 'bad' },
  repeated: { sign: '↻', word: 'repeated after its worker died', tone: 'warn' },
}

export const verdicts = {
  passed: { sign: '✓', word: 'passed', tone: 'good' },
  overridden: { sign: '!', word: 'overridden', tone: 'warn' },
  refused: { sign: '⊘', word: 'refused', tone: 'warn' },
} as const satisfies Readonly<Record<string, Label>>

/** A newer Quorate, or somebody who changed the record, may have written an outcome that this version does not know. */
export const outcomeLabel = (outcome: string): Label =>
  Object.entries(outcomes).find(([name]) => name === outcome)?.[1] ?? {
    sign: '?',
    word: 'unknown outcome',
    tone: 'warn',
  }

export const badge = ({ sign, word, tone }: Label): Markup =>
  html`<span class="state ${tone}"><span aria-hidden="true">${sign}</span> ${word}</span>`

/** `succeeded`: the action around the call did. A failed call was then an expected answer, such as "no such file". */
export const callLabel = ({ status }: Call, succeeded: boolean): Label =>
  succeeded && status === 'failed' ? { sign: '·', word: 'negative answer', tone: '' } : statuses[status]

export function gapText({ availability }: RunSummaryFacts): string {
  if (availability === undefined) return 'not measured'
  const { writes, stopped } = availability
  if (writes.firstMs === undefined)
    return `not measured: ${writes.refusal ?? stopped ?? 'no write was acknowledged'}`
  const at = writes.longestGapAtMs === undefined ? '' : `, at ${moment(writes.longestGapAtMs)} UTC`
  const during = writes.longestGapDuring === undefined ? '' : `, during “${writes.longestGapDuring}”`
  return `${lasted(writes.longestGapMs)}${at}${during}`
}

export function verificationLabel(verification: Verification | undefined): Label {
  if (verification === undefined) return { sign: '?', word: 'not verified', tone: 'warn' }
  const { ok, events, checkpoints, wrong, signers } = verification
  if (!ok)
    return { sign: '✗', word: `the record was changed: ${counted(wrong.length, 'finding')}`, tone: 'bad' }
  const unchanged = `${counted(events, 'event')} unchanged, ${counted(checkpoints, 'checkpoint')}`
  if (checkpoints === 0) return { sign: '?', word: `${unchanged}: not sealed yet`, tone: 'warn' }
  if (!signers.some(({ trusted }) => trusted))
    return { sign: '?', word: `${unchanged}, signed; the key was not checked`, tone: 'warn' }
  return { sign: '✓', word: `${unchanged}, signed by a trusted key`, tone: 'good' }
}

/** Events that limit what the report can tell. Most runs have none. */
export function cautionsOf({
  bypassed,
  repeated,
  unfinished,
  answer,
  history,
  troubles,
  recovery,
}: Report): readonly string[] {
  return [
    ...bypassed.map(
      ({ atMs, reason, failure, held }) =>
        `At ${moment(atMs)} UTC effects were allowed although the record could not be written (${failure}). The reason given: ${reason}. ${counted(held, 'event')} followed later.`,
    ),
    ...unfinished
      .filter(({ step, atMs }) => !troubles.some((one) => one.step === step && one.atMs === atMs))
      .map(
        ({ step, what, host, atMs }) =>
          `${step}: “${what}”${host === undefined ? '' : ` on ${host}`} started at ${moment(atMs)} UTC and has no end on record. It may have taken effect.`,
      ),
    ...repeated.map(
      ({ step, attempt, atMs }) =>
        `${step}: attempt ${attempt} started at ${moment(atMs)} UTC, because the worker of the previous attempt had died or stopped responding.`,
    ),
    ...(recovery?.source?.whyMore && answer.recovers !== true
      ? [
          'The version of Quorate that made this run may have shown the loss as known, in its question and its outputs. The summary has what the events prove.',
        ]
      : []),
    ...(answer.runbook === undefined ? ['The beginning of the run is not on record.'] : []),
    ...(answer.outcome !== 'open' && history === undefined
      ? ['Temporal’s own history of the run has not been copied into the record.']
      : []),
  ]
}

/** Says whether a run is sealed. A change, or a seal that was not checked, comes first. */
export function sealText({
  changed,
  sealed,
  events,
}: Pick<RunRow, 'sealed' | 'events'> & { readonly changed?: boolean }): string {
  if (changed === true) return 'CHANGED'
  if (sealed === 0) return 'not yet'
  return `${sealed < events ? 'in part' : 'yes'}${changed === undefined ? ', not verified' : ''}`
}
