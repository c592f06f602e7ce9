import { alertRulesSchema } from '../../dsl/alerts/rules.ts'
import { inventorySchema } from '../../dsl/inventory/inventory-schema.ts'
import { policySchema } from '../../dsl/policy/policy.ts'
import { readYaml } from '../../dsl/yaml/read-yaml.ts'
import { ownActionSchema } from '../../dsl/compile/own-action.ts'
import { ownKindSchema } from '../../dsl/compile/own-kind.ts'
import { runbookSchema } from '../../dsl/compile/runbook-schema.ts'
import { testFileSchema } from '../../runbook-tests/test-schema.ts'
import { testFile } from './test-files.ts'

export type FileKind = 'runbook' | 'test' | 'action' | 'kind' | 'inventory' | 'policy' | 'alerts'

const keys: Readonly<Record<FileKind, readonly string[]>> = {
  runbook: Object.keys(runbookSchema.shape),
  test: Object.keys(testFileSchema.shape),
  action: Object.keys(ownActionSchema.shape),
  kind: Object.keys(ownKindSchema.shape),
  inventory: Object.keys(inventorySchema.shape),
  policy: Object.keys(policySchema.shape),
  alerts: Object.keys(alertRulesSchema.shape),
}

const kinds: readonly FileKind[] = ['runbook', 'test', 'action', 'kind', 'inventory', 'policy', 'alerts']

/** Returns the kind of a file by its top-level keys, or by its name if the keys are ambiguous. */
export function kindOf(file: string, text: string): FileKind {
  // Nearly all files have each key on its own line. A full parse would take as long as the whole check.
  const kind =
    kindWith(Array.from(text.matchAll(/^(\w+):/gm), ([, key = '']) => key)) ?? kindWith(keysIn(file, text))
  return kind ?? (testFile.test(file) ? 'test' : /^silences:/m.test(text) ? 'alerts' : 'runbook')
}

function keysIn(file: string, text: string): readonly string[] {
  const yaml = readYaml(file, text)
  const root = yaml.ok ? yaml.value.root : undefined
  return root?.kind === 'map' ? root.entries.map(({ key }) => key) : []
}

/** Returns the kind that knows most of the keys. Undefined if several kinds know equally many. */
function kindWith(found: readonly string[]): FileKind | undefined {
  const inFile = new Set(found.map((key) => key.toLowerCase()))
  const known = (kind: FileKind) => keys[kind].filter((key) => inFile.has(key.toLowerCase())).length
  const most = Math.max(...kinds.map(known))
  const [only, ...others] = kinds.filter((kind) => known(kind) === most)
  return others.length === 0 ? only : undefined
}
