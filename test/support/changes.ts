import { clusterNamed } from '../../activities/common/look-up.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { keepBackups } from '../../activities/etcd/backup/verdict/watch.ts'
import type { BackupVerdict } from '../../views/backup-verdict.ts'
import { allKeys } from '../../activities/etcd/access/client/keyspace.ts'
import { withScratchEtcd } from '../../activities/etcd/access/temporary/scratch.ts'
import { readWholeTimes } from '../../worker/steps/continuous-backup.ts'
import type { LabActions } from './lab-actions.ts'
import { until } from './until.ts'
import type { World } from './world.ts'
import type { CompleteUntilTimes } from '../../activities/engine/action/background.ts'

/** Runs the continuous backup of `demo` to h2 without Temporal. Problems are appended to `told`. */
export function startFollower(
  at: LabActions,
  told: string[] = [],
  inventory = () => at.inventory(),
  watchEveryMs = 3_600_000,
) {
  const environment = createEnvironment({ loadInventory: async () => inventory(), record: unrecorded })
  const end = new AbortController()
  let whole: CompleteUntilTimes = {}
  const verdicts: BackupVerdict[] = []
  const ended = keepBackups(
    'demo',
    {
      environment,
      signal: end.signal,
      onProgress: (times) => (whole = times),
      raise: (_problem, text) => told.includes(text) || told.push(text),
      onVerdict: (verdict) => verdicts.push(verdict),
      openProblems: () => [],
      resolve: () => undefined,
      isAlone: () => true,
      isLocked: async () => false,
      takeSnapshot: () => at.act('etcd.backup').then(() => true),
    },
    watchEveryMs,
  )
  return {
    verdicts,
    untilWhole: (nowMs = Date.now()) => until('the backup to be whole', () => (whole['h2'] ?? 0) > nowMs),
    async stop() {
      end.abort()
      await ended
      await environment.close()
    },
  }
}

/** Waits until a worker has stored all writes so far and no run is active. Returns a time at which both are true. */
export async function untilStored({ connection: { client } }: Pick<World, 'connection'>, place = '@offsite') {
  const nowMs = Date.now()
  const isWhole = async () => ((await readWholeTimes(client, 'demo'))[place] ?? 0) > nowMs
  await until('the backup to be whole', isWhole, 180_000)
  const lock = client.workflow.getHandle('quorate-lock/demo')
  await until('the snapshot to end', async () => (await lock.describe()).status.name !== 'RUNNING')
  return new Date().toISOString()
}

let runs = 0

/** Builds a snapshot of the target state on a host and returns its keys in the format of `allKeysOf`. */
export async function restored(at: LabActions, target: Record<string, string | number>, host = 'h2') {
  const as = { run: `restore-${++runs}` }
  const point = await at.act('backup.point', { ...target, verify: false })
  const { paths } = await at.act(
    'snapshot.distribute',
    { host: point['host'], path: point['path'], to: [host] },
    as,
  )
  const { path } = await at.act('changes.apply', { host, path: paths[host], point }, as)
  const { revision } = await at.act('snapshot.verify', { host, path })
  const { signal } = new AbortController()
  const run = { id: '', key: as.run, runbook: '', hash: '' }
  const reading = await createReadingContext(at.environment, { run }, signal)
  const context = { ...reading, host: (name: string) => at.environment.hosts(at.inventory()).host(name) }
  const keys: Record<string, string> = {}
  await withScratchEtcd(
    context,
    { cluster: clusterNamed(at.inventory(), 'demo'), host, path },
    async (scratch) => {
      const keyspace = scratch.endpoint.keyspace(signal)
      for await (const one of keyspace.list(allKeys, revision))
        keys[one.key.toString('hex')] =
          `${(await keyspace.get(one.key, revision))?.value.toString('hex')} ${one.lease}`
    },
  )
  return { point, keys }
}
