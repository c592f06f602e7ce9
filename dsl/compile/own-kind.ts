import { z } from 'zod'
import { type ActionSpec, type Catalogue, requiredKeys } from '../program/action-spec.ts'
import { recordOf } from '../util/json.ts'
import { suggest } from '../util/near.ts'
import { readShaped } from '../yaml/check-shape.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import { problemAt } from '../yaml/source.ts'
import { nodeAt } from '../yaml/yaml-node.ts'

/** A cluster kind other than etcd. Its definition file names the actions that report member health. */
export type CustomKind = Readonly<{ file: string } & Omit<z.output<typeof ownKindSchema>, 'kind'>>

export const ownKindSchema = z.strictObject({
  kind: z.literal(1).describe('The version of this format: 1.'),
  name: z
    .string()
    .regex(/^[a-z][a-z0-9-]*$/, {
      error: 'The name can contain only lowercase letters, digits and dashes, as in rabbitmq.',
    })
    .describe('The name to use as `kind` in the inventory.'),
  title: z.string().min(1).describe('The display name of the system, such as RabbitMQ.'),
  rule: z
    .union([
      z.enum(['majority', 'primary']),
      z.strictObject({
        atLeast: z.int().min(1).max(1000).describe('The minimum number of members that must stay healthy.'),
      }),
    ])
    .describe(
      'Which members must remain when one is taken out of service. majority: more than half of the members. primary: the leader, so only replicas can be taken out. { atLeast: 2 }: at least that many members.',
    )
    .default('majority'),
  member: z
    .string()
    .describe(
      'A read action that reports the health of the member on `host`. Outputs: healthy (boolean) and why (string), plus leader (boolean) and version (string) where applicable. down (boolean) is true only if the member is definitely not running. Such a member can be stopped without calling `spare`.',
    ),
  spare: z
    .string()
    .describe(
      'A read action that asks the managed system whether it can currently tolerate losing the member on `host`. Outputs: spare (boolean) and why (string).',
    ),
})

const outputs = {
  member: { healthy: 'boolean', why: 'string' },
  spare: { spare: 'boolean', why: 'string' },
} as const

/** Parses a custom kind file and checks the actions it refers to. Reports all problems at once and never throws. */
export function readCustomKind(file: string, text: string, catalogue: Catalogue): Checked<CustomKind> {
  const shaped = readShaped(file, text, ownKindSchema, 'a kind')
  if (!shaped.ok) return shaped
  const { source, root } = shaped
  const needed =
    shaped.value.rule === 'primary'
      ? { ...outputs, member: { ...outputs.member, leader: 'boolean' } }
      : outputs
  const problems = (['member', 'spare'] as const).flatMap((key): readonly Problem[] => {
    const name = shaped.value[key]
    const action = catalogue.get(name)
    const message = action === undefined ? `Unknown action "${name}".` : whyUnfit(action, needed[key])
    if (message === undefined) return []
    const hint = action === undefined ? suggest(name, catalogue.keys()) : undefined
    return [problemAt(source, nodeAt(root, [key]).range, { code: 'WRONG_VALUE', message, hint })]
  })
  const { kind: _version, ...kind } = shaped.value
  return problems.length > 0 ? { ok: false, problems } : { ok: true, value: { file, ...kind } }
}

export const requiredInputs = ({ input }: ActionSpec): readonly string[] => requiredKeys(input)

function whyUnfit(
  { name, effect, input, output }: ActionSpec,
  needed: Readonly<Record<string, string>>,
): string | undefined {
  if (effect !== 'read') return `${name} has the effect "${effect}", but a read-only action is required here.`
  if (
    !('host' in recordOf(input['properties'])) ||
    requiredKeys(input).some((key) => key !== 'host' && key !== 'cluster')
  )
    return `${name} must have a "host" input, and cannot require any other input except "cluster".`
  const fields = recordOf(output['properties'])
  const missing = Object.entries(needed).find(([key, type]) => recordOf(fields[key])['type'] !== type)
  return missing && `${name} must have an output "${missing[0]}" of type ${missing[1]}.`
}
