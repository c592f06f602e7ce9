import { identityText } from '../../dsl/policy/person.ts'
import { isoTime } from '../../dsl/util/text.ts'
import {
  causeText,
  isPlanned,
  lossText,
  lostWindow,
  outageBounds,
  outageEstimate,
  outageText,
  plannedWork,
  stoppedWording,
  wordingText,
} from '../../views/recovery.ts'
import { hasUnknownKey, type RunRow } from '../record/store.ts'
import { type Integrity, integrityOf, isTampered, type TamperedRun } from '../verify/integrity.ts'
import type { DoubtfulSource, Report } from './model.ts'
import { acceptedAnswers, approversOf, mayLackDecisions } from './people.ts'
import { counted, lasted } from './times.ts'
import { integrityLabels, type Label, outcomeLabel, unknownIfIncomplete } from './words.ts'

/**
 * A run that restored data or quorum. Times are in UTC. `null` means unknown or not applicable; in `lostFrom` and
 * `lostUntil` it can also mean that no writes were lost.
 */
export type RecoveryRow = Readonly<
  Omit<ReturnType<typeof recoveryRow>, 'outcome' | 'auditBypassed' | 'incomplete'> & {
    outcome: Report['answer']['outcome'] | 'unknown'
    auditBypassed: boolean | null
    incomplete: boolean | null
  }
>

export const kindNames = {
  'quorum-lost': 'Quorum lost',
  'wrong-data': 'Wrong data',
  restore: 'Cluster restore',
  stop: 'Start after a stop',
  keys: 'Key restore',
  'keys-undone': 'Key restore undone',
  'data-put-back': 'Data moved back',
  unknown: 'Unknown',
}

type RecoveryKind = keyof typeof kindNames

/** Returns undefined if the run restored nothing. The missing steps of an incomplete run may have. */
export function recoveryKind({ recovery, restored, incomplete, margin }: Report): RecoveryKind | undefined {
  if (incomplete) return 'unknown'
  if (recovery?.wrongData) return 'wrong-data'
  if (recovery) return recovery.planned ? plannedWork(recovery) : 'quorum-lost'
  const isBack = (margin.at(0)?.margin ?? 0) < 0 && (margin.at(-1)?.margin ?? -1) >= 0
  return restored?.kind ?? (isBack ? 'quorum-lost' : undefined)
}

/** `incident` is the run that started this one. Its last question before the start is the one that approved it. */
export function recoveryRow(row: RunRow, kind: RecoveryKind, report: Report, incident?: Report) {
  const { run, workflow, beganMs, began, requester } = row
  const { recovery, incomplete, answer, guards, bypassed, verification } = report
  const proposal = incident?.decisions.findLast(({ settledMs = Infinity }) => settledMs <= beganMs)
  const decisions = [...(proposal ? [proposal] : []), ...report.decisions]
  const overridden = guards.flatMap(({ verdict, guard = '' }) => (verdict === 'overridden' ? guard : []))
  const integrity: Integrity = integrityOf(verification)
  const doubts: readonly DoubtfulSource[] = report.doubts ?? []
  return {
    integrity,
    /** The other runs that the figures draw on, if they are not intact. */
    doubts,
    run,
    workflow,
    began: isoTime(beganMs),
    cluster: began?.cluster ?? '',
    kind,
    planned: incomplete ? null : recovery !== undefined && isPlanned(recovery),
    cause: recovery ? causeText(recovery) : incomplete ? unknownIfIncomplete : kindNames[kind],
    /** The reason that the requester gave, and the run's sentence on its result. Both can be "". */
    reason: began?.reason ?? '',
    summary: answer.summary,
    requester: identityText(requester ?? began ?? { by: '' }),
    approvers: approversOf(decisions),
    emergency:
      acceptedAnswers(decisions).some(({ emergency }) => emergency) || (mayLackDecisions(report) && null),
    emergencyReason: acceptedAnswers(decisions).find(({ emergency }) => emergency)?.comment ?? null,
    overrides: [...new Set(overridden)],
    auditBypassed: bypassed.length > 0,
    ...outageFigures(report),
    ...lossFigures(report),
    restoredKeys: report.restored?.keys ?? null,
    outcome: answer.outcome,
    incomplete: incomplete !== undefined,
    modified: verification && !hasUnknownKey(verification) ? !verification.ok : null,
    unknownKey: verification ? hasUnknownKey(verification) : null,
  }
}

/** Returns the row of a run that was tampered with. It has only what the run's seal signs. */
export function tamperedRecoveryRow({
  run,
  workflow,
  integrity,
  beganMs,
  cluster = '',
}: TamperedRun): RecoveryRow {
  const unknown = `unknown: ${integrityLabels[integrity].word}`
  return {
    ...{
      integrity,
      doubts: [],
      run,
      workflow,
      began: beganMs === undefined ? '' : isoTime(beganMs),
      cluster,
    },
    ...{
      kind: 'unknown',
      planned: null,
      cause: unknown,
      reason: '',
      summary: '',
      requester: '',
      approvers: [],
    },
    ...{ emergency: null, emergencyReason: null, overrides: [], auditBypassed: null },
    ...{ outage: unknown, outageMs: null, outageBasis: null, outageLeastMs: null, outageMostMs: null },
    ...{ outageEvidence: null, lost: unknown, lostCount: null, lostUnit: null, lostExact: false },
    ...{ lostFrom: null, lostUntil: null, lostEvidence: null, restoredKeys: null },
    ...{ outcome: 'unknown', incomplete: null, modified: true, unknownKey: null },
  }
}

function outageFigures({ recovery, incomplete }: Report) {
  const { leastMs = null, mostMs = null } = recovery ? outageBounds(recovery) : {}
  // Only the run that ended an outage has its estimate, so that a sum counts it once.
  const { ms = null, basis = null } = (recovery?.resumed.latestMs && outageEstimate(recovery)) || {}
  return {
    outage: recovery ? outageText(recovery) : incomplete ? unknownIfIncomplete : 'not measured',
    outageMs: ms,
    outageBasis: basis,
    outageLeastMs: leastMs,
    outageMostMs: mostMs,
    outageEvidence: recovery ? `Writes stopped ${wordingText(stoppedWording(recovery))}` : null,
  }
}

const units = {
  revisions: ['revision', 'revisions'],
  entries: ['log entry', 'log entries'],
  values: ['overwritten value', 'overwritten values'],
} as const

function lossFigures({ recovery, restored, incomplete, answer }: Report) {
  const { fromMs, untilMs } = (recovery && lostWindow(recovery)) ?? {}
  const source = recovery?.source?.undone ? undefined : recovery?.source
  const { lost = 0, whyMore = recovery?.whyStartLoses ?? '' } = source ?? {}
  const count = recovery
    ? (whyMore !== '' && lost === 0) || (!source && answer.outcome !== 'done')
      ? null
      : lost
    : incomplete
      ? null
      : (restored?.overwritten ?? null)
  const unit: keyof typeof units = !recovery
    ? 'values'
    : source?.kind === 'survivor'
      ? 'entries'
      : 'revisions'
  const withoutRecovery = count === null ? 'not counted' : counted(count, ...units.values)
  return {
    lost: recovery ? lossText(recovery) : incomplete ? unknownIfIncomplete : withoutRecovery,
    lostCount: count,
    lostUnit: count === null ? null : unit,
    lostExact: count !== null && whyMore === '',
    lostFrom: fromMs === undefined ? null : isoTime(fromMs),
    lostUntil: untilMs === undefined ? null : isoTime(untilMs),
    lostEvidence: whyMore || null,
  }
}

/** These runs neither start nor end an outage. */
const isDataOnly = ({ kind }: RecoveryRow) =>
  kind === 'keys' || kind === 'keys-undone' || kind === 'data-put-back'

export function outageCell(row: RecoveryRow): string {
  if (row.outageMs === null) return isDataOnly(row) ? '–' : 'unknown'
  return `${row.outageBasis === 'observation' ? '≥ ' : ''}${lasted(row.outageMs)}`
}

/** Returns the number of lost writes, or else the length of the window in which they were made. */
export function lossCell(row: RecoveryRow): string {
  const { lostCount, lostUnit, lostExact, lostFrom, lostUntil } = row
  if (lostCount === 0) return 'none'
  const [one, many] = units[lostUnit ?? 'revisions']
  if (lostCount !== null) return `${lostExact ? '' : '≥ '}${counted(lostCount, one, many)}`
  // Both times are rounded down to a second.
  if (lostFrom && lostUntil) return `≤ ${lasted(Date.parse(lostUntil) - Date.parse(lostFrom) + 1000)}`
  return isDataOnly(row) ? '–' : 'unknown'
}

export const approverCell = ({ approvers, incomplete, integrity, doubts }: RecoveryRow): string =>
  approvers.join(', ') ||
  (isTampered(integrity) ? 'unknown' : incomplete || doubts.length > 0 ? 'none recorded' : 'nobody')

export const outcomeCell = ({ outcome }: RecoveryRow): Label =>
  outcome === 'unknown' ? { sign: '?', word: 'unknown', tone: '' } : outcomeLabel(outcome)

export function flagsOf(row: RecoveryRow): readonly Label[] {
  const lacksEvidence = row.doubts.some(({ integrity }) => isTampered(integrity))
  const flags: readonly (readonly [boolean | null, Label])[] = [
    ...(row.integrity === 'intact' ? [] : [[true, integrityLabels[row.integrity]] as const]),
    [lacksEvidence, { sign: '✗', word: 'evidence modified', tone: 'bad' }],
    [!lacksEvidence && row.doubts.length > 0, { sign: '?', word: 'evidence not verified', tone: 'warn' }],
    [row.emergency, { sign: '!', word: 'emergency', tone: 'bad' }],
    [row.overrides.length > 0, { sign: '!', word: 'override', tone: 'warn' }],
    [row.auditBypassed, { sign: '!', word: 'log bypassed', tone: 'warn' }],
    [row.incomplete, { sign: '?', word: 'incomplete', tone: 'warn' }],
    [row.planned, { sign: '·', word: 'planned', tone: '' }],
  ]
  return flags.flatMap(([isSet, label]) => (isSet ? label : []))
}
