import { outputTypeOfCall } from '../dsl/compile/compile-callee.ts'
import type { Type } from '../dsl/expression/types.ts'
import type { JsonSchema } from '../dsl/program/action-spec.ts'
import { everyStep, mapInner } from '../dsl/program/every-step.ts'
import { checkInputs, inputProblemsText } from '../dsl/program/inputs.ts'
import type { CallStep, Effect, PinnedAction, Program, Step, UsesStep } from '../dsl/program/program.ts'
import { mapValues, own } from '../dsl/util/json.ts'
import { refused } from '../workflows/interpreter/failure.ts'
import type { CompleteOutput } from './scripted-ports.ts'
import { matchesStep, withoutIterations } from './step-names.ts'

/** A test can answer a `call` under `given`. The called runbook then counts as one action, and its steps do not run. */

/** Returns the `call` steps that a name refers to: that of a step, or else that of the called runbook or part. */
export function callsNamed(program: Program, name: string): readonly CallStep[] {
  const wanted = withoutIterations(name)
  return everyStep(program.steps)
    .filter((step) => step.kind === 'call')
    .filter(
      (call) => matchesStep(wanted, call.key) || (call.call === name && stubName(program, call) === name),
    )
}

/** Returns the name of the called runbook, unless an action or another kind of step has that name. */
function stubName({ actions, steps }: Program, { call }: CallStep): string {
  const isOfStep = everyStep(steps).some(({ kind, key }) => kind !== 'call' && matchesStep(call, key))
  return isOfStep || Object.hasOwn(actions, call) ? `call ${call}` : call
}

/** Returns the fields that a test can expect of a call and give for it. */
export function fieldsOfCall(step: CallStep) {
  const { call, inputs, outputs, output } = step
  const type = outputTypeOfCall(step)
  const untyped = output ? { type: 'object', additionalProperties: {} } : withFields(outputs)
  return { name: call, input: withFields(inputs), output: type.kind === 'object' ? schemaFor(type) : untyped }
}

const jsonTypes: Readonly<Partial<Record<Type['kind'], string>>> = {
  string: 'string',
  int: 'integer',
  double: 'number',
  bool: 'boolean',
}

function schemaFor(type: Type): JsonSchema {
  if (type.kind === 'nullable') return { anyOf: [schemaFor(type.of), { type: 'null' }] }
  if (type.kind === 'list') return { type: 'array', items: schemaFor(type.of) }
  if (type.kind === 'map') return { type: 'object', additionalProperties: schemaFor(type.of) }
  if (type.kind === 'object') return { ...withFields({}), properties: mapValues(type.fields, schemaFor) }
  const name = jsonTypes[type.kind]
  return name === undefined ? {} : { type: name }
}

const withFields = (fields: Readonly<Record<string, unknown>>): JsonSchema => ({
  type: 'object',
  properties: mapValues(fields, () => ({})),
  additionalProperties: false,
})

/** Replaces the calls that `names` refer to with actions. Their inputs are still validated. */
export function withStubbedCalls(
  program: Program,
  names: readonly string[],
  complete: CompleteOutput,
): { readonly program: Program; readonly complete: CompleteOutput } {
  const stubs = new Map(
    names.flatMap((name) => callsNamed(program, name)).map((call) => [call, stubName(program, call)]),
  )
  if (stubs.size === 0) return { program, complete }
  const replace = (step: Step): Step => {
    const name = step.kind === 'call' ? stubs.get(step) : undefined
    return mapInner(step.kind === 'call' && name !== undefined ? stubOf(step, name) : step, replace)
  }
  const calls = Object.fromEntries([...stubs].map(([call, name]) => [name, call]))
  const actions = mapValues(calls, (call, name) => actionOf(program, call, name))
  return {
    program: { ...program, steps: program.steps.map(replace), actions: { ...program.actions, ...actions } },
    complete(action, given, input) {
      const call = own(calls, action)
      if (call === undefined) return complete(action, given, input)
      const checked = checkInputs(call.inputs, input)
      if (checked.ok) return given
      const problems = inputProblemsText(checked.problems).replaceAll('\n', ' ')
      throw refused(
        'invalid-input',
        `"${call.call}" did not start because its inputs are invalid: ${problems}`,
      )
    },
  }
}

/** The stub can be undone if the called runbook has undo steps, and never if that has a point of no return. */
function stubOf(call: CallStep, uses: string): UsesStep {
  const { steps, part, key, at, ...rest } = call
  const inner = everyStep(steps)
  const nothing: Step = {
    kind: 'set',
    set: {},
    key: `${key}/undo/set-1`,
    at,
    onFailure: 'pause',
    skippable: false,
  }
  return {
    ...(inner.some(({ undo }) => undo) && { undo: [nothing] }),
    ...(inner.some(({ noReturn }) => noReturn) && {
      noReturn: { kind: 'literal', value: `${call.call} has a point of no return` },
    }),
    ...rest,
    kind: 'uses',
    uses,
    key,
    at,
    // Only the steps of a part inherit `onFailure`.
    onFailure: part ? call.onFailure : 'pause',
  }
}

function actionOf({ actions }: Program, { title, steps }: CallStep, name: string): PinnedAction {
  const changes = everyStep(steps).some(
    (step) => step.kind === 'uses' && actions[step.uses]?.effect !== 'read',
  )
  const effect: Effect = changes ? 'change' : 'read'
  return { name, title, effect, subject: [], timeoutMs: 0, retry: { attempts: 1, intervalMs: 0, backoff: 1 } }
}
