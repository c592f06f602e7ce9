import type { Catalogue, JsonSchema } from '../../dsl/program/action-spec.ts'
import { loadActionSpecs } from '../action-specs.ts'
import { type Command, unknownName } from '../command.ts'
import { loadLocalRunbooks } from '../files/runbook-files.ts'
import { own } from '../../dsl/util/json.ts'

type SchemaOf = (catalogue: Catalogue, environment: NodeJS.ProcessEnv) => Promise<JsonSchema>

const schemas: Readonly<Record<string, SchemaOf>> = {
  runbook: async (catalogue, environment) => {
    const { runbookJsonSchema } = await import('../../dsl/schemas/json-schema.ts')
    const found = await loadLocalRunbooks(environment)
    const programs = found.flatMap(({ compiled }) => (compiled.ok ? [compiled.value] : []))
    return runbookJsonSchema(catalogue, programs)
  },
  test: async (catalogue) =>
    (await import('../../runbook-tests/test-json-schema.ts')).testJsonSchema(catalogue),
  action: async () => (await import('../../dsl/schemas/json-schema.ts')).actionJsonSchema(),
  kind: async () => (await import('../../dsl/schemas/json-schema.ts')).kindJsonSchema(),
  inventory: async () => (await import('../../dsl/schemas/json-schema.ts')).inventoryJsonSchema(),
  policy: async () => (await import('../../dsl/schemas/json-schema.ts')).policyJsonSchema(),
  alerts: async () => (await import('../../dsl/schemas/json-schema.ts')).alertRulesJsonSchema(),
}
const names = Object.keys(schemas)

export const schema: Command = {
  name: 'schema',
  usage: `[${names.join('|')}]`,
  summary:
    'print the JSON Schema for runbooks, tests, custom actions and kinds, inventories, policies or alert rules',
  details: 'The runbook schema includes all actions and the inputs of every callable runbook.',
  positionals: { min: 0, max: 1 },
  async run({ positionals, terminal, environment }) {
    const [kind = 'runbook'] = positionals
    const schemaOf = own(schemas, kind)
    if (schemaOf === undefined) throw unknownName('schema', kind, names)
    const catalogue = await loadActionSpecs(environment)
    terminal.out(JSON.stringify(await schemaOf(catalogue, environment), null, 2))
  },
}
