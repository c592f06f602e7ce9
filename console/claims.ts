import { isUnnamed } from '../dsl/policy/person.ts'
import { recordOf } from '../dsl/util/json.ts'
import type { Session } from './login.ts'

export type ClaimNames = Readonly<Record<'nameClaim' | 'groupsClaim', string>>

/** Reads a user from a provider's claims. Throws an error that says what was received. */
export function personIn(
  claims: Readonly<Record<string, unknown>>,
  { nameClaim, groupsClaim }: ClaimNames,
): Session {
  const { [nameClaim]: given, [groupsClaim]: listed, email, email_verified: isVerified } = claims
  // `4711@host` is how Temporal names a process, and the policy ignores the domain anyway.
  const name =
    typeof given === 'string' || typeof given === 'number' ? String(given).replace(/^(\d+)@.*/, '$1') : ''
  if (name.length > 200 || isUnnamed(name) || /^(alert|schedule) /.test(name))
    throw new Error(
      `the "${nameClaim}" claim has no usable name. Set QUORATE_OIDC_NAME_CLAIM to one of: ${Object.keys(claims).join(', ')}`,
    )
  // Source: OpenID Connect Core 1.0, section 5.1.
  if (
    (isVerified === false || isVerified === 'false') &&
    typeof email === 'string' &&
    [given, listed].includes(email)
  )
    throw new Error(`the provider has not verified the address ${email}`)
  // Source: https://learn.microsoft.com/entra/identity-platform/id-token-claims-reference#groups-overage-claim.
  if (
    listed === undefined &&
    (groupsClaim in recordOf(claims['_claim_names']) || claims['hasgroups'] === true)
  )
    throw new Error(
      `${name} is in too many groups for one token. Have the provider send only the groups that are assigned to this application`,
    )
  return {
    name,
    groups: [listed]
      .flat()
      .flatMap((group) => (typeof group === 'string' || typeof group === 'number' ? String(group) : [])),
  }
}

/** Keycloak, Entra and Google reject a scope that they do not offer. Source: RFC 6749, section 4.1.2.1, `invalid_scope`. */
export function defaultScopes(
  { nameClaim, groupsClaim }: ClaimNames,
  offered: readonly string[] = ['groups'],
): string {
  const wantsEmail = offered.includes('email') || [nameClaim, groupsClaim].includes('email')
  return `openid profile${wantsEmail ? ' email' : ''}${offered.includes('groups') ? ' groups' : ''}`
}
