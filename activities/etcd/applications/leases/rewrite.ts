import { collect, inOrder } from '../../../common/in-order.ts'
import { groupsOf, inTransactions, type Keyspace, type KeyWrite } from '../../access/client/keyspace.ts'

/** Makes a request for each lease. They are sent in groups, which share their packets and etcd's flushes. */
export const forEachLease = async <Result>(
  ids: readonly string[],
  ask: (id: string) => Promise<Result>,
): Promise<Result[]> =>
  (await collect(inOrder(groupsOf(ids), 4, (some) => Promise.all(some.map(ask))))).flat()

export async function writeAll(
  keyspace: Keyspace,
  writes: Iterable<KeyWrite> | AsyncIterable<KeyWrite>,
): Promise<void> {
  for await (const batch of inTransactions(writes)) await keyspace.write(batch)
}

/** Rewrites keys, given in base64, with the values that they had at a revision. */
export async function rewrite(
  keyspace: Keyspace,
  keys: readonly string[],
  { revision, lease }: { readonly revision: number; readonly lease: (key: string) => string },
): Promise<void> {
  async function* read(): AsyncGenerator<KeyWrite> {
    for (const names of groupsOf(keys)) {
      const writes = names.map((name) => ({ key: Buffer.from(name, 'base64'), lease: lease(name) }))
      const stored = await keyspace.getEach(
        writes.map(({ key }) => key),
        revision,
      )
      yield* writes.map((one, at) => ({ ...one, value: stored[at]?.value }))
    }
  }
  await writeAll(keyspace, read())
}
