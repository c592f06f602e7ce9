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
  const relied = isAccountName(nameClaim, claims) ? [listed] : [given, listed]
  if (
    (isVerified === false || isVerified === 'false') &&
    typeof email === 'string' &&
    relied.flat().includes(email)
  )
    throw new Error(
      `the provider has not verified the address ${email}. Verify it there, or take the name and the groups from other claims`,
    )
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

/**
 * `email_verified` is about the address alone (OpenID Connect Core 1.0, section 5.1), and says nothing of an account
 * name that looks the same. Authentik sends `false` for everyone:
 * https://docs.goauthentik.io/add-secure-apps/providers/oauth2/verify-email-address/. Keycloak is the exception, because
 * its setting "Email as username" turns whatever address a user enters into the name. Its issuer is a realm.
 */
const isAccountName = (nameClaim: string, { iss }: Readonly<Record<string, unknown>>): boolean =>
  nameClaim === 'preferred_username' && !/\/realms\/[^/]+$/.test(String(iss))

/**
 * Returns the scopes to request, each to be tried if the provider rejects the one before (RFC 6749, section 4.1.2.1,
 * `invalid_scope`). Entra and Google reject a scope that they do not offer. Keycloak offers all scopes of the realm, but
 * accepts only those of the client: https://github.com/keycloak/keycloak/issues/8751.
 */
export function defaultScopes(
  { nameClaim, groupsClaim }: ClaimNames,
  offered: readonly string[] = ['groups'],
): readonly string[] {
  const needsEmail = [nameClaim, groupsClaim].includes('email')
  const emails = needsEmail ? [' email'] : offered.includes('email') ? [' email', ''] : ['']
  const groups = offered.includes('groups') ? [' groups', ''] : ['']
  return emails.flatMap((email) => groups.map((group) => `openid profile${email}${group}`))
}
