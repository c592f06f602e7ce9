import { z } from 'zod'
import { type ActionSpec, type Catalogue, requiredKeys } from '../program/action-spec.ts'
import { recordOf } from '../util/json.ts'
import { suggest } from '../util/near.ts'
import { readShaped } from '../yaml/check-shape.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import { problemAt } from '../yaml/source.ts'
import { nodeAt } from '../yaml/yaml-node.ts'
import type { Program } from '../program/program.ts'

/** A cluster kind that is defined in YAML. Its definition file names the actions that report member health. */
export type CustomKind = Readonly<{ file: string } & Omit<z.output<typeof ownKindSchema>, 'kind'>>

/** The values that stand for the affected member and its host in the inputs of a remedy. */
export const remedyVariable = /^\$\{\{ *(member|host) *\}\}$/

const mostFindings = 200

const ownFinding = z.strictObject({
  advice: z.string().max(1000).describe('What to do, in one or two sentences.').default(''),
  runbook: z
    .string()
    .regex(/^[a-z][a-z0-9-]*$/, { error: 'This must be the name of a runbook.' })
    .describe('The runbook that fixes it. It must have a `cluster` input. Default: an operator has to act.')
    .optional(),
  inputs: z
    .record(
      z
        .string()
        .regex(/^(?!cluster$)\w+$/, { error: 'This must be the name of an input other than "cluster".' }),
      z
        .union([z.string(), z.number(), z.boolean()])
        .refine((value) => !`${value}`.includes('${{') || remedyVariable.test(`${value}`), {
          error: 'An input must be a literal value, ${{ member }} or ${{ host }}.',
        }),
    )
    .describe('Inputs for that runbook: literal values, `${{ member }}` or `${{ host }}`.')
    .default({}),
})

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
      'A read action that asks the managed system whether it can currently tolerate losing the member on `host`. Outputs: spare (boolean) and why (string). Without it, only the health of the members and `rule` decide.',
    )
    .optional(),
  findings: z
    .record(
      z.string().regex(/^[a-z][a-z0-9-]{0,62}$/, {
        error: 'A code can contain only lowercase letters, digits and dashes, as in replica-stopped.',
      }),
      ownFinding,
    )
    .refine((all) => Object.keys(all).length <= mostFindings, {
      error: `A kind can have at most ${mostFindings} findings.`,
    })
    .describe(
      'Remedies by code. The `member` action reports a code in its `finding` output (string). Without one, an unhealthy member is member-down, member-unhealthy or member-unknown.',
    )
    .optional(),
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
    if (name === undefined) return []
    const action = catalogue.get(name)
    const message = action === undefined ? `Unknown action "${name}".` : whyUnfit(action, needed[key])
    if (message === undefined) return []
    const hint = action === undefined ? suggest(name, catalogue.keys()) : undefined
    return [problemAt(source, nodeAt(root, [key]).range, { code: 'WRONG_VALUE', message, hint })]
  })
  const { kind: _version, ...kind } = shaped.value
  return problems.length > 0 ? { ok: false, problems } : { ok: true, value: { file, ...kind } }
}

/** Finds the remedies in a kind's file that none of these runbooks would accept. */
export function remedyWarnings(
  file: string,
  text: string,
  runbooks: ReadonlyMap<string, Pick<Program, 'inputs'>>,
): readonly Problem[] {
  const shaped = readShaped(file, text, ownKindSchema, 'a kind')
  if (!shaped.ok) return []
  return Object.entries(shaped.value.findings ?? {}).flatMap(([code, { runbook, inputs }]) => {
    if (runbook === undefined) return []
    const { range } = nodeAt(shaped.root, ['findings', code, 'runbook'])
    const warning = (message: string, hint?: string) =>
      problemAt(shaped.source, range, { code: 'WRONG_VALUE', message, hint })
    const known = runbooks.get(runbook)?.inputs
    if (!known)
      return warning(
        `No valid runbook "${runbook}" was found here or in QUORATE_RUNBOOKS.`,
        suggest(runbook, runbooks.keys()),
      )
    return ['cluster', ...Object.keys(inputs)]
      .filter((name) => !Object.hasOwn(known, name))
      .map((name) => warning(`${runbook} has no input "${name}".`, suggest(name, Object.keys(known))))
  })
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
