import { cpSync, existsSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { decide, failureMessage, waitingOf } from '../hosts/decisions.ts'
import { untilSound } from '../support/membership.ts'
import {
  type Inputs,
  inventoryText,
  restartOrder,
  startRun,
  startWorld,
  whileWriting,
  whoIsWhere,
  withClient,
  type World,
} from '../support/world.ts'

let world: World
beforeAll(async () => {
  world = await startWorld({ spares: 0 })
})
afterAll(() => world?.close())

const start = (runbook: string, inputs: Inputs) =>
  startRun(world.connection, runbook, { cluster: 'demo', soak: '0s', ...inputs })
const move = (path: string, member = '') =>
  start('etcd-reconfigure', { member, settings: [`data-dir=${path}`], backup: false })

test('members on one machine cannot get the same or nested directories', async () => {
  const shared = join(world.directory, 'shared')
  expect(await failureMessage(await move(shared))).toMatch(
    /would share .* with etcd-2 and etcd-3.*member=etcd-1/,
  )
  const link = join(world.directory, 'link')
  symlinkSync(world.lab.host('h2').layout.dataDir, link)
  expect(await failureMessage(await move(`${link}/inner`, 'etcd-1'))).toMatch(/which h2 of demo uses/)
  expect(existsSync(shared)).toBe(false)
})

test("a rollback copies the writes back, even without its note and beside another member's copy", async () => {
  const [member = '', , last = ''] = await restartOrder(world)
  const layoutOf = (name: string) => world.lab.host(whoIsWhere(world).hosts[name] ?? '').layout
  const [own, other, text] = [layoutOf(member), layoutOf(last), inventoryText(world)]
  const moved = join(world.directory, 'moved')
  const [starter, witness] = [join(own.bin, 'etcd-start'), join(world.directory, 'witness')]
  const script = readFileSync(starter, 'utf8')
  cpSync(starter, `${starter}.real`)
  writeFileSync(starter, `#!/bin/sh\n${starter}.real\nexit 1\n`)
  const { lost } = await whileWriting(world, async () => {
    const run = await move(moved, member)
    expect((await waitingOf(run)).failure.step).toMatch(/start$/)
    await untilSound(world, 3)
    await withClient(world, (client) => client.putAll([['written-after-the-move', '1']]))
    await untilSound(world, 3)
    const look = `grep -rqs written-after-the-move ${own.dataDir}/member/wal && touch ${witness}`
    writeFileSync(starter, `#!/bin/sh\n${look}\nexec ${starter}.real\n`)
    const note = join(
      own.workDir,
      readdirSync(own.workDir).find((name) => name.startsWith('activated')) ?? '',
    )
    cpSync(other.dataDir, `${moved}${readFileSync(note, 'utf8').trim()}`, { recursive: true })
    rmSync(note)
    await decide(run, 'rollback')
    expect(await failureMessage(run)).toMatch(/Rolled back/)
  })
  writeFileSync(starter, script)
  expect([lost, existsSync(witness), inventoryText(world)]).toEqual([[], true, text])
  await untilSound(world, 3)
})

test('a DNS name for one member, and the way back, leave the members with the same address alone', async () => {
  const urls = () =>
    ['h1', 'h2', 'h3'].map((host) =>
      readFileSync(world.lab.host(host).layout.environment, 'utf8')
        .match(/localhost:\d+/g)
        ?.toSorted(),
    )
  const { clientPort, peerPort } = world.lab.host('h1')
  const [client, peer] = [`localhost:${clientPort}`, `localhost:${peerPort}`]
  await (await start('etcd-readdress', { addresses: ['h1=localhost'] })).result()
  expect(urls()).toEqual([[client, peer, peer].toSorted(), [peer], [peer]])
  await (await start('etcd-rolling-restart', {})).result()
  await (await start('etcd-readdress', { addresses: ['h1=127.0.0.1'] })).result()
  expect(urls()).toEqual([undefined, undefined, undefined])
  await untilSound(world, 3)
})

test('a member gets a new data directory and name in one restart, and keeps its ID and all writes', async () => {
  const { dataDir } = world.lab.host('h1').layout
  const moved = join(dirname(dataDir), 'ssd/etcd')
  const { id } = (await untilSound(world, 3)).listed.find(({ name }) => name === 'etcd-1') ?? {}
  const settings = ['name=alpha', `data-dir=${moved}`]
  const inputs = { cluster: 'demo', member: 'etcd-1', settings, soak: '0s', backup: false }
  const { lost } = await whileWriting(world, async () =>
    (await startRun(world.connection, 'etcd-reconfigure', inputs)).result(),
  )
  expect(lost).toEqual([])
  expect((await untilSound(world, 3)).listed).toContainEqual(expect.objectContaining({ id, name: 'alpha' }))
  expect([dataDir, moved].map((path) => existsSync(join(path, 'member')))).toEqual([false, true])
  expect(inventoryText(world)).toContain(moved)
})
