import { isAmong, isSamePerson } from './person.ts'

/** The users who can make a given decision on a waiting run. */
export interface Deciders {
  /** A user must be in every one of these lists. */
  readonly among: readonly (readonly string[])[]
  /** The roles that each list was built from. Set if the policy has groups. */
  readonly roles?: readonly (readonly string[])[]
  /** The requester and previous approvers, if a different approver is required. */
  readonly except: readonly string[]
}

/** Checks whether a user can decide. Without `deciders`, anyone can. If `vouched` is set, only those roles count. */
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
