import { expect, test } from '@jest/globals'
import { inventoryJsonSchema, policyJsonSchema, runbookJsonSchema } from './json-schema.ts'
import { decisionNames } from '../policy/decision-names.ts'
import { recordOf } from '../util/json.ts'
import { sampleCatalogue } from '../../test/support/samples/catalogue.ts'

const schema = runbookJsonSchema(sampleCatalogue)
const definitions = recordOf(schema['definitions'])

const choices = (kind: string, key: string): readonly unknown[] => {
  const { anyOf } = recordOf(recordOf(recordOf(definitions[kind])['properties'])[key])
  return Array.isArray(anyOf) ? anyOf.map((choice) => recordOf(choice)['const']) : []
}

test('a uses step offers all actions, and a gate only those that read', () => {
  expect(choices('step.uses', 'uses')).toEqual([...sampleCatalogue.keys()].toSorted())
  expect(choices('step.gate', 'gate')).toEqual(['etcd.inspect'])
})

test('the inputs depend on the action, and accept expressions', () => {
  const { allOf } = recordOf(definitions['step.uses'])
  expect(allOf).toContainEqual({
    if: { type: 'object', properties: { uses: { pattern: '^dir\\.copy$' } }, required: ['uses'] },
    // oxlint-disable-next-line unicorn/no-thenable -- a keyword of JSON Schema
    then: { properties: { with: { $ref: '#/definitions/with.dir.copy' } } },
  })
  expect(recordOf(definitions['with.dir.copy'])).toMatchObject({
    additionalProperties: false,
    properties: {
      limit: {
        anyOf: [
          { type: 'integer', minimum: 1 },
          { type: 'string', pattern: '\\$\\{\\{' },
        ],
      },
    },
  })
})

test('every reference has a target', () => {
  const references = [...JSON.stringify(schema).matchAll(/"\$ref":"#\/([^"]+)"/g)].map(
    ([, path = '']) => path,
  )
  const dangling = references.filter(
    (path) => path.split('/').reduce<unknown>((at, key) => recordOf(at)[key], schema) === undefined,
  )
  expect({ count: references.length > 5, dangling }).toEqual({ count: true, dangling: [] })
})

test('the schema of inventories contains all sections', () => {
  expect(Object.keys(recordOf(inventoryJsonSchema()['properties']))).toEqual([
    'inventory',
    'defaults',
    'hosts',
    'groups',
    'clusters',
  ])
})

test('the schema of policies contains all decisions', () => {
  const { roles, decisions } = recordOf(policyJsonSchema()['properties'])
  expect(recordOf(roles)).toMatchObject({
    type: 'object',
    additionalProperties: { type: 'array' },
  })
  expect(Object.keys(recordOf(recordOf(decisions)['properties']))).toEqual([...decisionNames])
})
