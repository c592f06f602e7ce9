import type { MemberView } from '../inspect/inspection.ts'
import { adviceOnSilent, whatRunsWrong } from './advise-down.ts'
import { answeringFor, replacement } from './replacement.ts'
import type { Advice, SurveyedHost, SurveyedMove, Surveyed } from './survey-view.ts'

/**
 * Advice on the members of a cluster with a quorum. The order is one in which each command is accepted: a member that can
 * come back does so first, and the membership is in order before a member is replaced.
 */
export function adviceOnMembers(seen: Surveyed): readonly Advice[] {
  const { etcd, moves } = seen
  const settled = etcd.members.filter(({ name }) => !moves.some(({ member }) => member === name))
  const silent = settled.filter(isSilentVoter).map((member) => adviceOnSilent(seen, member))
  const comesBack = ({ runbook, script, afterRepair }: Advice): boolean =>
    script !== undefined || (runbook === 'etcd-start-members' && !afterRepair)
  const rest = silent.filter((advice) => !comesBack(advice))
  const isReady = ({ inputs, afterRepair }: Advice): boolean => inputs !== undefined && !afterRepair
  const noMargin = etcd.margin === 0 && silent.some(({ runbook }) => runbook !== undefined)
  return [
    ...moves.map((move) => adviceOnMove(seen, move)),
    ...silent.filter(comesBack),
    ...settled.flatMap((member) => adviceOnSeat(seen, member) ?? []),
    ...adviceOnData(seen, settled),
    ...rest.filter(isReady),
    ...rest.filter((advice) => !isReady(advice)),
    ...(noMargin
      ? [
          {
            text: `Until then no other member may fail: ${etcd.quorum} of ${etcd.voters} voters are needed, and no more are healthy.`,
          },
        ]
      : []),
    ...settled
      .filter((view) => isUnhealthy(view) && !etcd.differing.includes(view.name))
      .map(({ why, name, host }) => ({
        host,
        text: `${why}. ${whatRunsWrong(seen, host, `Check the log of ${name} on ${host}, and the load, the disk and the network of that host.`)}`,
      })),
  ]
}

/** No member can join or return while the others accept no connection, so this comes before all advice on members. */
export function adviceOnClosed(seen: Surveyed): readonly Advice[] {
  return seen.running
    .filter(({ closed }) => closed !== '')
    .map(({ host, closed }) => ({
      host,
      text: `${closed} ${whatRunsWrong(seen, host, 'Check its certificates and the firewall.')}`,
    }))
}

/** Advice on members whose data is wrong. */
function adviceOnData(seen: Surveyed, members: readonly MemberView[]): readonly Advice[] {
  const { etcd } = seen
  const corrupt = etcd.alarms.filter((alarm) => alarm.startsWith('CORRUPT'))
  const alarmOn = (name: string) => corrupt.find((alarm) => alarm.endsWith(` on ${name}`))
  const wrong = members.flatMap(({ name, id, why, stray, reachable }): Advice[] => {
    const alarm = alarmOn(name)
    if (alarm && reachable)
      return [replacement(seen, name, `An alarm is raised: ${alarm}. Its data cannot be trusted:`)]
    if (stray && id !== '')
      return [
        replacement(
          seen,
          name,
          `${why}. What clients wrote there is not in ${seen.cluster}, and is kept when its data is set aside. So`,
        ),
      ]
    const deleted = seen.hosts
      .find(({ member }) => member === name)
      ?.obstacles.some(({ kind }) => kind === 'log-deleted')
    if (deleted && reachable)
      return [
        replacement(
          seen,
          name,
          `The write-ahead log of ${name} was deleted while it runs, so it is lost when it ends. Do not restart it:`,
        ),
      ]
    return etcd.differing.includes(name) ? [replacement(seen, name, `${why}. So`)] : []
  })
  const left = corrupt
    .filter((alarm) => alarm.includes(' on the member with ID '))
    .map((alarm) => ({
      runbook: 'etcd-maintenance',
      inputs: {},
      text: `An alarm of a former member is left: ${alarm}. etcd-maintenance disarms it after it has checked that all members hold the same data.`,
    }))
  const isDivided = etcd.comparable && !etcd.agree && etcd.differing.length === 0 && corrupt.length === 0
  const divided = `${etcd.problems.find((problem) => problem.startsWith('Members hold different data')) ?? 'Members hold different data.'} Bring back the members that are down, or find out from the keys which member is right. Until then Quorate refuses every step that could lose the right data, unless a person overrides the guard "data".`
  return [...wrong, ...left, ...(isDivided ? [{ text: divided }] : [])]
}

function isSilentVoter({ reachable, id, isLearner, name, host }: MemberView): boolean {
  return !reachable && id !== '' && host !== '' && !isLearner && !isUnstarted(name)
}

/** Returns true if a member answers but is unhealthy, and no other advice covers the reason. */
function isUnhealthy({ reachable, healthy, id, isLearner, stray, why }: MemberView): boolean {
  return reachable && !healthy && id !== '' && !isLearner && !stray && !why.startsWith('An alarm is raised')
}

const isUnstarted = (name: string): boolean => name.startsWith('(not started')

function adviceOnMove(seen: Surveyed, { member, from, to, way, why }: SurveyedMove): Advice {
  const lead = `A move of ${member} from ${from} to ${to} has not ended${way === 'back' ? ', or its data was copied by hand' : ''}. ${why}`
  if (way === 'unknown') return { host: to, text: `${lead} Do not start etcd by hand.` }
  if (way === 'remove')
    return {
      runbook: 'etcd-remove-member',
      inputs: { member },
      text: `${lead} Remove the member with etcd-remove-member, and add another.`,
    }
  return {
    runbook: 'etcd-finish-move',
    inputs: { member },
    text: `${lead} Let its run end if it is open (quorate runs). Otherwise etcd-finish-move ${way === 'back' ? 'takes it back' : `finishes it, and corrects the inventory of ${seen.cluster}`}.`,
  }
}

/** Advice on a difference between membership and inventory, or on a member that has not finished joining. */
function adviceOnSeat({ cluster, hosts, etcd }: Surveyed, view: MemberView): Advice | undefined {
  const { name, id, host, peerHost, isLearner, reachable } = view
  const finishJoin = (text: string, drop = false): Advice => ({
    runbook: 'etcd-finish-join',
    inputs: { member: id, ...(drop && { drop: 'true' }) },
    text,
  })
  const on = (wanted: string) => hosts.find((each) => each.host === wanted)
  if (isUnstarted(name)) {
    const there = on(peerHost) ?? hosts.find((each) => each.lastStart.cause === 'unmatchedMembership')
    const failed = there && there.lastStart.line !== '' ? ` On ${there.host}: ${there.lastStart.text}` : ''
    return finishJoin(
      `A member was added and never started (${id}, for ${view.peerUrls.join(', ')}).${failed} If a run has added it, let that end (quorate runs). Otherwise remove the member with etcd-finish-join.`,
    )
  }
  if (id === '' && reachable && on(host)?.clusterId !== etcd.clusterId)
    return {
      host,
      text: `On ${host} runs a member that does not belong to ${cluster}: it has the data of another cluster. Correct the inventory, or stop etcd there.`,
    }
  const isMostGone = etcd.members.filter((each) => each.id === '').length > etcd.voters
  const forced = isMostGone
    ? ' So were most members, as after a start with force-new-cluster. Their data may then have writes that the cluster has lost.'
    : ''
  const dataOf = on(host)?.clusterId ?? ''
  const reason =
    dataOf !== '' && dataOf !== etcd.clusterId
      ? `${host} has the data of another cluster, whose writes ${cluster} does not have.`
      : `it was removed by hand, or by a run that did not finish.${forced}`
  if (id === '')
    return {
      runbook: 'etcd-remove-member',
      inputs: { member: name, ...answeringFor(hosts, host) },
      text: `The inventory has ${name} on ${host}, and the membership does not: ${reason} etcd-remove-member sets its data aside and makes ${host} a spare.`,
    }
  if (isLearner && !reachable && on(peerHost)?.service !== 'running')
    return finishJoin(
      `${name} is a learner that is not known to run. Finish the run that added it (quorate runs), or remove it with etcd-finish-join.`,
      true,
    )
  if (isLearner)
    return finishJoin(
      `${name} is a learner: it was added and not promoted. Finish the run that added it (quorate runs), or promote it with etcd-finish-join, which can also remove it (drop: true).`,
    )
  if (host === '' && peerHost === '')
    return {
      ...finishJoin(
        `${name} is a member of ${cluster}, and the inventory has neither the member nor its host. Add the host to the inventory, under hosts and under the spares of ${cluster}; then etcd-finish-join adds the member.`,
      ),
      afterRepair: true,
    }
  if (host === '')
    return finishJoin(
      `${name} is a member of ${cluster} on ${peerHost}, and the inventory does not have it. Add it with etcd-finish-join.`,
    )
  if (peerHost === host) return undefined
  return {
    host,
    text: `The inventory has ${name} on ${host}, and the membership ${peerHost === '' ? 'has a peer URL that matches no host in the inventory' : `on ${peerHost}`}. Correct the inventory (quorate inventory check).`,
  }
}

/** Advice on what will break or change the next start of a member that runs. */
export function adviceOnNextStart(hosts: readonly SurveyedHost[]): readonly Advice[] {
  return hosts
    .filter(
      ({ service, obstacles }) => service === 'running' || obstacles.some(({ kind }) => kind === 'outside'),
    )
    .flatMap(({ host, member, fenced, obstacles, certificates }): Advice[] => [
      ...obstacles
        // Versions, expired certificates and a deleted log have advice of their own.
        .filter(({ kind }) => kind !== 'log-deleted')
        .filter(({ kind, breaks }) => kind !== 'program' || breaks)
        .filter(({ kind }) => kind !== 'certificate' || certificates.every(({ days }) => days >= 0))
        .map(({ text, script, breaks }) => ({
          host,
          text,
          ...(script !== '' && { script }),
          ...(!breaks && { upkeep: true as const }),
        })),
      ...(fenced && member !== ''
        ? [
            {
              runbook: 'etcd-start-members',
              inputs: { members: member, liftFence: 'true' },
              host,
              text: `${member} runs on ${host}, but is fenced there, so it would not start again. Lift the fence with etcd-start-members.`,
            },
          ]
        : []),
    ])
}
