import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { approve, failureMessage, failureOf } from '../hosts/decisions.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { acceptsWrite, fenceNotices, untilFenced } from '../support/returned-hosts.ts'
import { until } from '../support/until.ts'
import {
  liveEndpoints,
  type ServerProcess,
  startRun,
  startWorld,
  workerProcess,
  type World,
} from '../support/world.ts'

/** Two of three hosts are down during a recovery. They then come back and form a quorum of the old cluster. */

let world: World
let settings: Record<string, string>
let second: ServerProcess
const off = ['h2', 'h3']
const start = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
const recover = () => start('etcd-recover', { acknowledgeUnreachable: off, stable: '500ms' })

const put = (host: string, key: string) => acceptsWrite(world, host, key)
const notices = () => fenceNotices(join(world.directory, 'notices.jsonl'))
const urgent = () => notices().filter(({ event }) => event === 'failed')
const inspect = async () => (await (await start('etcd-inspect')).result()).outputs

beforeAll(async () => {
  world = await startWorld({ spares: 2 })
  settings = { QUORATE_NOTIFY: `file:${join(world.directory, 'notices.jsonl')}` }
  second = workerProcess({ ...world.environment, ...settings }, world.directory)
  for (const key of ['first', 'shared']) await until('a write', () => put('h1', key))
  for (const host of off) await world.lab.stopHost(host)
  await untilLeaderless(world)
})
afterAll(async () => {
  await second?.stop()
  await world?.close()
})

test('a host that lacks a program of the restore is found before the question', async () => {
  const program = join(world.lab.host('h4').layout.bin, 'etcdutl')
  renameSync(program, `${program}.away`)
  try {
    expect(await failureMessage(await recover())).toMatch(/on h4 has no working etcdutl/)
  } finally {
    renameSync(`${program}.away`, program)
  }
})

test('a worker without the recovery in its audit log only notifies, and an inspection begins with the split', async () => {
  const run = await recover()
  await approve(run)
  expect((await run.result()).outputs).toMatchObject({ way: 'survivor', margin: 1 })
  await world.worker.stop()
  for (const host of off) await world.lab.startHost(host)
  await until('the old quorum to take a write', () => put('h2', 'astray'))
  await world.worker.start({ ...settings, QUORATE_STATE: join(world.directory, 'other-state') })
  await until('an urgent notification for each host', () => urgent().length === 2)
  const { summary, findings, next } = await inspect()
  expect(summary).toMatch(/^demo: SPLIT/)
  expect([findings].flat()[0]).toMatchObject({ code: 'old-cluster-serving' })
  expect(next).toMatchObject({ kind: 'run', runbook: 'etcd-fence-returned' })
  expect(await failureOf(await start('etcd-fence-returned-member', { host: 'h2' }))).toMatchObject({
    details: [{ code: 'fence-approved' }],
  })
  expect(await liveEndpoints(world)).toHaveLength(5)
})

test('two workers notify once while the recovered cluster has no quorum, and fence when it has', async () => {
  await world.worker.stop()
  for (const host of ['h4', 'h5']) await world.lab.freeze(host)
  await Promise.all([world.worker.start(settings), second.start()])
  await until('an urgent notification for each host', () => urgent().length === 4)
  expect(await put('h3', 'still-astray')).toBe(true)
  for (const host of ['h4', 'h5']) await world.lab.thaw(host)
  await untilFenced(world, off)
  const fences = () => notices().filter(({ problem }) => problem === undefined)
  await until('a notification for each fence', () => fences().length === 2)
  expect(await inspect()).toMatchObject({
    findings: expect.arrayContaining([expect.objectContaining({ code: 'host-fenced', severity: 'upkeep' })]),
  })
  expect(fences().map(({ text }) => text)).toEqual(off.map(() => expect.stringContaining('still-astray')))
  expect(urgent()).toHaveLength(4)
})

test('etcd-fence-returned then makes them spares', async () => {
  expect((await (await start('etcd-fence-returned')).result()).outputs).toMatchObject({ fenced: off })
})
