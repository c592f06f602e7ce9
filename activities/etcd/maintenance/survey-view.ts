import { z } from 'zod'
import type { QuorumVerdict } from '../guard/quorum-lost.ts'
import { inspection } from '../inspect/inspection.ts'
import { exitCauseNames } from '../managers/known-exits.ts'

const text = z.string()
const whole = z.int()

/** The validity of a certificate. */
const certificate = z.strictObject({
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
  version: text.describe('Version of the installed etcd; the running one can be different'),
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
const move = z.strictObject({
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

/** The one step to take next. */
const next = z.strictObject({
  command: text.describe('The command, as it is typed; "" if there is none'),
  kind: z
    .enum(['none', 'run', 'shell', 'person'])
    .describe(
      '"run": start a runbook. "shell": run a command on a host. "person": somebody has to repair something, and then run the command if there is one. "none": nothing is urgent, and a command is upkeep',
    ),
  text: text.describe('The advice'),
  runbook: text.describe('The runbook of the command; "" if there is none'),
  inputs: z.record(text, text).describe('Its inputs as they are typed, without the cluster'),
  host: text.describe('The host to act on; "" if the advice is not about one host'),
  script: text.describe('For "shell": the command for root on that host'),
})

/** The output of `etcd.survey`. */
export const surveyed = z.strictObject({
  summary: text.describe('The cluster in one line'),
  warnings: z
    .array(text)
    .describe('Risks that the inventory shows, such as backups that lie only on members'),
  advice: z.array(text).describe('Advice on the cluster, the most urgent first'),
  next: next.describe('The first advice, for a program that follows it'),
  moves: z.array(move).describe('Moves that were interrupted'),
  setAside: z
    .array(z.strictObject({ host: text.describe('The host'), path: text.describe('The directory') }))
    .describe('Data that an interrupted restore has set aside, and has not replaced'),
  runbooks: z.array(text).describe('The runbooks in the advice, in the same order'),
  unknown: z.array(text).describe('The checks that failed, with the reason, one sentence each'),
  memberLines: z.array(text).describe('The members as the lines of a table'),
  hostLines: z.array(text).describe('The hosts as the lines of a table'),
  networkLines: z.array(text).describe('Connections to peer ports: one line if all are open, else a table'),
  hosts: z.array(hostSeen).describe('Every host of the cluster, members first'),
  ways: z.array(way).describe("From every host that answers to every member's peer port, its own included"),
  databases: z.array(databaseSeen).describe('The database of every member that answers'),
  certificates: z
    .array(certificate)
    .describe("The worker's own certificates for the cluster, on the worker's machine"),
  etcd: inspection.describe(
    'The result of etcd.inspect, but with the alarm NOSPACE members count as healthy',
  ),
})

export type SurveyedHost = z.output<typeof hostSeen>
export type NetworkPath = z.output<typeof way>
export type DatabaseSeen = z.output<typeof databaseSeen>
export type CertificateSeen = z.output<typeof certificate>
export type Obstacle = z.output<typeof obstacle>
export type SurveyedMove = z.output<typeof move>
export type NextStep = z.output<typeof next>
export type ClusterSurvey = z.output<typeof surveyed>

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

/** The facts for advice and report. */
export interface Surveyed {
  readonly cluster: string
  readonly etcd: ClusterSurvey['etcd']
  readonly hosts: readonly SurveyedHost[]
  readonly ways: readonly NetworkPath[]
  readonly databases: readonly DatabaseSeen[]
  /** The worker's own. */
  readonly certificates: readonly CertificateSeen[]
  /** What the members and their hosts show together. */
  readonly quorum: Pick<QuorumVerdict, 'lost' | 'why' | 'recoverable'> & { readonly voters?: number }
  readonly moves: readonly SurveyedMove[]
  /** Hosts on which a kubelet runs a control plane, and those on which a run has stopped it. */
  readonly controlPlane: { readonly planes: readonly string[]; readonly stopped: readonly string[] }
  /** True if the database is full and is known to have no old revisions left. */
  readonly isCompacted: boolean
  /** Without a quorum: the hosts that no longer have the address by which the other members call them. */
  readonly readdressed: readonly Readonly<Record<'host' | 'former' | 'address', string>>[]
  readonly running: readonly Running[]
  /** The checks that failed. */
  readonly unknown: readonly string[]
}

/** One piece of advice. */
export interface Advice {
  /** The runbook that does it, if there is one. */
  readonly runbook?: string
  readonly text: string
  /** The inputs for the runbook, without the cluster. Missing if a person has to find out more first. */
  readonly inputs?: Readonly<Record<string, string>>
  readonly host?: string
  /** A shell command for root on `host` that does it. */
  readonly script?: string
  /** A person has to do something before the command can work. */
  readonly afterRepair?: true
  /** The cluster is healthy without it. */
  readonly upkeep?: true
}
