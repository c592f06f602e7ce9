import { z } from 'zod'
import { countOf } from '../../../../dsl/util/text.ts'
import { blankOf } from '../../../common/blank.ts'
import { type CopyEvidence, historyPlaces } from './place.ts'

const text = z.string()

/** A copy of a cluster's data, with its place in the history. */
export const placedCopy = z.strictObject({
  kind: z
    .enum(['observation', 'backup', 'member', 'directory'])
    .describe(
      'An observation is a state that an earlier inspection recorded. It cannot be restored. A directory was moved aside by hand',
    ),
  host: text.describe('The host or bucket; "" for an observation'),
  path: text.describe('The data directory or the snapshot; "" for an observation'),
  clusterId: text.describe('Its cluster ID'),
  memberId: text.describe("The member ID of a member's data; otherwise empty"),
  revision: z.int().describe('Its revision, including the changes of a continuous backup; -1 if unknown'),
  at: text.describe('When it was backed up or observed, in UTC; "" for a member'),
  place: z.enum(historyPlaces).describe('Its place relative to the served data'),
  writes: z.int().describe('A lower bound on the committed writes that only its log has'),
  keys: z.array(text).describe('The keys of its latest such writes, at most 10'),
  lost: z
    .boolean()
    .describe('True if the cluster once had this data, and no recorded restore explains its loss'),
  overtaken: z.boolean().describe('True if the served data has had more writes since the two parted'),
  superseded: z
    .boolean()
    .describe('True for a copy of a temporary history, after which the original data returned'),
  isUnproven: z
    .boolean()
    .default(false)
    .describe('True if it counts as lost, but could not be compared with the served data'),
})

export type PlacedCopy = z.output<typeof placedCopy>

/** The served data, and the other copies relative to it. */
export const clusterHistory = z.strictObject({
  served: placedCopy.describe(
    'The served data. Without a single quorum, the data with the highest revision. Its host is "" if there is none',
  ),
  timeline: text.describe('The timeline of that data'),
  startedEmpty: z
    .literal(true)
    .exactOptional()
    .describe('Present if writes are lost, and that data is known to have started empty'),
  copies: z
    .array(placedCopy)
    .describe('The members that are not healthy, and the newest backups and observations that were lost'),
})

export type ClusterHistory = z.output<typeof clusterHistory>

export const copyOf = (
  { clusterId, revision = -1, log }: CopyEvidence,
  more: Partial<PlacedCopy> & Pick<PlacedCopy, 'kind'>,
) =>
  blankOf(placedCopy, {
    clusterId,
    revision,
    ...(log && {
      writes: log.writes,
      keys: [...log.keys],
      overtaken: log.isOvertaken,
      superseded: log.isYounger,
    }),
    ...more,
  })

export const noHistory: ClusterHistory = {
  served: copyOf({ clusterId: '' }, { kind: 'member' }),
  timeline: '',
  copies: [],
}

export const lostCopies = ({ copies }: ClusterHistory = noHistory): readonly PlacedCopy[] =>
  copies.filter(({ lost }) => lost)

export const movedAside = ({ copies }: ClusterHistory = noHistory): readonly PlacedCopy[] =>
  copies.filter(({ kind }) => kind === 'directory')

/** Identifies a member's data in the `givenUp` field of a timeline. */
export const memberKey = ({ host, memberId }: Pick<PlacedCopy, 'host' | 'memberId'>) => `${host}/${memberId}`

/** Describes a copy as a noun phrase. */
export function copyText({ kind, host, path, revision, at, writes, keys }: PlacedCopy): string {
  const name = {
    member: `the data on ${host}`,
    directory: `the directory ${host}:${path}`,
    backup: `the backup ${host}:${path}`,
    observation: 'the state that an earlier inspection saw',
  }[kind]
  const facts = [
    revision >= 0 && `revision ${revision}${at && ` at ${at}`}`,
    writes > 0 && `at least ${countOf(writes, 'write')} of its own`,
    keys.length > 0 && `latest keys: ${keys.join(', ')}`,
  ].filter(Boolean)
  return facts.length === 0 ? name : `${name} (${facts.join('; ')})`
}
