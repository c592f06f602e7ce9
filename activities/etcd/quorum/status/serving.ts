import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import type { EtcdError, EtcdErrorCode } from '../../access/client/errors.ts'
import type { MemberResponses } from '../../access/client/sweep.ts'
import type { MemberView } from './inspection.ts'

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/**
 * Returns whether a member serves clients as part of a quorum. The result is "no" only if the member itself reports
 * that, or its own host reports that nothing is listening. A timeout or a rejected request is inconclusive.
 */
export function servesAt(seat: MemberResponses): Answer['is'] {
  const { reads, status, failure } = seat
  if (reads) return 'yes'
  if (refusesLoginWithoutLeader(seat)) return 'no'
  if (status) return status.leader === '0' || status.isLearner ? 'no' : 'unknown'
  return failure?.silence === 'refused' ? 'no' : 'unknown'
}

/**
 * With password authentication, a status call needs a token and a login needs a leader. A member that answers the
 * login with "no leader" has reported its state, although it has returned no status.
 * Source: etcd, `authMaintenanceServer.Status` in v3rpc/maintenance.go and `EtcdServer.Authenticate` in v3_server.go.
 */
export const refusesLoginWithoutLeader = ({ status, failure }: MemberResponses): boolean =>
  status === undefined && failure?.code === 'noLeader'

/** Returns true if the error shows that etcd is running but rejects Quorate's certificate or credentials. */
export const isRejection = (failure: EtcdError | undefined): boolean =>
  failure !== undefined && rejections.has(failure.code)

const rejections: ReadonlySet<EtcdErrorCode> = new Set([
  ...(['certificateExpired', 'unknownAuthority', 'nameNotInCertificate', 'certificateWanted'] as const),
  ...(['certificateRefused', 'certificateUnusable', 'tlsBroken'] as const),
  ...(['permissionDenied', 'notAuthenticated', 'wrongPassword'] as const),
])

/** Returns whether these voting members have quorum. One successful linearizable read is proof of quorum. */
export function quorumLivesAmong(voters: readonly Pick<MemberView, 'name' | 'serves' | 'why'>[]): Answer {
  if (voters.some(({ serves }) => serves === 'yes')) return yes
  const open = voters.filter(({ serves }) => serves === 'unknown')
  const quorum = quorumOf(voters.length)
  if (open.length >= quorum) return unknown(open.map(({ why }) => `${why}.`).join(' '))
  const down = voters.filter(({ serves }) => serves === 'no').map(({ name }) => name)
  return no(
    `${down.join(', ')} ${down.length === 1 ? 'is' : 'are'} not serving, and quorum requires ${quorum} of ${voters.length} voting members.`,
  )
}
