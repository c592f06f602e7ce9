import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { approve, failureMessage, waitingOf } from '../hosts/decisions.ts'
import { quorate } from '../support/command.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { until } from '../support/until.ts'
import { startRun, startWorld, type World } from '../support/world.ts'

/** Tests runbooks on hosts outside any cluster (h4, h5) and on members (h1 to h3), with a real worker, SSH and etcd. */

const own = mkdtempSync(join(tmpdir(), 'quorate-without-cluster-'))
const log = join(own, 'changes')

const runbook = (name: string, head: string, action: string, first = ''): string => `runbook: 1
name: ${name}
title: Touch the hosts
${head}
inputs:
  web: { type: ${name === 'by-list' ? 'list' : 'hosts'}, description: The hosts }
steps:
${first}
  - forEach: inputs.web
    as: host
    steps:
      - uses: ${action}
        with: { host: '\${{ host }}', env: { NAME: '\${{ host }}' }, run: 'echo "$NAME" >> ${log}' }
        onFailure: fail
`
const ask = '  - approve: { message: Go on? }'

const runbooks = {
  'by-list': runbook('by-list', '', 'host.run.change'),
  'by-labels': runbook('by-labels', '', 'host.run.change'),
  'asks-first': runbook('asks-first', '', 'host.run.change', ask),
  'reboot-all': runbook('reboot-all', '', 'host.run.disrupt'),
  'reboot-in-demo': runbook('reboot-in-demo', 'cluster: demo', 'host.run.disrupt'),
  'by-name': runbook('by-name', 'lock: demo', 'host.run.change', ask),
  'finds-host': `runbook: 1
name: finds-host
title: Change a host that a command names
lock: { hosts: [h4] }
steps:
  - { id: found, uses: host.run.read, with: { host: h4, run: [printf, h5] } }
  - { uses: host.run.change, with: { host: h4, run: 'echo h4 >> ${log}' } }
  - { uses: host.run.change, with: { host: '\${{ steps.found.returned }}', run: 'echo h5 >> ${log}' } }
`,
}

let world: World
beforeAll(async () => {
  mkdirSync(join(own, 'runbooks'))
  for (const [name, text] of Object.entries(runbooks))
    writeFileSync(join(own, 'runbooks', `${name}.yaml`), text)
  world = await startWorld({ spares: 2, settings: { QUORATE_RUNBOOKS: join(own, 'runbooks') } })
})
afterAll(async () => {
  await world.close()
  rmSync(own, { recursive: true, force: true })
})
beforeEach(() => {
  rmSync(log, { force: true })
  setInInventory(['clusters', 'demo', 'spares'], [])
  for (const host of ['h4', 'h5']) setInInventory(['hosts', host, 'labels'], { role: 'web' })
})

function setInInventory(path: readonly string[], value: unknown): void {
  const document = parseDocument(readFileSync(world.lab.inventory, 'utf8'))
  document.setIn(path, value)
  writeFileSync(world.lab.inventory, String(document))
}

const changed = (): readonly string[] => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [])
const cli = (...argv: readonly string[]) => quorate(argv, world.environment)
const begin = (name: string, web: readonly string[], memo = {}) =>
  startRun(world.connection, name, { web }, { by: 'bob', ...memo })

test('a misspelt third host is found by the plan, and by the run before any change', async () => {
  for (const command of ['plan', 'run']) {
    const { code, out } = await cli(command, 'by-list', '-i', 'web=h4,h5,hh4')
    expect({ code, out: out.replaceAll(/\s+/g, ' ') }).toEqual({
      code: 1,
      out: expect.stringContaining('no host "hh4"'),
    })
  }
  expect(changed()).toEqual([])
})

test('a plan is carried out and recorded, unless its selection has other hosts by then', async () => {
  const file = join(own, 'plan.json')
  expect((await cli('plan', 'by-labels', '-i', 'web=role=web', '--out', file)).out).toContain(
    'by-labels on h4 and h5',
  )
  const { id, lock } = JSON.parse((await cli('run', '--plan', file, '--json')).out.split('\n').at(-1) ?? '')
  expect({ lock, changed: changed() }).toEqual({ lock: 'h4 and h5', changed: ['h4', 'h5'] })
  const events = await recordedEvents(recordOf(world), id)
  expect(ofName(events, 'run.began')[0]?.data.lock).toEqual({ hosts: ['h4', 'h5'], clusters: [] })
  expect(ofName(events, 'run.planned')).toHaveLength(1)
  expect((await cli('audit', 'show', id)).out).toContain('on h4 and h5')
  setInInventory(['hosts', 'h3', 'labels'], { role: 'web' })
  expect(await cli('run', '--plan', file)).toMatchObject({
    code: 2,
    out: expect.stringMatching(/no\s+longer\s+matches\s+the\s+plan/),
  })
  expect(changed()).toHaveLength(2)
})

test('a run on a member and a run on its cluster exclude each other', async () => {
  const first = await begin('asks-first', ['h1', 'h4'], { continueAfterEvents: 1 })
  await waitingOf(first)
  expect(await cli('plan', 'by-list', '-i', 'web=h4')).toMatchObject({
    code: 5,
    out: expect.stringContaining('h4 is locked'),
  })
  expect(await cli('run', 'by-list', '-i', 'web=h2')).toMatchObject({ code: 5 })
  expect(await cli('run', 'reboot-in-demo', '-i', 'web=h2')).toMatchObject({ code: 5 })
  const waiting = await begin('by-list', ['h5', 'h4'], { wait: true })
  await until('the run to queue', async () => (await waiting.status()).queuedBehind !== undefined)
  expect((await cli('show', waiting.id)).out).toContain('Waiting for the lock on h4.')
  await approve(first)
  await Promise.all([first.result(), waiting.result()])
  expect(changed()).toEqual(['h1', 'h4', 'h5', 'h4'])
})

test('a member is disrupted only in a run on its cluster, after the guards', async () => {
  expect(await failureMessage(await begin('reboot-all', ['h4', 'h1']))).toMatch(/would disrupt h1/)
  await (await begin('reboot-all', ['h4'])).result()
  const guarded = await begin('reboot-in-demo', ['h1'])
  await guarded.result()
  expect(changed()).toEqual(['h4', 'h1'])
  const passed = ofName(await recordedEvents(recordOf(world), guarded.id), 'guard.passed')
  expect(passed.map(({ data }) => data.asked)).toEqual([{ cluster: 'demo', host: 'h1', alone: false }])
})

test('a host that a read names is checked against the lock before the first change', async () => {
  const run = await startRun(world.connection, 'finds-host', {})
  expect(await failureMessage(run)).toMatch(/would change h5, but the run locks only h4/)
  expect(changed()).toEqual([])
})

test.each(['asks-first', 'by-name'])(
  '%s does not change a host that has joined a cluster meanwhile',
  async (name) => {
    const run = await begin(name, ['h4'])
    await waitingOf(run)
    setInInventory(['clusters', 'demo', 'spares'], ['h4'])
    await approve(run)
    expect(await failureMessage(run)).toMatch(/h4, which belongs to cluster demo/)
    expect(changed()).toEqual([])
  },
)

test('a fleet refuses a runbook without a cluster', async () => {
  const { code, out } = await cli('fleet', 'by-list', '--clusters', 'demo', '-i', 'web=h4')
  expect({ code, out }).toEqual({ code: 2, out: expect.stringContaining('cannot run on a fleet') })
})
