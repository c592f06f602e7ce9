import type { JsonSchema } from '../program/action-spec.ts'
import { amountText } from '../util/duration.ts'
import { mapValues, type Json } from '../util/json.ts'
import type { Program } from '../program/program.ts'
import type { InputSpec } from '../program/input-spec.ts'
import { valueOrExpression } from '../expression/schema-or-expression.ts'

/** Returns the JSON Schema for `with` in a step that calls a runbook. */
export function callableSchema({ name, title, inputs }: Program): JsonSchema {
  return {
    type: 'object',
    title: `inputs of ${name}`,
    description: `Inputs of ${name}: ${title}.`,
    properties: mapValues(inputs, (spec) => valueOrExpression(inputSchemaOf(spec), `call.${name}`)),
    additionalProperties: false,
  }
}

function inputSchemaOf(spec: InputSpec): JsonSchema {
  const { type, description, default: value } = spec
  return {
    ...valueSchema(spec),
    description: description === '' ? `A ${type}.` : `${description} (${type})`,
    ...(value === undefined || value === null ? {} : { default: written(spec, value) }),
  }
}

/** Returns the schema of one input. The linter checks bounds and patterns, because editors do not understand units. */
function valueSchema({ type, values }: InputSpec): JsonSchema {
  if (type === 'integer' || type === 'boolean') return { type }
  if (type === 'duration' || type === 'bytes') return { type: ['string', 'integer'] }
  if (type === 'map') return { type: ['object', 'string'] }
  if (type === 'list' || type === 'hosts')
    return { anyOf: [{ type: 'array', items: { type: 'string' } }, { type: 'string' }] }
  return type === 'enum' ? { enum: values ?? [] } : { type: 'string' }
}

function written({ type }: InputSpec, value: Json): Json {
  return typeof value === 'number' && type !== 'integer' ? amountText(type, value) : value
}
