import { isAmong, isSamePerson } from './person.ts'

/** The people who may take one decision of a waiting run. */
export interface Deciders {
  /** A person has to be in each of these lists. */
  readonly among: readonly (readonly string[])[]
  /** The roles behind those lists, if the policy has groups. */
  readonly roles?: readonly (readonly string[])[]
  /** The requester, and those who have approved already, if another person is needed. */
  readonly except: readonly string[]
}

/** Without `deciders`, everybody may. A person with `vouched` roles has no others. */
export const mayDecide = (
  person: string,
  deciders: Deciders | undefined,
  vouched?: readonly string[],
): boolean =>
  deciders === undefined ||
  (deciders.among.every((people, at) =>
    vouched ? deciders.roles?.[at]?.some((role) => vouched.includes(role)) : isAmong(person, people),
  ) &&
    !deciders.except.some((other) => isSamePerson(person, other)))
