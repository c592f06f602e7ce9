import { attempt } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { allKeys } from '../../access/client/keyspace.ts'
import type { StoredKey } from '../../access/client/stored-key.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { keyNames } from '../../access/client/key-names.ts'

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
  const found = await attempt(() => findNewerKeys(context, cluster, host))
  const quorum = `The old members on ${led.join(', ')} have formed a quorum and are accepting writes that do not reach ${cluster}.`
  if ('why' in found) return [`${quorum} Their keys could not be compared: ${found.why}`]
  if (found.value.length === 0) return [`${quorum} Their newest key is identical in ${cluster}.`]
  return [
    `${quorum} These keys are missing or different in ${cluster} (newest first): ${keyNames(found.value).join(', ')}. The data of the old members is moved aside, not deleted.`,
  ]
}

/**
 * Returns an old member's newest keys. Stops at the first key that has the same mod revision in the current cluster.
 */
async function findNewerKeys(context: ActionContext, cluster: string, host: string) {
  const old = context.cluster(cluster).endpoint(host).keyspace(context.signal)
  const present = (await findHealthyEndpoint(context, cluster)).keyspace(context.signal)
  let newest: StoredKey[] = []
  for await (const key of old.list(allKeys, (await old.now()).revision))
    if (key.modRevision > (newest[mostKeys - 1]?.modRevision ?? 0))
      newest = [...newest, key].toSorted((a, b) => b.modRevision - a.modRevision).slice(0, mostKeys)
  const held = await Promise.all(newest.map(({ key }) => present.get(key, 0)))
  const shared = newest.findIndex(({ modRevision }, at) => held[at]?.modRevision === modRevision)
  return shared < 0 ? newest : newest.slice(0, shared)
}
