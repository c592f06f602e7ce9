// Proves from the log of a temporary etcd that its data has only the source's writes and Quorate's own.
import { countOf } from '../../../../dsl/util/text.ts'
import type { LoggedRequest, LoggedKind } from './added-log.ts'

/** The facts that a temporary etcd's log is checked against. */
export interface ExpectedLog {
  /** An index that the log must reach. */
  readonly through: number
  /**
   * How often Quorate has sent each kind of request. A grant or revocation is counted as `KIND ID`. Any other repeated
   * request is counted as `KIND again`, and accounts only for an exact copy of the entry of that kind before it.
   */
  readonly sent?: ReadonlyMap<string, number>
  /**
   * The entries up to `index` are from earlier steps and attempts, whose counts are lost. They can be of these kinds,
   * or transactions with this tag.
   */
  readonly earlier?: { readonly index: number; readonly kinds: readonly LoggedKind[]; readonly tag?: string }
  /**
   * With authentication, etcd revokes an expired lease as `root`, as Quorate's access would. Otherwise it records no
   * user. Source: etcd 3.4 to 3.7, `WithRoot` in auth/store.go.
   */
  readonly mayUseAuth: boolean
  /** etcd has run for at most this long, so a longer lease that it granted cannot have expired. */
  readonly seconds?: number
}

/** Returns the requests that are neither Quorate's, nor etcd's bookkeeping, nor the expiry of a lease. */
export function foreignRequests(
  log: readonly LoggedRequest[],
  { sent, earlier, mayUseAuth, seconds = Infinity }: ExpectedLog,
): readonly LoggedRequest[] {
  const left = new Map(sent)
  const notDue = new Set<string | undefined>()
  const lastDigests = new Map<LoggedKind, string | undefined>()
  const isSent = (name: string): boolean => {
    const count = left.get(name) ?? 0
    left.set(name, count - 1)
    return count > 0
  }
  return log.filter(({ index, kind, hasUser, lease, seconds: ttl = 0, tag, digest }) => {
    if (kind === 'none') return false
    const mayExpire = kind === 'LeaseRevoke' && !notDue.has(lease)
    if (mayExpire && !hasUser) return false
    if (earlier && index <= earlier.index) {
      const isOwn = earlier.kinds.includes(kind) || (tag !== undefined && tag === earlier.tag)
      return !isOwn && !(mayExpire && mayUseAuth)
    }
    if (kind === 'LeaseGrant' && ttl > seconds) notDue.add(lease)
    if (lease !== undefined) return !isSent(`${kind} ${lease}`) && !(mayExpire && mayUseAuth)
    const isCopy = digest !== undefined && digest === lastDigests.get(kind)
    lastDigests.set(kind, digest)
    return !(isCopy && isSent(`${kind} again`)) && !isSent(kind)
  })
}

/** True if the log has no gap and reaches an index. A later entry can replace earlier ones. */
const isWhole = (log: readonly LoggedRequest[], through: number): boolean =>
  (log.at(-1)?.index ?? -1) >= through &&
  log.every(({ index }, at) => index <= (log[at - 1]?.index ?? index) + 1)

/** Returns why the log is not as expected, or "" if it is. */
export function whyUnproven(log: readonly LoggedRequest[], expected: ExpectedLog, host: string): string {
  const foreign = foreignRequests(log, expected)
  const kinds = [...new Set(foreign.map(({ kind }) => wording[kind]))].join(', ')
  if (foreign.length > 0)
    return `The temporary etcd on ${host} accepted ${countOf(foreign.length, 'change')} that Quorate did not make (${kinds}). Only root, the SSH user and the owner of the data can read its key, so find out what else runs as them.`
  return isWhole(log, expected.through)
    ? ''
    : `The log of the temporary etcd on ${host} is incomplete, so it is unknown who changed its data.`
}

export const discardedAdvice =
  'That data was discarded, and its source is intact. A retry starts from the source.'

/** For a member's own data directory, which cannot be discarded. */
export const inPlaceAdvice = (data: string, kept: string): string =>
  `Do not start etcd on ${data}. Abort this run, replace that directory with the original data in ${kept}, and recover again.`

const wording: Readonly<Record<LoggedKind, string>> = {
  none: '',
  Put: 'put',
  DeleteRange: 'delete',
  Txn: 'transaction',
  Compact: 'compaction',
  LeaseGrant: 'lease grant',
  LeaseRevoke: 'lease revocation',
  Alarm: 'alarm',
  MemberUpdate: 'member update',
  membership: 'membership',
  auth: 'users or roles',
  other: 'unknown request',
}
