import { InputError } from '../../activities/common/failure.ts'
import { Rejected } from '../../client/errors.ts'
import { acceptsStrangers } from '../../client/open-server.ts'
import { identifiesCallers, trustsEveryoneText } from '../../dsl/policy/owner.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Audience } from '../../dsl/policy/signed.ts'
import type { WorkerLog } from '../monitoring/log.ts'
import type { OpenRecord } from '../record/open-record.ts'
import type { Configuration, WorkerVariables } from '../settings/configuration.ts'
import { ownersInForce } from './authority.ts'
import { openOwners, type Owners } from './owners.ts'

interface Starting {
  readonly audience: Audience
  readonly record: OpenRecord
  readonly policy: Policy | undefined
  readonly log: WorkerLog
}

/**
 * Decides whether a starting worker needs owners, and logs whom it acts for. It has them under any policy, because the
 * policy's rules can be removed while it runs. Throws `InputError` and `StoreError`.
 */
export async function chooseOwners(
  { trust, breakGlass }: Configuration,
  variables: WorkerVariables,
  { audience, record, policy, log }: Starting,
): Promise<Owners | undefined> {
  if (trust === 'everyone' && !identifiesCallers(policy)) log('warn', `WARNING: ${trustsEveryoneText}`)
  if (trust === 'everyone' || (trust === undefined && !(await acceptsStrangers(variables)))) return undefined
  const options = {
    variables,
    audience,
    trust,
    archive: record.archive,
    breakGlass: breakGlass !== undefined,
  }
  const owners = await openOwners(options).catch((error: Error) => {
    throw error instanceof Rejected ? new InputError(error.message) : error
  })
  if (ownersInForce({ owners }, policy))
    log('info', `Unsigned starts and decisions wait for this worker's owner, whose key is ${owners.file}.`)
  return owners
}
