import { z } from 'zod'
import type { RecoverySource } from '../../views/recovery.ts'
import type { MemberState } from '../record/reader.ts'

const text = z.string().catch('')
const whole = z.number().catch(0)

const hostShape = z.object({
  host: z.string(),
  member: text,
  reachable: z.boolean(),
  answers: z.boolean().catch(false),
  service: text,
  data: text,
  lastEnd: text,
  etcdVersion: text,
  index: whole,
  commit: whole,
  leaderLostAt: text,
})

export const backupsShape = z
  .array(z.object({ host: text, path: text, clusterId: text, takenAt: text }))
  .catch([])

/** The output of `recover.survey` as recorded by any version. Earlier releases omit `verdict` and `why…Unknown`. */
const surveyShape = z.object({
  lost: z.literal(true),
  verdict: z.string().optional(),
  hosts: z.array(hostShape),
  clusterId: text,
  knownRevision: whole,
  knownIndex: whole,
  whyRevisionUnknown: z.string().optional(),
  whyIndexUnknown: z.string().optional(),
  backups: backupsShape,
  lastBackupAt: text,
  conflicts: z.array(z.unknown()).optional(),
})

export type LostSurvey = z.output<typeof surveyShape>
type SurveyedHost = z.output<typeof hostShape>

/** Returns the output of a survey that found that quorum was lost, or undefined for any other output. */
export const lostSurveyIn = (action: string | undefined, output: unknown): LostSurvey | undefined =>
  action === 'recover.survey' ? surveyShape.safeParse(output).data : undefined

export const numberIn = (value: unknown): number | undefined =>
  typeof value === 'number' && Number.isFinite(value) ? value : undefined

export const hostsWithMembers = ({ hosts }: LostSurvey): readonly SurveyedHost[] =>
  hosts.filter(({ member }) => member !== '')

export const surveyedMembers = (survey: LostSurvey): readonly MemberState[] =>
  hostsWithMembers(survey).map((host) => ({
    name: host.member,
    host: host.host,
    version: host.etcdVersion,
    learner: false,
    leads: false,
    serves: false,
    ...(!host.reachable && !host.answers && { unknown: true }),
    healthy: false,
    why: stateOf(host),
  }))

function stateOf({ reachable, answers, service, data, lastEnd }: SurveyedHost): string {
  if (answers) return 'running without quorum'
  if (!reachable) return 'host unreachable'
  const process = service === 'unknown' ? 'not responding' : service
  if (data === 'there') return `${process}, ${lastEnd === 'damaged' ? 'data damaged' : 'data present'}`
  return `${process}, ${data === 'none' ? 'data missing' : 'data unreadable'}`
}

type Loss = Pick<RecoverySource, 'lost' | 'whyMore'>

/**
 * Counts the writes missing from a snapshot at this revision. `backup` is the snapshot's entry in the survey, if any.
 */
export function snapshotLoss(
  survey: LostSurvey,
  revision: number | undefined,
  backup?: { readonly clusterId: string },
): Loss {
  if (revision === undefined) return { lost: 0, whyMore: 'The revision of the snapshot was not recorded.' }
  if (backup !== undefined && backup.clusterId !== survey.clusterId)
    return { lost: 0, whyMore: 'The backup has a different cluster ID from the data directories.' }
  return {
    lost: Math.max(0, survey.knownRevision - revision),
    whyMore: survey.whyRevisionUnknown ?? whyUnproven(survey),
  }
}

/**
 * Counts the Raft entries missing from a host's data: entries that only other members have. Also notes whether etcd
 * dropped uncommitted entries from the end of the host's own log.
 */
export function missingEntries(survey: LostSurvey, host: string, revision = Infinity): Loss {
  const { index = 0, commit = 0 } = survey.hosts.find((one) => one.host === host) ?? {}
  if (index === 0) return { lost: 0, whyMore: 'The last index of its Raft log was not recorded.' }
  const dropped = commit > 0 && commit < index ? droppedText(index - commit) : ''
  const revisions = survey.conflicts?.length === 0 ? survey.knownRevision - revision : 0 // One entry each.
  return {
    lost: Math.max(0, survey.knownIndex - index, revisions),
    whyMore: [survey.whyIndexUnknown ?? whyUnproven(survey), dropped].filter(Boolean).join(' '),
  }
}

const droppedText = (entries: number): string =>
  entries === 1
    ? 'The last entry of its Raft log was not known to be committed, so etcd dropped it.'
    : `The last ${entries} entries of its Raft log were not known to be committed, so etcd dropped them.`

/** Explains why the last write is unknown. Used for surveys from earlier releases, which did not record the reason. */
function whyUnproven(survey: LostSurvey): string {
  const unread = hostsWithMembers(survey).filter(({ index }) => index === 0)
  if (unread.length === 0) return 'The audit log does not show whether later writes were made.'
  return `The data on ${unread.map(({ host }) => host).join(', ')} was missing or was not read, so the last write is unknown.`
}
