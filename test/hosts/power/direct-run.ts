import { join } from 'node:path'
import { ActivityFailure } from '@temporalio/common'
import { catalogue } from '../../../activities/catalogue.ts'
import type { Environment } from '../../../activities/engine/action/environment.ts'
import { executeAction } from '../../../activities/engine/execute/execute.ts'
import type { CommandObserver, CommandOutcome, CommandSent } from '../../../activities/host/ssh/hosts.ts'
import { filesCompiler } from '../../../cli/files/runbook-files.ts'
import { startOfTest } from '../../../runbook-tests/test-inventory.ts'
import type { ActionCall, DecisionKind, Ports, Waiting } from '../../../workflows/contract/ports.ts'
import { StepFailure } from '../../../workflows/interpreter/failure.ts'
import { initialValues } from '../../../workflows/interpreter/initial-values.ts'
import { interpret } from '../../../workflows/interpreter/interpreter.ts'
import type { RunEnd } from '../../../workflows/interpreter/run-end.ts'
import { stepFailure } from '../../../workflows/run/activity-failure.ts'
import type { Json } from '../../../dsl/program/program.ts'
import type { Inputs } from '../../support/world.ts'

/** The run waits for each hook. */
export interface RunHooks {
  /** Wraps each attempt at an action. `changes` is false for a read. */
  readonly aroundAction?: (call: ActionCall, perform: () => Promise<Json>, changes: boolean) => Promise<Json>
  /** Called before each command that may change a host. The result is called when the command has ended. */
  readonly onChange?: (sent: CommandSent, call: ActionCall) => Promise<(end: CommandOutcome) => Promise<void>>
  /** Returns true for a call that should be refused instead of performed. */
  readonly refuses?: (call: ActionCall) => boolean
  /** Answers when a step has failed. By default, the failure is thrown. Approvals are always given. */
  readonly onFailure?: (waiting: Waiting) => Promise<DecisionKind>
}

const compile = filesCompiler({})
let runs = 0

/** The ID and the key of each run match this. */
export const runKeys = /direct-\d+/g

/**
 * Runs a library runbook on the cluster `demo` with the worker's interpreter and actions, but without Temporal, so that
 * a test can act between any two commands.
 */
export async function runDirectly(
  environment: Environment,
  runbook: string,
  inputs: Inputs,
  hooks: RunHooks = {},
): Promise<RunEnd> {
  const [file] = (await compile([join(__dirname, '../../../runbooks', `${runbook}.yaml`)])).files
  if (!file?.compiled.ok) throw new Error(`${runbook} is invalid.`)
  const program = file.compiled.value
  const start = startOfTest(program, { cluster: 'demo', ...inputs }, [])
  if ('message' in start) throw new Error(start.message)
  const id = newRunKey()
  const run = { id, key: id, runbook, hash: '', cluster: 'demo' }
  const ports: Ports = {
    call: (call) => performCall(environment, run, call, hooks),
    async decide(waiting) {
      if (waiting.approval) return { kind: 'approve', by: 'test', reason: '' }
      if (!hooks.onFailure) throw new Error(`${waiting.failure.step}: ${waiting.failure.message}`)
      return { kind: await hooks.onFailure(waiting), by: 'test', reason: '' }
    },
    tell: () => Promise.resolve({ told: [], failed: [] }),
    sleep: (ms) => new Promise((resolve) => void setTimeout(resolve, ms)),
    boundary: () => Promise.resolve(),
    now: () => Date.now(),
    report() {},
  }
  return interpret(program, initialValues(start, run, new Date().toISOString()), ports)
}

export const newRunKey = (): string => `direct-${++runs}`

type Identity = Parameters<typeof executeAction>[1]['run']
let attempts = 0

/** Performs one attempt at an action. Throws the same `StepFailure` as a workflow's port. */
export function performCall(
  environment: Environment,
  run: Identity,
  call: ActionCall,
  { aroundAction = (_, perform) => perform(), onChange, refuses }: RunHooks,
): Promise<Json> {
  const action = catalogue.get(call.action)
  if (!action) throw new Error(`There is no action ${call.action}.`)
  if (refuses?.(call)) return Promise.reject(new StepFailure('refused', 'The test refuses this step.'))
  const isRead = action.effect === 'read'
  const observed =
    (recording?: CommandObserver): CommandObserver =>
    async (sent) => {
      const recorded = await recording?.(sent)
      const isChange = sent.kind === 'job' || (!isRead && sent.reads !== true)
      const ended = isChange ? await onChange?.(sent, call) : undefined
      return async (outcome) => {
        await ended?.(outcome)
        await recorded?.(outcome)
      }
    }
  const connections = environment.connections.map((one): typeof one => ({
    ...one,
    prepareCommands: (bare, recording) => one.prepareCommands(bare, (at) => observed(recording(at))),
  }))
  const hooked = { ...environment, connections }
  const { signal } = new AbortController()
  const attempt = {
    id: `attempt-${++attempts}`,
    number: 1,
    timeoutMs: call.timeoutMs,
    signal,
    heartbeat() {},
  }
  const perform = () =>
    executeAction(action, { ...call, run }, hooked, attempt).catch((cause: Error) => {
      throw stepFailure(
        new ActivityFailure('', call.action, attempt.id, 'NON_RETRYABLE_FAILURE', '', cause),
        isRead,
      )
    })
  return aroundAction(call, perform, !isRead)
}

/** Returns a short name for a command: the `$0` of its script, or its program. */
export function commandName({ argv }: CommandSent): string {
  const script = argv.lastIndexOf('-c')
  const name = script < 0 ? argv.find((word) => !/^(sudo$|-)/.test(word)) : argv[script + 2]
  return (name ?? 'sh').replace(/^quorate-/, '')
}
