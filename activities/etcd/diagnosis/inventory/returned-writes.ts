import { etcd as plugin } from '../../../../dsl/etcd/plugin.ts'
import { recordOf } from '../../../../dsl/util/json.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { withinTime } from '../../../common/within-time.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'
import { readFence } from '../../access/managers/fence-note.ts'
import { allKeys, type Keyspace } from '../../access/client/keyspace.ts'
import type { StoredKey } from '../../access/client/stored-key.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { keyNames } from '../../access/client/key-names.ts'
import { findCurrentEndpoint } from './returned-host.ts'

const mostKeys = 20

/** Describes the writes accepted by old members that came back after a recovery and formed their own quorum. */
export async function findReturnedWrites(
  context: ActionContext,
  cluster: string,
  returned: readonly string[],
): Promise<string[]> {
  const { signal } = context
  const statuses = await Promise.all(
    returned.map((host) => ifAnswered(context.cluster(cluster).endpoint(host).status({ signal }))),
  )
  const led = returned.filter((_, at) => (statuses[at]?.leader ?? '0') !== '0')
  const [host] = led
  if (host === undefined) return []
  const found = await attempt(async () => {
    const old = context.cluster(cluster).endpoint(host).keyspace(signal)
    const present = (await findHealthyEndpoint(context, cluster)).keyspace(signal)
    return findNewerKeys(old, (await old.now()).revision, present)
  })
  const quorum = `The old members on ${led.join(', ')} have formed a quorum and are accepting writes that do not reach ${cluster}.`
  if ('why' in found) return [`${quorum} Their keys could not be compared: ${found.why}`]
  if (found.value.length === 0) return [`${quorum} Their newest key is identical in ${cluster}.`]
  return [
    `${quorum} These keys are missing or different in ${cluster} (newest first): ${keyNames(found.value).join(', ')}. The data of the old members is moved aside, not deleted.`,
  ]
}

/** Repeats what the worker that fenced a host found there. Its stopped member cannot be compared again. */
export async function findFencedWrites({ name, cluster, remote, layout, context: { runs } }: EtcdHost) {
  const { run: id } = await readFence(remote, layout)
  if (!runs || id === '') return []
  for (const key of await runs.latest(cluster.name, plugin.system.fence, id))
    for (const { output } of await runs.actionsOf(key)) {
      const { host, written } = recordOf(output)
      if (host === name && typeof written === 'string' && written !== '')
        return [`A worker has fenced ${name}. ${written}`]
    }
  return []
}

/** The old member goes on serving during the comparison. */
const comparingMs = 4000

/** Describes the keys that only an old member has. The member needs no quorum, but must have answered with `status`. */
export async function compareReturned(target: EtcdHost, status: EndpointStatus | undefined): Promise<string> {
  const { name, cluster, context } = target
  if (status === undefined)
    return 'It was not serving clients, so its keys could not be compared. Its data may have writes that the recovery lost.'
  const compare = async (signal: AbortSignal) => {
    const old = context.cluster(cluster.name).endpoint(name).keyspace(signal, true)
    return findNewerKeys(old, status.revision, (await findCurrentEndpoint(target)).keyspace(signal))
  }
  const late = () => new ActionError(`they were not listed within ${comparingMs / 1000} s.`)
  const found = await attempt(() => withinTime({ ms: comparingMs, signal: context.signal }, compare, late))
  const quorum = status.leader === '0' ? '' : 'The old members had formed a quorum. '
  if ('why' in found)
    return `${quorum}Its keys at revision ${status.revision} could not be compared: ${found.why}`
  if (found.value.length === 0)
    return `${quorum}Just before it was stopped, its newest key was identical in ${cluster.name}.`
  const order = found.value.length === mostKeys ? `the newest ${mostKeys}` : 'newest first'
  return `${quorum}It has writes that are missing or different in ${cluster.name} (${order}): ${keyNames(found.value).join(', ')}.`
}

/**
 * Returns an old member's newest keys. Stops at the first key that has the same mod revision in the current cluster.
 */
async function findNewerKeys(old: Keyspace, revision: number, present: Keyspace) {
  let newest: StoredKey[] = []
  for await (const key of old.list(allKeys, revision))
    if (key.modRevision > (newest[mostKeys - 1]?.modRevision ?? 0))
      newest = [...newest, key].toSorted((a, b) => b.modRevision - a.modRevision).slice(0, mostKeys)
  const held = await Promise.all(newest.map(({ key }) => present.get(key, 0)))
  const shared = newest.findIndex(({ modRevision }, at) => held[at]?.modRevision === modRevision)
  return shared < 0 ? newest : newest.slice(0, shared)
}
