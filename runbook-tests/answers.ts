// Fields that a test omits stay missing. Defaults would contradict the given fields (`problems: []` alongside
// `healthy: false`), and a check could pass because of a value that the test's author never chose.
import { asText } from '../dsl/expression/expression.ts'
import { isRecord, type Values } from '../dsl/util/json.ts'
import type { FailureKind } from '../workflows/contract/ports.ts'
import { matchesStep, precision } from './step-names.ts'
import { failureWords } from './test-schema.ts'

export type ScriptedAnswer =
  | { readonly kind: 'output'; readonly fields: Values }
  | { readonly kind: FailureKind; readonly message: string; readonly code?: string }

/** The responses listed under one name in `given`. */
interface Given {
  readonly answers: readonly ScriptedAnswer[]
  /** If true, one response applies to every call. It also supplies any fields that more specific responses omit. */
  readonly always: boolean
}

/** The `given` section of a test file or test: responses keyed by action or step name. */
export type GivenSource = Readonly<Record<string, unknown>>

/** The scripted responses for one test. Each call consumes the next matching response. */
export class Answers {
  readonly #given: ReadonlyMap<string, Given>
  /**
   * Merged responses, keyed by the names that match a call. Cached because a gate repeats its call hundreds of times.
   */
  readonly #merged = new Map<string, Given | undefined>()
  readonly #used = new Map<string, number>()

  constructor(file: GivenSource, test: GivenSource) {
    const names = [...new Set([...Object.keys(file), ...Object.keys(test)])]
    this.#given = new Map(
      names.flatMap((name) => {
        const given = merged(givenOf(test[name]), givenOf(file[name]))
        return given === undefined ? [] : [[name, given] as const]
      }),
    )
  }

  /** Returns the next response for a call. If none is given, the call succeeds with an empty output. */
  next(action: string, path: string): ScriptedAnswer {
    const names = this.#namesFor(action, path)
    const given = this.#mergedFor(names)
    const last = names.at(-1)
    if (given === undefined || last === undefined) return emptyOutput
    const used = this.#used.get(last) ?? 0
    this.#used.set(last, used + 1)
    return given.answers[Math.min(used, given.answers.length - 1)] ?? emptyOutput
  }

  #mergedFor(names: readonly string[]): Given | undefined {
    const key = names.join(' ')
    if (!this.#merged.has(key)) {
      const given = names.reduce<Given | undefined>(
        (general, name) => merged(this.#given.get(name), general),
        undefined,
      )
      this.#merged.set(key, given)
    }
    return this.#merged.get(key)
  }

  /** Returns the names that match a call, from most general to most specific: the action, then its steps. */
  #namesFor(action: string, path: string): readonly string[] {
    const steps = [...this.#given.keys()]
      .filter((name) => name !== action && matchesStep(name, path))
      .toSorted((one, other) => precision(one) - precision(other))
    return this.#given.has(action) ? [action, ...steps] : steps
  }
}

const emptyOutput: ScriptedAnswer = { kind: 'output', fields: {} }

/**
 * Copies missing fields from the general response to the specific ones. The general response must have `always` set.
 */
function merged(specific: Given | undefined, general: Given | undefined): Given | undefined {
  if (specific === undefined) return general
  const [base] = general?.always === true ? general.answers : []
  if (base?.kind !== 'output') return specific
  const answers = specific.answers.map((answer) =>
    answer.kind === 'output' ? { ...answer, fields: { ...base.fields, ...answer.fields } } : answer,
  )
  return { ...specific, answers }
}

function givenOf(source: unknown): Given | undefined {
  if (source === undefined) return undefined
  return Array.isArray(source)
    ? { answers: source.map(answerOf), always: false }
    : { answers: [answerOf(source)], always: true }
}

function answerOf(source: unknown): ScriptedAnswer {
  const word = failureWord(source)
  const fields = isFields(source) ? source : {}
  if (word === undefined) return { kind: 'output', fields }
  const { code } = fields
  const kind = word === 'fails' ? 'failed' : word
  return { kind, message: asText(fields[word] ?? ''), ...(typeof code === 'string' && { code }) }
}

/**
 * Returns `fails`, `refused` or `unknown` if the source is a map with only that key and a message as its value. A
 * refusal can also have a `code`.
 */
export function failureWord(source: unknown): (typeof failureWords)[number] | undefined {
  const fields = isFields(source) ? source : {}
  const hasCode = 'refused' in fields && typeof fields['code'] === 'string'
  const entries = Object.entries(fields).filter(([name]) => !hasCode || name !== 'code')
  const [[key, message] = ['', undefined], ...others] = entries
  if (others.length > 0 || typeof message !== 'string') return undefined
  return failureWords.find((word) => word === key)
}

const isFields = (source: unknown): source is Values => isRecord(source)
