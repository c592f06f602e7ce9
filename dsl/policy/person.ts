/** True if two names refer to the same user, such as `ada` and `ada@laptop`. Only the part before `@` is compared. */
export function isSamePerson(one: string, other: string): boolean {
  return personOf(one) === personOf(other)
}

/** True if a list of names includes a user. `ada` matches on every machine, `ada@laptop` only on that machine. */
export function isAmong(person: string, names: readonly string[]): boolean {
  const whole = person.toLowerCase()
  return names.some((name) => name.toLowerCase() === whole || name.toLowerCase() === personOf(person))
}

/** Strips the machine from a name and converts it to lowercase: `Ada@laptop` becomes `ada`. */
export const personOf = (name: string): string => name.toLowerCase().replace(/@.*$/, '').trim()

/** True if a name is only a placeholder: `someone`, `…`, or a client identity such as `4711@laptop`. */
export const isUnnamed = (name: string): boolean =>
  !/^\d+$/.test(name) && /^(\P{L}*|someone|webui|temporal-.*|frontend-service)$/u.test(personOf(name))

/** Resolves an alias, such as a login name, to the name used in the policy's roles. */
export function canonicalName(
  name: string,
  aliases: Readonly<Record<string, readonly string[]>> = {},
): string {
  return Object.entries(aliases).find(([, others]) => isAmong(name, others))?.[0] ?? name
}

/** A user name and the signer who vouches for it. */
export interface Person {
  readonly by: string
  readonly signer?: string | undefined
}

export type Assurance = 'verified' | 'claimed' | 'unknown'

export const assuranceOf = ({ by, signer }: Person): Assurance =>
  signer !== undefined ? 'verified' : isUnnamed(by) ? 'unknown' : 'claimed'

/** Formats a name for all views and reports: `ada (verified)`, `ada (unverified)` or `an unknown user`. */
export function identityText(identity: Person): string {
  const { by } = identity
  const assurance = assuranceOf(identity)
  if (assurance !== 'unknown') return `${by} (${assurance === 'verified' ? 'verified' : 'unverified'})`
  return by.includes('@') ? `an unknown user (client ${by})` : 'an unknown user'
}
