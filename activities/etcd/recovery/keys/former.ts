import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { type KeyRange, type Keyspace, type KeyWrite, noLease } from '../../access/client/keyspace.ts'
import type { StoredKey } from '../../access/client/stored-key.ts'
import { scratchLimitMs, withScratchEtcd } from '../../access/temporary/scratch.ts'
import { writeAll } from '../../applications/leases/rewrite.ts'
import { revisionOf } from '../../backup/continuous/chain.ts'
import { changesOf } from '../../backup/continuous/changes-of.ts'
import type { RestorePoint } from '../../backup/continuous/point.ts'
import type { KeySelection } from '../history/selection.ts'

/** The state of the keys at a restore point. */
export interface FormerKeys {
  readonly keyspace: Keyspace
  readonly revision: number
}

const batchBytes = 32 * 2 ** 20

/** Starts a temporary etcd from a backup, and applies the later changes to the selected keys. */
export function withFormerKeys<Result>(
  context: ActionContext,
  from: { readonly cluster: Cluster; readonly host: string; readonly path: string },
  point: RestorePoint,
  selection: KeySelection,
  use: (former: FormerKeys) => Promise<Result>,
): Promise<Result> {
  return withScratchEtcd(context, from, async ({ endpoint }) => {
    const keyspace = endpoint.keyspace(context.signal)
    const start = revisionOf({ revision: point.snapshotRevision })
    if (point.changesPath === '') return use({ keyspace, revision: start })
    // Leased keys are only named, so one lease stands for all. Those of the snapshot would expire meanwhile.
    const lease = await keyspace.grantLease(scratchLimitMs / 1000)
    const batch = new Map<string, KeyWrite>()
    let bytes = 0
    const flush = async (): Promise<void> => {
      await writeAll(keyspace, batch.values())
      batch.clear()
      bytes = 0
    }
    const add = async (write: KeyWrite): Promise<void> => {
      batch.set(write.key.toString('latin1'), write)
      bytes += write.key.length + (write.value?.length ?? 0) + 300
      if (bytes > batchBytes) await flush()
    }
    const leased = { value: Buffer.alloc(0), lease }
    for await (const { key, lease: own } of keyspace.list(selection.range, start))
      if (own !== noLease && selection.has(key)) await add({ key: Buffer.from(key), ...leased })
    for await (const { revisions } of changesOf(context, from.cluster, point)) {
      for (const [name, value, own = noLease] of revisions.flatMap(({ events }) => events)) {
        const key = Buffer.from(name, 'base64')
        if (!selection.has(key)) continue
        if (own === noLease)
          await add({ key, value: value === undefined ? undefined : Buffer.from(value, 'base64') })
        else await add({ key, ...leased })
      }
      const done = (revisions.at(-1)?.revision ?? start) - start
      if (done > 0)
        context.progress({ text: 'applying changes', done, total: point.revision - start, unit: 'entries' })
    }
    await flush()
    return use({ keyspace, revision: (await keyspace.now()).revision })
  })
}

const spanOf = (first: Buffer, last: Buffer): KeyRange => ({
  key: first,
  range_end: Buffer.concat([last, Buffer.from([0])]),
})

/** A namespace's objects are spread over the kinds. Its own key comes first, so that they never exist without it. */
async function rangesOf(
  { keyspace, revision }: FormerKeys,
  selection: KeySelection,
): Promise<readonly KeyRange[]> {
  const { namespaceKey, range } = selection
  if (namespaceKey === undefined) return [range]
  const runs: { first: Buffer; last: Buffer }[] = []
  let run: (typeof runs)[number] | undefined
  for await (const { key } of keyspace.list(range, revision))
    if (!selection.has(key) || key.equals(namespaceKey)) run = undefined
    else if (run) run.last = Buffer.from(key)
    else runs.push((run = { first: Buffer.from(key), last: Buffer.from(key) }))
  return [{ key: namespaceKey }, ...runs.map(({ first, last }) => spanOf(first, last))]
}

/** Yields each selected key's former state with its present one, a few megabytes at a time. */
export async function* pairedKeys(
  former: FormerKeys,
  live: Keyspace,
  selection: KeySelection,
): AsyncGenerator<readonly (readonly [was: StoredKey, now: StoredKey | undefined])[]> {
  for (const range of await rangesOf(former, selection))
    for await (const page of former.keyspace.pages(range, former.revision)) {
      const left = page.filter(({ key }) => selection.has(key))
      const [first, last] = [left[0], left.at(-1)]
      if (!first || !last) continue
      let at = 0
      for await (const present of live.pages(spanOf(first.key, last.key), 0)) {
        const pairs: [StoredKey, StoredKey | undefined][] = []
        for (const now of present)
          for (let was = left[at]; was && was.key.compare(now.key) <= 0; was = left[++at])
            pairs.push([was, was.key.equals(now.key) ? now : undefined])
        yield pairs
      }
      yield left.slice(at).map((was) => [was, undefined])
    }
}
