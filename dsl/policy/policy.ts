import { z } from 'zod'
import {
  chatGrantSchema,
  freezeRuleSchema,
  type Grant,
  grantSchema,
  oneOrMore,
  requirementSchema,
  roleName,
  windowRuleSchema,
} from './rules.ts'
import { type DecisionName, decisionNames } from './decision-names.ts'
import { readShaped } from '../yaml/check-shape.ts'
import { timeMistakes } from './rule-times.ts'
import { isAmong, personOf } from './person.ts'
import { suggest } from '../util/near.ts'
import type { Checked } from '../yaml/problem.ts'
import { type Mistake, problemAt, sortProblems } from '../yaml/source.ts'
import { childOf, entriesOf, itemsOf, nodeAt } from '../yaml/yaml-node.ts'
import { literalWarnings } from '../yaml/rewritten-values.ts'
import { type DeepReadonly, defined } from '../util/json.ts'

/**
 * Defines who can start runs and make decisions. Separate from runbooks so that teams of any size can share a runbook.
 * `policySchema` describes the keys. If there are `signers`, there is at least one, and `unsigned` and
 * `requesterApproves` are always set.
 */
export interface Policy extends DeepReadonly<Omit<z.output<typeof policySchema>, 'decisions' | 'emergency'>> {
  /** The roles that can make each decision. Anyone can make a decision that is not listed. */
  readonly decisions: Readonly<Partial<Record<DecisionName, readonly string[]>>>
  /** The roles that can approve alone in an emergency. */
  readonly emergency?: readonly string[]
}

/** A policy that controls who can start runs. */
export type GoverningPolicy = Policy & { readonly allow: readonly Grant[] }

export const governs = (policy: Policy | undefined): policy is GoverningPolicy => policy?.allow !== undefined

export type Signer = DeepReadonly<z.output<typeof signer>>

const person = z.string().regex(/^\S(.{0,198}\S)?$/, {
  error: 'Expected a user name of at most 200 characters, such as ada or ada@laptop.',
})

export const oneOrMoreRoles = oneOrMore(roleName)

const decisionRoles = oneOrMoreRoles.describe('The role or roles that can make this decision.').optional()

const signerName = z.string().regex(/^[A-Za-z0-9._-]+$/, {
  error: 'A signer name can only contain letters, digits, ".", "_" and "-".',
})

const signer = z.strictObject({
  key: z
    .string()
    .regex(/^ed25519:[A-Za-z0-9+/]{43}=$/, {
      error: 'A key must be "ed25519:" followed by 32 bytes in base64, as printed by `quorate key`.',
    })
    .describe('The public key, as printed by `quorate key`.'),
  people: z
    .array(person)
    .min(1)
    .describe(
      'The users that this signer can sign for. For a personal key, list its owner. Default: all users. A gateway requires this default.',
    )
    .optional(),
  roles: z
    .array(roleName)
    .min(1)
    .describe(
      'The roles that this signer can vouch for, as the console does after a login. A user who signs through this signer has no other roles.',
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
          'User names. `ada` matches on every machine, `ada@laptop` only on that machine. Can be empty if the role has groups.',
        ),
    )
    .describe(
      'The users in each role. Steps refer to roles with `by`. Required unless the policy has `windows` or `freezes`.',
    )
    .default({}),
  groups: z
    .record(roleName, z.array(z.string().min(1).max(300)).min(1).max(100))
    .describe('The identity provider groups that grant each role in the console.')
    .optional(),
  decisions: z
    .strictObject(Object.fromEntries(decisionNames.map((name) => [name, decisionRoles])))
    .describe(
      'The roles that can make each decision. Anyone can make a decision that is not listed. The exception is `answer`, which defaults to the roles for `approve`.',
    )
    .default({}),
  signers: z.record(signerName, signer).describe('The trusted signers, by name.').optional(),
  unsigned: z
    .enum(['refuse', 'accept'])
    .describe(
      'How to treat unsigned decisions. If `allow` is set, this also applies to unsigned start requests. Default: `refuse` if there are signers. Otherwise they wait for the worker’s owner.',
    )
    .optional(),
  requesterApproves: z
    .boolean()
    .describe(
      'Whether users can approve runs that they started. Default: false if there are signers, otherwise true.',
    )
    .optional(),
  allow: z
    .array(grantSchema)
    .max(1000)
    .describe(
      'Permissions for all channels. If omitted, the worker’s owner and the signers can start any run.',
    )
    .optional(),
  require: z
    .array(requirementSchema)
    .max(1000)
    .describe('Approvals that runs require, even if their runbooks do not request them.')
    .optional(),
  windows: z
    .array(windowRuleSchema)
    .max(100)
    .describe(
      'Maintenance windows. A cluster that any of these rules match can only be disrupted while one of them is open.',
    )
    .optional(),
  freezes: z
    .array(freezeRuleSchema)
    .max(100)
    .describe('Change freezes: periods without disruptive runs, even if a window is open.')
    .optional(),
  emergency: oneOrMoreRoles
    .describe(
      'The role that can approve alone, using a personal key and giving a reason. Everyone is notified.',
    )
    .optional(),
  aliases: z
    .record(person, z.array(person).min(1))
    .describe('Alternative names for each user, such as a login name: `ada: [alovelace]`.')
    .optional(),
  requireAsk: z
    .boolean()
    .describe('Whether an answer must include the number of its question. Default: false.')
    .optional(),
  chat: z
    .record(roleName, chatGrantSchema)
    .describe('Chat permissions by role, for a policy without `allow`.')
    .optional(),
})

/** Parses a policy. Reports all problems at once. */
export function readPolicy(file: string, text: string): Checked<Policy> {
  const shaped = readShaped(file, text, policySchema, 'a policy')
  if (!shaped.ok) return { ok: false, problems: sortProblems(shaped.problems) }
  const { source, root } = shaped
  if (['roles', 'windows', 'freezes'].every((key) => childOf(root, key) === undefined)) {
    const message = 'A policy requires "roles", "windows" or "freezes".'
    return { ok: false, problems: [problemAt(source, root.range, { code: 'MISSING', message })] }
  }
  const policy = policyFrom(shaped.value)
  const problems = [
    ...unknownRoles(policy),
    ...unsignable(policy),
    ...conflicts(policy),
    ...timeMistakes(policy),
  ].map(({ path, ...details }) =>
    problemAt(source, nodeAt(root, path).range, { code: 'WRONG_VALUE', ...details }),
  )
  if (problems.length > 0) return { ok: false, problems: sortProblems(problems) }
  const people = entriesOf(childOf(root, 'roles')).flatMap(({ value }) => itemsOf(value))
  const warnings = literalWarnings(
    source,
    people,
    /^[^"'].*[\s,;]|[,;]/,
    'It is treated as a single user name. List multiple users as [ada, grace], or quote a name that contains spaces.',
  )
  return { ok: true, value: policy, ...(warnings.length > 0 && { warnings }) }
}

/** Fills in the defaults. */
function policyFrom(given: z.output<typeof policySchema>): Policy {
  const { roles, groups, signers, chat, allow, require, windows, freezes, emergency, aliases, requireAsk } =
    given
  const { unsigned = signers && 'refuse', requesterApproves = signers && false } = given
  return {
    roles,
    decisions: Object.fromEntries(
      decisionNames.flatMap((name) => {
        const needed = given.decisions[name]
        return needed === undefined ? [] : [[name, [needed].flat()]]
      }),
    ),
    ...defined({ signers, unsigned, requesterApproves, groups, allow, require, windows, freezes }),
    ...(emergency !== undefined && { emergency: [emergency].flat() }),
    ...defined({ aliases, requireAsk: requireAsk || undefined, chat }),
  }
}

function unknownRoles(policy: Policy): readonly Mistake[] {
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
    .map(({ role, path }) => ({
      path,
      message: `The policy does not define the role "${role}".`,
      hint: suggest(role, Object.keys(roles)) ?? 'No roles are defined.',
    }))
}

/**
 * Reports a policy that rejects unsigned decisions but has no signers. Under such a policy, runs would wait forever.
 */
function unsignable({ signers, unsigned }: Policy): readonly Mistake[] {
  if (signers === undefined ? unsigned !== 'refuse' : Object.keys(signers).length > 0) return []
  const hint =
    'Add a key under "signers" (`quorate key` prints one), or remove both "signers" and "unsigned".'
  const path = [signers === undefined ? 'unsigned' : 'signers']
  return [{ path, message: 'The policy rejects unsigned decisions but has no signers.', hint }]
}

/** Finds settings that contradict each other or give one user two identities. */
function conflicts({ allow, chat, signers = {}, aliases = {}, emergency, roles, groups = {} }: Policy) {
  const found = (is: boolean, path: readonly string[], message: string) => (is ? [{ path, message }] : [])
  const keys = Object.entries(signers)
  const people = new Set([...Object.values(roles).flat(), ...Object.keys(aliases)].map(personOf))
  return [
    ...Object.entries(roles).flatMap(([role, { length }]) =>
      found(
        length === 0 && !Object.hasOwn(groups, role),
        ['roles', role],
        `roles.${role} must list at least one user or have an entry under "groups".`,
      ),
    ),
    ...found(
      !allow && Object.keys(groups).length > 0,
      ['groups'],
      'Groups require rules under "allow". Otherwise anyone who logs in could start any run.',
    ),
    ...found(!!allow && !!chat, ['chat'], '"allow" also applies to chat. Move these rules there.'),
    ...found(
      !!emergency && keys.length === 0,
      ['emergency'],
      'Emergency access requires personal keys under "signers".',
    ),
    ...keys.flatMap(([name, { key }], at) =>
      found(
        !!allow && keys.findIndex(([, other]) => other.key === key) < at,
        ['signers', name],
        'Another signer has the same key. Each user must have their own key.',
      ),
    ),
    ...Object.entries(aliases).flatMap(([name, others]) =>
      others.flatMap((alias) =>
        found(
          (personOf(alias) !== personOf(name) && people.has(personOf(alias))) ||
            Object.entries(aliases).some(([one, theirs]) => one !== name && isAmong(alias, theirs)),
          ['aliases', name],
          `"${alias}" is also the name of another user. Use only one name per user under "roles".`,
        ),
      ),
    ),
  ]
}
