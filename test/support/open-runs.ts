import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from '@jest/globals'
import { listRuns } from '../../client/run.ts'
import { setBackup } from '../../lab/object-store.ts'
import { cacheDirectory } from '../../lab/programs/binaries.ts'
import { fill } from '../../lab/writer.ts'
import { readWholeTimes } from '../../worker/steps/continuous-backup.ts'
import { continuousBackupId } from '../../workflows/contract/continuous-backup.ts'
import { approve, begun, decide, failureOf, waitingOf } from '../hosts/decisions.ts'
import { lastReleaseIn } from '../versions.mjs'
import { firing, startReceiver } from './alerts.ts'
import { offerVersion } from './binaries.ts'
import { ageSettings, otherClient } from './keys.ts'
import { untilSound } from './membership.ts'
import { eventually, until } from './until.ts'
import { runWithId, startRun, startWorld, statusOf, whoIsWhere, withClient, type World } from './world.ts'

/** A built checkout of the last release. `npm run test:full` provides it. */
export const lastRelease = lastReleaseIn(cacheDirectory())

/** Starts a worker of the last release, with one cluster for each kind of active run: `demo`, `edge` and `steady`. */
export const startReleasedWorld = (): Promise<World> =>
  startWorld({ singles: ['edge', 'steady'], worker: { checkout: lastRelease } })

/** Work that a worker has started but not finished. `finish` completes it on the current worker and checks it. */
export interface Parked {
  readonly id: string
  finish(): Promise<void>
}

/** A move, replacement or upgrade of `demo` that waits after it has changed the cluster. */
export interface ParkedChange extends Parked {
  /** Instead of `finish`: rolls it back on the current worker and checks it. */
  rollBack(): Promise<void>
}

const demoOf = (world: World) => ({ endpoints: world.endpoints.slice(0, 4) })

/** Takes etcd-1 to h4. A file appears in the data directory there once `step` has begun, so a later step is refused. */
async function parkOnSpare(world: World, runbook: string, step: string): Promise<ParkedChange> {
  await fill(world.endpoints.slice(0, 3), 200)
  const inputs = { cluster: 'demo', member: 'etcd-1', to: 'h4', stable: '500ms' }
  const run = await startRun(world.connection, runbook, inputs)
  await begun(run, step)
  const obstacle = join(world.lab.host('h4').layout.dataDir, 'member')
  mkdirSync(obstacle, { recursive: true })
  writeFileSync(join(obstacle, 'other'), '')
  expect((await waitingOf(run)).offers).toEqual(expect.arrayContaining(['retry', 'rollback']))
  const expectOn = async (host: string) => {
    await untilSound(demoOf(world), 3)
    expect(new Set(Object.values(whoIsWhere(world).hosts))).toEqual(new Set([host, 'h2', 'h3']))
    expect(await withClient({ endpoints: world.endpoints.slice(1, 3) }, (client) => client.count())).toBe(200)
  }
  return {
    id: run.id,
    async finish() {
      rmSync(obstacle, { recursive: true })
      await decide(run, 'retry')
      await run.result()
      await expectOn('h4')
    },
    async rollBack() {
      await decide(run, 'rollback')
      expect((await failureOf(run)).type).toBe('RunRolledBack')
      await expectOn('h1')
    },
  }
}

export const parkMove = (world: World) => parkOnSpare(world, 'etcd-migrate-node', 'warm')

export const parkReplacement = (world: World) => parkOnSpare(world, 'etcd-replace-member', 'added/add')

/** Upgrades a cluster of etcd 3.5, and leaves the run waiting for approval of the last member. */
export async function parkUpgrade(world: World): Promise<ParkedChange> {
  const version = await offerVersion(world, '3.6')
  const run = await startRun(world.connection, 'etcd-rolling-upgrade', {
    cluster: 'demo',
    version,
    soak: '500ms',
  })
  expect((await waitingOf(run)).failure.step).toMatch(/last$/)
  return {
    id: run.id,
    async finish() {
      await approve(run)
      expect((await run.result()).outputs).toMatchObject({
        to: version,
        clusterVersion: '3.6.0',
        agree: true,
      })
    },
    async rollBack() {
      await decide(run, 'rollback')
      expect((await failureOf(run)).type).toBe('RunRolledBack')
      const { outputs } = await (
        await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' })
      ).result()
      expect(outputs['problems']).toEqual([])
      expect(JSON.stringify(outputs['members'])).toContain('3.5.')
      expect(JSON.stringify(outputs['members'])).not.toContain(version)
    },
  }
}

/** Wipes all data of `demo` and leaves its recovery waiting for approval, with the restore staged. */
export async function parkRecovery(world: World): Promise<Parked> {
  const demo = { endpoints: world.endpoints.slice(0, 3) }
  await fill(demo.endpoints, 200)
  await (await startRun(world.connection, 'etcd-backup', { cluster: 'demo' })).result()
  for (const host of ['h1', 'h2', 'h3']) await world.lab.kill(host)
  for (const host of ['h1', 'h2', 'h3'])
    rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
  const run = await startRun(world.connection, 'etcd-recover', { cluster: 'demo', stable: '500ms' })
  const { approval } = await waitingOf(run)
  return {
    id: run.id,
    async finish() {
      expect(await approve(run)).toBe(approval?.message)
      expect((await run.result()).outputs).toMatchObject({ way: 'snapshot', margin: 1, problems: [] })
      await untilSound(demo, 3)
      expect(await withClient(demo, (client) => client.count())).toBe(200)
    },
  }
}

/** Kills the only member of `edge` and leaves the resulting incident waiting for approval of its remedy. */
export async function parkIncident(world: World): Promise<Parked> {
  const edge = { endpoints: world.endpoints.slice(4, 5) }
  await fill(edge.endpoints, 50)
  await world.lab.kill('h5')
  const receiver = await startReceiver(world, lastRelease)
  await receiver.send(firing({ alertname: 'etcdInsufficientMembers', cluster: 'edge' }))
  await receiver.stop()
  const openOnEdge = async () =>
    (await listRuns(world.connection, { open: true })).filter(({ id }) => id.includes('-edge-'))
  await until('the incident', async () => (await openOnEdge()).length > 0)
  const incident = runWithId(world.connection, (await openOnEdge())[0]?.id ?? '')
  expect((await waitingOf(incident)).offers).toContain('approve')
  return {
    id: incident.id,
    async finish() {
      // If the runbook has changed since it was planned, the incident creates a new plan and asks again.
      await until('the incident to end', async () => {
        for (const { id } of await openOnEdge()) {
          const run = runWithId(world.connection, id)
          const { waiting } = (await statusOf(run)).view
          if (waiting) await run.handle.executeUpdate('approve', { args: [{ by: 'ada', ask: waiting.ask }] })
        }
        return (await incident.handle.describe()).status.name !== 'RUNNING'
      })
      expect((await incident.result()).outputs).toMatchObject({ outcome: 'cured', healthy: true })
      expect(await withClient(edge, (client) => client.count())).toBe(50)
    },
  }
}

/** Starts a continuous backup of `steady`, with a key that is in the stored changes but not in the snapshot. */
export async function parkContinuousBackup(
  world: World,
): Promise<Parked & { put(key: string): Promise<void> }> {
  const { connection, directory, endpoints, lab } = world
  const settings = { host: 'h4', directory: join(directory, 'backups'), ...(await ageSettings(directory)) }
  const client = otherClient(endpoints[5] ?? '')
  const written: string[] = []
  const put = async (key: string): Promise<void> => {
    await client.put(`app/${key}`).value(key)
    written.push(`app/${key}`)
  }
  const untilBackedUp = (sinceMs = Date.now()) =>
    until(
      'the changes to be stored',
      async () => ((await readWholeTimes(connection.client, 'steady'))['h4'] ?? 0) > sinceMs,
    )
  const isOver = async (id: string) =>
    (await eventually(() => connection.client.workflow.getHandle(id).describe())).status.name !== 'RUNNING'
  await put('in-the-snapshot')
  setBackup(lab.inventory, { ...settings, continuous: true }, 'steady')
  await untilBackedUp()
  await until('the snapshot to end', () => isOver('quorate-lock/steady'))
  await put('in-the-changes')
  await untilBackedUp()
  const id = continuousBackupId('steady')
  return {
    id,
    put,
    async finish() {
      await put('after-the-upgrade')
      await untilBackedUp()
      const time = new Date().toISOString()
      const { header } = await client.delete().prefix('app/')
      await untilBackedUp()
      // After compaction, the keys can only come from the backup.
      await client.kv.compact({ revision: header.revision })
      const restoring = await startRun(connection, 'etcd-restore-keys', {
        cluster: 'steady',
        prefix: 'app/',
        time,
      })
      await approve(restoring)
      await restoring.result()
      expect(await client.getAll().prefix('app/').keys()).toEqual(written.toSorted())
      client.close()
      // A single snapshot shows that the chain of changes was continued, not restarted.
      const snapshots = (await listRuns(connection)).filter((run) => run.id.startsWith('etcd-backup-steady-'))
      expect(snapshots).toHaveLength(1)
      setBackup(lab.inventory, settings, 'steady')
      await connection.client.workflow.getHandle(id).result()
    },
  }
}
