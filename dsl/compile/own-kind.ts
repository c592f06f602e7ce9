import { z } from 'zod'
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
  /** The names of the two actions. Each gets the input `host`. */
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
  const problems = (['member', 'spare'] as const).flatMap((key): readonly Problem[] => {
    const name = shaped.value[key]
    const action = catalogue.get(name)
    const message = action === undefined ? `There is no action "${name}".` : whyUnfit(action, outputs[key])
    if (message === undefined) return []
    const hint = action === undefined ? suggest(name, catalogue.keys()) : undefined
    return [problemAt(source, nodeAt(root, [key]).range, { code: 'WRONG_VALUE', message, hint })]
  })
  const { kind: _version, ...kind } = shaped.value
  return problems.length > 0 ? { ok: false, problems } : { ok: true, value: { file, ...kind } }
}

function whyUnfit(
  { name, effect, input, output }: ActionSpec,
  needed: Readonly<Record<string, string>>,
): string | undefined {
  if (effect !== 'read') return `${name} may ${effect} something, but this action must only read.`
  const required = Array.isArray(input['required']) ? input['required'] : []
  if (!('host' in recordOf(input['properties'])) || required.some((key) => key !== 'host'))
    return `${name} must have the input "host", and need no other.`
  const fields = recordOf(output['properties'])
  const missing = Object.entries(needed).find(([key, type]) => recordOf(fields[key])['type'] !== type)
  return missing && `${name} must have the output "${missing[0]}" of the type ${missing[1]}.`
}
