import { type Json, recordOf } from '../util/json.ts'

/** The kinds of consequence, in the order in which a question shows them. From `warning` on, that is by severity. */
export const consequenceKinds = [
  'problem',
  'change',
  'warning',
  'loss',
  'confirmation',
  'effect',
  'undo',
  'note',
] as const

export type ConsequenceKind = (typeof consequenceKinds)[number]

/** One thing that an approver must know. Both forms of a question are built from a list of these. */
export type Consequence = {
  readonly kind: ConsequenceKind
  /** Plain text for the long form. */
  readonly text: string
  /** Replaces `text` in the short form. A note's is the subject that the last line names, unless it is a sentence. */
  readonly brief?: string
  /** Identifies the consequence within a run, so that the run does not ask about it twice. */
  readonly code?: string
  /** Set by an action for a `loss` that says that nothing is lost. */
  readonly none?: true
}

export const mostConsequences = 100

/** The size limit for the long form of a question, in characters. */
export const longestQuestion = 30_000

const longestCode = 100

/** Reads a consequence or a list of them, omitting those without text. Throws for any other value. */
export function consequencesIn(value: Json): readonly Consequence[] {
  return [value].flat().flatMap((entry: unknown): readonly Consequence[] => {
    const { kind: named, text, brief = '', code = '', none } = recordOf(entry)
    const kind = consequenceKinds.find((one) => one === named)
    if (kind === undefined) throw new Error(`its "kind" must be one of ${consequenceKinds.join(', ')}`)
    if (typeof text !== 'string' || typeof brief !== 'string' || typeof code !== 'string')
      throw new Error('its "text", "brief" and "code" must be strings')
    if (code.length > longestCode) throw new Error(`its "code" must be at most ${longestCode} characters`)
    if (text.trim() === '') return []
    return [
      {
        kind,
        text: text.trim(),
        ...(brief.trim() && { brief: brief.trim() }),
        ...(code && { code }),
        ...(none === true && { none }),
      },
    ]
  })
}

export const codesOf = (all: readonly Consequence[] = []): readonly string[] =>
  all.flatMap(({ code }) => code ?? [])

/** True if an approver has seen all of these consequences. Notes do not count, and one without a code is always new. */
export const areAccepted = (all: readonly Consequence[], codes: readonly string[]): boolean =>
  all.every(({ kind, code }) => kind === 'note' || (code !== undefined && codes.includes(code)))
