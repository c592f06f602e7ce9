import type { Program } from '../dsl/program/program.ts'
import { defined, type Json } from '../dsl/util/json.ts'
import { initialValues } from '../workflows/interpreter/initial-values.ts'
import { interpret } from '../workflows/interpreter/interpreter.ts'
import type { ActionCall, Notice, StepView, Waiting } from '../workflows/contract/ports.ts'
import { describeEnd, type RunEnd } from '../workflows/interpreter/run-end.ts'
import { Answers, type GivenSource } from './answers.ts'
import {
  type CompleteOutput,
  LeftWaiting,
  type ScriptedDecision,
  ScriptedPorts,
  TooManyCalls,
} from './scripted-ports.ts'
import { startOfTest, type TestInventory } from './test-inventory.ts'
import type { TestCase } from './test-schema.ts'

export interface Script {
  readonly inputs: Readonly<Record<string, unknown>>
  /** The file-level responses, then the test's own. */
  readonly given: readonly [GivenSource, GivenSource]
  /** The file-level inventory, then the test's own. */
  readonly inventories?: readonly TestInventory[]
  readonly decide: readonly ScriptedDecision[]
  readonly startMs: number
}

/** The result of a run with scripted ports. */
export interface PlayedRun {
  readonly end: TestCase['expect']['end']
  /** The final message, or the question if the run is waiting. */
  readonly message: string
  /** The refusal code, if a refusal ended the run or left it waiting for a decision. */
  readonly code?: string | undefined
  /** True if the run did not start because an input refers to hosts missing from the test's inventory. */
  readonly lacksHosts?: boolean
  readonly calls: readonly ActionCall[]
  readonly waits: readonly Waiting[]
  readonly notices: readonly Notice[]
  readonly steps: readonly StepView[]
  readonly outputs: Readonly<Record<string, Json>>
  readonly endedMs: number
  /** Why one of the test's decisions was not possible or not needed. */
  readonly decisionError?: string
}

/** Runs a program with the real interpreter, but without side effects and without waiting. */
export async function play(program: Program, script: Script, complete: CompleteOutput): Promise<PlayedRun> {
  const { startMs } = script
  const nothing = { calls: [], waits: [], notices: [], steps: [], outputs: {}, endedMs: startMs }
  const start = startOfTest(program, script.inputs, script.inventories ?? [])
  if ('message' in start) return { ...nothing, end: 'failed', code: 'invalid-input', ...start }
  const ports = new ScriptedPorts(new Answers(...script.given), script.decide, complete, startMs)
  const run = { id: `${program.name}-test`, runbook: program.name }
  const initial = initialValues({ ...start, by: 'tester' }, run, new Date(startMs).toISOString())
  const end = await endOf(interpret(program, initial, ports))
  const { calls, waits, notices, unused } = ports
  const steps = ports.steps()
  return { ...nothing, ...unusedDecision(unused), ...end, calls, waits, notices, steps, endedMs: ports.now() }
}

type End = Pick<PlayedRun, 'end' | 'message' | 'code' | 'decisionError'> & Partial<Pick<PlayedRun, 'outputs'>>

async function endOf(run: Promise<RunEnd>): Promise<End> {
  try {
    const end = await run
    if (end.kind === 'done') return { end: 'done', message: end.message ?? '', outputs: end.outputs }
    const code = 'failure' in end ? end.failure.code : undefined
    return { end: end.kind, message: describeEnd(end), code }
  } catch (error) {
    if (error instanceof TooManyCalls)
      return { end: 'failed', message: `The run was stopped: ${error.message}.` }
    if (!(error instanceof LeftWaiting)) throw error
    const { waiting, decisionError } = error
    const { code } = waiting.failure
    return { end: 'waiting', message: waitingMessage(waiting), code, ...defined({ decisionError }) }
  }
}

/** Returns the message of the approval, or of the failure that needs a decision. */
export const waitingMessage = ({ approval, failure }: Waiting): string => approval?.message ?? failure.message

function unusedDecision([next]: readonly ScriptedDecision[]): Pick<PlayedRun, 'decisionError'> {
  if (next === undefined) return {}
  const where = next.step === undefined ? '' : ` at "${next.step}"`
  return {
    decisionError: `the test provides the decision ${next.kind}${where}, but the run never asked for it`,
  }
}
