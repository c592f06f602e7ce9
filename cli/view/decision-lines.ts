import { identityText } from '../../dsl/policy/person.ts'
import { decisionText } from '../../dsl/policy/decision-names.ts'
import { afterColon } from '../../dsl/util/text.ts'
import type { RunEvidence } from '../../workflows/contract/run-api.ts'
import type { DecisionEntry, EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import { hanging, plainLine, styled } from './terminal.ts'
import type { LineOptions } from './view-options.ts'

/** Formats a run's decisions for `quorate show`. Refused decisions include the reason. */
export function decisionLines(
  { entries, leftOut }: RunEvidence,
  { columns, colour }: LineOptions,
): readonly string[] {
  const shown = entries.flatMap((entry) => entryLines(entry, entries))
  if (shown.length === 0) return []
  return [
    '',
    styled('Decisions', 'bold', colour),
    ...(leftOut > 0 ? [`  … ${leftOut} earlier entries are only in the audit log`] : []),
    ...shown.flatMap(({ at, text, refused }) => {
      const time = `  ${at.slice(0, 19).replace('T', ' ')}Z  `
      const lines = hanging(text, columns, time, time.length)
      return refused ? lines.map((line) => styled(line, 'dim', colour)) : lines
    }),
  ]
}

interface Shown {
  readonly at: string
  readonly text: string
  readonly refused: boolean
}

function entryLines(entry: EvidenceEntry, all: readonly EvidenceEntry[]): readonly Shown[] {
  switch (entry.kind) {
    case 'asked':
      return []
    case 'expired':
      return [{ at: entry.at, text: plainLine(`expired: ${entry.message}`), refused: false }]
    case 'cancel':
      return [
        {
          at: entry.at,
          text: plainLine(`cancelled by ${identityText({ by: '', ...entry })}`),
          refused: false,
        },
      ]
    case 'decision':
      return [{ at: entry.at, text: decidedText(entry, all), refused: entry.outcome === 'refused' }]
  }
}

function decidedText(entry: DecisionEntry, all: readonly EvidenceEntry[]): string {
  const { by, identity, signer, door, decision, value, ask, comment, outcome, why } = entry
  const asked = all.find((other) => other.kind === 'asked' && other.ask === ask)
  const about = asked?.kind === 'asked' ? `${value === undefined ? '' : ' to'} "${asked.summary}"` : ''
  // A client such as the chat bot sends decisions on behalf of other users.
  const sent = identity === undefined || identity === by ? door : `${door}, sent by ${identity}`
  const via = signer === undefined ? sent : `${sent}, signed by ${signer}`
  const text = `${entry.emergency ? 'EMERGENCY: ' : ''}${decisionText(decision, value)}${about} by ${identityText(entry)}, via ${via}${afterColon(comment)}`
  return plainLine(outcome === 'accepted' ? text : `refused: ${text}. ${why ?? ''}`)
}
