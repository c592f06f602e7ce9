import { ownKindSchema } from '../compile/own-kind.ts'
import { ownActionSchema } from '../compile/own-action.ts'
import { z } from 'zod'
import type { ActionSpec, Catalogue, JsonSchema } from '../program/action-spec.ts'
import { callableSchema } from './callable-schema.ts'
import { inventorySchema } from '../inventory/inventory-schema.ts'
import { mapValues, recordOf } from '../util/json.ts'
import { alertRulesSchema } from '../alerts/rules.ts'
import { policySchema } from '../policy/policy.ts'
import type { Program } from '../program/program.ts'
import {
  partSchema,
  runbookSchema,
  stepKinds,
  stepSchemas,
  type StepKind,
} from '../compile/runbook-schema.ts'
import { inputSchema } from '../compile/input-schema.ts'
import { orExpression } from '../expression/schema-or-expression.ts'

/**
 * Returns the runbook JSON Schema for editors (draft 7), including the inputs of all actions and library runbooks.
 * It accepts everything that the linter accepts, but catches fewer errors.
 */
export function runbookJsonSchema(catalogue: Catalogue, library: readonly Program[] = []): JsonSchema {
  const actions = byName([...catalogue.values()])
  const runbooks = byName(library)
  const runbook = fromZod(runbookSchema)
  const properties = recordOf(runbook['properties'])
  return {
    ...runbook,
    // No title, because editors would show it for every nested schema that lacks one.
    description: 'A Quorate runbook.',
    required: ['name'],
    if: { required: ['part'] },
    else: { properties: { name: properties['name'] }, required: runbook['required'] },
    properties: {
      ...properties,
      part: recordOf(fromZod(partSchema)['properties'])['part'],
      name: { type: 'string', description: recordOf(properties['name'])['description'] },
      outputs: { ...recordOf(properties['outputs']), type: ['object', 'string'] },
      checks: stepList(recordOf(properties['checks'])),
      inputs: { ...recordOf(properties['inputs']), additionalProperties: fromZod(inputSchema) },
      steps: stepList(recordOf(properties['steps'])),
    },
    definitions: {
      step: anyStep(),
      ...Object.fromEntries(stepKinds.map((kind) => [`step.${kind}`, stepSchema(kind, actions, runbooks)])),
      ...Object.fromEntries(actions.map((action) => [`with.${action.name}`, withSchema(action)])),
      ...Object.fromEntries(runbooks.map((program) => [`call.${program.name}`, callableSchema(program)])),
    },
  }
}

const titled = (schema: z.ZodType, title: string): JsonSchema => ({ ...fromZod(schema), title })

export const inventoryJsonSchema = () => titled(inventorySchema, 'A Quorate inventory')
export const actionJsonSchema = () => titled(ownActionSchema, 'A Quorate action')
export const kindJsonSchema = () => titled(ownKindSchema, 'A Quorate cluster kind')
export const policyJsonSchema = () => titled(policySchema, 'A Quorate policy')
export const alertRulesJsonSchema = () => titled(alertRulesSchema, 'Quorate alert rules')

export const byName = <Named extends { readonly name: string }>(all: readonly Named[]): readonly Named[] =>
  all.toSorted((a, b) => (a.name < b.name ? -1 : 1))

export function fromZod(schema: z.ZodType): JsonSchema {
  return { ...z.toJSONSchema(schema, { target: 'draft-7', io: 'input', unrepresentable: 'any' }) }
}

export const reference = (definition: string): JsonSchema => ({ $ref: `#/definitions/${definition}` })

const stepList = (schema: JsonSchema): JsonSchema => ({ ...schema, type: 'array', items: reference('step') })

/** Selects a step's schema by its kind key, so that editors only report errors for that kind. */
function anyStep(): JsonSchema {
  const kinds = stepKinds.map((kind) => {
    const own = recordOf(recordOf(fromZod(stepSchemas[kind])['properties'])[kind])
    return [kind, { description: own['description'] }] as const
  })
  const some = { anyOf: stepKinds.map((kind) => ({ required: [kind] })) }
  return {
    type: 'object',
    ...some,
    allOf: [
      // Editors suggest all kinds for a step that has none yet.
      { if: { type: 'object', ...some }, else: { properties: Object.fromEntries(kinds) } },
      ...stepKinds.map((kind) => when(isKind(kind), reference(`step.${kind}`))),
    ],
  }
}

/** Returns a schema that matches steps of one kind. The `steps` key alone is ambiguous, because loops have it too. */
function isKind(kind: StepKind): JsonSchema {
  const others = stepKinds.filter((other) => other !== kind && kind in stepSchemas[other].shape)
  if (others.length === 0) return { type: 'object', required: [kind] }
  return { type: 'object', required: [kind], not: { anyOf: others.map((other) => ({ required: [other] })) } }
}

const when = (condition: JsonSchema, schema: JsonSchema): JsonSchema => ({
  if: condition,
  // oxlint-disable-next-line unicorn/no-thenable -- a keyword of JSON Schema
  then: schema,
})

function stepSchema(
  kind: StepKind,
  actions: readonly ActionSpec[],
  runbooks: readonly Program[],
): JsonSchema {
  const { $schema: _top, ...schema } = fromZod(stepSchemas[kind])
  const properties = mapValues(recordOf(schema['properties']), (part) => withSteps(recordOf(part)))
  const whole = { ...schema, properties }
  if (kind === 'uses') return withChoices(whole, kind, actions.map(choiceOfAction))
  if (kind === 'gate')
    return withChoices(whole, kind, actions.filter(({ effect }) => effect === 'read').map(choiceOfAction))
  if (kind === 'call') return withChoices(whole, kind, runbooks.map(choiceOfRunbook), { type: 'string' })
  return whole
}

/** Applies the step schema to nested step lists. These are the only lists in a step that have untyped items. */
function withSteps(schema: JsonSchema): JsonSchema {
  const { type, items, anyOf, additionalProperties: values } = schema
  if (type === 'array' && Object.keys(recordOf(items)).length === 0) return stepList(schema)
  if (Array.isArray(anyOf)) return { ...schema, anyOf: anyOf.map((one) => withSteps(recordOf(one))) }
  return recordOf(values)['type'] === 'array'
    ? { ...schema, additionalProperties: withSteps(recordOf(values)) }
    : schema
}

interface Choice {
  readonly name: string
  readonly description: string
  /** The name of the schema definition for `with`. */
  readonly inputs: string
}

const choiceOfAction = ({ name, title, doc, effect }: ActionSpec): Choice => ({
  name,
  description: `${title} (${effect}). ${doc}`,
  inputs: `with.${name}`,
})

const choiceOfRunbook = ({ name, title, effect }: Program): Choice => ({
  name,
  description: `${title} (${effect}).`,
  inputs: `call.${name}`,
})

/** Adds the allowed names and the `with` schema for each. `others` is the schema for names that are not listed. */
function withChoices(
  schema: JsonSchema,
  key: 'uses' | 'gate' | 'call',
  choices: readonly Choice[],
  others?: JsonSchema,
): JsonSchema {
  const names = choices.map(({ name, description }) => ({ const: name, title: name, description }))
  const own = recordOf(recordOf(schema['properties'])[key])
  const anyOf = [...names, ...(others === undefined ? [] : [others])]
  const cases = choices.map(({ name, inputs }) =>
    when(
      { type: 'object', properties: { [key]: exactly(name) }, required: [key] },
      { properties: { with: reference(inputs) } },
    ),
  )
  const properties = { ...recordOf(schema['properties']), [key]: { ...own, type: 'string', anyOf } }
  return { ...schema, properties, ...(cases.length === 0 ? {} : { allOf: cases }) }
}

/**
 * Matches exactly one name. Avoids `const`, because editors would match an incomplete name against all its completions.
 */
const exactly = (name: string): JsonSchema => ({ pattern: `^${name.replaceAll('.', '\\.')}$` })

/** Returns the schema of an action's `with`. All inputs are optional, because they can be inherited. */
function withSchema({ name, title, input }: ActionSpec): JsonSchema {
  const { $schema: _top, required: _needed, ...fields } = orExpression(input, `with.${name}`)
  return { ...fields, title: `inputs of ${name}`, description: `Inputs of ${name}: ${title}.` }
}
