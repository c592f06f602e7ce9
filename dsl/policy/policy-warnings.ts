import { present } from '../util/text.ts'
import type { Policy } from './policy.ts'

/** Warns about valid settings that can leave a run waiting with no one able to decide. Each warning includes a fix. */
export function policyWarnings(policy: Policy | undefined): readonly string[] {
  if (policy === undefined) return []
  const {
    signers = {},
    unsigned,
    requesterApproves,
    chat,
    allow,
    emergency,
    windows = [],
    freezes = [],
  } = policy
  const hasPersonalKey = Object.values(signers).some(({ people }) => people !== undefined)
  const odd = Object.values(policy.roles)
    .flat()
    .filter((name) => /[,;“”„‘]/.test(name))
  return present([
    ...odd.map(
      (name) =>
        `WARNING: the policy treats ${JSON.stringify(name)} as a single user. List multiple users as [ada, grace].`,
    ),
    (chat ?? allow) !== undefined &&
      unsigned === 'refuse' &&
      !hasPersonalKey &&
      'WARNING: under this policy, only the chat bot can submit decisions. If it is down, no one can retry or approve. Set `unsigned: accept`, or add personal keys with `people` (`quorate key`).',
    requesterApproves === false &&
      emergency === undefined &&
      'WARNING: under this policy, an operator who is on call alone cannot approve a recovery that they started. If that can happen, specify a role under `emergency`, or set `requesterApproves: true`.',
    windows.length + freezes.length > 0 &&
      emergency === undefined &&
      'WARNING: under this policy, no one can override a window or a freeze without editing the policy. To allow that, specify a role under `emergency`.',
  ])
}
