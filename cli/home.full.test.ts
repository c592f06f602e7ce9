import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { workerEnvironment } from './commands/worker.ts'
import { loadLocalRunbook } from './files/runbook-files.ts'
import { announceUp, homeDirectory, readUp, type Up } from './home.ts'
import { exitCodeOf } from './run-outcome.ts'

let home: string
beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), 'quorate-home-'))
})
afterAll(() => rmSync(home, { recursive: true, force: true }))

const up: Up = {
  pid: process.pid,
  command: 'up',
  since: '2026-01-01T00:00:00.000Z',
  address: '127.0.0.1:1',
  namespace: 'default',
  uiUrl: 'http://127.0.0.1:2',
  inventory: '/inventory.yaml',
  state: '/state',
  etcd: '3.6.16',
  next: { cluster: 'demo', member: 'etcd-1', to: 'h4' },
}

test('what is up is told to the others until it is taken back', () => {
  expect(readUp(home)).toBeUndefined()
  const takeBack = announceUp(home, up)
  expect(readUp(home)).toMatchObject({ ...up })
  takeBack()
  expect(readUp(home)).toBeUndefined()
})

test('the word of a process that is gone, or no word at all, does not count', () => {
  const { pid } = spawnSync(process.execPath, ['-e', ''])
  announceUp(home, { ...up, pid })
  expect(readUp(home)).toBeUndefined()
  for (const text of ['', '{', '[]', '{"pid":1}', JSON.stringify({ ...up, address: 7 })]) {
    writeFileSync(join(home, 'up.json'), text)
    expect(readUp(home)).toBeUndefined()
  }
})

test('a file is ignored if another process has its process ID by now', () => {
  announceUp(home, up)
  const file = join(home, 'up.json')
  writeFileSync(file, JSON.stringify({ ...readUp(home), pid: process.ppid }))
  expect(readUp(home)?.pid).toBe(process.platform === 'linux' ? undefined : process.ppid)
})

describe('with a running `quorate up`', () => {
  beforeAll(() => {
    writeFileSync(
      join(home, 'mine.yaml'),
      'runbook: 1\nname: mine\ntitle: Mine\nsteps: [{ set: { a: "b" } }]\n',
    )
    announceUp(home, { ...up, runbooks: home })
  })

  test.each([
    ['without settings', {}, true],
    ['with its address', { TEMPORAL_ADDRESS: up.address }, true],
    ['with another server', { TEMPORAL_ADDRESS: 'temporal:7233' }, false],
  ])('commands %s know its runbooks if they use its server', async (_how, settings, known) => {
    const { names } = await loadLocalRunbook('mine', { QUORATE_HOME: home, ...settings })
    expect(names.includes('mine')).toBe(known)
  })

  test('a worker joins it with its runbooks', () => {
    expect(workerEnvironment({ QUORATE_HOME: home })).toMatchObject({
      TEMPORAL_ADDRESS: up.address,
      QUORATE_STATE: up.state,
      QUORATE_RUNBOOKS: home,
      QUORATE_INVENTORY: up.inventory,
    })
  })

  test('a worker for another server takes nothing from it', () => {
    const environment = { QUORATE_HOME: home, TEMPORAL_ADDRESS: 'temporal:7233' }
    expect(workerEnvironment(environment)).toEqual({
      ...environment,
      QUORATE_INVENTORY: resolve('inventory.yaml'),
    })
  })
})

test.each([
  [{ QUORATE_HOME: '/a' }, '/a'],
  [{ XDG_STATE_HOME: '/state' }, '/state/quorate'],
  [{ QUORATE_HOME: '/a', XDG_STATE_HOME: '/state' }, '/a'],
])('%j keeps its state in %s', (environment, directory) => {
  expect(homeDirectory(environment)).toBe(directory)
})

test('without settings it is a directory of the user; a relative one is refused', () => {
  expect(homeDirectory({ XDG_STATE_HOME: 'relative' })).toMatch(/^\/.*\/\.quorate$/)
  expect(() => homeDirectory({ QUORATE_HOME: 'here' })).toThrow(
    'QUORATE_HOME is "here", but must be an absolute path',
  )
})

const run = { id: 'x', runbook: 'r', open: false, startedMs: 0, progress: [] }
const ended = (
  phase: 'failed' | 'aborted' | 'rolledBack' | 'cancelled',
  type: 'InputError' | 'ClusterLocked' | 'RunFailed' | 'RunAborted' | 'RunRolledBack' | 'Cancelled',
) => ({
  ...run,
  ending: { phase, type, message: '' },
})
test.each([
  ['is open', { ...run, open: true }, 3],
  ['failed', ended('failed', 'RunFailed'), 1],
  ['was rolled back', ended('rolledBack', 'RunRolledBack'), 1],
  ['was aborted', ended('aborted', 'RunAborted'), 1],
  ['was cancelled', ended('cancelled', 'Cancelled'), 1],
  ['was given wrong inputs', ended('failed', 'InputError'), 2],
  ['found the cluster locked', ended('failed', 'ClusterLocked'), 5],
])('the exit code of a run that %s', (_how, snapshot, code) => {
  expect(exitCodeOf(snapshot)).toBe(code)
})
