import { ActionError, attempt, isHostFailure } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { removeArgv } from '../../../host/files/shell-functions.ts'
import { forgetJob } from '../../../host/ssh/forget-job.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { encryption } from './age.ts'
import { readClusterTime } from './clock.ts'
import { directoryOf } from './files.ts'
import { sealAuth } from './sealed-census.ts'
import { type CopyTarget, storeCopies, type Storing } from './store-copies.ts'

interface Keeping extends Omit<Storing, 'facts' | 'encrypt'> {
  /** The member that the snapshot came from. */
  readonly source: Pick<
    Storing['facts'],
    | 'clusterId'
    | 'member'
    | 'memberId'
    | 'version'
    | 'term'
    | 'config'
    | 'owner'
    | 'leased'
    | 'sealedLeased'
    | 'token'
    | 'prunable'
  >
  /** Further locations, which are tried in turn until there are two copies. */
  readonly seconds?: AsyncIterable<CopyTarget>
}

/** Turns a snapshot into a backup: encrypts it, stores it with a manifest, and removes the original. */
export async function keepSnapshot(
  { context, cluster }: ClusterScope,
  places: readonly CopyTarget[],
  { source, seconds, ...keeping }: Keeping,
) {
  const { path: saved, job, totalKey: _counted, auth, ...measured } = keeping.taken
  const [encrypt, taker] = [encryption(cluster), context.host(keeping.from)]
  const { ms, ownMs = ms } = await readClusterTime(context, cluster)
  const facts: Storing['facts'] = {
    quorate: 'backup/1',
    cluster: cluster.name,
    ...source,
    ...measured,
    ...(await sealAuth(cluster, auth)),
    endedAt: new Date(Math.max(ms, ownMs)).toISOString(),
    run: context.run.id,
    recipients: [...(cluster.backup?.recipients ?? [])],
  }
  const store = (targets: readonly CopyTarget[]) => {
    const sent = targets.filter(
      ({ host, directory }) => encrypt || host !== keeping.from || directory !== directoryOf(saved),
    )
    const bytesPerSecond = Math.ceil(keeping.bytesPerSecond / Math.max(1, sent.length))
    return storeCopies(context, targets, { ...keeping, bytesPerSecond, encrypt, facts })
  }
  const stored = await (seconds ? storeTwice(store, places, seconds) : store(places)).catch(
    async (error: unknown) => {
      // Without its job, a retry takes a new snapshot.
      if (encrypt && isHostFailure(error))
        await attempt(async () => {
          await forgetJob(taker, job)
          await taker.exec({ argv: removeArgv(saved), privileged: true })
        })
      throw error
    },
  )
  // The unencrypted snapshot must not stay on the host that saved it, unless it is one of the copies.
  if (!stored.copies.some(({ host, path }) => host === keeping.from && path === saved))
    await removeSaved(context, keeping.from, saved)
  return stored
}

export async function removeSaved(context: ActionContext, host: string, path: string): Promise<void> {
  await context
    .host(host)
    .job(jobKey(context, 'forget'), { argv: removeArgv(path) }, { signal: context.signal })
}

type Stored = Awaited<ReturnType<typeof storeCopies>>

/** `missed` is empty if there are two copies in the end. */
async function storeTwice(
  store: (targets: readonly CopyTarget[]) => Promise<Stored>,
  first: readonly CopyTarget[],
  seconds: AsyncIterable<CopyTarget>,
): Promise<Stored> {
  const missed: string[] = []
  let [kept, copies]: [readonly CopyTarget[], Stored['copies'] | undefined] = [first, undefined]
  for await (const second of seconds) {
    const targets = [...kept, second]
    const tried = await attempt(() => store(targets))
    if ('why' in tried) missed.push(tried.why)
    else if (tried.value.copies.length > 1) return { ...tried.value, missed: [] }
    else {
      const [{ host }] = (copies = tried.value.copies)
      kept = targets.filter((one) => one.host === host)
      missed.push(...tried.value.missed)
    }
  }
  if (copies) return { copies, missed }
  if (missed.length > 0) throw new ActionError([...new Set(missed)].join(' '))
  return store(first)
}
