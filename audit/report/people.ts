import { assuranceOf } from '../../dsl/policy/person.ts'
import type { DecisionEntry, EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import type { AuditEvent, DecisionChecked } from '../record/event.ts'
import { momentOf } from './attempts.ts'
import type { AnswerOfPerson, DecisionReport } from './model.ts'

type Open = { -readonly [Key in keyof DecisionReport]: DecisionReport[Key] } & { answers: AnswerOfPerson[] }

/** Pairs questions with their answers. */
export function peopleCollector() {
  const asked = new Map<number, Open>()
  const all: Open[] = []
  const decisionOn = (ask: number | undefined, step?: string): Open => {
    const known = ask === undefined ? undefined : asked.get(ask)
    if (known !== undefined) return known
    const fresh: Open = { ask, step, answers: [] }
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
      const entry = entryOf(event.data.entry)
      if (entry === undefined) return
      const atMs = momentOf(entry)
      switch (entry.kind) {
        case 'asked': {
          const { ask, step, summary, what, message, by: roles, people, allows, harm } = entry
          Object.assign(decisionOn(ask, step), {
            summary,
            what,
            message,
            askedMs: atMs,
            roles,
            people,
            allows,
            harm,
          })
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
function entryOf(entry: unknown): EvidenceEntry | undefined {
  return typeof entry === 'object' && entry !== null && 'kind' in entry && 'at' in entry
    ? // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- see above
      (entry as EvidenceEntry)
    : undefined
}
