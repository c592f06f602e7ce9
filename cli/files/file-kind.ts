import { alertRulesSchema } from '../../dsl/alerts/rules.ts'
import { inventorySchema } from '../../dsl/inventory/inventory-schema.ts'
import { policySchema } from '../../dsl/policy/policy.ts'
import { hasTopKey, topKeys } from '../../dsl/yaml/top-keys.ts'
import { ownActionSchema } from '../../dsl/compile/own-action.ts'
import { ownKindSchema } from '../../dsl/compile/own-kind.ts'
import { runbookSchema } from '../../dsl/compile/runbook-schema.ts'
import { testFileSchema } from '../../runbook-tests/test-schema.ts'
import { testFile } from './test-files.ts'

export type FileKind = keyof typeof keys

const keys = {
  runbook: Object.keys(runbookSchema.shape),
  test: Object.keys(testFileSchema.shape),
  action: Object.keys(ownActionSchema.shape),
  kind: Object.keys(ownKindSchema.shape),
  inventory: Object.keys(inventorySchema.shape),
  policy: Object.keys(policySchema.shape),
  alerts: Object.keys(alertRulesSchema.shape),
  channels: ['channels'],
}

// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the type is derived from these keys
const kinds = Object.keys(keys) as FileKind[]

/** Detects a file's kind from its top-level keys, or from its name if the keys are ambiguous. */
export function detectFileKind(file: string, text: string): FileKind {
  return (
    kindWith([...topKeys(text).keys()]) ??
    (testFile.test(file) ? 'test' : hasTopKey(text, 'silences') ? 'alerts' : 'runbook')
  )
}

/** Returns the kind whose schema matches the most keys, or undefined if there is a tie. */
function kindWith(found: readonly string[]): FileKind | undefined {
  const inFile = new Set(found.map((key) => key.toLowerCase()))
  const known = (kind: FileKind) => keys[kind].filter((key) => inFile.has(key.toLowerCase())).length
  const most = Math.max(...kinds.map(known))
  const [only, ...others] = kinds.filter((kind) => known(kind) === most)
  return others.length === 0 ? only : undefined
}
