import { inOrder } from '../../../common/in-order.ts'
import { inTransactions, type Keyspace, type KeyWrite } from '../../access/client/keyspace.ts'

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
  const read = async (name: string): Promise<KeyWrite> => {
    const key = Buffer.from(name, 'base64')
    return { key, value: (await keyspace.get(key, revision))?.value, lease: lease(name) }
  }
  await writeAll(keyspace, inOrder(keys, 16, read))
}
