import type { z } from 'zod'
import { checkShape, parseValidKeys } from '../yaml/check-shape.ts'
import { complain, type Compiler } from './compiler.ts'
import { listed, nearest } from '../util/near.ts'
import { stepKinds, stepSchemas, type StepKind, type StepSource } from './runbook-schema.ts'
import { hintForForeignKey } from '../yaml/other-tools.ts'
import { entryOf, type MapNode, type YamlEntry, type YamlNode } from '../yaml/yaml-node.ts'

/** A step of a known kind, with valid keys. */
export type ReadStep<Kind extends StepKind = StepKind> = {
  readonly [Each in Kind]: { readonly kind: Each; readonly source: StepSource[Each] }
}[Kind]

/** Determines the kind of a step and checks its keys. Returns undefined if the errors leave nothing to compile. */
export function readStep(compiler: Compiler, node: YamlNode): ReadStep | undefined {
  if (node.kind !== 'map') {
    const message = `A step must be a map with one of ${listed(stepKinds)}.`
    return complain(compiler, node.range, { code: 'WRONG_TYPE', message })
  }
  const kind = kindOf(compiler, node)
  return kind === undefined ? undefined : shaped(compiler, withoutForeignKeys(compiler, node, kind), kind)
}

function kindOf(compiler: Compiler, node: MapNode): StepKind | undefined {
  const keys = stepKinds.filter((kind) => entryOf(node, kind) !== undefined)
  // In a loop, `steps` is the body, not a second kind.
  const kinds =
    keys.includes('forEach') || keys.includes('repeat') ? keys.filter((kind) => kind !== 'steps') : keys
  const [kind, second] = kinds
  if (kind === undefined) return complainNoKind(compiler, node)
  if (second === undefined) return kind
  const range = entryOf(node, second)?.keyRange ?? node.range
  const message = `A step can have only one of ${listed(kinds.map((name) => `"${name}"`))}.`
  const hint = kinds.includes('phase')
    ? 'A phase is only a heading. Put its steps after it in the same list.'
    : 'Split it into several steps.'
  return complain(compiler, range, { code: 'STEP_KIND', message, hint })
}

function complainNoKind(compiler: Compiler, node: MapNode): undefined {
  const foreign = node.entries.flatMap(({ key, keyRange }) => {
    const hint = isStepKey(key) ? undefined : hintForForeignKey(key, ['onFailure'])
    return hint === undefined ? [] : [{ key, keyRange, hint }]
  })
  for (const { key, keyRange, hint } of foreign)
    complain(compiler, keyRange, { code: 'STEP_KIND', message: `Unknown step key "${key}".`, hint })
  if (foreign.length > 0) return
  const misspelt = node.entries
    .filter(({ key }) => !isStepKey(key))
    .map(({ key, keyRange }) => ({ keyRange, near: nearest(key, stepKinds) }))
    .find(({ near }) => near !== undefined)
  complain(compiler, misspelt?.keyRange ?? node.entries[0]?.keyRange ?? node.range, {
    code: 'STEP_KIND',
    message: `A step needs one of ${listed(stepKinds)}.`,
    hint: misspelt && `Did you mean "${misspelt.near}"?`,
  })
}

function isStepKey(key: string): boolean {
  return stepKinds.some((kind) => Object.hasOwn(stepSchemas[kind].shape, key))
}

/** Removes and reports keys that belong to other kinds of steps. */
function withoutForeignKeys(compiler: Compiler, node: MapNode, kind: StepKind): MapNode {
  const isForeign = ({ key }: YamlEntry) => isStepKey(key) && !Object.hasOwn(stepSchemas[kind].shape, key)
  for (const { key, keyRange } of node.entries.filter(isForeign)) {
    const owners = stepKinds.filter((other) => Object.hasOwn(stepSchemas[other].shape, key))
    const message = `"${key}" is not allowed on ${nameOf(kind)}, only on steps with ${listed(owners)}.`
    complain(compiler, keyRange, { code: 'STEP_KEY', message })
  }
  return { ...node, entries: node.entries.filter((entry) => !isForeign(entry)) }
}

/** Names of step kinds in messages. The default is "a KIND step". */
const names: Readonly<Partial<Record<StepKind, string>>> = {
  gate: 'a gate',
  forEach: 'a forEach',
  switch: 'a switch',
  phase: 'a phase',
  steps: 'a group of steps',
  call: 'a call',
}

const nameOf = (kind: StepKind): string => names[kind] ?? `${/^[ae]/.test(kind) ? 'an' : 'a'} ${kind} step`

function shaped<Kind extends StepKind>(
  compiler: Compiler,
  node: MapNode,
  kind: Kind,
): ReadStep<Kind> | undefined {
  const schemas: { readonly [Each in StepKind]: z.ZodType<StepSource[Each]> } = stepSchemas
  const schema = schemas[kind]
  const checked = checkShape(compiler.source, node, schema, nameOf(kind))
  if (!checked.ok) compiler.problems.push(...checked.problems)
  const source = checked.ok ? checked.value : parseValidKeys(node, schema)
  return source === undefined ? undefined : { kind, source }
}
