import { z } from 'zod'
import { bytesText } from '../../../../dsl/util/duration.ts'
import { ActionError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { type Keyspace, noLease } from '../../access/client/keyspace.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { type FormerKeys, pairedKeys, withFormerKeys } from './former.ts'
import { isUnsafeForPatroni } from '../../applications/patroni/single-keys.ts'
import { changesDecryptable } from '../restore/changes-apply.ts'
import { scratchLimitMs } from '../../access/temporary/scratch.ts'
import {
  isBeingDeleted,
  type KeySelection,
  oneSelection,
  registry,
  selectionInputs,
  selectionOf,
} from '../history/selection.ts'
import { maxKeyBytes, mostKeys, stagedDirectory, type StagedKey, writeStaged } from './staged.ts'
import { durableFunctions } from '../../../host/files/shell-functions.ts'
import { KeyTally } from '../../access/client/key-names.ts'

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
    objects: z.int().describe('How many of the keys to restore are Kubernetes objects').default(0),
    same: z.int().describe('The number of unchanged keys'),
  }),
  example: { cluster: 'demo', host: 'host-4', prefix: 'config/', point: { ...noPoint, revision: 1200 } },
  timeoutMs: scratchLimitMs,
  preconditions: [oneSelection, loginReadable, changesDecryptable],
  run: async (asked, context) => {
    const selection = selectionOf(asked)
    const endpoint = await findHealthyEndpoint(context, asked.cluster)
    const live = endpoint.keyspace(context.signal)
    const { host, snapshot: path, point } = asked
    const argv = ['sh', '-c', forgetOld, 'keys', stagedDirectory(context, host), String(keptDays - 1)]
    await context.host(host).job(jobKey(context), { argv }, { signal: context.signal })
    const use = (former: FormerKeys) => stage(context, asked, selection, former, live)
    if (path !== '')
      return withFormerKeys(
        context,
        { cluster: clusterNamed(context.inventory, asked.cluster), host, path },
        point,
        selection,
        use,
      )
    return use({ keyspace: live, revision: point.revision }).catch((error: unknown) => {
      if (!(error instanceof EtcdError) || error.code !== 'compacted') throw error
      throw new ActionError(
        `etcd has just compacted revision ${point.revision}. Start the run again, so that it reads the backups.`,
      )
    })
  },
})

const forgetOld = `${durableFunctions}
[ ! -d "$1" ] || { find "$1" -name '*.json' -mtime "+$2" -exec rm -f {} + && flush "$1"; }`

async function stage(
  context: ActionContext,
  { cluster, host, overwrite }: z.output<typeof input>,
  selection: KeySelection,
  former: FormerKeys,
  live: Keyspace,
) {
  const formerValue = async (key: Buffer) =>
    selection.has(key) ? (await former.keyspace.get(key, former.revision))?.value : undefined
  await refuseTerminating(selection, formerValue, live)
  const { namespaceKey, range } = selection
  const total = namespaceKey ? undefined : await former.keyspace.count(range, former.revision)
  const [missing, overwritten, kept] = [new KeyTally(), new KeyTally(), new KeyTally()]
  const [leased, patroni] = [new KeyTally(), new KeyTally()]
  let [same, objects, done, bytes] = [0, 0, 0, 0]
  const checkSize = (): void => {
    if (Math.max(done, total ?? 0) > mostKeys || bytes > maxKeyBytes)
      throw new ActionError(
        `The selection exceeds ${mostKeys} keys or ${bytesText(maxKeyBytes)}. Specify a longer prefix, or use etcd-restore-to-time.`,
      )
  }
  const compared = async function* () {
    for await (const pairs of pairedKeys(former, live, selection)) {
      const staged: StagedKey[] = []
      for (const [{ key, value, lease }, now] of pairs) {
        bytes += key.length + value.length
        if (lease !== noLease || (now && now.lease !== noLease)) leased.add(key)
        else if (now?.value.equals(value)) same++
        else if (await isUnsafeForPatroni(live, key, formerValue)) patroni.add(key)
        else if (now && !overwrite) kept.add(key)
        else {
          ;(now ? overwritten : missing).add(key)
          if (key.toString('latin1', 0, registry.length) === registry) objects++
          staged.push({ key, value, present: now && { value: now.value, revision: now.modRevision } })
        }
      }
      done += pairs.length
      checkSize()
      context.progress({ text: 'comparing', done, ...(total !== undefined && { total }), unit: 'entries' })
      yield staged
    }
  }
  checkSize()
  const { clusterId } = await live.now()
  return {
    path: await writeStaged(context, host, { cluster, clusterId }, compared()),
    missing: missing.shown(),
    overwritten: overwritten.shown(),
    kept: kept.shown(),
    leased: leased.shown(),
    patroni: patroni.shown(),
    objects,
    same,
  }
}

/** Refuses to restore a namespace that is or was being deleted, because Kubernetes would delete the objects again. */
async function refuseTerminating(
  { namespaceKey, text }: KeySelection,
  formerValue: (key: Buffer) => Promise<Buffer | undefined>,
  live: Keyspace,
) {
  if (namespaceKey === undefined) return
  if (await isBeingDeleted(namespaceKey, async (key) => (await live.get(key, 0))?.value))
    throw new ActionError(`Kubernetes is still deleting ${text}. Wait until it is gone.`)
  if (await isBeingDeleted(namespaceKey, formerValue))
    throw new ActionError(`Kubernetes was already deleting ${text} at that point. Specify an earlier time.`)
}
