import { randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { approve, failureMessage, waitingOf } from '../hosts/decisions.ts'
import { quorate } from '../support/command.ts'
import { untilSound } from '../support/membership.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { eventually } from '../support/until.ts'
import { startRun, startWorld, type World } from '../support/world.ts'
import { actingOn } from '../hosts/acting.ts'
import { actionRunner } from '../support/lab-actions.ts'

let world: World
beforeAll(async () => void (world = await startWorld()))
afterAll(() => world?.close())

const start = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
const outputsOf = async (runbook: string, inputs: object = {}) =>
  (await (await start(runbook, inputs)).result()).outputs
const layout = (host: string) => world.lab.host(host).layout
const dataOn = (host: string) =>
  readdirSync(dirname(layout(host).dataDir)).filter((name) => name.startsWith('etcd.quorate-'))
function plant(path: string): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, 'x')
  return path
}

test('the data that a move set aside is listed with its run, and removed once it is old and approved', async () => {
  const move = await start('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '200ms' })
  await move.result()
  // The run counts as active until the audit log shows that it has finished.
  await eventually(async () =>
    expect((await outputsOf('etcd-clean-up'))['leftovers']).toContainEqual(
      expect.stringMatching(new RegExp(`^h1 +data +[\\d.]+ MiB .* ${move.id} +keep: it is too new`)),
    ),
  )

  const [elsewhere, ended, { workDir, environment, dataDir }] = [randomUUID(), randomUUID(), layout('h2')]
  const snapshot = plant(join(workDir, `restore/${ended}.h2/snapshot.db`))
  const staying = [
    plant(join(workDir, `marks/other.${elsewhere}`)),
    plant(`${environment}.quorate-${elsewhere}`),
    plant(`${environment}.quorate-${ended}.bak`),
    plant(`${dataDir}.quorate-${ended}-20260101T000000Z/member/snap/db`),
    plant(join(workDir, 'restore/notes.txt')),
    plant(join(world.directory, 'precious/file')),
  ]
  symlinkSync(join(world.directory, 'precious'), join(dirname(snapshot), 'link'))
  expect((await outputsOf('etcd-inspect'))['findings']).toMatchObject([
    { code: 'unencrypted-snapshots', remedy: { runbook: 'etcd-clean-up', inputs: { kinds: 'snapshot' } } },
  ])

  const cleaning = await start('etcd-clean-up', { olderThan: '0s' })
  await waitingOf(cleaning)
  const late = plant(`${environment}.quorate-${ended}`)
  expect(dataOn('h1')).toHaveLength(1)
  await approve(cleaning)
  expect((await cleaning.result()).outputs).toMatchObject({ skipped: [] })
  expect([
    dataOn('h1'),
    existsSync(snapshot),
    [...staying, late].filter((path) => !existsSync(path)),
  ]).toEqual([[], false, []])
  for (const path of [staying[0] ?? '', `${dataDir}.quorate-${ended}-20260101T000000Z`])
    rmSync(path, { recursive: true })
  await untilSound(world, 3)
})

test('after a restore, one copy of the former data stays, and all of them while a member is down', async () => {
  await outputsOf('etcd-backup')
  for (const host of ['h2', 'h3']) await world.lab.kill(host)
  await untilLeaderless(world)
  const restoring = await start('etcd-restore-snapshot', { stable: '200ms' })
  await approve(restoring)
  await restoring.result()
  // The audit log lists the run as active until the worker has archived it.
  await eventually(async () => {
    const { leftovers } = await outputsOf('etcd-clean-up', { olderThan: '0s', remove: false })
    expect(leftovers).not.toContainEqual(expect.stringContaining('active run may need it'))
  })
  const copies = () => ['h2', 'h3', 'h4'].flatMap(dataOn)
  await world.lab.kill('h2')
  await outputsOf('etcd-clean-up', { olderThan: '0s', ask: false })
  expect(copies()).toHaveLength(3)
  await world.lab.startHost('h2')
  await untilSound(world, 3)
  const { leftovers } = await outputsOf('etcd-clean-up', { olderThan: '0s', ask: false })
  expect(leftovers).toContainEqual(expect.stringContaining('the last copy'))
  expect(copies()).toHaveLength(1)
})

test('a patch stops at the first command that fails, and a host on this machine is never rebooted', async () => {
  const inputs = { reboot: false, spares: false, ask: false }
  const after = join(world.directory, 'after')
  const patching = await start('etcd-patch-hosts', {
    ...inputs,
    command: `ls /no/such/package\ntouch ${after}`,
  })
  expect((await waitingOf(patching)).failure.message).toContain('/no/such/package')
  await patching.handle.executeUpdate('abort', { args: [{ by: 'ada' }] })
  await failureMessage(patching)
  expect(existsSync(after)).toBe(false)
  // A plan changes nothing, even if the refusal fails.
  const planned = await quorate(['plan', 'etcd-patch-hosts', '--cluster', 'demo'], world.environment)
  expect(planned).toEqual({ code: 1, out: expect.stringMatching(/worker's\s+own\s+machine/) })
  // Even if the refusal fails, this command does not reboot anything.
  const { environment } = actingOn(world.lab.inventory)
  await expect(actionRunner(environment)('host.reboot', { host: 'h1', run: ['false'] })).rejects.toThrow(
    "the worker's own machine",
  )
  await environment.close()
})
