import { canonicalName, isAmong, isSamePerson, type Person } from './person.ts'
import type { Policy } from './policy.ts'

type People = Pick<Policy, 'roles' | 'signers' | 'aliases'>

const nameOf = ({ aliases }: People, by: string): string => canonicalName(by, aliases)

/** True if the policy names a user in a role, a key or an alias. */
export const isListed = (policy: People, by: string): boolean =>
  isAmong(nameOf(policy, by), [
    ...Object.values(policy.roles).flat(),
    ...Object.values(policy.signers ?? {}).flatMap(({ people = [] }) => people),
    ...Object.keys(policy.aliases ?? {}),
  ])

/**
 * Returns why an approver may be one of the `others`. Two names prove two people only if one signer vouches for both,
 * or the policy lists both. A policy without signers takes all names on trust.
 */
export function whyNotAnother(
  policy: People,
  approver: Person,
  others: readonly Person[],
): string | undefined {
  for (const other of others) {
    const [one, two] = [nameOf(policy, approver.by), nameOf(policy, other.by)]
    if (isSamePerson(one, two))
      return `${one} has requested or approved this, so another user must approve it.`
    if (policy.signers === undefined || (approver.signer !== undefined && approver.signer === other.signer))
      continue
    const unlisted = [one, two].filter((name) => !isListed(policy, name))
    if (unlisted.length > 0)
      return `${one} and ${two} may be the same person: no signer vouches for both, and the policy does not list ${unlisted.join(' or ')}. List another name of a user under "aliases", and a different person under "roles", then approve again.`
  }
  return undefined
}
