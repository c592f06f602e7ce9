import { z } from 'zod'
import {
  type ChatGrant,
  chatGrantSchema,
  type Grant,
  grantSchema,
  oneOrMore,
  type Requirement,
  requirementSchema,
  roleName,
  type RuleScope,
} from './rules.ts'
import { type DecisionName, decisionNames } from './decision-names.ts'
import { checkShape } from '../yaml/check-shape.ts'
import { isAmong, personOf } from './person.ts'
import { suggest } from '../util/near.ts'
import type { Checked, Problem } from '../yaml/problem.ts'
import { readYaml } from '../yaml/read-yaml.ts'
import { problemAt, sortProblems, type Source } from '../yaml/source.ts'
import { nodeAt, type YamlNode, childOf, entriesOf, itemsOf } from '../yaml/yaml-node.ts'
import { literalWarnings } from '../yaml/rewritten-values.ts'

/** Defines who may start runs and decide. It is separate from runbooks, so that teams of any size can use the same runbook. */
export interface Policy {
  /** People by role. */
  readonly roles: Readonly<Record<string, readonly string[]>>
  /** The groups of an identity provider by role. They count through a signer with `roles`. */
  readonly groups?: Readonly<Record<string, readonly string[]>>
  /** Roles by decision. Everybody may make the decisions that are missing here. */
  readonly decisions: Readonly<Partial<Record<DecisionName, readonly string[]>>>
  /** The signers whose signatures are valid, by name. Never empty. */
  readonly signers?: Readonly<Record<string, Signer>>
  /** How to treat unsigned decisions. Always set if there are signers. Default: `accept`. */
  readonly unsigned?: 'refuse' | 'accept'
  /** True if people may approve runs that they started. Always set if there are signers. Default: true. */
  readonly requesterApproves?: boolean
  /** Permissions on every channel. With them, workers execute only the runs that they have admitted. */
  readonly allow?: readonly Grant[]
  readonly require?: readonly (RuleScope & Requirement)[]
  /** The roles that may approve alone in an emergency. */
  readonly emergency?: readonly string[]
  /** The other names of people, by their name in the roles. */
  readonly aliases?: Readonly<Record<string, readonly string[]>>
  /** True if an answer has to name its question. */
  readonly requireAsk?: true
  /** Permissions in chat rooms by role, for policies without `allow`. */
  readonly chat?: Readonly<Record<string, ChatGrant>>
}

/** A policy that governs starts. */
export type GoverningPolicy = Policy & Required<Pick<Policy, 'allow'>>

export const governs = (policy: Policy | undefined): policy is GoverningPolicy => policy?.allow !== undefined

export interface Signer {
  /** `ed25519:` and the 32 bytes of the public key in base64. */
  readonly key: string
  /** The people for whom the signer may sign. Default: everybody. */
  readonly people?: readonly string[] | undefined
  /** The roles that the signer may vouch for. Its people have no others. */
  readonly roles?: readonly string[] | undefined
}

const person = z.string().regex(/^\S(.{0,198}\S)?$/, {
  error: 'Write a person as a name of at most 200 characters: ada, or ada@laptop.',
})

export const oneOrMoreRoles = oneOrMore(roleName)

const decisionRoles = oneOrMoreRoles.describe('The role that may decide, or several roles.').optional()

const signerName = z.string().regex(/^[A-Za-z0-9._-]+$/, {
  error: 'The name of a signer can have only letters, digits, ".", "_" and "-".',
})

const signer = z.strictObject({
  key: z
    .string()
    .regex(/^ed25519:[A-Za-z0-9+/]{43}=$/, {
      error: 'A key must be "ed25519:" followed by 32 bytes in base64, as `quorate key` prints it.',
    })
    .describe('The public key, as `quorate key` prints it.'),
  people: z
    .array(person)
    .min(1)
    .describe(
      'The people for whom the signer may sign: the owner of a personal key. Default: everybody, as a gateway needs.',
    )
    .optional(),
  roles: z
    .array(roleName)
    .min(1)
    .describe(
      'The roles that the signer may vouch for, as the console does after a login. Its people have no others.',
    )
    .optional(),
})

export const policySchema = z.strictObject({
  roles: z
    .record(
      roleName,
      z
        .array(person)
        .describe(
          'People: `ada` on every machine, `ada@laptop` only on this one. A role with groups needs none.',
        ),
    )
    .describe('The people by role. Steps refer to roles with `by`.'),
  groups: z
    .record(roleName, z.array(z.string().min(1).max(300)).min(1).max(100))
    .describe('The groups of the identity provider that give each role in the console.')
    .optional(),
  decisions: z
    .strictObject(Object.fromEntries(decisionNames.map((name) => [name, decisionRoles])))
    .describe(
      'The roles by decision. Everybody may make the decisions that are missing here, but `answer` defaults to the roles of `approve`.',
    )
    .default({}),
  signers: z
    .record(signerName, signer)
    .describe('The signers whose signatures are valid, by name.')
    .optional(),
  unsigned: z
    .enum(['refuse', 'accept'])
    .describe(
      'How to treat unsigned decisions, and with `allow` unsigned starts. Default: `refuse` if there are signers, else `accept`.',
    )
    .optional(),
  requesterApproves: z
    .boolean()
    .describe(
      'Whether people may approve runs that they started. Default: false if there are signers, else true.',
    )
    .optional(),
  allow: z
    .array(grantSchema)
    .max(1000)
    .describe(
      'Who may do what, on every channel. Without it, everybody who reaches Temporal may start any run.',
    )
    .optional(),
  require: z
    .array(requirementSchema)
    .max(1000)
    .describe('Approvals that runs need, whether or not their runbooks ask for them.')
    .optional(),
  emergency: oneOrMoreRoles
    .describe('The role that may approve alone, with a personal key and a reason. Everybody is notified.')
    .optional(),
  aliases: z
    .record(person, z.array(person).min(1))
    .describe('The other names of each person, such as a login: `ada: [alovelace]`.')
    .optional(),
  requireAsk: z
    .boolean()
    .describe('Whether an answer has to name the number of its question. Default: false.')
    .optional(),
  chat: z
    .record(roleName, chatGrantSchema)
    .describe('Permissions in chat rooms by role, for a policy without `allow`.')
    .optional(),
})

/** Parses a policy. Reports all problems at once. */
export function readPolicy(file: string, text: string): Checked<Policy> {
  const yaml = readYaml(file, text)
  if (!yaml.ok) return yaml
  const { source, root } = yaml.value
  const shaped = checkShape(source, root, policySchema, 'a policy')
  if (!shaped.ok) return { ok: false, problems: sortProblems(shaped.problems) }
  const policy = policyFrom(shaped.value)
  const problems = [
    ...unknownRoles(source, root, policy),
    ...unsignable(source, root, policy),
    ...conflicts(policy).map(({ path, message }) =>
      problemAt(source, nodeAt(root, path).range, { code: 'WRONG_VALUE', message }),
    ),
  ]
  if (problems.length > 0) return { ok: false, problems: sortProblems(problems) }
  const people = entriesOf(childOf(root, 'roles')).flatMap(({ value }) => itemsOf(value))
  const warnings = literalWarnings(
    source,
    people,
    /^[^"'].*[\s,;]|[,;]/,
    'It is the name of one person. Write several as [ada, grace], or put a name with spaces in quotes.',
  )
  return { ok: true, value: policy, ...(warnings.length > 0 && { warnings }) }
}

/** Fills in the defaults. */
function policyFrom(given: z.output<typeof policySchema>): Policy {
  const { roles, groups, signers, chat, allow, require, emergency, aliases, requireAsk } = given
  const { unsigned = signers && 'refuse', requesterApproves = signers && false } = given
  return {
    roles,
    decisions: Object.fromEntries(
      decisionNames.flatMap((name) => {
        const needed = given.decisions[name]
        return needed === undefined ? [] : [[name, [needed].flat()]]
      }),
    ),
    ...(signers !== undefined && { signers }),
    ...(unsigned !== undefined && { unsigned }),
    ...(requesterApproves !== undefined && { requesterApproves }),
    ...(groups && { groups }),
    ...(allow && { allow }),
    ...(require && { require }),
    ...(emergency !== undefined && { emergency: [emergency].flat() }),
    ...(aliases && { aliases }),
    ...(requireAsk === true && { requireAsk }),
    ...(chat && { chat }),
  }
}

function unknownRoles(source: Source, root: YamlNode, policy: Policy): readonly Problem[] {
  const { roles, decisions, chat = {}, emergency = [], groups = {}, signers = {} } = policy
  const named = [
    ...Object.entries(decisions).flatMap(([name, needed]) =>
      needed.map((role) => ({ role, path: ['decisions', name] })),
    ),
    ...Object.keys(chat).map((role) => ({ role, path: ['chat', role] })),
    ...Object.keys(groups).map((role) => ({ role, path: ['groups', role] })),
    ...Object.entries(signers).flatMap(([name, one]) =>
      (one.roles ?? []).map((role) => ({ role, path: ['signers', name, 'roles'] })),
    ),
    ...emergency.map((role) => ({ role, path: ['emergency'] })),
    ...(['allow', 'require'] as const).flatMap((key) =>
      (policy[key] ?? []).flatMap((rule, at) =>
        (rule.roles ?? []).map((role) => ({ role, path: [key, at, 'roles'] })),
      ),
    ),
  ]
  return named
    .filter(({ role }) => !Object.hasOwn(roles, role))
    .map(({ role, path }) => unknownRole(source, nodeAt(root, path), role, roles))
}

/** Reports a policy that refuses unsigned decisions but has no signers. A run could then wait forever. */
function unsignable(source: Source, root: YamlNode, { signers, unsigned }: Policy): readonly Problem[] {
  if (signers === undefined ? unsigned !== 'refuse' : Object.keys(signers).length > 0) return []
  const at = nodeAt(root, [signers === undefined ? 'unsigned' : 'signers'])
  return [
    problemAt(source, at.range, {
      code: 'WRONG_VALUE',
      message: 'The policy refuses unsigned decisions, but has no signers.',
      hint: 'Add a key under "signers" (`quorate key` prints one), or remove both keys.',
    }),
  ]
}

/** Finds keys that contradict each other, or that give one person two identities. */
function conflicts({ allow, chat, signers = {}, aliases = {}, emergency, roles, groups = {} }: Policy) {
  const found = (is: boolean, path: readonly string[], message: string) => (is ? [{ path, message }] : [])
  const keys = Object.entries(signers)
  const people = new Set([...Object.values(roles).flat(), ...Object.keys(aliases)].map(personOf))
  return [
    ...Object.entries(roles).flatMap(([role, { length }]) =>
      found(
        length === 0 && !Object.hasOwn(groups, role),
        ['roles', role],
        `roles.${role} needs people, or an entry under "groups".`,
      ),
    ),
    ...found(
      !allow && Object.keys(groups).length > 0,
      ['groups'],
      'Groups need rules under "allow", or everybody who logs in could start every run.',
    ),
    ...found(!!allow && !!chat, ['chat'], '"allow" applies to chat rooms too. Move these rules there.'),
    ...found(
      !!emergency && keys.length === 0,
      ['emergency'],
      'Emergency access needs personal keys under "signers".',
    ),
    ...keys.flatMap(([name, { key }], at) =>
      found(
        !!allow && keys.findIndex(([, other]) => other.key === key) < at,
        ['signers', name],
        'Another signer has the same key. Each person needs a key of their own.',
      ),
    ),
    ...Object.entries(aliases).flatMap(([name, others]) =>
      others.flatMap((alias) =>
        found(
          (personOf(alias) !== personOf(name) && people.has(personOf(alias))) ||
            Object.entries(aliases).some(([one, theirs]) => one !== name && isAmong(alias, theirs)),
          ['aliases', name],
          `"${alias}" is the name of another person too. Use only one name for each person in the roles.`,
        ),
      ),
    ),
  ]
}

function unknownRole(source: Source, at: YamlNode, role: string, roles: Policy['roles']): Problem {
  const known = Object.keys(roles)
  return problemAt(source, at.range, {
    code: 'WRONG_VALUE',
    message: `The policy has no role "${role}".`,
    hint: suggest(role, known) ?? 'It has no roles.',
  })
}
