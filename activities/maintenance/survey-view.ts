import { z } from 'zod'
import { inspection } from '../etcd/look/inspection.ts'
import { exitCauseNames } from '../etcd/managers/known-exits.ts'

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
  remedy: z
    .enum(['start', 'room', 'repair', 'replace', 'unknown'])
    .describe('What helps: another start, free space, a repair of host or settings, or new data'),
  repeated: z.boolean().describe('The start before it failed in the same way'),
  text: text.describe('The cause and the line, as sentences'),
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
    .describe('State of etcd in the service manager'),
  lastStart: lastStart.describe("How the latest start of etcd ended, from etcd's log"),
  fenced: z.boolean().describe('etcd is fenced there, so it cannot start'),
  fencedBy: text.describe('The run that fenced it; "" if none did, or if unknown'),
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

/** The output of `etcd.survey`. */
export const surveyed = z.strictObject({
  summary: text.describe('The cluster in one line'),
  advice: z.array(text).describe('Advice on the cluster, the most urgent first'),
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

export type HostSeen = z.output<typeof hostSeen>
export type Way = z.output<typeof way>
export type DatabaseSeen = z.output<typeof databaseSeen>
export type CertificateSeen = z.output<typeof certificate>
export type Survey = z.output<typeof surveyed>

/** The facts for advice and report. */
export interface Surveyed {
  readonly cluster: string
  readonly etcd: Survey['etcd']
  readonly hosts: readonly HostSeen[]
  readonly ways: readonly Way[]
  readonly databases: readonly DatabaseSeen[]
  /** The worker's own. */
  readonly certificates: readonly CertificateSeen[]
}

/** One piece of advice. */
export interface Advice {
  /** The runbook that does it, if there is one. */
  readonly runbook?: string
  readonly text: string
  /** The inputs for the runbook, without the cluster. Missing if a person has to find out more first. */
  readonly inputs?: Readonly<Record<string, string>>
}
