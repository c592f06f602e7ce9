import { z } from 'zod'
import { bytesText } from '../../../../dsl/util/duration.ts'
import { ActionError } from '../../../common/failure.ts'
import { inOrder } from '../../../common/in-order.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { revisionOf } from '../../backup/continuous/chain.ts'
import { noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { type Keyspace, noLease } from '../../access/client/keyspace.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { changesOf } from '../../backup/continuous/changes-of.ts'
import { isUnsafeForPatroni } from '../../applications/patroni/single-keys.ts'
import { changesDecryptable } from '../restore/changes-apply.ts'
import { scratchLimitMs, withScratchEtcd } from '../../access/temporary/scratch.ts'
import { isBeingDeleted, type KeySelection, oneSelection, selectionInputs, selectionOf } from './selection.ts'
import { maxKeyBytes, mostKeys, stagedDirectory, type StagedKeys, writeStaged } from './staged.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import { keyNames } from '../../access/client/key-names.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  host: z.string().describe('The host that stores the file'),
  ...selectionInputs,
  point: restorePoint.describe('The restore point, from keys.locate'),
  snapshot: z
    .string()
    .default('')
    .describe("The path of the backup snapshot on that host. Leave empty to use the cluster's own history"),
  overwrite: z.boolean().default(false).describe('Also restore keys that exist with a different value'),
})

const group = (what: string) =>
  z
    .strictObject({
      count: z.int().describe('The number of keys'),
      names: z.array(z.string()).describe('The first 20 keys'),
    })
    .describe(what)

const keptDays = 7

export const keysStage = defineAction({
  name: 'keys.stage',
  title: 'stage the old keys',
  doc: `Reads keys at the restore point, compares them with the current keys, and writes those to be restored to a file in a host's work directory. To read from a backup, starts a temporary etcd on that host. Skips keys with a lease, and Patroni's keys except a configuration that keeps the site's role and slots. Limited to ${mostKeys} keys and ${bytesText(maxKeyBytes)}. Deletes staged files older than ${keptDays} days. Does not change the cluster.`,
  effect: 'change',
  needs: ['api', 'workHost'],
  subject: ['cluster'],
  input,
  output: z.strictObject({
    path: z.string().describe('The staged file; "" if there are no keys to restore'),
    missing: group('Keys that no longer exist and would be restored'),
    overwritten: group('Keys that have a different value and would be overwritten'),
    kept: group('Keys that have a different value and would be left unchanged'),
    leased: group('Keys that had or have a lease and are skipped'),
    patroni: group('Keys that are skipped because Patroni would act on their old values').default({
      count: 0,
      names: [],
    }),
    same: z.int().describe('The number of unchanged keys'),
  }),
  example: { cluster: 'demo', host: 'host-4', prefix: 'config/', point: { ...noPoint, revision: 1200 } },
  timeoutMs: scratchLimitMs,
  preconditions: [oneSelection, loginReadable, changesDecryptable],
  run: async (asked, context) => {
    const selection = selectionOf(asked)
    const live = (await findHealthyEndpoint(context, asked.cluster)).keyspace(context.signal)
    const former = await readFormer(context, asked, selection, live)
    const { revision, clusterId } = await live.now()
    await refuseTerminating(selection, former, live)
    const groups: Record<
      'missing' | 'overwritten' | 'kept' | 'leased' | 'patroni' | 'same',
      StagedKeys['keys']
    > = {
      missing: [],
      overwritten: [],
      kept: [],
      leased: [],
      patroni: [],
      same: [],
    }
    const look = async (one: FormerKey) => ({
      ...one,
      now: await live.get(one.key, revision),
      isUnsafe: await isUnsafeForPatroni(live, one.key, (key) => former.get(key)?.value),
    })
    for await (const { key, value, now, isUnsafe } of inOrder(former.all(), 16, look)) {
      if (value === undefined || (now && now.lease !== noLease)) groups.leased.push({ key, value: key })
      else if (now?.value.equals(value)) groups.same.push({ key, value })
      else if (isUnsafe) groups.patroni.push({ key, value })
      else if (now === undefined) groups.missing.push({ key, value })
      else if (!asked.overwrite) groups.kept.push({ key, value })
      else
        groups.overwritten.push({
          key,
          value,
          present: { value: former.count(now.value), revision: now.modRevision },
        })
    }
    const isFirst = ({ key }: { key: Buffer }) => Number(selection.namespaceKey?.equals(key) === true)
    const keys = [...groups.missing, ...groups.overwritten].toSorted((a, b) => isFirst(b) - isFirst(a))
    const argv = ['sh', '-c', forgetOld, 'keys', stagedDirectory(context, asked.host), String(keptDays - 1)]
    await context.host(asked.host).job(jobKey(context), { argv }, { signal: context.signal })
    const content = { quorate: 'keys/1', cluster: asked.cluster, clusterId, keys } as const
    const shown = (some: StagedKeys['keys']) => ({ count: some.length, names: keyNames(some) })
    return {
      path: keys.length === 0 ? '' : await writeStaged(context, asked.host, content),
      missing: shown(groups.missing),
      overwritten: shown(groups.overwritten),
      kept: shown(groups.kept),
      leased: shown(groups.leased),
      patroni: shown(groups.patroni),
      same: groups.same.length,
    }
  },
})

const forgetOld = `${durableFunctions}
[ ! -d "$1" ] || { find "$1" -name '*.json' -mtime "+$2" -exec rm -f {} + && flush "$1"; }`

interface FormerKey {
  readonly key: Buffer
  /** Undefined for a key with a lease. */
  readonly value: Buffer | undefined
}

/** Collects the selected keys and enforces the count and size limits. */
class FormerKeys {
  readonly #keys = new Map<string, FormerKey>()
  #bytes = 0

  get(key: Buffer): FormerKey | undefined {
    return this.#keys.get(key.toString('latin1'))
  }

  set(key: Buffer, value: Buffer | undefined): void {
    this.delete(key)
    // Copy the buffers, because they are slices that would keep the whole response in memory.
    this.#keys.set(key.toString('latin1'), { key: this.count(key), value: value && this.count(value) })
  }

  delete(key: Buffer): void {
    const known = this.get(key)
    this.#bytes -= (known?.key.length ?? 0) + (known?.value?.length ?? 0)
    this.#keys.delete(key.toString('latin1'))
  }

  /** Counts bytes against the limit and returns a copy. */
  count(bytes: Buffer): Buffer {
    this.#bytes += bytes.length
    if (this.#bytes <= maxKeyBytes && this.#keys.size < mostKeys + 1) return Buffer.from(bytes)
    throw new ActionError(
      `The selection exceeds ${mostKeys} keys or ${bytesText(maxKeyBytes)}. Specify a longer prefix, or use etcd-restore-to-time.`,
    )
  }

  all(): readonly FormerKey[] {
    return [...this.#keys.values()].toSorted((a, b) => a.key.compare(b.key))
  }
}

async function readFormer(
  context: ActionContext,
  { cluster: name, host, point, snapshot }: z.output<typeof input>,
  selection: KeySelection,
  live: Keyspace,
): Promise<FormerKeys> {
  if (snapshot === '') return readAt(live, selection, point.revision)
  const cluster = clusterNamed(context.inventory, name)
  const former = await withScratchEtcd(context, { cluster, host, path: snapshot }, ({ endpoint }) =>
    readAt(endpoint.keyspace(context.signal), selection, revisionOf({ revision: point.snapshotRevision })),
  )
  for await (const { revisions } of changesOf(context, cluster, point))
    for (const [name64, value, lease] of revisions.flatMap(({ events }) => events)) {
      const key = Buffer.from(name64, 'base64')
      if (value === undefined) former.delete(key)
      else if (selection.has(key))
        former.set(key, lease === noLease ? Buffer.from(value, 'base64') : undefined)
    }
  return former
}

async function readAt(keyspace: Keyspace, selection: KeySelection, revision: number): Promise<FormerKeys> {
  const former = new FormerKeys()
  const plain: Buffer[] = []
  for await (const { key, lease } of keyspace.list(selection.range, revision)) {
    if (!selection.has(key)) continue
    former.set(key, undefined)
    if (lease === noLease) plain.push(key)
  }
  for await (const found of inOrder(plain, 16, (key) => keyspace.get(key, revision)))
    if (found) former.set(found.key, found.value)
  return former
}

/** Refuses to restore a namespace that is or was being deleted, because Kubernetes would delete the objects again. */
async function refuseTerminating({ namespaceKey, text }: KeySelection, former: FormerKeys, live: Keyspace) {
  if (namespaceKey === undefined) return
  if (await isBeingDeleted(await live.get(namespaceKey, 0), (key) => live.get(key, 0)))
    throw new ActionError(`Kubernetes is still deleting ${text}. Wait until it is gone.`)
  if (await isBeingDeleted(former.get(namespaceKey), (key) => former.get(key)))
    throw new ActionError(`Kubernetes was already deleting ${text} at that point. Specify an earlier time.`)
}
