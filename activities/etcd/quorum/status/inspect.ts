import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { clusterNamed, hostOfMember } from '../../../common/look-up.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import type { AlarmKind } from '../../access/client/answers.ts'
import { type MemberAnswers, assess } from './assess.ts'
import type { CallOptions } from '../../access/client/channel.ts'
import type { EtcdCluster } from '../../access/client/cluster.ts'
import { findStrays } from './common-view.ts'
import { compareHashes, type HashVerdict } from '../../access/client/compare-hashes.ts'
import { nudgeMembers } from '../../access/client/nudge.ts'
import { type Inspection, inspection } from './inspection.ts'
import { readHashes, type Voter } from './recent-hashes.ts'
import { mockInspection } from './supposed-inspection.ts'
import {
  sweep,
  sweepStatus,
  type MemberResponses,
  type Seating,
  widestLag,
} from '../../access/client/sweep.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'

export const inspect = defineAction({
  name: 'etcd.inspect',
  title: 'inspect every member',
  doc: 'Queries every member of a cluster for its status, member list, alarms and key hash, and performs a quorum read. Compares the responses with each other and with the inventory, and reports each difference as a sentence. Read-only, so it can be used as a gate.',
  effect: 'read',
  needs: ['api'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster to inspect'),
    at: z
      .record(z.string(), z.string())
      .default({})
      .describe(
        'Maps member names to hosts. Use it for members that are expected on a different host than the inventory specifies, such as during a move. A host of "" means that the member has left. A member with a new name can then take its place',
      ),
    maxLag: z.int().min(0).default(100).describe('The maximum lag of a healthy member, in log entries'),
    hash: z
      .boolean()
      .default(true)
      .describe(
        'Also compare the keys of all members. This reads the entire store of each member, one member at a time. A gate reuses matching hashes for 20 times as long as the comparison took',
      ),
    recent: z
      .boolean()
      .default(false)
      .describe('Reuse matching hashes from an earlier step of the run, as the guards do'),
    tolerate: z
      .array(z.enum(['NOSPACE']))
      .default([])
      .describe(
        'Alarms that do not make a member unhealthy. Intended for runbooks that fix the cause of an alarm. The alarms are still listed',
      ),
  }),
  output: inspection,
  example: { cluster: 'demo', at: { 'etcd-1': 'host-4' } },
  complete: mockInspection,
  run: async ({ cluster, recent, ...asked }, context) => {
    const etcd = context.cluster(cluster)
    const { signal } = context
    const answers = await askMembers(clusterNamed(context.inventory, cluster), etcd, {
      ...asked,
      compare: (voters) => readHashes(context, cluster, voters, recent ? 'run' : 'step'),
      signal,
    })
    const seats = withoutStrays(answers.seats)
    const leader = seats.find(({ status, reads }) => reads && status && status.leader === status.memberId)
    const mayBeStuck =
      widestLag(seats) > asked.maxLag || seats.some(({ failure }) => failure?.code === 'noAnswerInTime')
    if (leader && mayBeStuck) await nudgeMembers(etcd.endpoint(leader.host), { signal })
    return assess(answers)
  },
})

interface InspectOptions extends CallOptions {
  readonly at?: Seating
  readonly maxLag?: number
  readonly hash?: boolean
  readonly tolerate?: readonly AlarmKind[]
  /** Compares the hashes. By default the result is not cached for the guards. */
  readonly compare?: (voters: readonly Voter[]) => Promise<HashVerdict>
}

export const inspectCluster = async (...asked: Parameters<typeof askMembers>): Promise<Inspection> =>
  assess(await askMembers(...asked))

/** Queries every member. Throws `InputError` if `at` contains an unknown member or host. */
export async function askMembers(
  cluster: Cluster,
  etcd: EtcdCluster,
  asked: InspectOptions = {},
): Promise<MemberAnswers> {
  const { at = {}, maxLag = 100, hash = true, tolerate = [], compare, ...options } = asked
  for (const [member, host] of Object.entries(at)) {
    if (host === '' || !Object.values(at).includes('')) hostOfMember(cluster, member)
    if (host !== '') layoutOn(cluster, host)
  }
  // Members do not respond at the same instant, so the last to respond makes the others appear to lag. Repeated calls
  // reuse open connections and return almost simultaneously.
  const look = async () => {
    let seats = await sweep(cluster, etcd, at, options)
    for (let again = 0; again < 2 && widestLag(withoutStrays(seats)) > maxLag; again++)
      seats = await sweepStatus(seats, etcd, options)
    return seats
  }
  const judged = { cluster, at, maxLag, tolerate }
  const seats = await look()
  if (!hash) return { ...judged, seats }
  const startMs = performance.now()
  const voters = withoutStrays(seats).flatMap(({ member, host, status }) =>
    status && !status.isLearner ? [{ member, host, id: status.memberId }] : [],
  )
  const held = await (compare?.(voters) ?? compareHashes(etcd, voters, options))
  return { ...judged, held, seats: performance.now() - startMs > freshMs ? await look() : seats }
}

function withoutStrays(seats: readonly MemberResponses[]): readonly MemberResponses[] {
  const { strays } = findStrays(seats)
  return seats.filter(({ member }) => !strays.includes(member))
}

/** If comparing the keys takes longer than this, the members are queried again, because one may have failed since. */
const freshMs = 500
