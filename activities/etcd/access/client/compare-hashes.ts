import type { EndpointStatus, KeyspaceHash } from './answers.ts'
import type { CallOptions } from './channel.ts'
import type { EtcdCluster } from './cluster.ts'
import { asEtcdError } from './errors.ts'
import { hashAt } from './hash-at.ts'

/** The result of comparing the keyspace hashes of a cluster's voting members at one revision. */
export interface HashVerdict {
  /**
   * `same` and `different` are conclusive. `versions`: the hashes differ only between etcd versions, which is
   * inconclusive. `unknown`: the hashes could not be compared.
   */
  readonly outcome: 'same' | 'different' | 'versions' | 'unknown'
  readonly revision: number
  /** The hash (eight hex digits) by member name. Members that did not return a hash are omitted. */
  readonly byMember: Readonly<Record<string, string>>
  /** The reason for `unknown`, as a sentence fragment; otherwise "". */
  readonly why: string
}

export interface MemberHash extends KeyspaceHash {
  readonly member: string
  readonly version: string
}

/** A responsive voting member and its host. */
export interface Holder {
  readonly member: string
  readonly host: string
}

interface CompareOptions extends CallOptions {
  /** Called before each member computes its hash, with the number of members that already have. */
  readonly onMember?: (member: string, done: number) => void
}

export const notCompared: HashVerdict = {
  outcome: 'unknown',
  revision: 0,
  byMember: {},
  why: 'no voting member was queried for its hash',
}

/**
 * Queries the voting members for their keyspace hash at a revision that they have all reached, or at their own if
 * those cannot converge. Retries if a compaction happens between the calls.
 */
export async function compareHashes(
  etcd: EtcdCluster,
  holders: readonly Holder[],
  options: CompareOptions = {},
): Promise<HashVerdict> {
  let verdict = notCompared
  for (let tries = 0; tries < 4 && holders.length > 0; tries++) {
    verdict = await hashesNow(etcd, holders, options)
    if (verdict.outcome !== 'unknown' || options.signal?.aborted) return verdict
  }
  return verdict
}

async function hashesNow(
  etcd: EtcdCluster,
  holders: readonly Holder[],
  { onMember, ...options }: CompareOptions,
): Promise<HashVerdict> {
  const hashes: MemberHash[] = []
  let revision = 0
  let failure = ''
  try {
    const readStatuses = () => Promise.all(holders.map(({ host }) => etcd.endpoint(host).status(options)))
    const statuses = await readStatuses()
    // A status is not atomic, so a difference counts only if a second one has the same figures.
    const areApart =
      haveOtherRevisions(statuses) && positionsOf(await readStatuses()) === positionsOf(statuses)
    revision = Math.min(...statuses.map((status) => status.revision))
    // One member at a time, because a member accepts no writes while it reads its whole store
    // (docs/explanation/safety.md).
    for (const [at, { member, host }] of holders.entries()) {
      const { dbSizeBytes = 0, version = '', revision: own = 0 } = statuses[at] ?? {}
      onMember?.(member, at)
      try {
        const hash = await hashAt(etcd.endpoint(host), areApart ? own : revision, { dbSizeBytes, ...options })
        hashes.push({ ...hash, member, version, ...(areApart && { hashRevision: 0, compactRevision: 0 }) })
      } catch (error) {
        failure ||= `${member} did not return its hash: ${messageOf(error)}`
      }
    }
  } catch (error) {
    failure = messageOf(error)
  }
  const verdict = judgeHashes(revision, hashes)
  return failure === '' || verdict.outcome === 'different'
    ? verdict
    : { ...verdict, outcome: 'unknown', why: failure }
}

/** True if no member lags behind the leader, and yet their revisions differ. A hash at the lowest one hides that. */
function haveOtherRevisions(statuses: readonly EndpointStatus[]): boolean {
  const leader = statuses.find((one) => one.leader === one.memberId)
  const isCurrent = (one: EndpointStatus) =>
    one.leader === leader?.memberId && one.appliedIndex === one.raftIndex && one.raftIndex >= leader.raftIndex
  return statuses.every(isCurrent) && new Set(statuses.map(({ revision }) => revision)).size > 1
}

const positionsOf = (statuses: readonly EndpointStatus[]): string =>
  statuses.map(({ raftIndex, appliedIndex, revision }) => `${raftIndex} ${appliedIndex} ${revision}`).join()

const messageOf = (error: unknown): string => asEtcdError(error).message.replace(/\.$/, '')

/**
 * Compares hashes taken at one revision. Only a difference between members of the same version proves different data:
 * other versions may hash a tombstone at the compaction revision differently. Source: etcd-io/etcd#18337.
 */
export function judgeHashes(revision: number, hashes: readonly MemberHash[]): HashVerdict {
  const byMember = Object.fromEntries(
    hashes.map((hash) => [hash.member, hash.hash.toString(16).padStart(8, '0')]),
  )
  if (hashes.length === 0) return notCompared
  const compared = { revision, byMember, why: '' }
  if (differ(hashes, (hash) => hash.compactRevision))
    return { ...compared, outcome: 'unknown', why: 'members are compacted up to different revisions' }
  // Members older than 3.6 do not report the revision.
  const withRevision = hashes.filter((hash) => hash.hashRevision > 0)
  if (differ(withRevision, (hash) => hash.hashRevision))
    return { ...compared, outcome: 'unknown', why: 'members hashed up to different revisions' }
  if (!differ(hashes, (hash) => hash.hash)) return { ...compared, outcome: 'same' }
  const proven = hashes.some((one) =>
    hashes.some(({ version, hash }) => version === one.version && hash !== one.hash),
  )
  return { ...compared, outcome: proven ? 'different' : 'versions' }
}

function differ(hashes: readonly MemberHash[], by: (hash: MemberHash) => unknown): boolean {
  return new Set(hashes.map(by)).size > 1
}
