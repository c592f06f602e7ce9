import { type ClusterModel, differencesOf, type MemberDifference } from '../../dsl/inventory/cluster-model.ts'
import { type MemberStatus, membersIn } from '../../dsl/inventory/member-status.ts'
import type { Json } from '../../dsl/program/program.ts'
import { recordOf } from '../../dsl/util/json.ts'
import type { ClusterChange, ObservedCluster, MarginPoint, InStep, MemberLeftDown } from './model.ts'
import { counted, moment } from './times.ts'
import type { MemberState } from '../record/reader.ts'
import { readers } from '../plugins.ts'
import { systems } from '../../dsl/systems.ts'
import { statusIn } from '../../views/diagnosis.ts'

/**
 * Tracks the cluster's state from action outputs: surveys, and any output with the shape that `cluster.inspect` returns.
 */
export function clusterCollector() {
  const margin: MarginPoint[] = []
  let before: ObservedCluster | undefined
  let after: ObservedCluster | undefined
  let [changesBefore, changesAfter] = [0, 0]
  /** The hosts whose members were taken out of service after the last observation. */
  const takenDown = new Set<string>()
  const see = (state: ObservedCluster): void => {
    takenDown.clear()
    if (before === undefined) changesBefore = changesAfter
    before ??= state
    after = state
    changesAfter = 0
  }
  return {
    margin: (): readonly MarginPoint[] => margin,
    change: (): ClusterChange | undefined =>
      before &&
      after && { before, after, differences: changesOf(before, after), changesBefore, changesAfter },
    /** A run that is done has brought back the members that it took out of service, or was meant to stop them. */
    down(isDone: boolean): readonly MemberLeftDown[] {
      const members = after?.members ?? []
      const seen =
        changesAfter > 0 && isDone ? [] : members.filter(({ healthy, unknown }) => !healthy && !unknown)
      const hosts = new Set([...seen.map(({ host }) => host), ...(isDone ? [] : takenDown)])
      return [...hosts].map((host) => ({
        host,
        member: members.find((one) => one.host === host)?.name,
        isObserved: changesAfter === 0,
      }))
    },
    /** Counts an action that may change the membership or whether members are serving. */
    begun(action: string, effect: string, input?: Json): void {
      const { host, hosts } = recordOf(input)
      for (const one of effect === 'disrupt' ? [host, hosts].flat() : [])
        if (typeof one === 'string') takenDown.add(one)
      if (
        effect === 'disrupt' ||
        effect === 'destroy' ||
        readers.some((one) => one.changesMembers?.test(action))
      )
        changesAfter += effect === 'read' ? 0 : 1
    },
    done(action: string | undefined, output: Json, seen: InStep): void {
      if (readers.some((one) => one.showsChange?.(action, recordOf(output)))) changesAfter += 1
      const survey = readers.map((one) => one.membersWithoutQuorum?.(action, output)).find(Boolean)
      const inspection = systems.some(({ actions }) => actions.diagnosis === action)
        ? statusIn(output)
        : output
      const members = survey ?? membersIn(inspection)?.map(memberState)
      const found = survey && members ? withoutQuorum(members.length) : marginIn(inspection)
      // A check in which no member responded is inconclusive (the worker may be overloaded), so keep the previous
      // result.
      if (!survey && after !== undefined && members?.every(({ unknown }) => unknown)) return
      if (found !== undefined) margin.push({ ...seen, ...found })
      if (members === undefined) return
      const { clusterId } = recordOf(inspection)
      see({ ...seen, members, ...(typeof clusterId === 'string' && clusterId !== '' && { clusterId }) })
    },
  }
}

type Margin = Omit<MarginPoint, keyof InStep>

function withoutQuorum(voters: number): Margin {
  const quorum = Math.floor(voters / 2) + 1
  return { voters, quorum, margin: -quorum }
}

function marginIn(output: unknown): Margin | undefined {
  const { voters, quorum, margin } = recordOf(output)
  if (typeof voters !== 'number' || typeof quorum !== 'number' || typeof margin !== 'number') return undefined
  return { voters, quorum, margin }
}

const memberState = (member: MemberStatus): MemberState => ({
  name: member.name,
  host: member.host,
  version: member.version,
  learner: member.isLearner,
  leads: member.isLeader,
  serves: member.serves === 'yes',
  ...(member.serves === 'unknown' && { unknown: true }),
  healthy: member.healthy,
  why: member.why,
})

/** Describes the cluster at the end of a run. Its state is unknown if it was not inspected after the last change. */
export function nowText(change: ClusterChange | undefined): string {
  if (change === undefined) return 'unknown: the audit log has no member status.'
  const { before, after, changesAfter } = change
  const { members, clusterId, atMs } = after
  const unknown = members.filter((member) => member.unknown).length
  const state = [
    `${members.filter(({ healthy }) => healthy).length} of ${counted(members.length, 'member')} healthy`,
    unknown > 0 && `${unknown} unknown`,
    hasNewId(change) && `new cluster ID ${clusterId} (previously ${before.clusterId})`,
  ]
    .filter(Boolean)
    .join(', ')
  if (changesAfter === 0) return `${state}, as of ${moment(atMs)} UTC.`
  return `unknown: members changed after the run last inspected the cluster. At ${moment(atMs)} UTC: ${state}.`
}

export const hasNewId = ({ before, after }: ClusterChange): boolean =>
  before.clusterId !== undefined && after.clusterId !== undefined && before.clusterId !== after.clusterId

/** Returns the differences in the format that plans use, plus any change of leader. */
function changesOf(before: ObservedCluster, after: ObservedCluster): readonly MemberDifference[] {
  const [was, is] = [leaderOf(before), leaderOf(after)]
  const led: readonly MemberDifference[] =
    was === is || is === ''
      ? []
      : [{ kind: 'changed', member: is, what: [`is now the leader (previously ${was || 'none'})`] }]
  return [...differencesOf(modelOf(before, after), modelOf(after, before)), ...led]
}

const leaderOf = ({ members }: ObservedCluster): string => members.find(({ leads }) => leads)?.name ?? ''

/**
 * Converts an observation for comparison. An unresponsive member is not necessarily down, so it takes its state from
 * `other` and shows no difference.
 */
function modelOf(state: ObservedCluster, other: ObservedCluster): ClusterModel {
  return {
    leader: leaderOf(state),
    members: state.members.map(({ name, host, learner, serves, unknown, version }) => {
      const up = unknown ? other.members.some((one) => one.name === name && one.serves) : serves
      return { name, host, learner, version, id: '', up }
    }),
  }
}
