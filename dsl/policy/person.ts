/** True if two names belong to the same person. Only the part before the `@` counts: `ada`, `ada@laptop`. */
export function isSamePerson(one: string, other: string): boolean {
  return personOf(one) === personOf(other)
}

/** True if a list of names contains a person. `ada` means ada on every machine, `ada@laptop` only on this one. */
export function isAmong(person: string, names: readonly string[]): boolean {
  const whole = person.toLowerCase()
  return names.some((name) => name.toLowerCase() === whole || name.toLowerCase() === personOf(person))
}

/** The name without its machine and in lower case: `ada` for `Ada@laptop`. */
export const personOf = (name: string): string => name.toLowerCase().replace(/@.*$/, '').trim()

/** True for what stands in for a missing name: `someone`, `…`, or the identity of a client, such as `4711@laptop`. */
export const isUnnamed = (name: string): boolean =>
  /^(\P{L}*|someone|webui|temporal-.*|frontend-service)$/u.test(personOf(name))

/** The name that a person has in the roles. `aliases` lists their other names, such as a login. */
export function canonicalName(
  name: string,
  aliases: Readonly<Record<string, readonly string[]>> = {},
): string {
  return Object.entries(aliases).find(([, others]) => isAmong(name, others))?.[0] ?? name
}

/** A name, and the signer who vouches for it. */
export interface Person {
  readonly by: string
  readonly signer?: string | undefined
}

export type Assurance = 'verified' | 'claimed' | 'unknown'

export const assuranceOf = ({ by, signer }: Person): Assurance =>
  signer !== undefined ? 'verified' : isUnnamed(by) ? 'unknown' : 'claimed'

/** A name as all views and reports show it: `ada (verified)`, `ada (unverified)` or `an unknown person`. */
export function identityText(identity: Person): string {
  const { by } = identity
  const assurance = assuranceOf(identity)
  if (assurance !== 'unknown') return `${by} (${assurance === 'verified' ? 'verified' : 'unverified'})`
  return by.includes('@') ? `an unknown person (client ${by})` : 'an unknown person'
}
