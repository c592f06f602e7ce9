import { mapValues, own } from '../util/json.ts'
import { isAmong, type Person } from './person.ts'
import type { Policy } from './policy.ts'

/** A person, with the roles that their signer vouches for. */
export interface VouchedPerson extends Person {
  readonly roles?: readonly string[] | undefined
}

/**
 * Returns the policy for the checks of one person. Through a signer with `roles`, a person has only those that it has vouched
 * for and still may. Their name gives none, or that signer could pass its limit by naming somebody.
 */
export function policyFor<Some extends Pick<Policy, 'roles' | 'signers'>>(
  policy: Some,
  { by, signer = '', roles = [] }: VouchedPerson,
): Some {
  const limit = own(policy.signers ?? {}, signer)?.roles
  if (limit === undefined) return policy
  return {
    ...policy,
    roles: mapValues(policy.roles, (people, role) => [
      ...people.filter((name) => !isAmong(by, [name])),
      ...(limit.includes(role) && roles.includes(role) ? [by] : []),
    ]),
  }
}

/** The roles that the groups of an identity provider give, as far as a signer may vouch for them. */
export const rolesOfGroups = (
  { signers = {}, groups = {} }: Policy,
  signer: string,
  theirs: readonly string[],
): readonly string[] =>
  (own(signers, signer)?.roles ?? []).filter((role) =>
    own(groups, role)?.some((group) => theirs.includes(group)),
  )

/** Nobody knows how many people a group has, so a role with one counts as large enough for every approval. */
export const withGroupsFilled = (policy: Policy): Policy => ({
  ...policy,
  roles: mapValues(policy.roles, (people, role) => [
    ...people,
    ...(own(policy.groups ?? {}, role)
      ? Array.from({ length: 21 }, (_, number) => `member ${number} of a group`)
      : []),
  ]),
})
