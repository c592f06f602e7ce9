import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals'
import { ActionError } from '../../activities/common/failure.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import type { RemoteCommand } from '../../activities/host/ssh/remote-host.ts'
import type { LockMemo } from '../../workflows/contract/lock.ts'
import { LockLeases } from './marks.ts'

// The script runs in the local shell, and a map replaces each Temporal server. test/campaign/local.test.ts covers the
// same behaviour with SSH and two real servers.

const names = ['h1', 'h2', 'h3']
const { signal } = new AbortController()
let folder: string
let dead: string[]
let commands: number
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-marks-'))
  dead = []
  commands = 0
})
afterEach(() => {
  jest.restoreAllMocks()
  rmSync(folder, { recursive: true })
})

const host = (name: string) => ({
  name,
  workDir: join(folder, name),
  async exec({ argv: [program = '', ...words] }: RemoteCommand) {
    commands++
    if (dead.includes(name)) throw new ActionError(`${name} does not answer.`)
    const { status, stdout, stderr } = spawnSync(program, words, { encoding: 'utf8' })
    return { code: status, stdout, stderr }
  },
})

/** Creates an installation with one run. `cluster` is its name for the cluster; `worker` starts another worker. */
function quorate(key: string, cluster = 'prod', dataDir = '/var/lib/etcd', known = [key]) {
  const memo: LockMemo = { run: `run-${key}`, key, runbook: 'restart', by: key, sinceMs: 1000 }
  const locks = new Map([[cluster, memo]])
  const members = Object.fromEntries(names.map((name) => [name, name]))
  const etcd = Object.fromEntries(names.map((name) => [name, { dataDir, service: {} }]))
  const environment = {
    inventory: async () => ({
      hosts: {},
      clusters: { [cluster]: { name: cluster, members, spares: [], etcd } },
    }),
    hosts: () => ({ host }),
  } as unknown as Environment
  const worker = () => {
    const marks = new LockLeases(environment, {
      clusters: async () => [...locks.keys()],
      holder: async (name) => locks.get(name),
      knows: async (run) => known.includes(run.key),
    })
    return {
      renew: () => marks.renew(),
      ask: (op: 'put' | 'remove' | 'look') => marks.serve({ op, clusters: [cluster], memo }, signal),
      change: (harms: boolean, quorum: 'kept' | 'lost' = 'kept') =>
        marks.whyNotAlone({ cluster, key, harms, quorum }, signal),
    }
  }
  return { ...worker(), worker, locks }
}

const files = (): string[] =>
  names
    .map((name) => join(folder, name, 'marks'))
    .flatMap((marks) => (existsSync(marks) ? readdirSync(marks).map((file) => join(marks, file)) : []))

/** Advances the time for the hosts and the workers. */
function pass(seconds: number): void {
  const then = new Date(new Date().getTime() - seconds * 1000)
  for (const file of files()) utimesSync(file, then, then)
  jest.spyOn(Date, 'now').mockReturnValue(Date.now() + seconds * 1000)
}

test('a run keeps out another Quorate until its end, under any name of the cluster', async () => {
  const [company, laptop] = [quorate('a'), quorate('b', 'etcd')]
  expect(await company.ask('put')).toEqual({})
  expect((await laptop.ask('put')).holder).toMatchObject({
    run: 'run-a',
    cluster: 'etcd',
    elsewhere: expect.stringMatching(/another Quorate.* on h1, h2 and h3\. .* expires in 1\d\d s/),
  })
  expect(files()).toHaveLength(3)
  expect(await quorate('c', 'events', '/var/lib/events').ask('look')).toEqual({})
  await company.ask('remove')
  expect(files()).toEqual([])
  expect(await laptop.ask('put')).toEqual({})
})

test('of two runs that come together, at most one goes on', async () => {
  const found = await Promise.all([quorate('a').ask('put'), quorate('b').ask('put')])
  expect(found.filter(({ holder }) => holder === undefined).length).toBeLessThan(2)
})

test('changes cost no command, also on a worker that has not seen the run', async () => {
  const company = quorate('a')
  const [second, memos] = [company.worker(), [...company.locks]]
  company.locks.clear()
  await second.renew()
  for (const [name, memo] of memos) company.locks.set(name, memo)
  await company.ask('put')
  commands = 0
  const answers = [await company.change(true), await company.change(false), await second.change(false)]
  expect({ answers, commands }).toEqual({ answers: [undefined, undefined, undefined], commands: 0 })
})

test('a worker that starts renews the mark of a run that waits, and removes that of a terminated one', async () => {
  const company = quorate('a')
  await company.ask('put')
  pass(110)
  const next = company.worker()
  await next.renew()
  expect((await quorate('b').ask('look')).holder?.elsewhere).toMatch(/expires in 1\d\d s/)
  expect(await quorate('c', 'prod', '/var/lib/etcd', ['a', 'c']).ask('look')).toEqual({})
  company.locks.clear()
  await next.renew()
  expect(files()).toEqual([])
})

test.each([130, -130])('a mark with an age of %d s keeps nobody out', async (seconds) => {
  await quorate('a').ask('put')
  pass(seconds)
  expect(await quorate('b').ask('put')).toEqual({})
})

test.each([
  [false, undefined],
  [true, expect.stringMatching(/run run-b \(restart\), started by b on .*, changed prod.* Abort it/)],
])('a run wakes after another one that disrupted: %s', async (harms, why) => {
  const [asleep, other] = [quorate('a'), quorate('b')]
  await asleep.ask('put')
  pass(130)
  await other.ask('put')
  await other.change(harms)
  expect(await asleep.change(false)).toEqual(
    why ?? expect.stringMatching(/run-b, started by b, is changing prod/),
  )
  await other.ask('remove')
  await asleep.renew()
  expect(await asleep.change(false)).toEqual(why)
})

test('hosts that do not answer are unknown: only a recovery disrupts without most of them', async () => {
  const company = quorate('a')
  dead = ['h3']
  expect(await company.ask('look')).toEqual({})
  dead = ['h2', 'h3']
  expect(await company.ask('look')).toEqual({ unknown: expect.stringMatching(/are unreachable: h2 and h3/) })
  await company.ask('put')
  expect(await company.change(true)).toMatch(
    /^could not determine whether another Quorate installation is changing prod/,
  )
  expect(await company.change(true, 'lost')).toBeUndefined()
  dead = []
  expect(await company.change(true)).toBeUndefined()
  expect(files()).toHaveLength(3)
})

test('a mark counts whatever it holds, and one that cannot be written stops nobody', async () => {
  mkdirSync(join(folder, 'h1'))
  writeFileSync(join(folder, 'h1', 'marks'), '')
  writeFileSync(join(folder, 'h2'), '')
  expect(await quorate('a').ask('put')).toEqual({})
  rmSync(join(folder, 'h1', 'marks'))
  const [mark = ''] = files()
  for (const [text, by] of [
    ['', 'unknown'],
    [JSON.stringify({ by: 'x\u001b[2Jy', sinceMs: 1e300 }), 'x [2Jy'],
  ] as const) {
    writeFileSync(mark, text)
    expect((await quorate('b').ask('look')).holder).toMatchObject({ run: 'unknown', by, sinceMs: 0 })
  }
})
