import { servingUnknown } from '../../findings/answers.ts'
import { readFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { InputError } from '../../../common/failure.ts'
import { expiryOf } from '../../../host/inspect/judge-certificate.ts'
import { examineQuorum, unasked } from '../../quorum/guards/quorum-lost.ts'
import { type MemberAnswers, assess, quorumOf } from '../../quorum/status/assess.ts'
import { askMembers } from '../../quorum/status/inspect.ts'
import { certificateSeen } from './host.ts'
import type { CertificateSeen, Observation } from './observation.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'

type ObservedMembers = Pick<Observation, 'at' | 'etcd' | 'slow' | 'unknown' | 'unasked'> & {
  /** Absent if no member could be queried. */
  readonly seats?: MemberAnswers['seats']
}

/** Queries the members. Never throws on member errors. */
export async function queryMembers(scope: ClusterScope, hash: boolean): Promise<ObservedMembers> {
  try {
    const answers = await askAfterElection(scope, hash)
    const at = new Date().toISOString()
    const etcd = assess({ ...answers, observedAt: at })
    const unknown = etcd.members
      .filter(({ serves, reason }) => serves === 'unknown' && reason !== 'member-behind-balancer')
      .map(({ name }) => servingUnknown([name]))
    const slow = answers.seats.flatMap(({ member, retried, answerMs }) =>
      retried && answerMs ? { member, answerMs } : [],
    )
    return { at, etcd, seats: answers.seats, slow, unknown }
  } catch (error) {
    // The TLS files or the password cannot be used. The hosts can still be observed.
    if (!(error instanceof InputError)) throw error
    const { cluster } = scope
    const blank = { url: '', linearizable: false, reads: false }
    const seats = Object.entries(cluster.members).map(([member, host]) => ({ member, host, ...blank }))
    const etcd = assess({ cluster, at: {}, seats, maxLag: 0 })
    const unknown = [`Could not query any member: ${error.message}`]
    return { at: new Date().toISOString(), etcd, slow: [], unknown, unasked: error.message }
  }
}

/** Adds the quorum verdict, which requires checking the hosts of unresponsive members. */
export async function observeQuorum(
  { context, cluster }: ClusterScope,
  { seats, ...members }: ObservedMembers,
) {
  const { etcd, unknown } = members
  if (!seats) return { ...members, quorum: unasked(etcd.members.length, unknown.join(' ')) }
  const quorum = await examineQuorum(context, cluster, seats)
  const voters = quorum.lost === 'no' ? etcd.voters : quorum.voters
  return { ...members, etcd: { ...etcd, voters, quorum: quorumOf(voters) }, quorum }
}

/** Retries while a majority responds but has no leader, so that an election is not mistaken for lost quorum. */
async function askAfterElection({ context, cluster }: ClusterScope, hash: boolean): Promise<MemberAnswers> {
  const { signal } = context
  const etcd = context.cluster(cluster.name)
  for (let again = 0; ; again++) {
    const answers = await askMembers(cluster, etcd, { hash, tolerate: ['NOSPACE'], signal })
    const { leader, members, voters } = assess(answers)
    const mayElect = 2 * members.filter(({ reachable }) => reachable).length > voters
    if (leader !== '' || !mayElect || again === 3) return answers
    await sleep(1000, undefined, { signal })
  }
}

export async function readOwnCertificates({ name, tls }: Cluster) {
  const certificates: CertificateSeen[] = []
  const unknown: string[] = []
  for (const path of [tls?.cert, tls?.ca].filter((each) => each !== undefined)) {
    const endMs = expiryOf(await readFile(path, 'utf8').catch(() => ''))
    if (endMs === undefined)
      unknown.push(`${path} (clusters.${name}.tls) does not contain a valid certificate.`)
    else certificates.push(certificateSeen(path, endMs))
  }
  return { certificates, unknown }
}
