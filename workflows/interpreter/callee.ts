import { readsByTemplate, render } from '../../dsl/expression/expression.ts'
import { selectableIn } from '../../dsl/inventory/inventory-facts.ts'
import type { InputSpecs } from '../../dsl/program/input-names.ts'
import { type CheckedInputs, checkInputs, inputProblemsText } from '../../dsl/program/inputs.ts'
import type { CallStep, Json, Template } from '../../dsl/program/program.ts'
import { refused, StepFailure } from './failure.ts'
import type { Scope } from './scope.ts'
import type { StepContext } from './step-context.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { recordOf, type Values } from '../../dsl/util/json.ts'

/** Returns the context for a called runbook that has not started yet, using the inputs known so far. */
export function foreseenCallee(step: CallStep, context: StepContext): StepContext {
  const { values } = renderAll(step.with, context)
  const hosts = Object.entries(step.inputs).flatMap(([name, spec]) => {
    if (spec.type !== 'hosts' || !Object.hasOwn(values, name)) return []
    const checked = checkCallInputs({ [name]: spec }, { [name]: values[name] ?? null }, context.scope)
    return checked.ok ? Object.entries(checked.value) : []
  })
  return calleeContext(step, context, { ...values, ...Object.fromEntries(hosts) })
}

/** Validates the inputs of a call. Hosts are selected from the inventory as it was when the run started. */
export const checkCallInputs = (specs: InputSpecs, values: Values, { inventory }: Scope): CheckedInputs =>
  checkInputs(specs, values, undefined, inventory && selectableIn(inventory))

/**
 * Returns the context for a called runbook that is starting now. Throws `StepFailure` if its inputs are invalid or it
 * would change a cluster other than `locked`.
 */
export function enteredCallee(step: CallStep, context: StepContext, locked: string | undefined): StepContext {
  const { values, problem } = renderAll(step.with, context)
  if (problem !== undefined) throw new StepFailure('failed', problem)
  const checked = checkCallInputs(step.inputs, values, context.scope)
  if (!checked.ok) {
    const problems = inputProblemsText(checked.problems).replaceAll('\n', ' ')
    throw refused('invalid-input', `"${step.call}" did not start because its inputs are invalid: ${problems}`)
  }
  const callee = calleeContext(step, context, checked.value)
  checkCluster(step, callee, locked)
  return callee
}

/** Evaluates the outputs of a called runbook, omitting any that fail. `note` explains why they failed. */
export function outputsOf(
  step: CallStep,
  callee: StepContext,
): { readonly output: Json; readonly note?: string } {
  const templates = step.output ? { whole: step.output } : step.outputs
  const leftOut = Object.entries(templates).filter(([, template]) => readsSkippedStep(template, callee.scope))
  const { values, problem } = renderAll(templates, callee)
  const all = { ...Object.fromEntries(leftOut.map(([name]) => [name, null])), ...values }
  const note = Object.keys(all).length < Object.keys(templates).length ? problem : callee.scope.ended
  return { output: step.output ? (all['whole'] ?? null) : all, ...(note !== undefined && { note }) }
}

/** True if an output reads a step or variable that was skipped because of an `end` step. */
export function readsSkippedStep(output: Template, scope: Scope): boolean {
  if (scope.ended === undefined) return false
  const values = scope.values()
  return readsByTemplate(output).some((read) => {
    const [root = '', name = ''] = read.split('.')
    return (root === 'steps' || root === 'vars') && !Object.hasOwn(recordOf(values[root]), name)
  })
}

function calleeContext({ quorum }: CallStep, context: StepContext, inputs: Values): StepContext {
  return { ...context, scope: context.scope.forCall(inputs), quorum, calls: [...context.calls, context.path] }
}

/** Evaluates each template separately. `problem` is the first error. */
function renderAll(templates: Readonly<Record<string, Template>>, { scope }: StepContext) {
  const readable = scope.values()
  const values: Record<string, Json> = {}
  let problem: string | undefined
  for (const [name, template] of Object.entries(templates)) {
    try {
      values[name] = render(template, readable)
    } catch (error) {
      problem ??= messageOf(error)
    }
  }
  return { values, problem }
}

/** Throws if the call targets another cluster. A run can change only the cluster that it has locked. */
function checkCluster({ call, cluster }: CallStep, callee: StepContext, locked: string | undefined): void {
  if (cluster === undefined) return
  const { values, problem } = renderAll({ cluster }, callee)
  if (problem !== undefined) throw new StepFailure('failed', problem)
  const { cluster: changed } = values
  if (changed === locked) return
  const held = locked === undefined ? 'no cluster lock' : `the lock on "${locked}"`
  throw new StepFailure(
    'refused',
    `"${call}" did not start: it would change cluster ${JSON.stringify(changed)}, but this run holds ${held}. Start it as a separate run.`,
    { code: 'lock' },
  )
}
