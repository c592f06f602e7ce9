import { hostsNamedBy } from '../../dsl/inventory/lock-rules.ts'
import type { MembersSeen } from '../../dsl/inventory/seen-members.ts'
import { defined } from '../../dsl/util/json.ts'
import { longestWaitMs } from '../../dsl/program/program.ts'
import { subjectNames } from '../../dsl/program/subject-names.ts'
import type { ActionCall, Approval, Override, ProcessPorts } from '../contract/ports.ts'
import { escaped } from './escaped.ts'
import { StepFailure, WindowChanged } from './failure.ts'
import type { CallAt, Run } from './run.ts'

/** Pauses a run for the policy's maintenance windows and freezes. The executor decides which steps they block. */

/**
 * Finds out whether the run is a repair. Its own changes can cause urgent findings, so this comes before the first. A
 * run that a closed window has not refused waits here, before it prepares anything.
 */
export function examineForWindows(at: CallAt): Promise<void> | undefined {
  const { memory, ports } = at.run
  return ports.process?.hasWindows && memory.windows?.isRepair === undefined
    ? examine(at, ports.process)
    : undefined
}

async function examine(at: CallAt, ports: ProcessPorts): Promise<void> {
  const { run, call, direction } = at
  const keep = (isRepair = false) => void (run.memory.windows = { ...run.memory.windows, isRepair })
  // The members may only have been unreachable, so this alone exempts nothing but a recovery.
  if (looksDown(ports, call)) return keep(run.program.quorum === 'lost')
  const waits = ports.waitsAtStart && !direction.undo && !direction.ignoresCancel
  for (;;) {
    const seen = await diagnose(ports, waits ? hostsNamedBy(call.with) : undefined)
    const isHealthy = seen?.isRecommended !== true && seen?.members.every(({ healthy }) => healthy)
    if (!isHealthy || seen?.whyClosed === undefined || isOverridden(run)) return keep(seen?.isRecommended)
    await pauseForWindow(at, seen.whyClosed)
    if (isOverridden(run)) return keep()
  }
}

/** The diagnosis in progress, which parallel branches share. */
const diagnoses = new WeakMap<ProcessPorts, Promise<MembersSeen | undefined>>()

function diagnose(ports: ProcessPorts, windowsFor: readonly string[] | undefined) {
  const diagnosis =
    diagnoses.get(ports) ??
    ports
      .observe({ diagnose: true, ...defined({ windowsFor }) })
      .catch((error: unknown) => (error instanceof StepFailure ? undefined : Promise.reject(error)))
      .finally(() => diagnoses.delete(ports))
  diagnoses.set(ports, diagnosis)
  return diagnosis
}

const isOverridden = ({ memory }: Run): boolean => memory.overrides.some(({ guard }) => guard === 'window')

/**
 * Judges by what the run has already seen, because asking dead hosts again would delay their recovery. A restore can
 * also be over a cluster that serves.
 */
export function looksDown(ports: ProcessPorts, { quorum }: ActionCall): boolean {
  const seen = ports.lastSeen()
  if (seen === undefined) return quorum === 'lost'
  return seen.every(({ healthy, serves }) => !healthy && serves !== 'yes')
}

/** Adds what the executor needs to know. Emergency access holds for the rest of the run. */
export function withWindowFacts({ memory }: Run, call: ActionCall): ActionCall {
  const used = memory.overrides.find(({ guard }) => guard === 'window')
  const emergency: readonly Override[] = used
    ? [{ guard: used.guard, by: used.by, comment: used.comment, reason: used.reason }]
    : []
  return {
    ...call,
    ...(memory.windows && { windows: memory.windows }),
    ...(used && { overrides: [...(call.overrides ?? []), ...emergency] }),
  }
}

/** Notes that the work on a member or host has begun. */
export function noteDisruption({ ports, program, memory }: Run, call: ActionCall): void {
  if (ports.policy && program.actions[call.action]?.effect === 'disrupt')
    memory.windows = { ...memory.windows, continues: subjectNames(call.with) }
}

/** Waits until the window opens, or until someone with emergency access lets the run go on. */
export async function pauseForWindow(at: CallAt, why: string): Promise<void> {
  const { run, direction, context, call } = at
  const { memory, outline } = run
  try {
    const question = questionOf(
      call,
      why,
      run.override?.guards.includes('window') ? run.override.reason : undefined,
    )
    await direction.ask(at, call.summary, question, {
      isAnswered: () => isOverridden(run),
      sharesRejection: true,
      approved({ by, reason: comment }) {
        const { step, summary } = call
        const override = { guard: 'window', by, comment, reason: run.override?.reason ?? comment }
        memory.keepOverride({ ...override, step, summary, refusal: why, atMs: run.ports.now() })
      },
    })
  } catch (error) {
    if (!(error instanceof WindowChanged)) throw error
  }
  outline.mark(context.path, { status: 'running', note: '' })
  run.report(direction.phase)
}

function questionOf(call: ActionCall, why: string, reason: string | undefined): Approval {
  const lines = [
    why,
    reason === undefined
      ? `The run has paused before "${call.summary}". It will continue by itself as soon as changes are allowed.`
      : `Go on with "${call.summary}" and the rest of the run anyway? The reason for the emergency: ${reason}`,
  ]
  return {
    message: lines.join('\n'),
    markdown: lines.map((line) => escaped(line, 1500)).join('  \n'),
    overrides: 'window',
    window: { hosts: hostsNamedBy(call.with), isPause: reason === undefined },
    // Nobody has to act during a pause.
    ...(reason === undefined && { remindMs: longestWaitMs }),
  }
}
