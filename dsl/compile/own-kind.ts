import { z } from 'zod'
import type { SafetyRule } from '../inventory/safety-rule.ts'
import type { ActionSpec, Catalogue } from '../program/action-spec.ts'
import { recordOf } from '../util/json.ts'
import { suggest } from '../util/near.ts'
import { checkShape } from '../yaml/check-shape.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { problemAt } from '../yaml/source.ts'
import { nodeAt } from '../yaml/yaml-node.ts'

/** A system other than etcd, as users describe it in a file: which actions say how its members are. */
export interface OwnKind {
  readonly file: string
  readonly name: string
  readonly title: string
  readonly rule: SafetyRule
  /** The names of the two actions. Each gets the input `host`, and `cluster` if it needs that. */
  readonly member: string
  readonly spare: string
}

export const ownKindSchema = z.strictObject({
  kind: z.literal(1).describe('The version of this format: 1.'),
  name: z
    .string()
    .regex(/^[a-z][a-z0-9-]*$/, { error: 'A name has only small letters, digits and dashes: rabbitmq.' })
    .describe('The name for `kind` in the inventory.'),
  title: z.string().min(1).describe('The name of the system, as people write it: RabbitMQ.'),
  rule: z
    .union([
      z.enum(['majority', 'primary']),
      z.strictObject({ atLeast: z.int().min(1).max(1000).describe('So many members must stay healthy.') }),
    ])
    .describe(
      'What must be left when a member goes out of service. majority: more than half of the members. primary: the one member that leads, so only a replica may go. { atLeast: 2 }: so many members.',
    )
    .default('majority'),
  member: z
    .string()
    .describe(
      'A read action that says how the member on `host` is. Outputs: healthy (boolean) and why (string); also leader (boolean) and version (string), if there are any. down (boolean) is true only if the member certainly does not run; it may then be stopped without asking `spare`.',
    ),
  spare: z
    .string()
    .describe(
      'A read action that says whether the system can spare the member on `host` now, by its own word. Outputs: spare (boolean) and why (string).',
    ),
})

const outputs = {
  member: { healthy: 'boolean', why: 'string' },
  spare: { spare: 'boolean', why: 'string' },
} as const

/** Reads the file of a kind, and checks the actions that it names. Reports all problems at once. Never throws. */
export function readOwnKind(file: string, text: string, catalogue: Catalogue): Checked<OwnKind> {
  const yaml = readYaml(file, text)
  if (!yaml.ok) return yaml
  const { source, root } = yaml.value
  const shaped = checkShape(source, root, ownKindSchema, 'a kind')
  if (!shaped.ok) return shaped
  const needed =
    shaped.value.rule === 'primary'
      ? { ...outputs, member: { ...outputs.member, leader: 'boolean' } }
      : outputs
  const problems = (['member', 'spare'] as const).flatMap((key): readonly Problem[] => {
    const name = shaped.value[key]
    const action = catalogue.get(name)
    const message = action === undefined ? `There is no action "${name}".` : whyUnfit(action, needed[key])
    if (message === undefined) return []
    const hint = action === undefined ? suggest(name, catalogue.keys()) : undefined
    return [problemAt(source, nodeAt(root, [key]).range, { code: 'WRONG_VALUE', message, hint })]
  })
  const { kind: _version, ...kind } = shaped.value
  return problems.length > 0 ? { ok: false, problems } : { ok: true, value: { file, ...kind } }
}

export const requiredInputs = ({ input }: Pick<ActionSpec, 'input'>): readonly unknown[] =>
  Array.isArray(input['required']) ? input['required'] : []

function whyUnfit(
  { name, effect, input, output }: ActionSpec,
  needed: Readonly<Record<string, string>>,
): string | undefined {
  if (effect !== 'read') return `${name} may ${effect} something, but this action must only read.`
  if (
    !('host' in recordOf(input['properties'])) ||
    requiredInputs({ input }).some((key) => key !== 'host' && key !== 'cluster')
  )
    return `${name} must have the input "host", and need no other but "cluster".`
  const fields = recordOf(output['properties'])
  const missing = Object.entries(needed).find(([key, type]) => recordOf(fields[key])['type'] !== type)
  return missing && `${name} must have the output "${missing[0]}" of the type ${missing[1]}.`
}
