import { parseMoment } from '../dsl/util/moment.ts'
import { isoTime, present } from '../dsl/util/text.ts'
import { listed } from '../dsl/util/near.ts'
import type { Place, Program } from '../dsl/program/program.ts'
import { placeAt } from '../dsl/yaml/source.ts'
import { childOf } from '../dsl/yaml/yaml-node.ts'
import type { ActionCall, Waiting } from '../workflows/contract/ports.ts'
import {
  callText,
  contains,
  type ExpectedCall,
  expectedCall,
  expectedText,
  flow,
  hasName,
  isCall,
  textDifferences,
} from './calls.ts'
import { diff } from './diff.ts'
import { waitingMessage, type PlayedRun } from './play.ts'
import type { Test, TestFile } from './read-tests.ts'
import { matchesText } from './text-pattern.ts'
import { matchesStep } from './step-names.ts'
import { type ExpectedWait, waitSchema } from './test-schema.ts'

/** An expectation that the run did not meet. */
export interface UnmetExpectation {
  /** The position of the expectation in the test file. */
  readonly at: Place
  /** The key of the expectation, such as `calls` or `end`. */
  readonly what: string
  /** A human-readable description of the difference. */
  readonly lines: readonly string[]
}

/** Compares a run with a test's expectations and returns those that were not met. */
export function judge(
  file: TestFile,
  test: Test,
  program: Program,
  run: PlayedRun,
): readonly UnmetExpectation[] {
  const { expect: expected } = test
  const changes = run.calls.filter(({ action }) => program.actions[action]?.effect !== 'read')
  const differences: Readonly<Record<string, readonly string[] | undefined>> = {
    decide: run.decisionError === undefined ? [] : [run.decisionError],
    end: endDiff(expected.end, run),
    code: codeDiff(expected.code, run.code),
    message: messageDiff(expected.message, run),
    calls: expected.calls && callsDiff(expected.calls, run.calls),
    changes: expected.changes && callsDiff(expected.changes, changes),
    includes: includesDiff(expected.includes ?? [], run),
    never: neverDiff(expected.never ?? [], run),
    waits: expected.waits && waitsDiff(expected.waits, run.waits),
    notices: expected.notices && noticesDiff(expected.notices, run.notices),
    endsAt: endsAtDiff(expected.endsAt, run),
    steps: stepsDiff(expected.steps ?? {}, run),
    outputs: outputsDiff(expected.outputs ?? {}, run),
  }
  return Object.entries(differences).flatMap(([what, lines = []]) =>
    lines.length === 0 ? [] : [{ at: expectationPosition(file, test, what), what, lines }],
  )
}

/** Returns the position of an expectation, or of `expect` if the test omits it. */
function expectationPosition({ source }: TestFile, { node }: Test, what: string): Place {
  const expected = childOf(node, 'expect')
  const found =
    (what === 'decide' ? childOf(node, what) : expected && childOf(expected, what)) ?? expected ?? node
  return placeAt(source, found.range.start)
}

function endDiff(expected: PlayedRun['end'], { end, message, waits }: PlayedRun): readonly string[] {
  if (expected === end) return []
  const waiting = end === 'waiting' ? waits.at(-1) : undefined
  const lines = [`expected ${expected}, but the run ${endTexts[end]}`, ...(message === '' ? [] : [message])]
  return waiting === undefined ? lines : [...lines, ...offersOf(waiting)]
}

const endTexts: Readonly<Record<PlayedRun['end'], string>> = {
  done: 'succeeded',
  failed: 'failed',
  rolledBack: 'was rolled back',
  aborted: 'was aborted',
  cancelled: 'was cancelled',
  waiting: 'is waiting for a decision',
}

const offersOf = ({ failure, offers, withheld }: Waiting): readonly string[] => [
  `it is waiting at ${failure.step} and offers ${listed(offers)}`,
  ...Object.entries(withheld).map(([kind, why]) => `${kind} is withheld: ${why}`),
]

const codeDiff = (expected: string | undefined, code: string | undefined): readonly string[] =>
  expected === undefined || expected === code
    ? []
    : [`expected code ${expected}, but ${code === undefined ? 'there is none' : `got ${code}`}`]

const differs = (expected: string | undefined, text: string): boolean =>
  expected !== undefined && !matchesText(expected, text)

function messageDiff(expected: string | undefined, { message }: PlayedRun): readonly string[] {
  if (!differs(expected, message)) return []
  return [
    `expected ${expected}`,
    message === '' ? 'but there is no message' : `but the message is: ${message}`,
  ]
}

function callsDiff(items: readonly unknown[], calls: PlayedRun['calls']): readonly string[] {
  const expected = items.map(expectedCall)
  const lines = diff(expected, calls, { matches: isCall, expectedText, actualText: callText })
  const missing = lines.length > 0 && expected.find((wanted) => !calls.some((call) => isCall(wanted, call)))
  return missing ? [...lines, ...closestTexts(missing, calls)] : lines
}

/** Explains the texts of the call that differs from the expected one in the fewest arguments. */
function closestTexts(wanted: ExpectedCall, calls: PlayedRun['calls']): readonly string[] {
  const distance = (call: ActionCall) =>
    Object.entries(wanted.with).filter(([name, value]) => !contains(call.with[name], value)).length
  const [closest] = calls
    .filter((call) => hasName(wanted, call))
    .toSorted((a, b) => distance(a) - distance(b))
  return closest ? textDifferences(closest.with, wanted.with, `${closest.step}: with`) : []
}

function includesDiff(items: readonly unknown[], { calls }: PlayedRun): readonly string[] {
  let from = 0
  for (const wanted of items.map(expectedCall)) {
    const found = calls.findIndex((call, index) => index >= from && isCall(wanted, call))
    if (found < 0) {
      const before = calls[from - 1]
      const after = before === undefined ? '' : ` after ${callText(before)}`
      return [
        `${expectedText(wanted)} was not called${after}`,
        ...closestTexts(wanted, calls.slice(from)),
        'all calls:',
        ...calls.map((call) => `  ${callText(call)}`),
      ]
    }
    from = found + 1
  }
  return []
}

function neverDiff(items: readonly unknown[], { calls }: PlayedRun): readonly string[] {
  const found = items.map(expectedCall).flatMap((wanted) => calls.filter((call) => isCall(wanted, call)))
  return found.map((call) => `${callText(call)} was called`)
}

function waitsDiff(items: readonly unknown[], waits: readonly Waiting[]): readonly string[] {
  const longest = Math.max(items.length, waits.length)
  return Array.from({ length: longest }).flatMap((_, index) => {
    const [item, waiting] = [items[index], waits[index]]
    if (waiting === undefined) return [`- ${waitOf(item).at}: the run did not wait there`]
    if (item === undefined) return [`+ ${waiting.failure.step}: ${waitingMessage(waiting)}`]
    return waitDiff(waitOf(item), waiting)
  })
}

const waitOf = (item: unknown): ExpectedWait =>
  waitSchema.parse(typeof item === 'string' ? { at: item } : item)

function waitDiff(expected: ExpectedWait, waiting: Waiting): readonly string[] {
  const { at, code, failure, message, offers, withheld = {} } = expected
  const asked = waiting.approval?.message ?? ''
  if (!matchesStep(at, waiting.failure.step))
    return [`- ${at}`, `+ ${waiting.failure.step}: ${waitingMessage(waiting)}`]
  const wrongOffers = offers !== undefined && !sameWords(offers, waiting.offers)
  return present([
    ...codeDiff(code, waiting.failure.code).map((line) => `${at}: ${line}`),
    differs(failure, waiting.failure.message) &&
      `${at}: expected ${failure}, but it failed with: ${waiting.failure.message}`,
    differs(message, asked) &&
      `${at}: expected ${message}, but ${asked === '' ? 'the step asks no question' : `it asks: ${asked}`}`,
    ...(wrongOffers ? [`${at}: expected ${listed(offers)} to be offered`, ...offersOf(waiting)] : []),
    ...Object.entries(withheld).flatMap(([kind, why]) => withheldDiff(at, kind, why, waiting)),
  ])
}

function withheldDiff(at: string, kind: string, why: string, { withheld }: Waiting): readonly string[] {
  const reason = Object.entries(withheld).find(([name]) => name === kind)?.[1]
  if (reason !== undefined && matchesText(why, reason)) return []
  return [
    `${at}: expected ${kind} to be withheld: ${why}`,
    `but ${reason === undefined ? 'it is not' : `the reason is: ${reason}`}`,
  ]
}

const sameWords = (one: readonly string[], other: readonly string[]): boolean =>
  one.toSorted().join() === other.toSorted().join()

const noticesDiff = (expected: readonly string[], notices: PlayedRun['notices']): readonly string[] =>
  diff(expected, notices, {
    matches: (wanted, notice) => matchesText(wanted, notice.text),
    expectedText: (wanted) => wanted,
    actualText: ({ text, step }) => `${text}   at ${step}`,
  })

const endsAtDiff = (expected: string | undefined, { endedMs }: PlayedRun): readonly string[] =>
  expected === undefined || parseMoment(expected) === endedMs
    ? []
    : [`expected ${isoTime(parseMoment(expected))}, but got ${isoTime(endedMs)}`]

function stepsDiff(expected: Readonly<Record<string, string>>, { steps }: PlayedRun): readonly string[] {
  const isNotNeeded = (path: string) =>
    steps.some((group) => group.status === 'notNeeded' && path.startsWith(`${group.step}/`))
  return Object.entries(expected).flatMap(([name, status]) => {
    const meant = steps.filter(({ step }) => matchesStep(name, step))
    if (meant.length === 0) return [`${name}: the run did not reach this step`]
    return meant
      .filter((view) => view.status !== status && !(status === 'notNeeded' && isNotNeeded(view.step)))
      .map(({ step, status: actual }) => `${step}: expected ${status}, but got ${actual}`)
  })
}

function outputsDiff(
  expected: Readonly<Record<string, unknown>>,
  { end, outputs }: PlayedRun,
): readonly string[] {
  if (Object.keys(expected).length > 0 && end !== 'done')
    return ['there are no outputs because the run did not succeed']
  return Object.entries(expected)
    .filter(([name, value]) => !contains(outputs[name], value))
    .flatMap(([name, value]) => [
      `${name}: expected ${flow(value)}, but got ${flow(outputs[name])}`,
      ...textDifferences(outputs[name], value, name),
    ])
}
