import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { quorate } from '../test/support/command.ts'
import {
  localEnvironment,
  resolveLocalWorkspace,
  noteOpen,
  findWorkspaceOfRun,
  prepareWorkspace,
} from './stack/local-place.ts'
import { announceUp } from './home.ts'
import { quorateProcess } from '../test/support/cli-process.ts'
import { allocatePorts } from '../lab/ports.ts'

// Tests that start the servers are in test/campaign/local.test.ts.

const home = mkdtempSync(join(tmpdir(), 'quorate-local-'))
afterAll(() => rmSync(home, { recursive: true }))
const [good, bad] = [join(home, 'good.yaml'), join(home, 'bad.yaml')]
writeFileSync(good, 'inventory: 1\nhosts: {}\n')
writeFileSync(bad, 'clusters: {}\n')
// The address of a server that is down keeps commands from running locally by default.
const environment = { QUORATE_HOME: home, QUORATE_INVENTORY: good, TEMPORAL_ADDRESS: '127.0.0.1:1' }
const inspect = ['run', 'etcd-inspect', '--cluster', 'prod']

test.each([
  [[...inspect, '--inventory', good], /--inventory requires --local/],
  [
    [...inspect, '--local', '--inventory', join(home, 'none')],
    /Inventory .* not found\..* inventory discover/,
  ],
  [[...inspect, '--local', '--inventory', bad], /An inventory requires "inventory"/],
  [[...inspect, '--local', '--input', 'nothing=1'], /nothing/],
  [[...inspect, '--local', '--detach'], /--detach would stop the local servers.*quorate up --inventory/],
  [['plan', 'etcd-restore-snapshot', '--snapshot', 'a.db'], /--snapshot requires a worker on this machine/],
  [['up', '--inventory', good, '--etcd', '3.5'], /--etcd applies only to a lab/],
])('bad usage is refused before a server starts (%#)', async (argv, text) => {
  expect(await quorate(argv, environment)).toEqual({ code: 2, out: expect.stringMatching(text) })
  expect(readdirSync(home, { recursive: true }).filter((path) => path.includes('temporal-'))).toEqual([])
})

test('a configured server that is down is not replaced, and a schedule always needs one', async () => {
  expect(await quorate(inspect, environment)).toEqual({
    code: 4,
    out: expect.stringMatching(/did not run locally, because TEMPORAL_ADDRESS is set.* add --local/),
  })
  const alone = { ...environment, TEMPORAL_ADDRESS: '' }
  expect((await quorate(['schedule', 'etcd-backup', '-c', 'prod', '--every', '1h'], alone)).code).toBe(4)
  expect(await quorate([...inspect, '--detach'], alone)).toEqual({
    code: 2,
    out: expect.stringContaining('--detach would stop the local servers'),
  })
})

test("the settings of the company's installation do not apply", () => {
  const place = resolveLocalWorkspace(good, environment)
  const given = {
    TEMPORAL_ADDRESS: 'x:1',
    QUORATE_AUDIT: 'postgres://x',
    QUORATE_TASK_QUEUE: 'x',
    QUORATE_BY: 'ada',
  }
  expect(Object.entries(localEnvironment(place, given)).filter(([name]) => name in given)).toEqual([
    ['QUORATE_BY', 'ada'],
  ])
})

test('a local run is found by its letters, and a command that misses it says how to reach it', async () => {
  const place = resolveLocalWorkspace(good, environment)
  prepareWorkspace(place)
  noteOpen(place, 'etcd-recover-prod-bcdfghjk', 'digest')
  expect(['bcdfghjk', 'prod'].map((run) => findWorkspaceOfRun(run, environment))).toEqual([place, undefined])
  expect((await quorate(['audit', 'list'], environment)).out).toContain(
    `There are active runs (bcdfghjk) stored locally on this machine. To access them, add: --local --inventory ${good}`,
  )
})

test('no command falls back to the inventory of a running `quorate up`', async () => {
  const directory = mkdtempSync(join(home, 'staging-'))
  const { ports, release } = await allocatePorts(1)
  const places = {
    address: `127.0.0.1:${ports[0]}`,
    namespace: 'default',
    uiUrl: '',
    inventory: good,
    state: home,
  }
  const withdraw = announceUp(home, { pid: process.pid, command: 'local', since: '', ...places })
  const said = async (...words: string[]) =>
    (await quorateProcess(words, { QUORATE_HOME: home }, directory)).err
  expect(await said(...inspect, '--local')).toContain(`Inventory ${directory}/inventory.yaml not found`)
  writeFileSync(join(directory, 'inventory.yaml'), 'clusters: {}\n')
  for (const words of [
    [...inspect, '--local'],
    inspect,
    ['inventory', 'check'],
    ['inventory', 'diff'],
    ['fleet', 'etcd-backup', '--clusters', '*'],
  ])
    expect(await said(...words)).toContain(`${directory}/inventory.yaml`)
  for (const words of [['approve'], ['cancel'], ['unschedule', 'x'], ['inventory', 'forget', 'x']])
    expect(await said(...words)).toMatch(/^Nothing was changed\. The current inventory is/)
  withdraw()
  release()
})
