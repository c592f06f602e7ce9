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
  /^(\P{L}*|someone|webui|temporal-.*)$/u.test(personOf(name))
