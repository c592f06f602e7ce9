import { type ChildProcess, spawn } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { quorateProcess } from '../support/cli-process.ts'
import { until } from '../support/until.ts'
import {
  jobsOf,
  membersNow,
  startRun,
  startWorld,
  whileWriting,
  whoIsWhere,
  type World,
} from '../support/world.ts'

// A laptop using `--local` and a company's Temporal server and worker both manage the same hosts.

const asking = `runbook: 1
name: ask-and-restart
title: Ask, then restart a member
inputs:
  cluster: { type: cluster, description: The cluster }
steps:
  - approve: { message: Go on? }
  - uses: service.restart
    with: { host: h3 }
  - gate: etcd.inspect
    until: gate.healthy
    every: 500ms
`

let world: World
let laptop: Record<string, string>
beforeAll(async () => {
  world = await startWorld()
  const runbooks = join(world.directory, 'runbooks')
  mkdirSync(runbooks)
  writeFileSync(join(runbooks, 'ask-and-restart.yaml'), asking)
  await world.worker.stop()
  await world.worker.start({ QUORATE_RUNBOOKS: runbooks })
  laptop = {
    QUORATE_HOME: join(world.directory, 'laptop'),
    QUORATE_INVENTORY: world.lab.inventory,
    QUORATE_RUNBOOKS: runbooks,
    QUORATE_BY: 'ada',
  }
})
const children: ChildProcess[] = []
afterAll(async () => {
  for (const child of children) child.kill('SIGKILL')
  await world?.close()
})

const ask = ['run', 'ask-and-restart', '--cluster', 'demo']
const company = (...words: string[]) =>
  quorateProcess(words, { ...laptop, ...world.environment, QUORATE_HOME: join(world.directory, 'company') })

/** Starts a command on the laptop. */
function begin(...words: string[]) {
  const child = spawn(process.execPath, [resolve(__dirname, '../../cli/bootstrap.mjs'), ...words], {
    env: { ...process.env, ...laptop },
  })
  children.push(child)
  let said = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (said += chunk.toString()))
  const ended = new Promise<{ code: number | null; said: string }>((done) =>
    child.once('close', (code) => done({ code, said })),
  )
  const says = (text: RegExp) =>
    until(`${text}`, () => {
      if (child.exitCode !== null && !text.test(said)) throw new Error(said)
      return text.test(said)
    })
  return { child, ended, says }
}
const local = (...words: string[]) => begin(...words).ended
const ends = (code: number, text: RegExp) => ({ code, said: expect.stringMatching(text) })

const marks = (): string[] =>
  world.lab.hosts
    .map(({ layout }) => join(layout.workDir, 'marks'))
    .flatMap((folder) => (existsSync(folder) ? readdirSync(folder).map((file) => join(folder, file)) : []))

const localProcesses = (): string[] =>
  readdirSync('/proc').filter((pid) => {
    try {
      return ['environ', 'cmdline'].some((file) =>
        readFileSync(`/proc/${pid}/${file}`, 'utf8').includes(`${laptop['QUORATE_HOME']}/local`),
      )
    } catch {
      return false
    }
  })

test('after a kill and a Ctrl-C the same command finishes a move, and every command took effect once', async () => {
  const move = [
    'run',
    'etcd-migrate-node',
    '--local',
    '--cluster',
    'demo',
    '--input',
    'member=etcd-2',
    '--input',
    'to=h4',
  ]
  const { lost } = await whileWriting(world, async () => {
    const first = begin(...move)
    await until('etcd-2 to be fenced', () => existsSync(world.lab.host('h2').layout.disabled), 180_000, 10)
    first.child.kill('SIGKILL')
    await first.ended
    const listed = await local('runs', '--local')
    expect(listed).toEqual(ends(0, /etcd-migrate-node-demo-\w+ +etcd-2 is down; running/))
    expect(await local('plan', 'etcd-backup', '--local', '--cluster', 'demo')).toEqual(
      ends(5, /was\s+interrupted\.\s+Continue\s+it\s+with\s+`quorate\s+watch\s+\w+`/),
    )
    expect(await membersNow(world)).toHaveLength(2)
    const second = begin(...move)
    await second.says(/Resuming etcd-migrate-node-demo/)
    second.child.kill('SIGINT')
    expect(await second.ended).toEqual(ends(130, /is suspended\. To continue: quorate watch \w+/))
    expect(localProcesses()).toEqual([])
    expect(await local(...move)).toEqual(ends(0, /Resuming etcd-migrate-node-demo/))
  })
  expect(lost).toEqual([])
  expect(whoIsWhere(world).hosts['etcd-2']).toBe('h4')
  expect(jobsOf(world, '').filter(({ starts }) => starts > 1)).toEqual([])
  expect([...marks(), ...localProcesses()]).toEqual([])
  expect(await local('audit', 'list', '--local')).toEqual(ends(0, /etcd-migrate-node-demo.* done/))
  expect(await local('audit', 'verify', '--local')).toMatchObject({ code: 0 })
})

test("a local run that waits keeps the company's out, and the commands that it prints reach it", async () => {
  const waiting = await local(...ask, '--local')
  expect(waiting).toEqual(ends(3, /quorate approve \w+/))
  const [, run = ''] = /quorate approve (\w+)/.exec(waiting.said) ?? []
  const refused = await company('run', 'etcd-backup', '--cluster', 'demo')
  expect(refused.code).toBe(5)
  expect(refused.out.replace(/\s+/g, ' ')).toMatch(
    /locked by run ask-and-restart-demo-\w+ .* by ada .* another Quorate/,
  )
  const queued = await startRun(
    world.connection,
    'etcd-backup',
    { cluster: 'demo' },
    { by: 'test', wait: true },
  )
  await until('the backup to queue', async () => (await queued.status()).queuedBehind?.by === 'ada')
  expect(await local('show', run)).toEqual(ends(0, /Go on\?/))
  expect(await local('approve', run)).toMatchObject({ code: 0 })
  await queued.result()
  expect(marks()).toEqual([])
})

test("the company's run keeps a local one out, but not once its Temporal server is dead", async () => {
  const held = await startRun(world.connection, 'ask-and-restart', { cluster: 'demo' }, { by: 'grace' })
  await until('the question', async () => (await held.status()).view.waiting !== undefined)
  const age = (seconds: number): void =>
    marks().forEach((file) => utimesSync(file, 0, Date.now() / 1000 - seconds))
  age(100)
  const ageOfFirst = (): number => Date.now() - statSync(marks()[0] ?? '').mtimeMs
  await until('the worker to renew the mark', () => ageOfFirst() < 30_000)
  expect(await local('plan', ...ask.slice(1), '--local')).toEqual(
    ends(5, /started\s+by\s+grace[^]*another\s+Quorate/),
  )
  expect(await local(...ask)).toEqual(ends(4, /a\s+Quorate\s+worker\s+on[^]*add\s+--local/))
  expect(await local(...ask, '--local')).toEqual(ends(5, /by\s+grace[^]*expires\s+in\s+\d+\s+s/))

  await world.temporal.kill9()
  const diedMs = Date.now()
  const waited = begin(...ask, '--local', '--wait')
  expect(await waited.ended).toEqual(ends(3, /That\s+run\s+belongs\s+to\s+another\s+Quorate[^]*Go on\?/))
  expect(Date.now() - diedMs).toBeLessThan(150_000)
  expect(await local('approve', '--local')).toMatchObject({ code: 0 })

  await world.temporal.restart()
  await until('the company to be back', async () => (await company('approve', held.id)).code === 0)
  const late = await company('watch', held.id)
  expect(late.out.replace(/\s+/g, ' ')).toMatch(
    /refused by the guard "lock".* started by ada on .*, changed demo/,
  )
  expect((await company('abort', held.id)).code).toBe(0)
  await until('the marks to go', () => marks().length === 0)
})

test('`up --inventory` keeps the servers for commands with and without the flag, and its runs stay', async () => {
  const up = begin('up', '--inventory', world.lab.inventory)
  await up.says(/Temporal and a worker for your hosts/)
  expect(await local('up')).toEqual(ends(2, /is\s+already\s+running\s+with\s+the\s+inventory/))
  expect(await local(...ask)).toMatchObject({ code: 3 })
  expect(await local('runs', '--open', '--local')).toEqual(ends(0, /ask-and-restart-demo/))
  expect(await local('down')).toMatchObject({ code: 0 })
  expect(await up.ended).toEqual(ends(0, /ask-and-restart-demo-\w+ is waiting/))
  expect(await local('cancel', '--local')).toEqual(ends(1, /ancelled/))
  expect([...marks(), ...localProcesses()]).toEqual([])
})

test('a dead member is replaced though its host kept the backups', async () => {
  const { inventory } = world.lab
  const store = `    backup: { host: h3, directory: ${join(world.directory, 'store')} }\n`
  writeFileSync(inventory, readFileSync(inventory, 'utf8').replace('  demo:\n', `  demo:\n${store}`))
  await world.lab.stopHost('h3')
  const inputs = ['member=etcd-3', 'to=h2', 'acknowledgeUnreachable=h3', 'stable=1s'].flatMap((input) => [
    '--input',
    input,
  ])
  expect(await local('run', 'etcd-replace-member', '--local', '--cluster', 'demo', ...inputs)).toEqual(
    ends(0, /replace-member-demo-\w+[^]* done /),
  )
  expect(await membersNow(world)).toHaveLength(3)
})

test('a plain snapshot without a manifest is restored from this machine', async () => {
  const snapshot = world.lab.hosts
    .map(({ layout }) => join(layout.workDir, 'backups'))
    .flatMap((folder) => (existsSync(folder) ? readdirSync(folder).map((file) => join(folder, file)) : []))
    .find((file) => file.endsWith('.db'))
  const copy = join(world.directory, 'my snapshot.db')
  copyFileSync(snapshot ?? '', copy)
  for (const host of Object.values(whoIsWhere(world).hosts)) await world.lab.kill(host)
  const inputs = ['--snapshot', copy, '--input', 'approved=true', '--input', 'stable=1s']
  expect(await local('run', 'etcd-restore-snapshot', '--local', '--cluster', 'demo', ...inputs)).toEqual(
    ends(0, /@worker:.*my snapshot\.db/),
  )
  expect(await membersNow(world)).toHaveLength(3)
})
