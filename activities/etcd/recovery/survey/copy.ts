import { z } from 'zod'
import { countOf } from '../../../../dsl/util/text.ts'
import { authState } from '../../access/database/auth-state.ts'
import { leaseCensus } from '../../applications/leases/census.ts'
import { restorePoint } from '../../backup/continuous/point.ts'
import { ownerships } from '../../backup/snapshots/timeline.ts'

/** The copies of a cluster's data. A field that is absent is unknown. */

const [text, whole] = [z.string(), z.int()]

const verdict = z.enum(['contains', 'lacks', 'related'])

export type Verdict = z.output<typeof verdict>

const common = {
  host: text.describe('The host, @NAME for a bucket, or @worker'),
  evidence: z
    .enum(['claimed', 'read', 'verified'])
    .describe(
      '"claimed": by a manifest or a running member. "read": from its files. "verified": the data to restore has been opened',
    ),
  standing: z
    .enum(['candidate', 'served', 'unfinished', 'foreign', 'given-up', 'unused'])
    .describe(
      '"served": part of the data that a replacement would give up. "unfinished": restored, but never served. "foreign": of another lineage. "given-up": by a restore or an accepted loss. "unused": only restored by name',
    ),
  clusterId: text.optional().describe('Its cluster ID'),
  timeline: text.optional().describe('Its timeline'),
  revision: whole
    .optional()
    .describe("Its revision. A survivor's log may have later ones until it is verified"),
  keys: whole.optional().describe('Its number of keys'),
  ownWrites: whole.optional().describe('A lower bound on the writes that only its history has'),
  latestKeys: z.array(text).default([]).describe('The keys of its latest writes, if histories have diverged'),
  versus: z
    .record(text, verdict)
    .default({})
    .describe(
      'By the place of another copy: whether this one "contains" or "lacks" its writes. "related": nothing suggests two histories, so the higher revision has more',
    ),
}

const directory = {
  path: text.describe('The data directory'),
  memberId: text.optional().describe('The member ID in the data'),
  aside: z
    .strictObject({ log: text.describe('The directory of its write-ahead log') })
    .optional()
    .describe('Present if the directory is not the one that etcd uses'),
  isRunning: z.boolean().default(false).describe('True if etcd has the data open'),
}

export const survivorCopy = z.strictObject({
  kind: z.literal('survivor').describe("A member's database and log"),
  ...common,
  ...directory,
  log: z
    .strictObject({ term: whole, index: whole, commit: whole })
    .optional()
    .describe('The last entry of its log, and the last one that it knows to be committed'),
})

export const databaseCopy = z.strictObject({
  kind: z.literal('database').describe("A member's database, whose log is missing or unusable"),
  ...common,
  ...directory,
})

export const backupCopy = z.strictObject({
  kind: z.literal('backup').describe('A snapshot, perhaps with the changes of the continuous backup'),
  ...common,
  path: text.describe('The snapshot'),
  takenAt: text.optional().describe('When it was taken, in UTC. Absent if it has no manifest'),
  ownership: z.enum(ownerships).optional().describe('Its relation to the lineage of the cluster'),
  cluster: text.optional().describe('The name in its manifest, if that is another cluster'),
  point: restorePoint.optional().describe('The restore point, if the backup is continuous'),
  leased: leaseCensus.optional().describe('Its leased keys, if they were counted'),
  auth: authState.optional().describe('Its authentication settings, according to its manifest'),
  isBare: z.boolean().default(false).describe('True if the file has no hash'),
  isMatched: z.boolean().optional().describe('True if a hash shows that a data directory continues it'),
  isOfStop: z.boolean().default(false).describe('True if a forced stop took it'),
})

export const copy = z.discriminatedUnion('kind', [survivorCopy, databaseCopy, backupCopy])

export type Copy = z.output<typeof copy>
export type SurvivorCopy = z.output<typeof survivorCopy>
export type BackupCopy = z.output<typeof backupCopy>
export type DirectoryCopy = Exclude<Copy, BackupCopy>

export const isInPlace = (one: Copy): one is DirectoryCopy & { readonly aside?: undefined } =>
  one.kind !== 'backup' && one.aside === undefined

/** Identifies a copy: HOST for a member's data, otherwise HOST:PATH. */
export const placeOf = (one: Copy): string => (isInPlace(one) ? one.host : `${one.host}:${one.path}`)

/** A `member` directory that someone has renamed is listed by itself. */
export const databaseFile = ({ path }: DirectoryCopy): string =>
  `${path}${/\/member[^/]+$/.test(path) ? '' : '/member'}/snap/db`

export function nameCopy(one: Copy): string {
  if (one.kind === 'backup') return `the backup ${placeOf(one)}`
  return one.aside ? `the directory ${placeOf(one)}` : `the data on ${one.host}`
}

/** Describes a copy as a noun phrase. */
export function describeCopy(one: Copy): string {
  const { revision, ownWrites, latestKeys } = one
  const backup = one.kind === 'backup' ? one : undefined
  const facts = [
    revision && `revision ${revision}`,
    backup?.takenAt && `taken at ${backup.takenAt}${backup.isOfStop ? ' by a forced stop' : ''}`,
    backup?.cluster && `of cluster ${backup.cluster}`,
    one.kind === 'database' && 'no usable log',
    ownWrites && `at least ${countOf(ownWrites, 'write')} of its own`,
    latestKeys.length > 0 && `latest keys: ${latestKeys.join(', ')}`,
  ].filter(Boolean)
  return facts.length === 0 ? nameCopy(one) : `${nameCopy(one)} (${facts.join('; ')})`
}
