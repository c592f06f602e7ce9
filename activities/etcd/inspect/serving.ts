import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import type { EtcdError, EtcdErrorCode } from '../client/errors.ts'
import type { SeatFacts } from '../client/sweep.ts'
import type { MemberView } from './inspection.ts'

export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1
}

/**
 * Returns whether a member answers clients through a quorum. It does not if it says so itself, or if its own host says
 * that nothing listens. A timeout and a rejected request prove neither. Pure.
 */
export function servesAt({ reads, status, failure }: SeatFacts): Answer['is'] {
  if (reads) return 'yes'
  if (status) return status.leader === '0' || status.isLearner ? 'no' : 'unknown'
  return failure?.silence === 'refused' ? 'no' : 'unknown'
}

/** Returns true if the error shows that etcd runs, but does not accept the certificate or the login of Quorate. */
export const isRejection = (failure: EtcdError | undefined): boolean =>
  failure !== undefined && rejections.has(failure.code)

const rejections: ReadonlySet<EtcdErrorCode> = new Set([
  ...(['certificateExpired', 'unknownAuthority', 'nameNotInCertificate', 'certificateWanted'] as const),
  ...(['certificateRefused', 'certificateUnusable', 'tlsBroken'] as const),
  ...(['permissionDenied', 'notAuthenticated', 'wrongPassword'] as const),
])

/** Returns whether a quorum of these voters serves. One read proves that it does. Pure. */
export function quorumLivesAmong(voters: readonly Pick<MemberView, 'name' | 'serves' | 'why'>[]): Answer {
  if (voters.some(({ serves }) => serves === 'yes')) return yes
  const open = voters.filter(({ serves }) => serves === 'unknown')
  const quorum = quorumOf(voters.length)
  if (open.length >= quorum) return unknown(open.map(({ why }) => `${why}.`).join(' '))
  const down = voters.filter(({ serves }) => serves === 'no').map(({ name }) => name)
  return no(
    `${down.join(', ')} ${down.length === 1 ? 'does' : 'do'} not serve, and the quorum is ${quorum} of ${voters.length}.`,
  )
}
