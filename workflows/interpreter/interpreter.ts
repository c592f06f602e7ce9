import { render } from '../../dsl/expression/expression.ts'
import type { Program } from '../../dsl/program/program.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { Backward } from './backward.ts'
import { readsSkippedStep } from './callee.ts'
import { failureOf, refused, RunCancelled } from './failure.ts'
import { Forward } from './forward.ts'
import { RunHooks } from './hooks.ts'
import { tooLongAtStart } from './loop-limits.ts'
import { MemberWatch } from './member-watch.ts'
import { Memory, nothingYet } from './memory.ts'
import { Outline } from './outline.ts'
import { rootContext, type StepContext } from './step-context.ts'
import type { OverrideRequest, Ports, RunPhase, RunState, Waiting } from '../contract/ports.ts'
import { type Run, withCaveat } from './run.ts'
import { EndOfRun, type RunEnd } from './run-end.ts'
import { type InitialValues, Scope } from './scope.ts'
import { messageOf, shortened } from '../../dsl/util/text.ts'
import { Walker } from './walker.ts'
import type { Json, Values } from '../../dsl/util/json.ts'

/**
 * Runs a program and returns its outcome. Steps that have a result in `state` are not run again, so a new execution can
 * resume from the state at any step boundary. Errors from the ports propagate, except `StepFailure` and `RunCancelled`.
 */
export async function interpret(
  program: Program,
  initial: InitialValues,
  ports: Ports,
  state: RunState = nothingYet,
  override?: OverrideRequest,
): Promise<RunEnd> {
  const root = rootContext(Scope.of(initial), program.quorum)
  ports.reach?.(root.path, () => root.scope.values())
  const outline = new Outline(program, root)
  const memory = new Memory(state)
  const report = (phase: RunPhase, waiting?: Waiting, warnings: readonly string[] = []): void => {
    const short = outline.isLong ? undefined : outline.views()
    const view = {
      phase,
      get steps() {
        return short ?? outline.views(true)
      },
      ...(waiting ? { waiting } : {}),
      ...(run.early?.isOpen && { phase: 'waiting' as const, waiting: run.early.waiting }),
      ...(warnings.length > 0 && { warnings }),
      ...(memory.overrides.length === 0 ? {} : { overrides: memory.overrides }),
    }
    ports.report(view, () => short ?? outline.views())
  }
  const locked = clusterOf(program, root.scope.values())
  const run: Run = { program, ports, memory, outline, locked, override, report }
  const watch = ports.watch && new MemberWatch(run, ports.watch)
  run.watch = watch
  const hooks = program.hooks && ports.process && new RunHooks(run, ports.process, initial)
  run.hooks = hooks
  let end = await endOf(run, root)
  if (run.early?.isOpen) await run.early.withdraw()
  if (watch && end.kind !== 'done') await watch.observeAtEnd(end.kind === 'rolledBack')
  if (hooks) await hooks.end(end.kind)
  if (end.kind === 'failed' || end.kind === 'rolledBack') {
    const checking = ports.checkCommands?.(end.failure.message)
    if (checking) end = withCaveat(end, await checking)
  }
  if (end.kind !== 'done') outline.end(ports.now())
  const warnings = memory.failedAlways
    .slice(0, 10)
    .map(({ summary, message }) => `Cleanup step "${summary}" failed: ${shortened(message, 500)}`)
  report(end.kind, undefined, [
    ...(watch?.warnings.slice(0, 10) ?? []),
    ...(hooks?.warnings ?? []),
    ...warnings,
  ])
  return end
}

/** Returns the cluster that the run has locked. */
function clusterOf({ cluster }: Program, values: Values): string | undefined {
  const name = cluster && orElse(() => render(cluster, values))
  return typeof name === 'string' ? name : undefined
}

async function endOf(run: Run, root: StepContext): Promise<RunEnd> {
  const forward = new Forward(run, new Backward(run))
  const tooLong = run.ports.unlimited ? undefined : tooLongAtStart(run.program.steps, root)
  if (tooLong) {
    const { path: step, why: message } = tooLong
    run.outline.mark(step, { status: 'failed', note: message })
    const failure = failureOf(refused('too-large', message), step, run.outline.summary(step))
    return { kind: 'failed', failure, tally: forward.tally() }
  }
  try {
    await new Walker(run, forward).walk(run.program.steps, root)
    if (run.watch ?? run.hooks) await forward.checkMembers(root)
    return withSkipped(run, endWithOutputs(run.program, root.scope, forward))
  } catch (error) {
    if (error instanceof RunCancelled) return { kind: 'cancelled', tally: forward.tally() }
    if (!(error instanceof EndOfRun)) throw error
    // `always` steps may have run since the error was thrown, so recompute the tally.
    return error.end.kind === 'done' ? error.end : { ...error.end, tally: forward.tally() }
  }
}

function withSkipped({ memory, outline }: Run, end: RunEnd): RunEnd {
  const skipped = memory.skipped
    .slice(0, 10)
    .map(([step, reason]) => ({ step, summary: outline.summary(step), reason }))
  return end.kind === 'done' && skipped.length > 0 ? { ...end, skipped } : end
}

function endWithOutputs(program: Program, scope: Scope, forward: Forward): RunEnd {
  const { ended } = scope
  const outputs: Record<string, Json> = {}
  for (const [name, template] of Object.entries(program.outputs)) {
    try {
      outputs[name] = render(template, scope.values())
    } catch (error) {
      outputs[name] = null
      if (readsSkippedStep(template, scope)) continue
      const message = `all steps completed, but output "${name}" could not be evaluated: ${messageOf(error)}`
      const failure = { kind: 'failed', message, step: '', summary: 'outputs' } as const
      return { kind: 'failed', failure, tally: forward.tally() }
    }
  }
  return { kind: 'done', outputs, ...(ended !== undefined && { message: ended }) }
}
