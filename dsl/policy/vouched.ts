import { mapValues, own } from '../util/json.ts'
import { isAmong, type Person } from './person.ts'
import type { Policy } from './policy.ts'

/** A user and the roles that their signer vouches for. */
export interface VouchedPerson extends Person {
  readonly roles?: readonly string[] | undefined
}

/**
 * Returns the policy to use when checking one user. If the signer has `roles`, the user only gets the roles that the
 * signer vouched for and is still allowed to vouch for. The user's name grants no roles; otherwise the signer could
 * exceed its limit by signing with someone else's name.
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

/** Returns the roles granted by identity provider groups, limited to those that the signer can vouch for. */
export const rolesOfGroups = (
  { signers = {}, groups = {} }: Policy,
  signer: string,
  theirs: readonly string[],
): readonly string[] =>
  (own(signers, signer)?.roles ?? []).filter((role) =>
    own(groups, role)?.some((group) => theirs.includes(group)),
  )

/** Adds placeholder users to each role that has groups. Group sizes are unknown, so it adds enough for any approval. */
export const withGroupsFilled = (policy: Policy): Policy => ({
  ...policy,
  roles: mapValues(policy.roles, (people, role) => [
    ...people,
    ...(own(policy.groups ?? {}, role)
      ? Array.from({ length: 21 }, (_, number) => `member ${number} of a group`)
      : []),
  ]),
})
