import type { Program } from '../dsl/program/program.ts'
import { parseDuration } from '../dsl/util/duration.ts'
import { recordOf } from '../dsl/util/json.ts'
import { parseMoment } from '../dsl/util/moment.ts'
import { judge, type UnmetExpectation } from './judge.ts'
import { play, type PlayedRun } from './play.ts'
import type { Test, TestFile } from './read-tests.ts'
import type { CompleteOutput, ScriptedDecision } from './scripted-ports.ts'
import { withStubbedCalls } from './stubbed-calls.ts'
import { decisionDetails, isDetail } from './test-schema.ts'

export interface TestResult {
  readonly name: string
  readonly misses: readonly UnmetExpectation[]
  /** The likely cause, if known. */
  readonly hint?: string
}

/** Every run's clock starts at the same time, so that results are reproducible. */
const defaultStart = '2026-01-01T00:00Z'

/** Runs one test. The file must have passed `checkTests`. */
export async function runTest(
  file: TestFile,
  test: Test,
  program: Program,
  complete: CompleteOutput,
): Promise<TestResult> {
  const stubbed = withStubbedCalls(program, Object.keys({ ...file.given, ...test.given }), complete)
  const run = await playTest(file, test, stubbed.program, stubbed.complete)
  const misses = judge(file, test, stubbed.program, run)
  const hint = misses.length === 0 ? undefined : missingFieldHint(run)
  return { name: test.name, misses, ...(hint !== undefined && { hint }) }
}

export function playTest(file: TestFile, test: Test, program: Program, complete: CompleteOutput) {
  const script = {
    inputs: { ...file.inputs, ...test.inputs },
    inventories: [file.inventory, test.inventory],
    given: [file.given, test.given] as const,
    decide: test.decide.map(decisionOf),
    startMs: parseMoment(test.startsAt ?? file.startsAt ?? defaultStart),
  }
  return play(program, script, complete)
}

function decisionOf(item: unknown): ScriptedDecision {
  if (typeof item === 'string') return { kind: item, by: 'tester', comment: '' }
  const { after = '0s', ...details } = decisionDetails.parse(item)
  const [kind, step] = Object.entries(recordOf(item)).find(([key]) => !isDetail(key)) ?? ['', '']
  return { kind, step: String(step), ...details, afterMs: parseDuration(after) ?? 0 }
}

/** Returns a hint if the runbook read a field that the test does not provide. The patterns match cel-js errors. */
function missingFieldHint({ message, waits, lacksHosts }: PlayedRun): string | undefined {
  const messages = [message, ...waits.map(({ failure }) => failure.message)].join(' ')
  if (lacksHosts || /unknown variable: inventory/i.test(messages))
    return 'Under "inventory", add the hosts, groups and clusters that the runbook reads.'
  const missing = /no such key: (\w+)/i.exec(messages)?.[1]
  return missing === undefined
    ? undefined
    : `The runbook reads the field "${missing}", but no response contains it. Add it under "given".`
}
