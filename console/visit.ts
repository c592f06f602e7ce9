import { readAdmittedRequest } from '../audit/record/admitted-request.ts'
import type { Archive } from '../audit/record/archive.ts'
import type { Query } from '../audit/site/request.ts'
import type { SiteOptions } from '../audit/site/site.ts'
import { type TemporalConnection, withIdentity } from '../client/connection.ts'
import { Rejected } from '../client/errors.ts'
import type { Inventory } from '../dsl/inventory/inventory.ts'
import { type ChatTarget, whyNotInChat } from '../dsl/policy/chat-policy.ts'
import { canonicalName } from '../dsl/policy/person.ts'
import { governs, type Policy } from '../dsl/policy/policy.ts'
import type { Ability } from '../dsl/policy/rules.ts'
import { policyFor } from '../dsl/policy/vouched.ts'
import type { ListedProgram } from '../dsl/program/listing.ts'
import type { Entrance, Session } from './login.ts'
import { findUnavailableStep } from '../dsl/inventory/availability.ts'
import { accessOf } from '../dsl/inventory/sections.ts'
import type { Catalogue } from '../dsl/program/action-spec.ts'

/** The console's dependencies. The console rereads the files on every request. */
export interface ConsoleParts extends Entrance, Pick<SiteOptions, 'ui' | 'verify' | 'log'> {
  readonly connection: TemporalConnection
  readonly store: Archive
  readonly files: {
    /** The runbooks without errors, by name. */
    programs(): Promise<ReadonlyMap<string, ListedProgram>>
    actions(): Promise<Catalogue>
    inventory(): Promise<Inventory>
    policy(): Promise<Policy | undefined>
  }
}

/** One request from a user. The console only hides forbidden operations; the workers enforce the permissions. */
export type Visit = Awaited<ReturnType<typeof beginVisit>>

export class Forbidden extends Rejected {}

export async function beginVisit(parts: ConsoleParts, person: Session, fields: Query) {
  const [policy, inventory] = await Promise.all([parts.files.policy(), parts.files.inventory()])
  const { key, roles } = parts.login.credentials(person, policy)
  if (roles && (!governs(policy) || roles.length === 0))
    throw new Forbidden(
      `${person.name} is not in any group that has a role in the policy. New groups take effect at the next login.`,
    )
  const by = canonicalName(person.name, policy?.aliases)
  const own = governs(policy) ? policyFor(policy, { by, signer: key?.signer, roles }) : undefined
  if (roles && own === policy)
    throw new Forbidden('The policy no longer allows this console to vouch for roles.')
  const whyUnavailable = await readAvailability(parts.files, inventory)
  const whyNot = (ability: Ability, target: ChatTarget) =>
    (own && whyNotInChat(own, by, ability, target, inventory)) ??
    (ability === 'plan' ? whyUnavailable?.(target) : undefined)
  const connection: TemporalConnection = {
    ...withIdentity(parts.connection, `console:${by}`),
    keys: () => ({ ...parts.connection.keys?.(), key }),
    readRequest: (run) => readAdmittedRequest(parts.store, run),
  }
  return {
    ...parts,
    connection,
    by,
    /** The user's roles. Set only if the console includes roles in the signatures that it creates for the user. */
    roles,
    isSigned: key !== undefined,
    emergencyRoles: policy?.emergency ?? [],
    inventory,
    /** The fields of a POST, otherwise the query parameters. */
    fields,
    may: (ability: Ability, target: ChatTarget) => whyNot(ability, target) === undefined,
    /** Throws `Forbidden` if the user lacks the permission. */
    require(ability: Ability, target: ChatTarget): void {
      const why = whyNot(ability, target)
      if (why !== undefined) throw new Forbidden(why)
    },
  }
}

/** Returns undefined if every runbook is available for every cluster. */
export async function readAvailability(files: ConsoleParts['files'], { clusters }: Inventory) {
  const limited = Object.values(clusters).filter((cluster) => accessOf(cluster).lacks)
  if (limited.length === 0) return undefined
  const [programs, catalogue] = await Promise.all([files.programs(), files.actions()])
  return ({ runbook = '', clusters: names = Object.keys(clusters) }: ChatTarget) => {
    const program = programs.get(runbook)
    if (program?.cluster === undefined) return undefined
    const whyNotOn = (name = '') =>
      findUnavailableStep(
        program,
        catalogue,
        limited.find((one) => one.name === name),
      )?.why
    return names.every(whyNotOn) ? whyNotOn(names[0]) : undefined
  }
}
