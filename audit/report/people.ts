import { assuranceOf, identityText } from '../../dsl/policy/person.ts'
import type { DecisionEntry, EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import type { AuditEvent, DecisionChecked } from '../record/event.ts'
import { momentOf, type Open } from './attempts.ts'
import type { AnswerOfPerson, DecisionReport, Report } from './model.ts'
import { isRecord } from '../../dsl/util/json.ts'

type Question = Open<DecisionReport> & { answers: AnswerOfPerson[] }

/** Pairs questions with their answers. */
export function peopleCollector() {
  const asked = new Map<number, Question>()
  const all: Question[] = []
  const decisionOn = (ask: number | undefined, step?: string): Question => {
    const known = ask === undefined ? undefined : asked.get(ask)
    if (known !== undefined) return known
    const fresh: Question = { ask, step, answers: [] }
    all.push(fresh)
    if (ask !== undefined) asked.set(ask, fresh)
    return fresh
  }
  return {
    /**
     * Returns all questions with their answers. If `checked` is given, an accepted answer counts as verified only if it
     * is in that list. The run's own entries are not sufficient, because a client can forge them.
     */
    all(checked?: readonly DecisionChecked[]): readonly DecisionReport[] {
      if (checked === undefined) return all
      const keyOf = ({ decision, by, signer }: Pick<AnswerOfPerson, 'decision' | 'by' | 'signer'>) =>
        JSON.stringify([decision, by, signer])
      const proven = new Set(checked.map(keyOf))
      const judged = (one: AnswerOfPerson): AnswerOfPerson =>
        !one.accepted || proven.has(keyOf(one))
          ? one
          : { ...one, signer: undefined, assurance: assuranceOf({ by: one.by }) }
      return all.map((decision) => ({ ...decision, answers: decision.answers.map(judged) }))
    },
    add(event: Extract<AuditEvent, { name: `person.${string}` }>): void {
      const entry: unknown = event.data.entry
      if (!isEntry(entry)) return
      const atMs = momentOf(entry)
      switch (entry.kind) {
        case 'asked': {
          const { ask, step, summary, what, message, by: roles, people, allows, harm } = entry
          const asking = { summary, what, message, askedMs: atMs, roles, people, allows, harm }
          Object.assign(decisionOn(ask, step), asking)
          return
        }
        case 'decision': {
          const one = decisionOn(entry.ask, entry.step)
          one.harm ??= entry.harm
          one.answers.push(answerOf(entry, atMs))
          if (entry.outcome === 'accepted') one.settledMs = atMs
          return
        }
        case 'expired': {
          const one = decisionOn(entry.ask)
          one.unanswered = entry.message
          one.settledMs = atMs
          return
        }
        case 'cancel':
      }
    },
  }
}

function answerOf(entry: DecisionEntry, atMs: number): AnswerOfPerson {
  const { decision, value, outcome, by, door, identity, signer, comment, why, emergency, inAdvance } = entry
  const origin = { by, door, identity, signer, assurance: assuranceOf(entry), emergency, inAdvance }
  return { atMs, decision, value, ...origin, comment, accepted: outcome === 'accepted', why }
}

/** Checks only that the entry has a kind and a time, because a Quorate worker wrote it. */
const isEntry = (entry: unknown): entry is EvidenceEntry =>
  isRecord(entry) && 'kind' in entry && 'at' in entry

export const acceptedAnswers = (decisions: readonly DecisionReport[]): readonly AnswerOfPerson[] =>
  decisions.flatMap(({ answers }) => answers).filter(({ accepted }) => accepted)

/** Missing decisions are copied from Temporal's history only when the run has finished. */
export const mayLackDecisions = ({ incomplete, history }: Report): boolean =>
  incomplete !== undefined && history === undefined

export function approversOf(decisions: readonly DecisionReport[]): readonly string[] {
  const approvals = acceptedAnswers(decisions).filter(({ decision }) => decision === 'approve')
  return [...new Set(approvals.map(identityText))]
}
