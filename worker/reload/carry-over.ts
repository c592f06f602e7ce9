import { InputError } from '../../activities/common/failure.ts'
import { asWritten } from '../../dsl/expression/as-written.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { type Json, mapIn, type Values } from '../../dsl/util/json.ts'
import { present } from '../../dsl/util/text.ts'
import type { Reload, RunState } from '../../workflows/contract/ports.ts'
import { Memory } from '../../workflows/interpreter/memory.ts'
import { hasBody } from '../../workflows/interpreter/run.ts'
import { summaryOf } from '../../workflows/interpreter/summary.ts'
import type { Trace, VisitedStep } from './retrace.ts'

export interface Traced {
  readonly program: Program
  readonly trace: Trace
}

interface Comparison {
  readonly before: Traced
  readonly after: Traced
  readonly state: RunState
  /** True if a rollback has begun or was withdrawn, so that the defect may be in an undo step. */
  readonly mayEditUndo: boolean
}

/** Fits a run's state to another program. Throws `InputError` if that would change what the run has done. */
export function carryOver(comparison: Comparison): Pick<Reload, 'state' | 'warnings'> {
  requireSameHistory(comparison)
  const { before, state } = comparison
  const [tried, jobs, begun] = [{ ...state.tried }, { ...state.jobs }, new Set(state.begun)]
  const attempted = [...before.trace].filter(([path, visit]) => visit.state === 'next' && path in state.tried)
  const successors = attempted.map(([path, visit]) => ({ path, visit, ...successorOf(visit, comparison) }))
  // A host returns the stored result of a job that succeeded, whatever its command.
  const fresh = (path: string): string => `${path}~${state.asks ?? 0}`
  for (const { path, to } of successors.filter((one) => one.to !== one.path)) {
    jobs[path] = fresh(path)
    if (to !== undefined) delete tried[path]
    if (to !== undefined && begun.delete(path)) begun.add(to)
  }
  for (const { path, to, isSame } of successors) {
    if (to === undefined) continue
    tried[to] = state.tried[path] ?? 'unknown'
    jobs[to] = isSame ? (state.jobs?.[path] ?? path) : fresh(to)
  }
  const warnings = successors.map(
    ({ path, visit, isSame }) =>
      !isSame &&
      state.tried[path] === 'unknown' &&
      `The earlier attempt at ${nameOf(before, visit)} may have taken effect, or may still be running. The run will not wait for it.`,
  )
  return { state: { tried, jobs, begun: [...begun] }, warnings: present(warnings).slice(0, 10) }
}

function requireSameHistory({ before, after, state, mayEditUndo }: Comparison): void {
  const lost = Object.keys({ ...state.results, ...state.rollback?.undone }).find(
    (path) => !before.trace.has(path),
  )
  if (lost !== undefined)
    throw new InputError(`Could not determine whether the edit affects the step ${lost}.`)
  const reached = new Memory({ results: state.results, tried: {} }).reached()
  const past = [...before.trace].filter(
    ([path, visit]) => visit.state !== 'next' && (visit.state !== 'entered' || reached.has(path)),
  )
  const paths = new Set(past.map(([path]) => path))
  const order = [...after.trace.keys()].filter((path) => paths.has(path))
  const changed = past.filter(([path, visit], at) => {
    const now = after.trace.get(path)
    return !now || order[at] !== path || deedOf(now, mayEditUndo) !== deedOf(visit, mayEditUndo)
  })
  // A group is unfinished if one of its steps has changed.
  const [path, visit] = changed.find(([, { step }]) => !hasBody(step)) ?? changed[0] ?? []
  if (path !== undefined && visit) throw new InputError(whyChanged(before, visit, after.trace.get(path)))
  const waiting = state.rollback && before.trace.get(state.rollback.failure.step)
  const next = ({ trace }: Traced) => [...trace].filter(([, one]) => one.state === 'next' && !one.isUndo)
  if (state.rollback && (waiting ? !after.trace.has(waiting.context.path) : next(after).length > 0))
    throw new InputError('The run is rolling back, so edit only its undo steps.')
}

/** These fields do not affect what a finished step has done. */
const conduct = [
  'name',
  'timeout',
  'timeoutMs',
  'gateTimeoutMs',
  'everyMs',
  'retry',
  'onFailure',
  'skippable',
]

function without(fields: Json, names: readonly string[]): Json {
  return Object.fromEntries(Object.entries(mapIn(fields)).filter(([name]) => !names.includes(name)))
}

/** Describes what a step has done, and how that is undone. Other rounds of a loop may differ. */
function deedOf({ state, step, values, context }: VisitedStep, mayEditUndo: boolean): string {
  const { kind, id, noReturn, undo, rescue: _rescue, always, if: condition, ...own } = step
  if (state === 'notNeeded') return canonicalText([state, kind, asWritten(condition, values)])
  return canonicalText({
    ...{ state, kind, id, quorum: context.quorum, noReturn: noReturn !== undefined },
    hasAlways: state === 'finished' && always !== undefined,
    undo: mayEditUndo ? undo !== undefined : asWritten(undo, values),
    fields: hasBody(step) ? null : without(asWritten(own, values), [...conduct, 'at', 'key']),
    // A step that sets variables may have changed its own condition.
    isNeeded: kind === 'set' || condition === undefined || asWritten(condition, values),
  })
}

function whyChanged(before: Traced, visit: VisitedStep, now: VisitedStep | undefined): string {
  const step = nameOf(before, visit)
  if (visit.state === 'entered')
    return `The edit changes ${step}, or its undo, but it has begun. Edit only its remaining steps.`
  if (now === undefined || now.state === 'next' || now.state === 'entered')
    return `The edit adds, removes or moves a step up to ${step}, which has finished. Put new steps after the last finished one.`
  if (deedOf(now, true) === deedOf(visit, true))
    return `The edit changes the undo of ${step}, which has finished. An undo can be corrected once the rollback fails there.`
  return `The edit changes ${step}, which has finished and will not run again. Take back that part of the edit.`
}

function nameOf({ program }: Traced, { step, values, context }: VisitedStep): string {
  const { file = program.file, line } = step.at
  const rounds = [...context.path.matchAll(/\[([^\]]*)\]/g)].map(([, label]) => ` for ${label}`).join('')
  return `"${summaryOf(step, program.actions, values)}"${rounds} (${file}:${line})`
}

const callOf = ({ program }: Traced, step: Step, values: Values): string =>
  step.kind === 'uses'
    ? canonicalText([step.uses, program.actions[step.uses]?.version, asWritten(step.with, values)])
    : step.kind

const parentOf = (key: string): string => key.slice(0, key.lastIndexOf('/') + 1)

/** Finds a failed step in the new program. Its key changes if it has no `id` and a step was put before it. */
function successorOf(visit: VisitedStep, { before, after, state }: Comparison) {
  const { step, values, context } = visit
  const pathOf = ({ key }: Step): string => parentOf(context.path) + key.slice(parentOf(key).length)
  const siblings = everyStep(after.program.steps).filter(
    (one) => parentOf(one.key) === parentOf(step.key) && after.trace.get(pathOf(one))?.state !== 'finished',
  )
  const isSame = (one: Step) =>
    callOf(after, one, after.trace.get(context.path)?.values ?? values) === callOf(before, step, values)
  const isNamed = ({ name }: Step) =>
    step.name !== undefined && canonicalText([asWritten(name)]) === canonicalText([asWritten(step.name)])
  const inPlace = siblings.find(({ key }) => key === step.key)
  const found = [inPlace ?? [], siblings].flat().find(isSame) ?? siblings.find(isNamed) ?? inPlace
  const keepsUndo = (!step.undo || found?.undo) && (!step.noReturn || found?.noReturn)
  if (!keepsUndo)
    throw new InputError(
      `${nameOf(before, visit)} may have partly taken effect, so it must keep its "${step.undo ? 'undo' : 'noReturn'}". Keep its name too, and use "if: false" instead of removing it.`,
    )
  if (state.rollback && !visit.isUndo && found !== inPlace)
    throw new InputError('The run is rolling back, so edit only its undo steps.')
  return { to: found && pathOf(found), isSame: found !== undefined && isSame(found) }
}
