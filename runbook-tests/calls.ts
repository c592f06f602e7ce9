import { isRecord, recordOf } from '../dsl/util/json.ts'
import type { ActionCall } from '../workflows/contract/ports.ts'
import { matchesStep } from './step-names.ts'
import { countOf, firstLines, shortened } from '../dsl/util/text.ts'
import { isPartialText, partialTextMisses, textIn } from './partial-text.ts'

/** A call that a test expects: an action or step name, and a subset of the arguments. */
export interface ExpectedCall {
  readonly name: string
  readonly with: Readonly<Record<string, unknown>>
}

export function expectedCall(item: unknown): ExpectedCall {
  if (typeof item === 'string') return { name: item, with: {} }
  const [[name, args] = ['', {}]] = Object.entries(recordOf(item))
  return { name, with: recordOf(args) }
}

export const hasName = ({ name }: ExpectedCall, call: ActionCall): boolean =>
  name === call.action || matchesStep(name, call.step)

export const isCall = (expected: ExpectedCall, call: ActionCall): boolean =>
  hasName(expected, call) && contains(call.with, expected.with)

/**
 * True if `actual` contains `expected`. A map can have extra keys, and parts of a text can be expected. Lists and other
 * values must be equal.
 */
export function contains(actual: unknown, expected: unknown): boolean {
  const text = isPartialText(expected) ? textIn(actual) : undefined
  if (text !== undefined) return partialTextMisses(expected, text).length === 0
  if (isRecord(expected)) {
    return (
      isRecord(actual) &&
      Object.entries(expected).every(
        ([key, value]) => Object.hasOwn(actual, key) && contains(actual[key], value),
      )
    )
  }
  if (Array.isArray(expected)) {
    return (
      Array.isArray(actual) &&
      actual.length === expected.length &&
      expected.every((item, index) => contains(actual[index], item))
    )
  }
  return actual === expected
}

/** Explains each text in `actual` whose expected parts differ, and shows it. `flow` would cut it short. */
export function textDifferences(actual: unknown, expected: unknown, path: string): readonly string[] {
  const text = isPartialText(expected) ? textIn(actual) : undefined
  if (text === undefined) {
    const fields = Array.isArray(actual) ? Object.fromEntries(actual.entries()) : recordOf(actual)
    return Object.entries(typeof expected === 'object' ? (expected ?? {}) : {}).flatMap(([key, value]) =>
      textDifferences(fields[key], value, `${path}.${key}`),
    )
  }
  const misses = partialTextMisses(expected, text).map((miss) => `${path} ${miss}`)
  const lines = text.trimEnd().split('\n')
  const shown = lines.map((line) => `  | ${shortened(line, 160)}`)
  return misses.length === 0
    ? []
    : [...misses, ...firstLines(shown, 40, (rest) => `  … ${countOf(rest, 'more line')}`)]
}

export const expectedText = ({ name, with: args }: ExpectedCall): string =>
  Object.keys(args).length === 0 ? name : `${name} ${flow(args)}`

/** `host.reboot { cluster: demo, host: host-1 }   at members[etcd-1]/reboot` */
export const callText = ({ action, with: args, step, gate }: ActionCall): string =>
  `${gate ? 'gate ' : ''}${action} ${flow(args)}   at ${step}`

/** Formats a value as single-line YAML. */
export const flow = (value: unknown): string => shortened(written(value), 160)

function written(value: unknown): string {
  if (typeof value === 'string') return /^[\w./:-]+( [\w./:-]+)*$/.test(value) ? value : JSON.stringify(value)
  if (Array.isArray(value)) return `[${value.map(written).join(', ')}]`
  if (!isRecord(value)) return JSON.stringify(value) ?? 'nothing'
  const entries = Object.entries(value).map(([key, item]) => `${key}: ${written(item)}`)
  return entries.length === 0 ? '{}' : `{ ${entries.join(', ')} }`
}
