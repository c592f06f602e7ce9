import { z } from 'zod'
import { finding } from '../messages/finding.ts'

const text = z.string()
const whole = z.int()
const yes = z.boolean()

/** An answer in the output of an action. */
export const yesNoUnknown = z.enum(['yes', 'no', 'unknown'])

/** The state of one member. An unknown value is `""`, `0` or `false`. */
export const memberView = z.strictObject({
  name: text.describe('Its name in the inventory and the membership'),
  id: text.describe('Its member ID in lower-case hex; "" if it is not in the membership'),
  host: text.describe('The host on which it was asked; "" if it is not in the inventory'),
  peerHost: text.describe(
    'The host that its peer URL belongs to; "" if no host in the inventory has that URL',
  ),
  reachable: yes.describe('It answers requests'),
  serves: yesNoUnknown.describe(
    'It answers clients through the quorum of this cluster. "no" is proven: it says so, or its own host does. Silence and a rejected request are "unknown"',
  ),
  stray: yes.describe('The etcd on its host belongs to another cluster than the one that holds the quorum'),
  healthy: yes.describe(
    'It is a reachable voter of the cluster that sees the same leader as the others, reads through the quorum, does not lag, and has no error and no alarm. If the keys were compared, it has the same data as most members',
  ),
  why: text.describe('Why it is not healthy, as a sentence without its full stop; "" if it is healthy'),
  reason: text.describe('The code of the finding that `why` describes; "" if it is healthy'),
  started: yes.describe('It has run. A member that was only added has no name yet'),
  isLeader: yes.describe('It is the leader'),
  isLearner: yes.describe('It is a learner, which does not vote'),
  version: text.describe('Its etcd version, such as 3.6.16'),
  clusterVersion: text.describe('The cluster version that it reports, such as 3.6.0'),
  storageVersion: text.describe('The storage version of its data, such as 3.6.0; "" before 3.6'),
  downgradeTo: text.describe('The target version of an enabled downgrade; "" without one, and before 3.6'),
  peerUrls: z.array(text).describe('Its peer URLs in the membership'),
  clientUrls: z.array(text).describe('Its client URLs in the membership'),
  raftIndex: whole.describe('The highest log index that it knows to be committed'),
  appliedIndex: whole.describe('The highest log index that it has applied'),
  lag: whole.describe(
    'How many committed log entries it has not applied yet; 2147483647 if it does not answer',
  ),
  raftTerm: whole.describe('Its raft term'),
  revision: whole.describe('Its newest revision'),
  dbSizeBytes: whole.describe('Size of its database file'),
  dbSizeInUseBytes: whole.describe('The part of its database file in use. A defragmentation frees the rest'),
  quotaBytes: whole.describe('The quota of its database file; 0 if unknown, as before 3.6'),
  hash: text.describe(
    'The hash of its keys at the compared revision, eight hex digits; "" if they were not compared',
  ),
})

/** The output of `etcd.inspect`. */
export const inspection = z.strictObject({
  clusterId: text.describe(
    'The cluster ID, in lower-case hex; "" if no member answers, or if several clusters do and the right one is unknown',
  ),
  voters: whole.describe('The number of voters'),
  quorum: whole.describe('The number of voters that make a quorum'),
  quorumLives: yesNoUnknown.describe(
    '"yes" if a member reads through the quorum, "no" if too many voters are proven not to serve',
  ),
  quorumWhy: text.describe('Why the quorum is lost or unknown, as sentences; "" if it lives'),
  split: yes.describe('Several clusters answer, and it is unknown which is the right one'),
  strays: z
    .array(text)
    .describe('Members on whose hosts another cluster answers. The other fields leave its answers out'),
  margin: whole.describe(
    'How many more voters may fail: healthy voters minus the quorum. Negative if too few are known to be healthy',
  ),
  leader: text.describe('The name of the leader; "" if the reachable members do not agree on one'),
  healthy: yes.describe(
    'Every member is healthy, and all agree on the leader, the membership and the cluster ID',
  ),
  agree: yes.describe('All voters that answer have the same keys at one revision'),
  comparable: yes.describe('The hashes could be compared. If false, "agree" is false too and proves nothing'),
  differing: z
    .array(text)
    .describe('Members with other data than a quorum of the voters; empty if no quorum has the same data'),
  hash: text.describe(
    'The hash of all members, eight hex digits; "" if the hashes differ or were not compared',
  ),
  hashedRevision: whole.describe('The revision at which the keys were compared'),
  revision: whole.describe('The newest revision of any member'),
  version: text.describe('The lowest etcd version among the members'),
  newestVersion: text.describe('The highest etcd version among the members'),
  clusterVersion: text.describe(
    'The cluster version, such as 3.6.0. It rises when the last member runs a newer minor version; "" if the reachable members report different ones',
  ),
  storageVersion: text.describe(
    'The storage version of the data; "" before 3.6, or if the reachable members report different ones',
  ),
  downgradeTo: text.describe('The target version of an enabled downgrade; "" without one'),
  skew: whole.describe('The number of minor versions between the oldest and the newest member'),
  learners: whole.describe('The number of learners'),
  maxLag: whole.describe('The largest lag of a reachable member'),
  raftTerm: whole.describe('The highest raft term among the members'),
  dbSizeBytes: whole.describe('Size of the largest database file'),
  dbSizeInUseBytes: whole.describe('The largest part of a database file in use'),
  alarms: z.array(text).describe('Raised alarms, such as "NOSPACE on etcd-1"'),
  raised: z
    .array(
      z.strictObject({
        kind: z.enum(['NONE', 'NOSPACE', 'CORRUPT', 'UNKNOWN']).describe('The type of the alarm'),
        member: text.describe('Its member; "" if that was removed or is unknown'),
        memberId: text.describe('The ID of that member; "0" if the alarm names none'),
      }),
    )
    .describe('The same alarms as data, in the same order'),
  findings: z.array(finding).describe('The same as `problems`, with codes and evidence'),
  problems: z
    .array(text)
    .describe('All problems, including differences from the inventory, one sentence each'),
  members: z.array(memberView).describe('Every member of the inventory and of the membership, by name'),
  byName: z.record(text, memberView).describe('The same members by their name'),
})

export type MemberView = z.output<typeof memberView>
export type Inspection = z.output<typeof inspection>

/** The lag of a member that does not answer. It is larger than any limit, so no gate accepts it. */
export const unknownLag = 2_147_483_647

export const hasAlarm = ({ raised }: Pick<Inspection, 'raised'>, kind: 'NOSPACE' | 'CORRUPT'): boolean =>
  raised.some((alarm) => alarm.kind === kind)
