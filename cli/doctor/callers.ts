import { freshPollers, type TemporalConnection } from '../../client/connection.ts'
import { listForeignSchedules } from '../../client/foreign-schedules.ts'
import { acceptsStrangers } from '../../client/open-server.ts'
import { findOwnerKey } from '../../client/owner-key.ts'
import { listSchedules } from '../../client/schedule.ts'
import {
  asOwner,
  identifiesCallers,
  ownerStep,
  type CallerTrust,
  trustsEveryoneText,
} from '../../dsl/policy/owner.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import { routineRunbooks } from '../../dsl/systems.ts'
import { hasOwner, trustsEveryone } from '../../dsl/util/worker-identity.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem } = findingsOf('policy')

const trustRemedy = 'Unset it, unless your network lets only trusted users reach Temporal.'

interface CallerSettings {
  readonly trust: CallerTrust | undefined
  readonly policy: Policy | undefined
}

export const checkTrust = ({ trust, policy }: CallerSettings): readonly DoctorFinding[] =>
  trust === 'everyone' && !identifiesCallers(policy) ? [warning(trustsEveryoneText, trustRemedy)] : []

const policyRemedy = 'To name who can, run `quorate policy init` (see docs/how-to/permissions.md).'

/** Reports whom the workers act for, unless the policy says so, and the schedules that this holds up. */
export async function checkCallers(
  { trust, policy }: CallerSettings,
  connection: TemporalConnection,
  environment: NodeJS.ProcessEnv,
): Promise<readonly DoctorFinding[]> {
  const workers = await freshPollers(connection)
  const trusting = workers.filter(trustsEveryone)
  if (trust === 'everyone' && !workers.some(hasOwner)) return []
  if (trusting.length > 0)
    return trusting.map((one) => warning(`Worker ${one}: ${trustsEveryoneText}`, trustRemedy))
  if (identifiesCallers(policy) && trust !== 'owner') return []
  if (trust === undefined && !workers.some(hasOwner) && !(await acceptsStrangers(environment)))
    return [
      warning('Anyone with write credentials for Temporal can run commands on the hosts.', policyRemedy),
    ]
  const unsigned = (await listSchedules(connection)).filter(
    ({ signer = '', byOwner }) =>
      !byOwner && !Object.hasOwn(policy?.signers ?? {}, canonicalName(signer, policy?.aliases)),
  )
  const waiting = [...unsigned, ...(await listForeignSchedules(connection))].filter(
    ({ runbook }) => !routineRunbooks.includes(runbook),
  )
  return [
    ok(
      `Workers act only for their owner${policy?.signers ? " and the policy's signers" : ''}. ${
        findOwnerKey(environment)
          ? 'This command has an owner key.'
          : `To be the owner, run commands ${asOwner}.`
      }`,
    ),
    ...waiting.map(({ name }) =>
      problem(
        `The schedule ${name} is not signed, so each of its runs waits for the owner.`,
        `Delete it and create it again with \`quorate schedule\`, ${asOwner}. ${ownerStep}`,
      ),
    ),
  ]
}
