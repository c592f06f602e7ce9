import { judgeLog } from '../../../activities/etcd/managers/exit-cause.ts'
import { quorumOf, summaryOf } from '../../../activities/etcd/inspect/assess.ts'
import { type Inspection, type MemberView, unknownLag } from '../../../activities/etcd/inspect/inspection.ts'
import type {
  DatabaseSeen,
  SurveyedHost,
  Surveyed,
  NetworkPath,
} from '../../../activities/etcd/maintenance/survey-view.ts'

/**
 * Describes a survey for tests: the members etcd-1, etcd-2 … on h1, h2 …, then spares. The first member is the leader. All
 * are healthy except for the given changes.
 */
export interface Sample extends Partial<
  Pick<Surveyed, 'quorum' | 'moves' | 'isCompacted' | 'controlPlane' | 'readdressed' | 'running' | 'unknown'>
> {
  readonly members?: number
  readonly spares?: number
  readonly member?: Readonly<Record<string, Partial<MemberView>>>
  readonly host?: Readonly<Record<string, Partial<SurveyedHost>>>
  /** Closed connections, such as `h1>h2`. */
  readonly closed?: readonly string[]
  readonly database?: Readonly<Record<string, Partial<DatabaseSeen>>>
  readonly etcd?: Partial<Inspection>
  readonly certificates?: Surveyed['certificates']
}

const MiB = 2 ** 20
const GiB = 2 ** 30

export function sampleSurvey(sample: Sample = {}): Surveyed {
  const { members: size = 3, spares = 1 } = sample
  const members = numbers(size).map((at) => memberOf(at, sample))
  const hosts = numbers(size + spares).map((at) => hostOf(at, size, sample))
  const ways = hosts
    .filter(({ reachable }) => reachable)
    .flatMap(({ host: from }) => hosts.slice(0, size).map(({ host: to }) => wayOf(from, to, sample)))
  const answering = members.filter(({ reachable }) => reachable)
  const voters = members.filter(({ id, isLearner }) => id !== '' && !isLearner).length
  const quorum = quorumOf(voters)
  const versions = answering.map(({ version }) => version).toSorted()
  const isLed = members.some(({ isLeader }) => isLeader)
  return {
    cluster: 'demo',
    etcd: {
      clusterId: 'c1',
      voters,
      quorum,
      ...pickQuorum(members, voters),
      leader: members.find(({ isLeader }) => isLeader)?.name ?? '',
      margin: members.filter(({ healthy }) => healthy).length - quorum,
      healthy: members.every(({ healthy }) => healthy),
      agree: true,
      comparable: true,
      differing: [],
      hash: 'cafe0001',
      hashedRevision: 7,
      revision: 7,
      version: versions[0] ?? '',
      newestVersion: versions.at(-1) ?? '',
      clusterVersion: '3.6.0',
      storageVersion: '3.6.0',
      downgradeTo: '',
      skew: 0,
      learners: 0,
      maxLag: 0,
      raftTerm: 2,
      dbSizeBytes: 20 * MiB,
      dbSizeInUseBytes: 18 * MiB,
      split: false,
      alarms: [],
      raised: [],
      findings: [],
      problems: [],
      members,
      byName: Object.fromEntries(members.map((member) => [member.name, member])),
      ...sample.etcd,
    },
    hosts,
    ways,
    quorum: sample.quorum ?? { lost: isLed ? 'no' : 'yes', why: '', recoverable: !isLed },
    isCompacted: sample.isCompacted ?? false,
    running: sample.running ?? [],
    readdressed: sample.readdressed ?? [],
    moves: sample.moves ?? [],
    controlPlane: sample.controlPlane ?? { planes: [], stopped: [] },
    unknown: sample.unknown ?? [],
    certificates: sample.certificates ?? [],
    databases: answering.map(({ name }) => ({
      member: name,
      sizeBytes: 20 * MiB,
      inUseBytes: 18 * MiB,
      quotaBytes: 2 * GiB,
      worth: false,
      ...sample.database?.[name],
    })),
  }
}

function pickQuorum(members: readonly MemberView[], voters: number) {
  const { quorumLives, quorumWhy, strays } = summaryOf(members, voters)
  return { quorumLives, quorumWhy, strays }
}

export const down: Partial<MemberView> = {
  reachable: false,
  serves: 'no',
  healthy: false,
  isLeader: false,
  version: '',
  lag: unknownLag,
  why: 'it does not answer',
}

export const silent: Partial<SurveyedHost> = {
  reachable: false,
  why: 'no answer within 10 s.',
  service: 'unknown',
  data: 'unknown',
  memberId: '',
  clusterId: '',
  version: '',
  certificates: [],
  freeBytes: -1,
  diskBytes: -1,
  clockWithinMs: -1,
}

function numbers(count: number): readonly number[] {
  return Array.from({ length: count }, (_, at) => at + 1)
}

function memberOf(at: number, { member }: Sample): MemberView {
  const name = `etcd-${at}`
  return {
    name,
    id: `a${at}`,
    host: `h${at}`,
    peerHost: `h${at}`,
    reachable: true,
    serves: 'yes',
    stray: false,
    healthy: true,
    why: '',
    reason: '',
    started: true,
    isLeader: at === 1,
    isLearner: false,
    version: '3.6.16',
    clusterVersion: '3.6.0',
    storageVersion: '3.6.0',
    downgradeTo: '',
    peerUrls: [],
    clientUrls: [],
    raftIndex: 9,
    appliedIndex: 9,
    lag: 0,
    raftTerm: 2,
    revision: 7,
    dbSizeBytes: 20 * MiB,
    dbSizeInUseBytes: 18 * MiB,
    quotaBytes: 2 * GiB,
    hash: 'cafe0001',
    ...member?.[name],
  }
}

function hostOf(at: number, size: number, { host }: Sample): SurveyedHost {
  const name = `h${at}`
  const isMember = at <= size
  return {
    host: name,
    member: isMember ? `etcd-${at}` : '',
    reachable: true,
    why: '',
    lastStart: judgeLog('etcd runs'),
    fenced: false,
    leftOut: false,
    fencedBy: '',
    fencedAt: '',
    data: isMember ? 'there' : 'none',
    memberId: isMember ? `a${at}` : '',
    clusterId: isMember ? 'c1' : '',
    databaseBytes: -1,
    copies: [],
    obstacles: [],
    service: isMember ? 'running' : 'stopped',
    version: '3.6.16',
    freeBytes: 30 * GiB,
    diskBytes: 40 * GiB,
    logFreeBytes: -1,
    logDiskBytes: -1,
    clockOffsetMs: 1,
    clockWithinMs: 3,
    certificates: isMember
      ? [{ path: '/pki/server.crt', endsAt: '2027-11-21T00:00:00.000Z', days: 364 }]
      : [],
    ...host?.[name],
  }
}

function wayOf(from: string, to: string, { closed = [] }: Sample): NetworkPath {
  return { from, to, state: closed.includes(`${from}>${to}`) ? 'closed' : 'open' }
}
