import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { recordOf } from '../../../../dsl/util/json.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { ActionError } from '../../../common/failure.ts'
import type { RecordedRecovery } from '../../../engine/action/action.ts'
import type { LeftOutVerdict } from '../../../engine/action/background.ts'
import { LoginRefused } from '../../../host/ssh/login.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { lacksLogin } from '../../access/client/pool.ts'
import { type DataDirectory, readDataDirectories } from '../../access/host/data-directories.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { readFence } from '../../access/managers/fence-note.ts'
import { readServiceState, type ServiceState } from '../../access/managers/manager.ts'
import { findServingEndpoint } from '../../quorum/status/serving-endpoint.ts'

/** A recovery whose approval named a host. `formerId` is "" if the cluster kept its ID. */
export interface FenceApproval {
  readonly run: string
  readonly formerId: string
}

/** Returns what a recovery's approval says about a host, if the recovery went on to leave hosts out. */
export function approvalIn({ id, inputs, steps }: RecordedRecovery, host: string): FenceApproval | undefined {
  const isNamed = [inputs, ...steps.map((step) => step.with)].some((given) =>
    [recordOf(given)['acknowledgeUnreachable']].flat().includes(host),
  )
  const removal = steps.find((step) => step.action === 'inventory.remove' && step.with['keepHost'] === false)
  const formerId = removal?.with['formerId']
  return isNamed && removal ? { run: id, formerId: typeof formerId === 'string' ? formerId : '' } : undefined
}

/** The facts about a left-out host that answers over SSH. */
export interface ReturnedHost {
  readonly cluster: string
  readonly host: string
  readonly service: ServiceState
  readonly data: Pick<DataDirectory, 'identity' | 'open'> | undefined
  /** The cluster ID that its client port reports, if it was asked and has answered. */
  readonly answersAs?: string | undefined
  readonly approvals: readonly FenceApproval[]
  /** The recovered cluster. Undefined if it serves no quorum read. */
  readonly current: { readonly clusterId: string; readonly memberIds: readonly string[] } | undefined
}

/** Decides whether a recovery's approval covers fencing a host. */
export function judgeReturned(seen: ReturnedHost): LeftOutVerdict {
  const { cluster, host, service, data, answersAs, approvals, current } = seen
  const problem = (code: string, why: string): LeftOutVerdict => ({ is: 'problem', code, why })
  const { clusterId, memberId = '' } = data?.identity ?? {}
  if (approvals.length === 0)
    return problem(
      'not-approved',
      `The audit log has no recovery of ${cluster} whose approval names ${host}.`,
    )
  if (clusterId === undefined)
    return problem('no-data', 'It has no readable etcd data, so it may have been reinstalled.')
  if ((answersAs ?? clusterId) !== clusterId || (service === 'running' && data?.open === 'no'))
    return problem('other-etcd', 'The etcd that runs there does not use the data directory in the inventory.')
  const approval = approvals.find(
    ({ formerId }) => (formerId || (current?.clusterId ?? clusterId)) === clusterId,
  )
  if (approval === undefined)
    return problem(
      'other-cluster',
      `Its data is of cluster ${clusterId}, which the recovery did not replace.`,
    )
  if (current === undefined)
    return problem('no-quorum', `${cluster} has no quorum, so the old members may be all that serves.`)
  if (current.clusterId === clusterId && current.memberIds.includes(memberId))
    return problem('is-member', `Its data is that of a current member of ${cluster}.`)
  return { is: 'approved', recovery: approval.run }
}

/** Asks a left-out host's etcd once, because an old member without quorum accepts connections but never responds. */
export const askReturned = ({ name, cluster, context }: EtcdHost) =>
  ifAnswered(
    context
      .cluster(cluster.name)
      .endpoint(name)
      .status({ signal: context.signal, timeoutMs: timeoutsOf(cluster).read }),
  )

/** Finds the first member of the recovered cluster that serves a quorum read. */
export const findCurrentEndpoint = ({ cluster, context }: EtcdHost) =>
  findServingEndpoint(context, cluster.name, Object.values(cluster.members))

/** Examines a host that answers over SSH. Throws if it cannot be read. */
export async function examineReturned(target: EtcdHost, answersAs?: string): Promise<LeftOutVerdict> {
  const { name: host, remote, layout, cluster } = target
  const [service, { inPlace: data }, fence] = await Promise.all([
    readServiceState(remote, layout),
    readDataDirectories(remote, layout),
    readFence(remote, layout),
  ])
  if (fence.state === 'up' && service === 'stopped' && data?.open !== 'yes') return { is: 'fenced' }
  const [approvals, current] = await Promise.all([
    findApprovals(target, data?.identity?.clusterId),
    readCurrent(target).catch(() => undefined),
  ])
  return judgeReturned({ cluster: cluster.name, host, service, data, answersAs, approvals, current })
}

async function findApprovals({ name, cluster, context }: EtcdHost, clusterId: string | undefined) {
  const approvals: FenceApproval[] = []
  if (!cluster.leftOut?.includes(name)) return approvals
  for await (const recovery of context.runs?.recoveries?.(cluster.name) ?? []) {
    const approval = approvalIn(recovery, name)
    if (approval) approvals.push(approval)
    if (approval && approval.formerId === clusterId) break
  }
  return approvals
}

async function readCurrent(target: EtcdHost): Promise<ReturnedHost['current']> {
  const endpoint = await findCurrentEndpoint(target)
  const { clusterId, members } = await endpoint.members(false, { signal: target.context.signal })
  return { clusterId, memberIds: members.map(({ id }) => id) }
}

/** Finds out whether a left-out host is back. Throws if it is, but refuses the login or cannot be read. */
export async function examineLeftOut(target: EtcdHost): Promise<LeftOutVerdict> {
  const { name, remote, cluster } = target
  if (lacksLogin(cluster, name)) return { is: 'away' }
  const asked = askReturned(target).catch(() => undefined)
  try {
    await remote.exec({ reads: true, argv: ['true'] })
  } catch (error) {
    if (error instanceof LoginRefused || !(error instanceof ActionError)) throw error
    if (!cluster.formerIds?.includes((await asked)?.clusterId ?? '')) return { is: 'away' }
    return {
      is: 'problem',
      code: 'no-ssh',
      why: `Its old member answers, but SSH fails: ${messageOf(error)}`,
    }
  }
  return examineReturned(target)
}
