import { z } from 'zod'
import type { ActionSpec, Catalogue, JsonSchema } from '../dsl/program/action-spec.ts'
import { recordOf } from '../dsl/yaml/check-shape.ts'
import { partial } from './partial-schema.ts'
import {
  caseSchema,
  decisionDetails,
  decisionKinds,
  failureWords,
  testFileSchema,
  waitSchema,
} from './test-schema.ts'

/**
 * Returns the JSON Schema (draft 7) of a test file, for editors. Responses and arguments use the fields of their
 * action. Step names are only checked by `quorate test`, because that requires reading the runbook.
 */
export function testJsonSchema(catalogue: Catalogue): JsonSchema {
  const actions = [...catalogue.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const file = fromZod(testFileSchema)
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    ...withGiven(file),
    description: 'Tests for a Quorate runbook.',
    definitions: {
      test: withGiven(fromZod(caseSchema)),
      given: givenSchema(recordOf(recordOf(file['properties'])['given']), actions),
      ...failures,
      code: { type: 'string', description: 'With `refused`: the refusal code.' },
      decision: decisionSchema(),
      wait: fromZod(waitSchema),
      call: callSchema(actions),
      ...Object.fromEntries(actions.map((action) => [`gives.${action.name}`, answerSchema(action)])),
      ...Object.fromEntries(actions.map((action) => [`with.${action.name}`, partial(action.input)])),
    },
  }
}

const withGiven = (schema: JsonSchema): JsonSchema => ({
  ...schema,
  properties: { ...recordOf(schema['properties']), given: reference('given') },
})

function fromZod(schema: z.ZodType): JsonSchema {
  const { $schema: _top, ...whole } = z.toJSONSchema(schema, {
    target: 'draft-7',
    io: 'input',
    unrepresentable: 'any',
  })
  return whole
}

const reference = (definition: string): JsonSchema => ({ $ref: `#/definitions/${definition}` })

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

const failures: Readonly<Record<(typeof failureWords)[number], JsonSchema>> = {
  fails: {
    type: 'string',
    description: 'The action fails with this message.',
  },
  refused: {
    type: 'string',
    description: 'A check refuses the action with this message before it starts.',
  },
  unknown: {
    type: 'string',
    description: 'The action fails with this message and may or may not have taken effect.',
  },
}

/** Allows output fields and failure keys in one object, because editors only suggest keys from a single list. */
function answerSchema({ output }: ActionSpec): JsonSchema {
  const fields = partial(output)
  const words = [...failureWords, 'code'].map((word) => [word, reference(word)] as const)
  return { ...fields, properties: { ...Object.fromEntries(words), ...recordOf(fields['properties']) } }
}

function decisionSchema(): JsonSchema {
  const words = decisionKinds.map(
    (kind) => [kind, { type: 'string', description: 'The name of the step.' }] as const,
  )
  const said = recordOf(fromZod(decisionDetails)['properties'])
  const properties = { ...Object.fromEntries(words), ...said }
  return { anyOf: [{ enum: decisionKinds }, { type: 'object', properties, additionalProperties: false }] }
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
