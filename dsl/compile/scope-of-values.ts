import { common, dyn, objectType, type Type, typeOfInput, typeOfJson } from '../expression/types.ts'
import type { Catalogue } from '../program/action-spec.ts'
import { everyStep } from '../program/every-step.ts'
import type { InputSpecs } from '../program/input-names.ts'
import type { Program, Step } from '../program/program.ts'
import { isJsonList, isJsonMap, type Json, mapIn, mapValues, own, type Values } from '../util/json.ts'
import { declaredOutput } from './compile-call.ts'
import { outputType, type TypeScope } from './compiler.ts'

/**
 * Returns the types of values that a run has reported. A program does not keep the compiler's scopes, so inputs and
 * outputs of actions get their declared types, and the type of anything else is inferred from its value.
 */
export function scopeOfValues(
  { inputs, steps, vars, run: _run, inventory: _inventory, ...locals }: Values,
  specs: InputSpecs,
  program: Program | undefined,
  catalogue: Catalogue,
): TypeScope {
  const all = everyStep(program?.steps ?? [])
  const inputTypes = mapValues(specs, (spec) => {
    const action = catalogue.get(spec.of ?? '')
    return typeOfInput(spec, spec.of === undefined ? undefined : action ? outputType(action) : dyn)
  })
  // Called runbooks can use the same ID, and an action may have changed since the run.
  const outputOf = (value: Json, id: string): Type =>
    all
      .flatMap((step) => (step.id === id ? declaredType(step, catalogue) : []))
      .find((type) => fits(value, type)) ?? inferred(value, `steps.${id}`)
  return {
    inputs: objectType('inputs', { ...mapValues(mapIn(inputs), looseType), ...inputTypes }),
    steps: mapValues(mapIn(steps), outputOf),
    vars: mapValues(mapIn(vars), looseType),
    locals: mapValues(locals, looseType),
    absent: {},
  }
}

/** Returns the declarations of these inputs: those of the runbook, or of the called runbook that has them. */
export function specsOfInputs(inputs: Values, program: Program | undefined): InputSpecs {
  const bodies = program ? [program, ...everyStep(program.steps).filter((step) => step.kind === 'call')] : []
  const names = Object.keys(inputs).toSorted().join()
  return bodies.find((body) => Object.keys(body.inputs).toSorted().join() === names)?.inputs ?? {}
}

function declaredType(step: Step, catalogue: Catalogue): readonly Type[] {
  if (step.kind !== 'uses' && step.kind !== 'gate') return []
  const action = catalogue.get(step.kind === 'uses' ? step.uses : step.gate)
  const type = action && declaredOutput(action, step.with['returns'])
  return typeof type === 'object' ? [type] : []
}

/** The outputs of a step have fixed names, so a misspelled one gets a suggestion. */
const inferred = (value: Json, name: string): Type =>
  isJsonMap(value) ? objectType(name, mapValues(value, looseType)) : looseType(value)

/** A value does not tell an object from a map, nor which type a null or an empty list stands for. */
function looseType(value: Json): Type {
  if (isJsonList(value)) return { kind: 'list', of: common(value.map(looseType)) }
  if (isJsonMap(value)) return { kind: 'map', of: dyn }
  return value === null ? dyn : typeOfJson(value, 'value')
}

function fits(value: Json, type: Type): boolean {
  if (type.kind === 'dyn' || value === null) return true
  if (type.kind === 'nullable') return fits(value, type.of)
  if (isJsonList(value)) return type.kind === 'list' && value.every((item) => fits(item, type.of))
  if (!isJsonMap(value))
    return type.kind === looseType(value).kind || (type.kind === 'double' && typeof value === 'number')
  return Object.entries(value).every(([name, field]) => {
    const declared = type.kind === 'object' ? own(type.fields, name) : type.kind === 'map' && type.of
    return declared && fits(field, declared)
  })
}
