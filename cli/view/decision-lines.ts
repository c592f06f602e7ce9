import { identityText } from '../../dsl/policy/person.ts'
import { decisionText } from '../../dsl/policy/decision-names.ts'
import { afterColon } from '../../dsl/util/text.ts'
import type { RunEvidence } from '../../workflows/contract/run-api.ts'
import type { DecisionEntry, EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import { hanging, type LineOptions, styled } from './terminal.ts'
import { counted } from '../../audit/report/times.ts'

/**
 * Formats a run's decisions for `quorate show`. Refused decisions include the reason. `evidence` is undefined if no
 * worker has answered.
 */
export function decisionLines(
  id: string,
  evidence: RunEvidence | undefined,
  { columns, colour }: LineOptions,
): readonly string[] {
  const heading = ['', styled('Decisions', 'bold', colour)]
  if (evidence === undefined)
    return [...heading, '  Unknown: no worker has reported them.', `  See: quorate audit show ${id}`]
  const { entries, leftOut } = evidence
  const shown = entries.filter((entry) => entry.kind !== 'asked')
  if (shown.length === 0) return []
  return [
    ...heading,
    ...(leftOut > 0
      ? [`  … ${counted(leftOut, 'earlier entry is', 'earlier entries are')} only in the audit log`]
      : []),
    ...shown.flatMap((entry) => {
      const time = `  ${entry.at.slice(0, 19).replace('T', ' ')}Z  `
      const lines = hanging(entryText(entry, entries), columns, time, time.length)
      const isRefused = entry.kind === 'decision' && entry.outcome === 'refused'
      return isRefused ? lines.map((line) => styled(line, 'dim', colour)) : lines
    }),
  ]
}

function entryText(entry: Exclude<EvidenceEntry, { kind: 'asked' }>, all: readonly EvidenceEntry[]): string {
  if (entry.kind === 'expired') return `expired: ${entry.message}`
  if (entry.kind === 'cancel') return `cancelled by ${identityText({ by: '', ...entry })}`
  return decidedText(entry, all)
}

function decidedText(entry: DecisionEntry, all: readonly EvidenceEntry[]): string {
  const { by, identity, signer, door, decision, value, ask, comment, outcome, why } = entry
  const asked = all.find((other) => other.kind === 'asked' && other.ask === ask)
  const about = asked?.kind === 'asked' ? `${value === undefined ? '' : ' to'} "${asked.summary}"` : ''
  // A client such as the chat bot sends decisions on behalf of other users.
  const sent = identity === undefined || identity === by ? door : `${door}, sent by ${identity}`
  const via = signer === undefined ? sent : `${sent}, signed by ${signer}`
  const text = `${entry.emergency ? 'EMERGENCY: ' : ''}${decisionText(decision, value)}${about} by ${identityText(entry)}, via ${via}${afterColon(comment)}`
  return outcome === 'accepted' ? text : `refused: ${text}. ${why ?? ''}`
}
