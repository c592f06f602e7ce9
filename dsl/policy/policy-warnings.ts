import type { Policy } from './policy.ts'

/** Describes how a valid policy can leave a run waiting with nobody to decide. One sentence with its remedy each. */
export function policyWarnings(policy: Policy | undefined): readonly string[] {
  if (policy === undefined) return []
  const { signers = {}, unsigned, requesterApproves, chat, allow, emergency } = policy
  const hasPersonalKey = Object.values(signers).some(({ people }) => people !== undefined)
  const odd = Object.values(policy.roles)
    .flat()
    .filter((name) => /[,;“”„‘]/.test(name))
  return [
    ...odd.map(
      (name) =>
        `WARNING: the policy names one person ${JSON.stringify(name)}. Write several people as [ada, grace].`,
    ),
    ...((chat ?? allow) !== undefined && unsigned === 'refuse' && !hasPersonalKey
      ? [
          'WARNING: by this policy only the chat bot can decide. While it is down, nobody can retry or approve. Set `unsigned: accept`, or add personal keys with `people` (`quorate key`).',
        ]
      : []),
    ...(requesterApproves === false && emergency === undefined
      ? [
          'WARNING: by this policy a person who is alone on call cannot approve a recovery that they started. If that can happen, name a role under `emergency`, or set `requesterApproves: true`.',
        ]
      : []),
  ]
}
