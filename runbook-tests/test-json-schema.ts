import type { z } from 'zod'
import type { ActionSpec, Catalogue, JsonSchema } from '../dsl/program/action-spec.ts'
import { defined, isRecord, recordOf, mapValues } from '../dsl/util/json.ts'
import { partial } from './partial-schema.ts'
import { partialTextSchema } from './partial-text.ts'
import {
  caseSchema,
  decisionDetails,
  decisionKinds,
  type failureWords,
  testFileSchema,
  waitSchema,
} from './test-schema.ts'
import { byName, fromZod, reference } from '../dsl/schemas/json-schema.ts'

/**
 * Returns the JSON Schema (draft 7) of a test file, for editors. Responses and arguments use the fields of their
 * action. Step names are only checked by `quorate test`, because that requires reading the runbook.
 */
export function testJsonSchema(catalogue: Catalogue): JsonSchema {
  const actions = byName([...catalogue.values()])
  const file = fromZod(testFileSchema)
  return {
    ...withGiven(file),
    description: 'Tests for a Quorate runbook.',
    definitions: {
      test: withGiven(nested(caseSchema)),
      given: givenSchema(recordOf(recordOf(file['properties'])['given']), actions),
      ...mapValues(failures, (description) => ({ type: 'string', description })),
      decision: decisionSchema(),
      wait: nested(waitSchema),
      partialText: nested(partialTextSchema),
      call: callSchema(actions),
      ...Object.fromEntries(actions.map((action) => [`gives.${action.name}`, answerSchema(action)])),
      ...Object.fromEntries(
        actions.map((action) => [`with.${action.name}`, expectable(partial(action.input))]),
      ),
    },
  }
}

const withGiven = (schema: JsonSchema): JsonSchema => ({
  ...schema,
  properties: { ...recordOf(schema['properties']), given: reference('given') },
})

/** Converts a schema that is nested in another. */
function nested(schema: z.ZodType): JsonSchema {
  const { $schema: _top, ...whole } = fromZod(schema)
  return whole
}

const oneOrMore = (schema: JsonSchema): JsonSchema => ({ anyOf: [schema, { type: 'array', items: schema }] })

function givenSchema(schema: JsonSchema, actions: readonly ActionSpec[]): JsonSchema {
  const byAction = actions.map(({ name, doc }) => {
    return [name, { description: doc, ...oneOrMore(reference(`gives.${name}`)) }] as const
  })
  return {
    ...schema,
    properties: Object.fromEntries(byAction),
    additionalProperties: oneOrMore({ type: 'object' }),
  }
}

const failures: Readonly<Record<(typeof failureWords)[number] | 'code', string>> = {
  fails: 'The action fails with this message.',
  refused: 'A check refuses the action with this message before it starts.',
  unknown: 'The action fails with this message and may or may not have taken effect.',
  code: 'With `refused`: the refusal code.',
}

/** Allows output fields and failure keys in one object, because editors only suggest keys from a single list. */
function answerSchema({ output }: ActionSpec): JsonSchema {
  const fields = partial(output)
  const words = mapValues(failures, (_, word) => reference(word))
  return { ...fields, properties: { ...words, ...recordOf(fields['properties']) } }
}

function decisionSchema(): JsonSchema {
  const words = decisionKinds.map(
    (kind) => [kind, { type: 'string', description: 'The name of the step.' }] as const,
  )
  const said = recordOf(fromZod(decisionDetails)['properties'])
  const properties = { ...Object.fromEntries(words), ...said }
  return { anyOf: [{ enum: decisionKinds }, { type: 'object', properties, additionalProperties: false }] }
}

/** Also allows a partial text for each text and list of texts in a schema. */
function expectable(schema: JsonSchema): JsonSchema {
  const { type, description, properties, additionalProperties: others, items, anyOf } = schema
  const inner = (part: unknown) => expectable(recordOf(part))
  if (Array.isArray(anyOf)) return { ...schema, anyOf: anyOf.map(inner) }
  const deep: JsonSchema = {
    ...schema,
    ...(isRecord(properties) && { properties: mapValues(properties, inner) }),
    ...(isRecord(others) && { additionalProperties: inner(others) }),
    ...(isRecord(items) && { items: inner(items) }),
  }
  if (type !== 'string' && recordOf(items)['type'] !== 'string') return deep
  const { description: _shownOnce, ...exact } = deep
  return { ...defined({ description }), anyOf: [exact, reference('partialText')] }
}

function callSchema(actions: readonly ActionSpec[]): JsonSchema {
  const byAction = actions.map(({ name }) => [name, reference(`with.${name}`)] as const)
  return {
    anyOf: [
      { type: 'string' },
      {
        type: 'object',
        properties: Object.fromEntries(byAction),
        additionalProperties: { type: 'object' },
        maxProperties: 1,
      },
    ],
  }
}
