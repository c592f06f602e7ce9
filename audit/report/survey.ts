import { z } from 'zod'
import type { RecoverySource } from '../../views/recovery.ts'
import type { MemberState } from './model.ts'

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

/** The output of `recover.survey`, as any version has recorded it. Released ones have no `verdict` and no `why…Unknown`. */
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
})

export type LostSurvey = z.output<typeof surveyShape>
type SurveyedHost = z.output<typeof hostShape>

/** Returns the output of a survey that found the quorum lost, or undefined for any other output. */
export const lostSurveyIn = (action: string | undefined, output: unknown): LostSurvey | undefined =>
  action === 'recover.survey' ? surveyShape.safeParse(output).data : undefined

export const memberHosts = ({ hosts }: LostSurvey): readonly SurveyedHost[] =>
  hosts.filter(({ member }) => member !== '')

export const surveyedMembers = (survey: LostSurvey): readonly MemberState[] =>
  memberHosts(survey).map((host) => ({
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
  if (answers) return 'running without a quorum'
  if (!reachable) return 'host not reachable'
  const process = service === 'unknown' ? 'not answering' : service
  if (data === 'there') return `${process}, ${lastEnd === 'damaged' ? 'data damaged' : 'data in place'}`
  return `${process}, ${data === 'none' ? 'data gone' : 'data not readable'}`
}

type Loss = Pick<RecoverySource, 'lost' | 'whyMore'>

/** What a snapshot with this revision lacks. `backup` is its entry in the survey, if it has one. */
export function snapshotLoss(
  survey: LostSurvey,
  revision: number | undefined,
  backup?: { readonly clusterId: string },
): Loss {
  if (revision === undefined) return { lost: 0, whyMore: 'The revision of the snapshot is not on record.' }
  if (backup !== undefined && backup.clusterId !== survey.clusterId)
    return { lost: 0, whyMore: 'The backup belongs to another cluster ID than the data directories.' }
  return {
    lost: Math.max(0, survey.knownRevision - revision),
    whyMore: survey.whyRevisionUnknown ?? whyUnproven(survey),
  }
}

/** What the data of a host lacks: the entries of longer logs, and perhaps the end of its own. */
export function survivorLoss(survey: LostSurvey, host: string): Loss {
  const { index = 0, commit = 0 } = survey.hosts.find((one) => one.host === host) ?? {}
  if (index === 0) return { lost: 0, whyMore: 'The end of its log is not on record.' }
  const dropped =
    commit > 0 && commit < index
      ? `The last ${index - commit} entries of its log were not known to be committed, so etcd dropped them.`
      : ''
  return {
    lost: Math.max(0, survey.knownIndex - index),
    whyMore: [survey.whyIndexUnknown ?? whyUnproven(survey), dropped].filter(Boolean).join(' '),
  }
}

/** Released versions did not record whether the last write was known. */
function whyUnproven(survey: LostSurvey): string {
  const unread = memberHosts(survey).filter(({ index }) => index === 0)
  if (unread.length === 0) return 'The record does not show whether later writes were made.'
  return `The data of ${unread.map(({ host }) => host).join(', ')} was gone or not read, so the last write is not known.`
}
