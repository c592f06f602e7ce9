import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { questionView } from '../../views/run/question.ts'
import { approve, decide, failureMessage, waitingOf } from '../hosts/decisions.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { untilSound } from '../support/membership.ts'
import { lastRelease } from '../support/open-runs.ts'
import { until } from '../support/until.ts'
import {
  inventoryText,
  liveEndpoints,
  type ServerProcess,
  type Started,
  startRun,
  startWorld,
  statusOf,
  whileWriting,
  workerProcess,
  type World,
} from '../support/world.ts'

/** Scripts that fail halfway and custom changes that stop members, in new runs and in one of the last release. */

const own = mkdtempSync(join(tmpdir(), 'quorate-undeclared-'))
const hosts = ['h1', 'h2', 'h3']
const onEach = (...commands: string[]) =>
  `{ forEach: [h1, h2, h3], as: h, maxParallel: 3, steps: [${commands.map((run) => `{ uses: host.run.change, with: { host: '\${{ h }}', run: '${run}' } }`).join(', ')}] }`
const action = (name: string, rest: string) =>
  `action: 1\nname: ${name}\ntitle: t\ndescription: d\ninputs: { host: { description: H } }\n${rest}`
const runbooks = {
  halfway: `approve: { message: Go? }, { uses: host.run.change, with: { host: h1, run: 'false; echo on' } }, { uses: my.halfway, with: { host: h1 } }`,
  'own-halfway': '{ uses: my.halfway, with: { host: h4 } }',
  late: onEach('(sleep 3; etcd-stop) >/dev/null 2>&1 &'),
  restarts: onEach('etcd-stop', 'etcd-start'),
  'halt-site': `{ forEach: [h4, h5], as: h, steps: [{ uses: site.halt, with: { host: '\${{ h }}' } }] }`,
}
const files = {
  halfway: action('my.halfway', "effect: change\non: worker\nrun: 'false | cat; false; echo on'"),
  halt: action('site.halt', `effect: change\nrun: 'touch "${own}/down-$INPUT_HOST"'`),
  member: action(
    'site.member',
    `effect: read
outputs: { healthy: { type: boolean, description: H }, why: { description: W } }
run: |
  [ -e "${own}/down-$INPUT_HOST" ] && echo '{"healthy":false,"why":"down"}' || echo '{"healthy":true,"why":""}'`,
  ),
  spare: action(
    'site.spare',
    `effect: read
outputs: { spare: { type: boolean, description: S }, why: { description: W } }
run: [echo, '{"spare":true,"why":""}']`,
  ),
  kind: 'kind: 1\nname: site\ntitle: Site\nmember: site.member\nspare: site.spare',
}

let world: World
let today: ServerProcess
let open: Started
const begin = (name: keyof typeof runbooks) => startRun(world.connection, name, {})

beforeAll(async () => {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(own, `own-${name}.yml`), `${text}\n`)
  for (const [name, steps] of Object.entries(runbooks))
    writeFileSync(join(own, `${name}.yaml`), `runbook: 1\nname: ${name}\ntitle: T\nsteps: [${steps}]\n`)
  const settings = { QUORATE_RUNBOOKS: own, QUORATE_ACTIONS: own }
  world = await startWorld({ spares: 2, settings, worker: { checkout: lastRelease } })
  open = await begin('halfway')
  await waitingOf(open)
  await world.worker.stop()
  const inventory = parseDocument(inventoryText(world))
  inventory.deleteIn(['clusters', 'demo', 'spares'])
  inventory.setIn(['clusters', 'site'], { kind: 'site', members: { s1: 'h4', s2: 'h5' } })
  writeFileSync(world.lab.inventory, inventory.toString())
  today = workerProcess(world.environment, world.directory)
  await today.start()
})
afterEach(async () => {
  for (const host of hosts) await world.lab.run(host, 'etcd-start')
  await untilSound(world, 3)
})
afterAll(async () => {
  await today?.stop()
  await world?.close()
  rmSync(own, { recursive: true, force: true })
})

function startOnCluster(name: string, steps: readonly string[]): Promise<Started> {
  const head = `runbook: 1\nname: ${name}\ntitle: T\ninputs: { cluster: { type: cluster } }`
  writeFileSync(join(own, `${name}.yaml`), `${head}\nsteps: [${steps.join()}]\n`)
  return startRun(world.connection, name, { cluster: 'demo' })
}

async function abort(run: Started): Promise<string> {
  await decide(run, 'abort')
  return failureMessage(run)
}

test('the scripts of an open run go on after a failed command, and those of a new run stop', async () => {
  await approve(open)
  expect((await open.result()).steps).toMatchObject({ done: 3, failed: 0 })
  const run = await begin('own-halfway')
  expect((await waitingOf(run)).failure.message).toContain('The script stopped at a failed command')
  await abort(run)
})

test('parallel stops that take effect late cost one member', async () => {
  const { lost } = await whileWriting(world, async () => {
    const run = await begin('late')
    expect((await waitingOf(run)).failure.code).toBe('member-stopped')
    expect(await liveEndpoints(world)).toHaveLength(2)
    expect((await quorateProcess(['show', run.id], world.environment)).out).toMatch(/etcd-\d is down/)
    expect(await abort(run)).toMatch(/stopped serving/)
  })
  expect(lost).toEqual([])
})

test("a change that stops another host's member pauses a run on the cluster", async () => {
  const stop = join(world.lab.host('h1').layout.bin, 'etcd-stop')
  const steps = [`h3, run: ['${stop}']`, `h2, run: [touch, '${own}/went-on']`].map(
    (rest) => `{ uses: host.run.change, with: { host: ${rest} } }`,
  )
  const run = await startOnCluster('hop', steps)
  const waiting = await waitingOf(run)
  expect(waiting.failure.message).toMatch(/^etcd-1 on h1 stopped serving after "h3/)
  expect(questionView(waiting).choices).toContainEqual(
    expect.objectContaining({ kind: 'skip', isDangerous: true }),
  )
  expect(existsSync(join(own, 'went-on'))).toBe(false)
  await abort(run)
})

test('a member that only loses its quorum is not listed as stopped', async () => {
  const steps = hosts.map((host) => `{ uses: host.run.change, with: { host: ${host}, run: etcd-stop } }`)
  const run = await startOnCluster('stops', steps)
  await waitingOf(run)
  await decide(run, 'skip')
  await until('the second pause', async () => (await waitingOf(run)).ask === 2)
  expect((await statusOf(run)).down?.map(({ member }) => member).toSorted()).toEqual(['etcd-1', 'etcd-2'])
  await abort(run)
})

test('parallel stops and starts go member by member', async () => {
  const { lost, result } = await whileWriting(world, async () => {
    const run = await begin('restarts')
    await run.result()
    return (await statusOf(run)).view.steps.filter(({ summary }) => summary.includes('run a command'))
  })
  expect(lost).toEqual([])
  const order = result
    .toSorted((a, b) => (a.endedMs ?? 0) - (b.endedMs ?? 0))
    .map(({ summary }) => summary.slice(0, 2))
  expect(order).toEqual([...new Set(order)].flatMap((host) => [host, host]))
})

test('a custom action that stops a member of a kind in YAML pauses the run', async () => {
  const run = await begin('halt-site')
  expect((await waitingOf(run)).failure.message).toMatch(
    /^s1 on h4 may have stopped[^]*cluster-diagnose -c site/,
  )
  expect((await statusOf(run)).down).toMatchObject([{ cluster: 'site', member: 's1', state: 'unknown' }])
  await decide(run, 'skip')
  await waitingAgain(run)
  await decide(run, 'skip')
  expect((await run.result()).warnings).toHaveLength(2)
})

const waitingAgain = (run: Started) =>
  until('a second question', async () => (await waitingOf(run)).ask === 2)
