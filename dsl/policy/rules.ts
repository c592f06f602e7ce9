import { z } from 'zod'
import { harmKinds } from '../program/harm.ts'

export const abilities = ['look', 'plan', 'run', 'decide', 'override'] as const

export type Ability = (typeof abilities)[number]

/** The triggers that start runs automatically. */
export const standings = ['schedule', 'alert', 'continuous-backup'] as const

export type StandingStart = (typeof standings)[number]

/** The runs that a rule applies to. An omitted key does not restrict the rule. */
export type RuleScope = Pick<Grant, keyof typeof scope>

/** A rule under `allow`. */
export type Grant = Readonly<z.output<typeof grantSchema>>

/** An approval that the policy requires before a risky step. The requester cannot give it. */
export type Requirement = Readonly<
  Pick<z.output<typeof requirementSchema>, 'name' | 'harm' | 'roles' | 'people'>
>

/** A rule under `windows`. */
export type WindowRule = Readonly<z.output<typeof windowRuleSchema>>

/** A rule under `freezes`. */
export type FreezeRule = Readonly<z.output<typeof freezeRuleSchema>>

export const roleName = z.string().regex(/^[A-Za-z][A-Za-z0-9_-]*$/, {
  error: 'A role must start with a letter and contain only letters, digits, "_" and "-".',
})

export const oneOrMore = <Item extends z.ZodType<string>>(item: Item, error?: string) =>
  z.union([item, z.array(item).min(1).max(1000)], error)

const list = <Name extends string>(item: z.ZodType<Name>, error?: string) =>
  oneOrMore(item, error).transform((given): readonly Name[] => (Array.isArray(given) ? given : [given]))

const someOf = <Name extends string>(names: readonly [Name, ...Name[]]) =>
  list(z.enum(names), `Expected one of ${names.join(', ')}, or a list of them.`)

const pattern = (example: string) =>
  z.string().regex(/^[A-Za-z0-9._*-]+$/, {
    error: `Expected the name of ${example} or a pattern such as "staging-*".`,
  })

const selection = z.string().regex(/^!?[\w.*/=&-]+$/, {
  error:
    'Expected a name, a pattern such as "staging-*" or a label such as "env=prod". List multiple values in [ ].',
})

const scope = {
  name: z.string().min(1).max(100).describe('The rule name, shown in messages and the audit log.'),
  runbooks: list(pattern('a runbook')).describe('Names or patterns. Default: all runbooks.').optional(),
  clusters: list(selection)
    .describe('Names, patterns or labels. `!` excludes. Default: all clusters, and runs without one.')
    .optional(),
  hosts: list(selection)
    .describe('Names, groups, patterns or labels. `!` excludes. Default: all hosts.')
    .optional(),
}

export const grantSchema = z
  .strictObject({
    ...scope,
    roles: list(roleName).describe('The roles that are granted the permissions.').optional(),
    standing: someOf(standings)
      .describe('The automatic triggers that are granted the permissions.')
      .optional(),
    may: someOf(abilities).describe(
      'Permissions: `look` (view runs), `plan` and `run` (runbooks), `decide` (on runs), `override` (guards).',
    ),
  })
  .refine(({ roles, standing }) => roles !== undefined || standing !== undefined, {
    error: 'A rule must have "roles" or "standing".',
  })

export const requirementSchema = z.strictObject({
  ...scope,
  harm: z.enum(harmKinds).describe('The minimum level of harm that requires approval.'),
  roles: list(roleName)
    .describe('The roles that can give this approval. Default: all roles that can approve.')
    .optional(),
  people: z.int().min(1).max(20).describe('The number of approvers, excluding the requester.').default(1),
})

export const windowRuleSchema = z.strictObject({
  ...scope,
  open: z
    .union([z.string(), z.array(z.string()).min(1).max(20)])
    .transform((given): readonly string[] => [given].flat())
    .describe(
      'Up to 20 weekly times, such as `02:00-04:00`, `Sat,Sun 00:00-24:00` or `Mon-Fri 22:00-06:00`.',
    ),
  zone: z.string().describe('The time zone: `UTC`, or a name such as `Europe/Berlin`.'),
})

export const freezeRuleSchema = z.strictObject({
  ...scope,
  from: z
    .string()
    .describe('The first frozen day, such as `2027-12-20`, or a date and time. Default: immediately.')
    .optional(),
  until: z
    .string()
    .describe(
      'The last frozen day, or the time at which the freeze ends, such as `2028-01-03 08:00`. Default: until the rule is removed.',
    )
    .optional(),
  zone: z
    .string()
    .describe('The time zone of `from` and `until`. Required unless they end in Z or an offset.')
    .optional(),
  reason: z.string().min(1).max(300).describe('Shown to anyone whose run is refused or paused.').optional(),
})

export const chatGrantSchema = z.strictObject({
  clusters: list(pattern('a cluster')).describe('Cluster names, or patterns such as `prod-*`.'),
  may: z
    .array(z.enum(abilities).exclude(['override']))
    .min(1)
    .describe(
      'Permissions: `look` (view runs), `plan` and `run` (runbooks), `decide` (on runs). No permission implies another.',
    ),
})
