import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { approve, failureMessage } from '../hosts/decisions.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { until } from '../support/until.ts'
import { startRun, startWorld, type World } from '../support/world.ts'

/** Two of three hosts are down during a recovery. They then come back and form a quorum of the old cluster. */

let world: World
const off = ['h2', 'h3']
const start = (runbook: string, inputs: object = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
const recover = () => start('etcd-recover', { acknowledgeUnreachable: off, stable: '500ms' })

async function put(host: string, key: string): Promise<boolean> {
  const endpoint = `--endpoints=http://127.0.0.1:${world.lab.host(host).clientPort}`
  return (await world.lab.run(host, 'etcdctl', [endpoint, 'put', key, 'x'])).code === 0
}

beforeAll(async () => {
  world = await startWorld({ spares: 2 })
  for (const key of ['first', 'shared']) await until('a write', () => put('h1', key))
  for (const host of off) await world.lab.stopHost(host)
  await untilLeaderless(world)
})
afterAll(() => world?.close())

test('a host that lacks a program of the restore is found before the question', async () => {
  const program = join(world.lab.host('h4').layout.bin, 'etcdutl')
  renameSync(program, `${program}.away`)
  try {
    expect(await failureMessage(await recover())).toMatch(/on h4 has no working etcdutl/)
  } finally {
    renameSync(`${program}.away`, program)
  }
})

test('a write that the returned hosts took is named when they are fenced', async () => {
  const run = await recover()
  await approve(run)
  expect((await run.result()).outputs).toMatchObject({ way: 'survivor', margin: 1 })
  for (const host of off) await world.lab.startHost(host)
  await until('the old quorum to take a write', () => put('h2', 'astray'))
  const { outputs } = await (await start('etcd-fence-returned')).result()
  expect(outputs).toMatchObject({ fenced: off, written: [expect.stringContaining('astray')] })
  expect(outputs['written']).toEqual([expect.not.stringMatching(/shared|"first/)])
})
