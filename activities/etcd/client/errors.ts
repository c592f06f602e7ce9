import { ActionError } from '../../common/failure.ts'
import { etcdMessages } from './etcd-messages.ts'

/** The cause of a failed call to a member. */
export type EtcdErrorCode = keyof typeof sentences

/**
 * What is known about a member that gave no answer:
 * - `refused`: its own host says that nothing listens on the port.
 * - `frozen`: its own host connects to the port, and the call had no answer in time.
 * - `unknown`: neither the worker nor SSH could ask. The member may serve.
 */
export type Silence = 'refused' | 'frozen' | 'unknown'

interface FailedCall {
  readonly call: string
  readonly host: string
  readonly url: string
  readonly words: string
  readonly grpcCode?: number
  /** Default `unknown`. */
  readonly silence?: Silence
  /** What the member's host said, or why it could not be asked, in sentences. */
  readonly fromHost?: string | undefined
}

/** A failed call to one member. */
export class EtcdError extends ActionError {
  readonly code: EtcdErrorCode
  /** The original message of etcd or of the connection. */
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

  /** Returns this error with what the member's own host says about the silence. */
  judged(silence: Silence, fromHost?: string): EtcdError {
    return new EtcdError({ ...this.#failed, silence, fromHost })
  }

  /** True if the requested change may have happened, or may still happen. */
  get ambiguous(): boolean {
    return ambiguous.has(this.code)
  }
}

function explainSilence(silence: Silence, { host, fromHost }: FailedCall): string | undefined {
  if (silence === 'refused') return `${host} itself says that nothing listens there, so etcd does not serve.`
  if (silence === 'frozen')
    return `${host} itself connects, but etcd does not answer. It may be frozen, or it may be waiting for its peers.`
  return fromHost && `Its state is unknown, because it could not be asked from ${host} either: ${fromHost}`
}

/** Returns the answer of a call, or `undefined` if the member did not give one. Throws all but `EtcdError`. */
export async function ifAnswered<Answer>(call: Promise<Answer>): Promise<Answer | undefined> {
  try {
    return await call
  } catch (error) {
    if (error instanceof EtcdError) return undefined
    throw error
  }
}

/**
 * Finds the cause in a message of etcd, from a response or a log line. The gRPC code alone is too coarse:
 * FAILED_PRECONDITION covers four causes, and "unhealthy cluster" has the code UNAVAILABLE.
 */
export function etcdErrorCode(words: string, grpcCode?: number): EtcdErrorCode {
  const known = etcdMessages.find(([phrase]) => words.includes(phrase))
  return known?.[1] ?? (grpcCode === undefined ? undefined : byGrpcCode[grpcCode]) ?? 'unrecognised'
}

/** Extracts the reason from gRPC's message about a failed connection, without the text that gRPC and OpenSSL add. */
export function connectionWords(details: string): string {
  const [, reason = details] =
    /^No connection established\. Last error: ([\s\S]*?)(?:\. Resolution note:.*)?$/.exec(details) ?? []
  const [, alert] = /SSL routines:[^:]*:([^:]+):/.exec(reason) ?? []
  if (alert !== undefined) return `TLS: ${alert}`
  const plain = reason.replace(/\s*\(\d{4}-\d\d-\d\dT[^)]*\)\s*/, '').replace(/^Error(?: \[\w+\])?: /, '')
  return plain.trim().replace(/\.$/, '')
}

/** Explains a message of etcd and says what to do next. Returns "" for an unknown message. */
export function explainEtcd(words: string): string {
  return sentences[etcdErrorCode(words)]
}

/** Numbers of gRPC's status codes: CANCELLED, DEADLINE_EXCEEDED, PERMISSION_DENIED, UNAVAILABLE, UNAUTHENTICATED. */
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
    "The connection failed. Check that etcd runs, and that the worker reaches the port or the host's SSH server.",
  noAnswerInTime:
    'The request timed out. The network may drop it, or etcd may be frozen or waiting for its peers.',
  cancelled: 'Quorate cancelled the call.',
  noLeader: 'The cluster has no leader now. An election is running, or the quorum is lost.',
  leaderChanged: 'The leader changed during the call. This is normal after an election; retry.',
  notLeader: 'Only the leader accepts this call, and another member leads now. Check which member leads.',
  badTransferee: 'The chosen member cannot lead. It is a learner, or not part of the cluster.',
  timedOut: 'The member got no answer from the quorum in time.',
  stopped: 'The member is shutting down.',
  unhealthyCluster:
    'etcd refuses to change its membership while a voter is down, or was connected less than 5 s ago. Bring the voter back, or remove it first.',
  notEnoughStartedMembers:
    'etcd refuses to change its membership because an added member never started. Start it, or remove it first.',
  memberNotFound: 'The cluster has no such member. It was removed, or the ID belongs to another cluster.',
  memberExists: 'The member was already added by an earlier attempt. Use that member, or remove it.',
  peerUrlExists: 'Another member already has this peer URL. Use that member, or remove it.',
  learnerNotInSync: 'The learner is still catching up. Wait, then promote it.',
  notALearner: 'The member is already a voter.',
  tooManyLearners: 'The cluster already has a learner. Promote or remove it first.',
  askedALearner: 'A learner does not accept this call. Use a voter.',
  noSpace:
    'The database is full (NOSPACE), and etcd accepts no writes. Compact, defragment each member, then disarm the alarm.',
  corrupt:
    'A CORRUPT alarm is raised. Do not trust the data of the member that it names; replace that member.',
  compacted: 'That revision was compacted. Use a newer one.',
  futureRevision: 'The member has not reached that revision yet.',
  leaseNotFound: 'The lease has expired or was revoked.',
  authNotEnabled: 'The cluster does not use authentication.',
  answerTooLarge: '',
  tooManyRequests: 'The member is overloaded. It applies entries more slowly than its log grows.',
  permissionDenied:
    'The user needs the root role for this. If the cluster has no `auth` in the inventory, the user is the one that the client certificate names.',
  notAuthenticated:
    'The cluster needs a user and a password. Name them under `auth` of the cluster in the inventory.',
  wrongPassword: 'The user or the password is wrong: correct `auth` of the cluster in the inventory.',
  tokenInvalid: 'The authentication token is no longer valid. Retry.',
  certificateExpired:
    'A certificate has expired or is not valid yet, or a clock is wrong. Renew the certificate and compare the clocks. etcd reads renewed certificates without a restart.',
  unknownAuthority:
    'The certificate was signed by an untrusted authority. Set the right authority as `tls.ca` of the cluster in the inventory, or as trusted-ca-file of etcd.',
  nameNotInCertificate:
    'The certificate does not contain the address that was used. Issue a certificate with that address in its subject alternative names, or correct the address in the inventory.',
  certificateWanted:
    'The member requires a client certificate. Set `tls.cert` and `tls.key` of the cluster in the inventory.',
  certificateRefused:
    'The member rejected the client certificate. It must be valid now, allow client use, and be signed by the authority in the trusted-ca-file of the member.',
  certificateUnusable:
    'The certificate does not allow this use, or does not match its key. Issue it for both server and client use, and use its own key.',
  notTls:
    'The connection was closed before the TLS handshake. Usually only one side uses TLS. Check `scheme` in the inventory and the URLs that etcd was started with.',
  tlsBroken: 'The TLS handshake failed. Check the certificates of both sides.',
  clusterIdMismatch:
    'A member of another cluster answers on that peer URL, or etcd was started with stale data. Set that data directory aside and join again.',
  unmatchedMembership:
    'The member was started with an initial cluster that differs from the current membership. Use the one that `member add` returned.',
  permanentlyRemoved:
    'The data belongs to a removed member. Set the directory aside and add the member again.',
  staleData:
    'The member was started with data that is older than what it had acknowledged, or with the data of another member. Stop it, keep it fenced, and replace it. Do not restart it.',
  mixedData:
    'The log names a member that the data does not know, so log and data come from different backups. Set aside the data directory and, if there is one, the wal-dir. Then restore or join again.',
  foreignData:
    'The member runs with the data of another member. Stop it and set that data directory aside. Then start it with its own data, or join again. Check that the other member is healthy.',
  noVoterLeft:
    'force-new-cluster was used on the data of a learner or of a removed member. Use the data of a voter, or a snapshot.',
  unrecognised: '',
}
