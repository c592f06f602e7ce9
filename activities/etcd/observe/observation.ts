import { z } from 'zod'
import type { QuorumVerdict } from '../guard/quorum-lost.ts'
import type { EndpointStatus } from '../client/answers.ts'
import type { Inspection } from '../inspect/inspection.ts'
import type { MemberMetrics } from '../inspect/metrics.ts'
import { unknownExit } from '../managers/exit-cause.ts'
import type { DatabaseStatus } from '../restore/read-database.ts'
import { exitCauseNames } from '../managers/known-exits.ts'

const text = z.string()
const whole = z.int()

/** The validity of a certificate. */
export const certificate = z.strictObject({
  path: text.describe('The file'),
  endsAt: text.describe('Expiry time in UTC'),
  days: whole.describe('Whole days until it expires; negative afterwards'),
})

/** How the latest start of etcd ended. */
const lastStart = z.strictObject({
  cause: z.enum(exitCauseNames).describe('The cause; "noEnd" if the log shows no end'),
  line: text.describe('The line of the log that shows it; "" if there is none'),
  at: text.describe('The time of that line in UTC; "" if the log does not tell'),
  remedy: z
    .enum(['start', 'room', 'repair', 'replace', 'unknown'])
    .describe('What helps: another start, free space, a repair of host or settings, or new data'),
  repeated: z.boolean().describe('The start before it failed in the same way'),
  text: text.describe('The cause and the line, as sentences'),
})

/** Something that keeps etcd on a host from starting as it should. */
const obstacle = z.strictObject({
  kind: text.describe('What it is about, such as "force-new-cluster", "permission" or "port"'),
  breaks: z.boolean().describe('The next start fails or does harm; false if it only applies something new'),
  text: text.describe('The problem and its cure, as sentences'),
  script: text.describe('A shell command for root on the host that cures it; "" if there is none'),
})

/** A data directory that a run set aside or did not put in place. */
const copy = z.strictObject({
  path: text.describe('The directory'),
  memberId: text.describe('The member that it belongs to; "" if it has no readable log'),
  clusterId: text.describe('The cluster that it belongs to; "" if it has no readable log'),
})

/** The state of one host. Unknown fields are "" or -1, and `unknown` has the reason. */
export const hostSeen = z.strictObject({
  host: text.describe('The host'),
  member: text.describe('Its member in the inventory; "" on a spare'),
  leftOut: z.boolean().describe('The cluster continued without it, because it did not answer'),
  reachable: z.boolean().describe('It answers over SSH'),
  why: text.describe('Why it does not answer, as a sentence; "" if it does'),
  service: z
    .enum(['running', 'restarting', 'stopped', 'unknown'])
    .describe('State of etcd in the service manager; "restarting" also between the crashes of a crash loop'),
  lastStart: lastStart.describe("How the latest start of etcd ended, from etcd's log"),
  fenced: z.boolean().describe('etcd is fenced there, so it cannot start'),
  fencedBy: text.describe('The run that fenced it; "" if none did, or if unknown'),
  fencedAt: text.describe('When that run fenced it, such as 20260301T140530Z; "" if unknown'),
  data: z.enum(['there', 'none', 'unknown']).describe('Whether its data directory holds data'),
  memberId: text.describe('The member that this data belongs to; "" if unknown'),
  clusterId: text.describe('The cluster that this data belongs to; "" if unknown'),
  databaseBytes: whole.describe('Size of the database file; -1 if unknown'),
  copies: z.array(copy).describe('Data directories that runs have set aside or staged there'),
  obstacles: z.array(obstacle).describe('What will break or change the next start of its member'),
  version: text.describe('Version of the etcd that its service will start; the running one can be different'),
  freeBytes: whole.describe('Free space on the disk of the data directory; -1 if unknown'),
  diskBytes: whole.describe('Size of that disk; -1 if unknown'),
  logFreeBytes: whole.describe('Free space on the disk of the write-ahead log; -1 if it is the same disk'),
  logDiskBytes: whole.describe('Size of that disk; -1 if it is the same disk'),
  clockOffsetMs: whole.describe("Its clock minus the worker's; 0 if unknown"),
  clockWithinMs: whole.describe('Accuracy of that difference; -1 if unknown'),
  certificates: z.array(certificate).describe('The certificates in the settings of its etcd'),
})

/** A connection from one host to the peer port of another. */
export const way = z.strictObject({
  from: text.describe('The host that connects'),
  to: text.describe('The host of a member'),
  address: text.describe('The address or name in its peer URL'),
  unresolved: z.boolean().describe('That name does not resolve on the host that connects'),
  state: z
    .enum(['open', 'closed', 'unknown'])
    .describe('State of the peer port; "unknown" if the host has no program to check it with'),
})

export const databaseSeen = z.strictObject({
  member: text.describe('The member'),
  sizeBytes: whole.describe('Size of its database'),
  inUseBytes: whole.describe('The part that is in use'),
  quotaBytes: whole.describe('The largest allowed size; 0 if unknown'),
  worth: z.boolean().describe('A defragmentation is worth the pause'),
})

/** A member whose peer URL or data is on another host than the inventory says. */
export const move = z.strictObject({
  member: text.describe('The member'),
  from: text.describe('Its host in the inventory'),
  to: text.describe('The other host'),
  way: z
    .enum(['finish', 'back', 'remove', 'unknown'])
    .describe(
      '"finish" if it has run on the other host; "back" if its former data is still current; "remove" if its newest data is lost; "unknown" if a person has to look',
    ),
  why: text.describe('The reason for that way, as sentences'),
  putBack: text.describe(
    'For "back": the directory that was set aside on its host; "" if its data is in place',
  ),
  leaveOut: z
    .boolean()
    .describe('For "finish": its former host does not answer, or has data of a former cluster'),
  formerId: text.describe('The ID of that former cluster; "" if there is none'),
})

export type NetworkPath = z.output<typeof way>
export type CertificateSeen = z.output<typeof certificate>
export type Obstacle = z.output<typeof obstacle>
export type SurveyedMove = z.output<typeof move>

/** All that is known about a host. */
export interface ObservedHost extends z.output<typeof hostSeen> {
  /** When it was observed. */
  readonly at: string
  /** The answer of its etcd. */
  readonly status?: EndpointStatus
  /** The data directory, and the directory of its write-ahead log. */
  readonly path: string
  readonly wal: string
  /** A process has the database open. */
  readonly open: 'yes' | 'no' | 'unknown'
  /** USER:GROUP that must own its data. */
  readonly owner: string
  /** Its certificates by the flags that name them. */
  readonly tls: Readonly<Record<string, Readonly<Record<'path' | 'pem', string>>>>
  /** Its peer URLs in the membership, if it tells them only to its peers. */
  readonly calledAt: readonly string[]
  /** Its settings listen-peer-urls, initial-advertise-peer-urls and initial-cluster-state. */
  readonly listens: readonly string[]
  readonly advertised: readonly string[]
  readonly joinsAs: string
  /** Why the settings have the write-ahead log elsewhere than the inventory. */
  readonly walElsewhere: string
  /** `obstacles` is complete. */
  readonly examined: boolean
  /** etcd listens on an address that the host no longer has. */
  readonly newAddress?: Readonly<Record<'address' | 'former', string>>
  /** Of a stopped member, without a quorum. */
  readonly walEnd?: Readonly<Record<'term' | 'index' | 'commit', number>>
  readonly database?: DatabaseStatus
  /** What shows that the data cannot be used. */
  readonly damage: string
  /** Why the data could not be read, which says nothing about it. */
  readonly dataError: string
  readonly leaderLostAt: string
  /** The private keys and unencrypted snapshots that ended runs have left. */
  readonly secrets: readonly { readonly kind: 'key' | 'snapshot'; readonly path: string }[]
  /** The checks that failed, one sentence each. */
  readonly unknown: readonly string[]
}

/** A host about which nothing is known. */
export const unknownHost: ObservedHost = {
  host: '',
  member: '',
  leftOut: false,
  at: '',
  reachable: false,
  why: '',
  unknown: [],
  service: 'unknown',
  lastStart: unknownExit('Its log was not read.'),
  leaderLostAt: '',
  secrets: [],
  version: '',
  fenced: false,
  fencedBy: '',
  fencedAt: '',
  obstacles: [],
  examined: false,
  data: 'unknown',
  path: '',
  wal: '',
  open: 'unknown',
  owner: '',
  memberId: '',
  clusterId: '',
  damage: '',
  dataError: '',
  databaseBytes: -1,
  copies: [],
  freeBytes: -1,
  diskBytes: -1,
  logFreeBytes: -1,
  logDiskBytes: -1,
  clockOffsetMs: 0,
  clockWithinMs: -1,
  certificates: [],
  tls: {},
  calledAt: [],
  listens: [],
  advertised: [],
  joinsAs: '',
  walElsewhere: '',
}

/** The trouble of a member whose etcd runs. Each field has sentences, or is "". */
export interface Running {
  readonly host: string
  /** It is healthy, but accepts no new connection. */
  readonly closed: string
  /** The fault of its process, and the cure. */
  readonly cause: string
  /** The warnings that its log repeats, and other hints. */
  readonly warnings: string
}

/** All that was observed of a cluster at one time. Rules read nothing else. A part that was not asked for is empty. */
export interface Observation {
  readonly cluster: string
  /** When the members answered. */
  readonly at: string
  /** With the alarm NOSPACE, members count as healthy. */
  readonly etcd: Inspection
  /** What the members and their hosts show together. */
  readonly quorum: QuorumVerdict
  /** The members that answered only after a request had timed out. */
  readonly slow: readonly { readonly member: string; readonly answerMs: number }[]
  readonly hosts: readonly ObservedHost[]
  readonly ways: readonly NetworkPath[]
  readonly databases: readonly (z.output<typeof databaseSeen> & { readonly metrics: MemberMetrics })[]
  /** True if a database is nearly full, and is known to have no old revisions left. */
  readonly isCompacted: boolean
  /** The worker's own. */
  readonly certificates: readonly CertificateSeen[]
  readonly moves: readonly SurveyedMove[]
  /** Hosts on which a kubelet runs a control plane, and those on which a run has stopped it. */
  readonly controlPlane: { readonly planes: readonly string[]; readonly stopped: readonly string[] }
  /** Without a quorum: the hosts that no longer have the address by which the other members call them. */
  readonly readdressed: readonly Readonly<Record<'host' | 'former' | 'address', string>>[]
  readonly running: readonly Running[]
  /** The checks that failed, one sentence each. */
  readonly unknown: readonly string[]
}
