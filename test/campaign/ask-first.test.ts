import { closeSync, openSync, readdirSync, writeSync } from 'node:fs'
import { basename, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { fill } from '../../lab/writer.ts'
import { approve, failureOf, waitingOf } from '../hosts/decisions.ts'
import { untilSound } from '../support/membership.ts'
import { until } from '../support/until.ts'
import {
  type Started,
  startRun,
  startWorld,
  statusOf,
  textOf,
  withClient,
  type World,
} from '../support/world.ts'

// The databases and backups are too large to be read before the question.

let world: World
let keys: number
const run = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
const backup = async () => (await (await run('etcd-backup')).result()).outputs
let older: Awaited<ReturnType<typeof backup>>
let newer: typeof older

beforeAll(async () => {
  world = await startWorld({ spares: 0, ballastBytes: 17 * 2 ** 20 })
  older = await backup()
  keys = await withClient(world, (client) => client.count())
  await fill(world.endpoints, 10, 'later/')
  newer = await backup()
  for (const host of ['h1', 'h2', 'h3']) await world.lab.kill(host)
})
afterAll(() => world?.close())

const staged = () =>
  world.lab.hosts
    .flatMap(({ layout }) => readdirSync(layout.root, { recursive: true, encoding: 'utf8' }))
    .filter((path) => /\.early\.etcd$|\/restore\/./.test(path))

async function secondQuestion(started: Started) {
  await until('the second question', async () => (await waitingOf(started)).ask === 2)
  return (await waitingOf(started)).approval
}

for (const [decision, phase] of Object.entries({ reject: 'rolledBack', abort: 'aborted' }))
  test(`the data is staged while the question is open, and "${decision}" removes it`, async () => {
    const restoring = await run('etcd-restore-snapshot')
    await waitingOf(restoring)
    const isSent = async () =>
      (await statusOf(restoring)).view.steps.some(
        ({ step, status }) => step.endsWith('/sent') && status === 'done',
      )
    await until('the snapshot to be sent', isSent)
    await restoring.handle.executeUpdate(decision, { args: [{ by: 'ada' }] })
    await failureOf(restoring.handle)
    expect([(await statusOf(restoring)).view.phase, staged()]).toEqual([phase, []])
  })

test('a damaged backup is found after the first question, and the older one needs its own approval', async () => {
  const name = basename(textOf(newer['path']))
  for (const { layout } of world.lab.hosts)
    for (const path of readdirSync(layout.root, { recursive: true, encoding: 'utf8' })) {
      if (basename(path) !== name) continue
      const file = openSync(join(layout.root, path), 'r+')
      writeSync(file, 'damage', 2 ** 20)
      closeSync(file)
    }
  const recovering = await run('etcd-recover', { way: 'snapshot', stable: '0s' })
  const first = (await waitingOf(recovering)).approval
  expect(first?.harm?.revision).toBe(newer['revision'])
  expect(first?.consequences?.map(({ code }) => code)).toContain('needless-restore')
  await approve(recovering)
  const again = await secondQuestion(recovering)
  expect(again?.harm?.revision).toBe(older['revision'])
  expect(again?.consequences?.map(({ code }) => code)).toEqual(
    expect.arrayContaining(['older-backup', 'needless-restore', 'not-verified']),
  )
  await approve(recovering)
  expect((await recovering.result()).outputs['lost']).toContain(`revision ${Number(older['revision'])},`)
  await untilSound(world, 3)
  expect(await withClient(world, (client) => client.count())).toBe(keys)
})
