import { asCode } from '../../../../dsl/util/text.ts'
import { quotedWord } from '../../../../dsl/util/argv-text.ts'
import { listed } from '../../../../dsl/util/near.ts'
import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'
import { problemsOf } from '../../../common/problems.ts'
import { keyText } from '../../access/client/key-names.ts'
import { type AuthState, byLatestAuth } from '../../access/database/auth-state.ts'
import type { Restoring } from './decision.ts'
import type { Revised } from './revise.ts'

/** Compares the authentication settings of the restored data with the last ones that the cluster is known to have had. */

interface AuthChanges {
  /** The evidence that authentication was enabled, if the restore disables it. */
  readonly disables?: string | undefined
  readonly revived: readonly string[]
  readonly reverted: readonly string[]
  /** The users that were added since. */
  readonly missing: readonly string[]
  /** The limits of the comparison, for the note. */
  readonly unknown: string
}

/** A survivor's log can change the settings in its database, so they are known only once it has been opened. */
const restoredAuth = ({ source, progress }: Restoring<Revised>): AuthState | undefined =>
  progress.snapshot?.auth ?? (source.kind === 'backup' ? source.auth : undefined)

function authChangesOf(decision: Restoring<Revised>): AuthChanges {
  const { source, survey, progress, request } = decision
  const [restored, none] = [restoredAuth(decision), { revived: [], reverted: [], missing: [] }]
  if (!restored)
    return {
      ...none,
      unknown: `It is not ${progress.snapshot ? '' : 'yet '}known which users it has, or whether it has authentication enabled.`,
    }
  const { members, backup } = survey.auth
  const all = [...members, ...(backup ? [backup] : [])].toSorted(byLatestAuth)
  const [latest] = all
  const isForeign =
    source.standing === 'foreign' ||
    (source.kind === 'backup' && (source.cluster !== undefined || progress.snapshot?.own === false))
  // A cluster that started empty has a lower revision, and has removed nobody.
  const later = all.flatMap(({ revision, users }) =>
    !isForeign && users && revision === latest?.revision && revision > restored.revision ? [users] : [],
  )
  const [before = [], now] = [later.length > 0 ? restored.users : undefined, later.flat()]
  const isIn = (users: typeof now, name: string) => users.some((one) => one.name === name)
  const namesOf = (users: typeof now) => [...new Set(users.map(({ name }) => name))]
  const isCompared = latest?.revision === restored.revision || (later.length > 0 && restored.users)
  const isCurrent = members.some((one) => one.revision === latest?.revision) && !survey.hasLostWrites
  // Data without users has none that could return.
  const isMoot = !restored.isEnabled && restored.users?.length === 0
  return {
    disables: restored.isEnabled ? undefined : whyEnabled(decision, restored, latest),
    revived: namesOf(before.filter(({ name }) => !isIn(now, name))),
    // Before 3.5 each member salts a password itself, so one member that agrees is enough.
    reverted: namesOf(
      before.filter(
        ({ name, checksum }) =>
          isIn(now, name) && !now.some((one) => one.name === name && one.checksum === checksum),
      ),
    ),
    missing: namesOf(restored.users ? now.filter(({ name }) => !isIn(before, name)) : []),
    unknown:
      isCompared && isCurrent && !isForeign
        ? ''
        : isMoot
          ? 'It has no users, and authentication is disabled.'
          : `It has authentication ${restored.isEnabled ? 'enabled' : 'disabled'}. The last settings of ${request.cluster} cannot be compared with it, so removed users and old passwords may return unnoticed.`,
  }
}

function whyEnabled(
  { source, survey, situation }: Restoring,
  restored: AuthState,
  latest: (AuthState & { readonly place: string }) | undefined,
): string | undefined {
  const { members, login } = survey.auth
  const [member] = members.toSorted(byLatestAuth)
  const isOwn = source.clusterId === survey.clusterId
  const enabled =
    situation !== 'down' && member?.isEnabled
      ? member
      : latest?.isEnabled && !(isOwn && restored.revision > latest.revision) && latest
  if (enabled)
    return `it is enabled in the ${members.includes(enabled) ? 'data on' : 'backup'} ${enabled.place}`
  const isKnownOff = member && !survey.hasLostWrites && (!isOwn || member.revision >= restored.revision)
  return login === undefined || isKnownOff
    ? undefined
    : 'it was probably enabled, because the inventory has a login'
}

const shown = (names: readonly string[], most: number): string =>
  listed(
    names.map((name) => keyText(Buffer.from(name))),
    most,
  )

export function authWarningsOf(decision: Restoring<Revised>): FoundConsequence[] {
  const { request, survey, progress } = decision
  const { disables, revived, reverted } = authChangesOf(decision)
  const [{ isEnabled, users } = { isEnabled: false }, { login }] = [restoredAuth(decision), survey.auth]
  const isRefused = progress.changes?.refusesLogin === true
  const lacksLogin = isEnabled && login !== undefined && users?.every(({ name }) => name !== login)
  const mayRefuse = isEnabled && !isRefused && login !== undefined && reverted.includes(login)
  return [
    ...consequence(
      'warning',
      'auth-disabled',
      disables &&
        `AUTHENTICATION WILL BE OFF: it is disabled in the restored data, but ${disables}. Every client that can connect to ${request.cluster} can read and write all keys until you enable it again.`,
      'authentication will be OFF.',
    ),
    ...consequence(
      'warning',
      'users-revived',
      revived.length > 0 &&
        `REMOVED USERS WILL RETURN, with their old passwords and roles: ${shown(revived, 20)}. Delete them again afterwards.`,
      `removed users return: ${shown(revived, 3)}.`,
    ),
    ...consequence(
      'warning',
      'login-missing',
      lacksLogin &&
        !isRefused &&
        `THE RESTORED DATA LACKS THE USER IN THE INVENTORY, ${shown([login], 1)}. Approve only if you have the password of one of its users with the root role, and update the inventory when the members start.`,
      "the inventory's login will not work.",
    ),
    ...consequence(
      'warning',
      'passwords-reverted',
      reverted.length > 0 &&
        `Old passwords will be valid again for ${shown(reverted, 20)}, whose password hashes have changed since.${mayRefuse ? ' THE LOGIN IN THE INVENTORY IS AMONG THEM. Approve only if you have its old password, and update the inventory when the members start.' : ''}`,
      mayRefuse
        ? "old passwords return, also for the inventory's login."
        : `old passwords return: ${shown(reverted, 3)}.`,
    ),
  ]
}

export const authNoteOf = (decision: Restoring<Revised>): string =>
  `Any etcd users, roles and passwords will be replaced by those in the snapshot. ${authChangesOf(decision).unknown}`.trim()

/** Returns a name as the argument of a command, on one line. */
function argumentOf(name: string): string {
  const escaped = () =>
    Buffer.from(name)
      .toString('hex')
      .replace(/../g, String.raw`\x$&`)
  return `${name.startsWith('-') ? '-- ' : ''}${/[\p{C}\p{Zl}\p{Zp}]/u.test(name) ? `$'${escaped()}'` : quotedWord(name)}`
}

/** Lists the commands that bring back the later settings, in the order in which they work. */
export function authTodoOf(decision: Restoring<Revised>): string[] {
  const { disables, revived, reverted, missing } = authChangesOf(decision)
  const { isEnabled, users } = restoredAuth(decision) ?? {}
  const lacksRoot = disables !== undefined && users?.every(({ name }) => name !== 'root') === true
  const others = missing.filter((name) => name !== 'root' || !lacksRoot)
  return [
    ...problemsOf(
      // etcd refuses to delete root while authentication is enabled (`UserDelete` in auth/store.go).
      revived.includes('root') &&
        isEnabled === true &&
        'Disable authentication, as it was before the restore: `etcdctl auth disable`',
      revived.map(
        (name) =>
          `Delete the user that had been removed: ${asCode(`etcdctl user delete ${argumentOf(name)}`)}`,
      ),
      reverted.map(
        (name) =>
          `Change the password that has returned: ${asCode(`etcdctl user passwd ${argumentOf(name)}`)}`,
      ),
      others.length > 0 && `Add these users again, with their roles: ${shown(others, 20)}.`,
      lacksRoot && 'Add the root user: `etcdctl user add root && etcdctl user grant-role root root`',
      disables !== undefined && 'Enable authentication again: `etcdctl auth enable`',
    ),
  ]
}
