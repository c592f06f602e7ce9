import type { Json } from '../../../../dsl/program/program.ts'
import { summarizeMembers } from './assess.ts'
import { wrongMembers } from './judge-data.ts'
import { type Inspection, inspection, type MemberView, memberView } from './inspection.ts'
import { manualRemedy } from '../../../engine/action/finding.ts'
import { unknownLag } from '../../../../dsl/inventory/member-status.ts'

const memberPart = memberView.partial()
const inspectionPart = inspection.omit({ byName: true, members: true }).partial()

type MemberPart = ReturnType<(typeof memberPart)['parse']>

/**
 * Completes a partial `etcd.inspect` output for runbook tests. If `members` is omitted, the cluster has three healthy
 * members. Missing cluster fields are computed from the members.
 */
export function mockInspection({
  members: given,
  byName: _computed,
  ...rest
}: Readonly<Record<string, Json>>): Inspection {
  const fields = inspectionPart.parse(rest)
  const parts = Array.isArray(given) ? given.map((member) => memberPart.parse(member)) : [{}, {}, {}]
  const members = withLeader(fields.leader, parts).map(supposedMember)
  const byName = Object.fromEntries(members.map((member) => [member.name, member]))
  const raised = (fields.alarms ?? []).map((alarm) => supposedAlarm(alarm, members))
  return inspection.parse({ ...supposedSummary(members), raised, ...fields, members, byName })
}

/** Parses an alarm as a runbook test writes it: "NOSPACE on etcd-1". */
function supposedAlarm(alarm: string, members: readonly MemberView[]) {
  const [, kind, removed, name] = /^(\w+)(?: on (?:the member with ID (.*)|(.*)))?$/.exec(alarm) ?? []
  const memberId = removed ?? members.find((member) => member.name === name)?.id ?? '0'
  return { kind: kind === 'NOSPACE' || kind === 'CORRUPT' ? kind : 'UNKNOWN', member: name ?? '', memberId }
}

/** Marks the leader: the given one, or else the first eligible member. */
function withLeader(leader: string | undefined, parts: readonly MemberPart[]): readonly MemberPart[] {
  if (leader === undefined && parts.some(({ isLeader }) => isLeader === true)) return parts
  const first = parts.findIndex((part) => part.isLeader !== false && isWell(part))
  return parts.map((part, index) => ({
    ...part,
    isLeader: leader === undefined ? index === first : nameOf(part, index) === leader,
  }))
}

const nameOf = ({ name }: MemberPart, index: number): string => name ?? `etcd-${index + 1}`

const isWell = ({ healthy = true, why = '', ...part }: MemberPart): boolean =>
  healthy && why === '' && servesOf(part) === 'yes'

const servesOf = ({ serves, reachable = true, isLearner = false, stray = false }: MemberPart) =>
  serves ?? (reachable && !isLearner && !stray ? 'yes' : 'no')

function supposedMember(part: MemberPart, index: number): MemberView {
  const name = nameOf(part, index)
  const host = part.host ?? `host-${index + 1}`
  const healthy = isWell(part)
  const reachable = part.reachable ?? true
  const version = part.version ?? (reachable ? '3.6.16' : '')
  const minor = version.replace(/\.\d+$/, '.0')
  return memberView.parse({
    name,
    id: String(index + 1)
      .repeat(16)
      .slice(0, 16),
    peerHost: host,
    reachable,
    serves: servesOf(part),
    stray: false,
    ...(healthy ? { why: '', reason: '' } : faultOf(name, part)),
    started: !name.startsWith('(not started'),
    isLeader: false,
    isLearner: false,
    clusterVersion: minor,
    storageVersion: minor,
    downgradeTo: '',
    peerUrls: [`http://${host}:2380`],
    clientUrls: [`http://${host}:2379`],
    raftIndex: reachable ? 1000 : 0,
    appliedIndex: reachable ? 1000 : 0,
    lag: reachable ? 0 : unknownLag,
    raftTerm: reachable ? 2 : 0,
    revision: reachable ? 100 : 0,
    dbSizeBytes: reachable ? 20_480 : 0,
    dbSizeInUseBytes: reachable ? 16_384 : 0,
    quotaBytes: reachable ? 2_147_483_648 : 0,
    hash: reachable ? '0badcafe' : '',
    ...part,
    host,
    version,
    healthy,
  })
}

function faultOf(name: string, { reachable = true, isLearner = false }: MemberPart) {
  if (!reachable) return { why: `${name} does not answer`, reason: 'member-unreachable' }
  if (isLearner) return { why: `${name} is a learner: it does not vote yet`, reason: 'member-learner' }
  return { why: `${name} is not healthy`, reason: 'member-reports-error' }
}

function supposedSummary(members: readonly MemberView[]): Omit<Inspection, 'members' | 'byName'> {
  const voters = members.filter((member) => !member.isLearner)
  const summary = summarizeMembers(members, voters.length)
  const byMember = Object.fromEntries(
    voters.filter(({ reachable, stray }) => reachable && !stray).map(({ name, hash }) => [name, hash]),
  )
  const hashes = new Set(Object.values(byMember))
  const agree = hashes.size === 1
  const unhealthy = members.filter(({ healthy }) => !healthy)
  const held = { outcome: agree ? 'same' : 'different', revision: 0, byMember, why: '' } as const
  return {
    ...summary,
    clusterId: 'c1a57e2000000000',
    healthy: members.every((member) => member.healthy),
    agree,
    comparable: hashes.size > 0,
    differing: [...wrongMembers(held, summary.quorum)],
    hash: agree ? ([...hashes][0] ?? '') : '',
    hashedRevision: summary.revision,
    split: false,
    alarms: [],
    raised: [],
    findings: unhealthy.map(({ reason, name, host, why }) => ({
      code: reason,
      severity: 'urgent',
      member: name,
      host,
      message: `${why}.`,
      evidence: [{ fact: 'member', value: name, at: new Date(0).toISOString() }],
      remedy: manualRemedy,
      alternatives: [],
    })),
    problems: unhealthy.map(({ why }) => `${why}.`),
  }
}
