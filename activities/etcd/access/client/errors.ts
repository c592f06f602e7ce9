import { ActionError } from '../../../common/failure.ts'
import { etcdMessages } from './etcd-messages.ts'

/** The cause of a failed call to a member. */
export type EtcdErrorCode = keyof typeof sentences

/**
 * What is known about a member that did not respond:
 * - `refused`: the member's own host reports that nothing is listening on the port.
 * - `frozen`: the member's own host can connect to the port, but the call timed out.
 * - `unknown`: the member could not be reached directly or over SSH, and may still be serving.
 */
export type Silence = 'refused' | 'frozen' | 'unknown'

interface FailedCall {
  readonly call: string
  readonly host: string
  readonly url: string
  readonly words: string
  readonly grpcCode?: number
  /** Defaults to `unknown`. */
  readonly silence?: Silence
  /** The result of the check from the member's host, or the reason it failed, as full sentences. */
  readonly fromHost?: string | undefined
}

/** A failed call to one member. */
export class EtcdError extends ActionError {
  readonly code: EtcdErrorCode
  /** The original error message from etcd or the connection. */
  readonly words: string
  readonly host: string
  /** Set for the codes `unreachable` and `noAnswerInTime`. */
  readonly silence: Silence | undefined
  readonly #failed: FailedCall

  constructor(failed: FailedCall) {
    const code = etcdErrorCode(failed.words, failed.grpcCode)
    const silent = code === 'unreachable' || code === 'noAnswerInTime'
    const silence = silent ? (failed.silence ?? 'unknown') : undefined
    const explained = (silence && explainSilence(silence, failed)) ?? sentences[code]
    super(`${failed.call} on ${failed.host} (${failed.url}): ${failed.words}. ${explained}`.trim())
    this.code = code
    this.words = failed.words
    this.host = failed.host
    this.silence = silence
    this.#failed = failed
  }

  /** Returns a copy of this error with the diagnosis from the member's own host. */
  judged(silence: Silence, fromHost?: string): EtcdError {
    return new EtcdError({ ...this.#failed, silence, fromHost })
  }

  /** True if the requested change may have happened, or may still happen. */
  get ambiguous(): boolean {
    return ambiguous.has(this.code)
  }
}

function explainSilence(silence: Silence, { host, fromHost }: FailedCall): string | undefined {
  if (silence === 'refused')
    return `${host} itself reports that nothing is listening on that port, so etcd is not serving.`
  if (silence === 'frozen')
    return `${host} itself can connect, but etcd is not responding. It may be frozen or waiting for its peers.`
  return (
    fromHost &&
    `The state of the member is unknown because it could not be reached from ${host} either: ${fromHost}`
  )
}

/** Returns the error if it is an `EtcdError`. Rethrows any other error. */
export function asEtcdError(error: unknown): EtcdError {
  if (error instanceof EtcdError) return error
  throw error
}

/** Returns a call's result, or `undefined` if it fails with `EtcdError`. Rethrows any other error. */
export const ifAnswered = <Answer>(call: Promise<Answer>): Promise<Answer | undefined> =>
  call.catch((error: unknown) => void asEtcdError(error))

/** Returns the `EtcdError` of a call, or `undefined` if it succeeds. Rethrows any other error. */
export const etcdErrorOf = (call: Promise<unknown>): Promise<EtcdError | undefined> =>
  call.then(() => undefined, asEtcdError)

/**
 * Classifies an etcd error message from a response or a log line. The gRPC code alone is too coarse:
 * FAILED_PRECONDITION covers four causes, and "unhealthy cluster" has the code UNAVAILABLE.
 */
export function etcdErrorCode(words: string, grpcCode?: number): EtcdErrorCode {
  const known = etcdMessages.find(([phrase]) => words.includes(phrase))
  return known?.[1] ?? (grpcCode === undefined ? undefined : byGrpcCode[grpcCode]) ?? 'unrecognised'
}

/** Extracts the reason from a gRPC connection error, stripping the text that gRPC and OpenSSL add. */
export function connectionWords(details: string): string {
  const [, reason = details] =
    /^No connection established\. Last error: ([\s\S]*?)(?:\. Resolution note:.*)?$/.exec(details) ?? []
  const [, alert] = /SSL routines:[^:]*:([^:]+):/.exec(reason) ?? []
  if (alert !== undefined) return `TLS: ${alert}`
  const plain = reason.replace(/\s*\(\d{4}-\d\d-\d\dT[^)]*\)\s*/, '').replace(/^Error(?: \[\w+\])?: /, '')
  return plain.trim().replace(/\.$/, '')
}

/** Explains an etcd error message and what to do next. Returns "" if the message is not recognized. */
export function explainEtcd(words: string): string {
  return sentences[etcdErrorCode(words)]
}

/** gRPC status codes: CANCELLED, DEADLINE_EXCEEDED, PERMISSION_DENIED, UNAVAILABLE, UNAUTHENTICATED. */
const byGrpcCode: Readonly<Record<number, EtcdErrorCode>> = {
  1: 'cancelled',
  4: 'noAnswerInTime',
  7: 'permissionDenied',
  14: 'unreachable',
  16: 'notAuthenticated',
}

const ambiguous: ReadonlySet<EtcdErrorCode> = new Set([
  'unreachable',
  'noAnswerInTime',
  'cancelled',
  'timedOut',
  'leaderChanged',
  'stopped',
  'unrecognised',
])

const sentences = {
  unreachable:
    'The connection failed. Check that etcd is running and that the worker can reach its port, directly or through any SSH login in the inventory.',
  noAnswerInTime:
    'The request timed out. The network may be dropping packets, or etcd may be frozen or waiting for its peers.',
  cancelled: 'Quorate cancelled the call.',
  noLeader: 'The cluster has no leader. Either an election is in progress or the cluster has lost quorum.',
  leaderChanged: 'The leader changed during the call. This is normal after an election; retry.',
  notLeader: 'Only the leader accepts this call, and this member is not the leader. Check which member is.',
  badTransferee:
    'The chosen member cannot become the leader because it is a learner or is not part of the cluster.',
  timedOut: 'The member timed out waiting for the quorum.',
  stopped: 'The member is shutting down.',
  unhealthyCluster:
    'etcd rejects membership changes while a voting member is down or has been connected for less than 5 s. Bring that member back, or remove it first.',
  notEnoughStartedMembers:
    'etcd rejected the membership change because a previously added member never started. Start it, or remove it first.',
  memberNotFound: 'The cluster has no such member. It was removed, or the ID belongs to another cluster.',
  memberExists: 'The member was already added by an earlier attempt. Use that member, or remove it.',
  peerUrlExists: 'Another member already has this peer URL. Use that member, or remove it.',
  learnerNotInSync: 'The learner is still catching up. Wait, then promote it.',
  notALearner: 'The member is already a voting member.',
  tooManyLearners: 'The cluster already has a learner. Promote or remove it first.',
  askedALearner: 'Learners do not accept this call. Use a voting member.',
  noSpace:
    'The database is full (NOSPACE) and etcd is rejecting writes. Compact, defragment each member, then disarm the alarm.',
  corrupt:
    'A CORRUPT alarm is active. Do not trust the data on the member named in the alarm; replace that member.',
  compacted: 'That revision was compacted. Use a newer one.',
  futureRevision: 'The member has not reached that revision yet.',
  leaseNotFound: 'The lease has expired or was revoked.',
  leaseExists: '',
  authNotEnabled: 'Authentication is not enabled on the cluster.',
  answerTooLarge: '',
  tooManyRequests: 'The member is overloaded. It is applying entries more slowly than its log grows.',
  permissionDenied:
    'This operation requires the root role. If the cluster has no `auth` in the inventory, the user is taken from the client certificate.',
  notAuthenticated:
    'The cluster requires a user name and password. Set them under `auth` for the cluster in the inventory.',
  wrongPassword: 'The user name or password is incorrect. Fix `auth` for the cluster in the inventory.',
  tokenInvalid: 'The authentication token is no longer valid. Retry.',
  certificateExpired:
    'A certificate has expired or is not yet valid, or a clock is wrong. Renew the certificate and compare the clocks. etcd picks up renewed certificates without a restart.',
  unknownAuthority:
    "The certificate was signed by an untrusted CA. Set the correct CA in the cluster's `tls.ca` in the inventory, or in etcd's trusted-ca-file.",
  nameNotInCertificate:
    'The certificate does not contain the address that was used. Issue a certificate with that address in its subject alternative names, or fix the address in the inventory.',
  certificateWanted:
    'The member requires a client certificate. Set `tls.cert` and `tls.key` for the cluster in the inventory.',
  certificateRefused:
    "The member rejected the client certificate. It must be currently valid, allow client authentication and be signed by the CA in the member's trusted-ca-file.",
  certificateUnusable:
    'The certificate does not allow this usage or does not match its key. Issue it for both server and client authentication, and use the matching key.',
  notTls:
    'The connection was closed before the TLS handshake. This usually means that only one side is using TLS. Check `scheme` in the inventory and the URLs that etcd was started with.',
  tlsBroken: 'The TLS handshake failed. Check the certificates on both sides.',
  clusterIdMismatch:
    'A member of a different cluster is listening on that peer URL, or etcd was started with stale data. Move that data directory aside and rejoin the cluster.',
  unmatchedMembership:
    'The member was started with an initial cluster that differs from the current membership. Use the one that `member add` returned.',
  permanentlyRemoved:
    'The data belongs to a removed member. Move the directory aside and add the member again.',
  staleData:
    'The member was started with data that is older than the writes it had acknowledged, or with data from another member. Stop it, keep it fenced and replace it. Do not restart it.',
  mixedData:
    'The WAL refers to a member that is not in the data, so the two come from different backups. Move aside the data directory and the wal-dir, if there is one. Then restore or rejoin the cluster.',
  foreignData:
    "The member is running with another member's data. Stop it and move that data directory aside. Then start it with its own data, or rejoin the cluster. Check that the other member is healthy.",
  noVoterLeft:
    'force-new-cluster was used on the data of a learner or a removed member. Use the data of a voting member, or a snapshot.',
  unrecognised: '',
}
