import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { quorate } from '../test/support/command.ts'
import type { DoctorFinding } from './doctor/finding.ts'
import { misspeltSettings } from './doctor/examine.ts'
import { judgeWorkers } from './doctor/temporal.ts'
import { allocatePorts, type PortLease } from '../lab/ports.ts'

const directory = mkdtempSync(join(tmpdir(), 'quorate-doctor-'))
afterAll(() => rmSync(directory, { recursive: true }))

function written(name: string, text: string): string {
  writeFileSync(join(directory, name), text)
  chmodSync(join(directory, name), 0o644)
  return join(directory, name)
}

written('key', 'no key')
let lease: PortLease
let environment: Readonly<Record<string, string>>
beforeAll(async () => {
  lease = await allocatePorts(1)
  const [closed] = lease.ports
  environment = {
    QUORATE_HOME: directory,
    TEMPORAL_ADDRESS: `127.0.0.1:${closed}`,
    QUORATE_NOTIFY: `ops=http://127.0.0.1:${closed}/a-secret-path-of-a-hook log=file:${directory}/missing/log`,
    QUORATE_INVENTORY: written(
      'inventory.yaml',
      `inventory: 1\nhosts:\n  h1: { address: 127.0.0.1, ssh: { user: ops, port: ${closed}, identity: key, knownHosts: key } }\n`,
    ),
  }
})
afterAll(() => lease.release())

async function doctor(settings: Readonly<Record<string, string>> = {}) {
  const { code, out } = await quorate(['doctor', '--json'], { ...environment, ...settings })
  const { findings } = JSON.parse(out) as { findings: DoctorFinding[] }
  expect(findings.filter(({ state, remedy }) => (state === 'ok') !== (remedy === ''))).toEqual([])
  return { code, out, states: findings.map(({ check, state }) => `${check} ${state}`) }
}

test('goes on after each problem, says what it could not see, and makes no file', async () => {
  const { code, out, states } = await doctor()
  expect(states).toEqual([
    'settings ok',
    'temporal problem',
    'workers unknown',
    'record unknown',
    'keys warning',
    'policy unknown',
    'notices unknown',
    'notices problem',
    'hosts problem',
  ])
  expect(code).toBe(4)
  expect(out).toContain('mode 644')
  expect(out).not.toContain('a-secret-path')
  expect(readdirSync(directory).toSorted()).toEqual(['inventory.yaml', 'key'])
})

test('names a custom runbook that needs a removed action, as does `quorate actions`', async () => {
  const runbooks = mkdtempSync(join(directory, 'runbooks-'))
  writeFileSync(
    join(runbooks, 'old.yaml'),
    'runbook: 1\nname: old\ntitle: Old\nsteps:\n  - uses: snapshot.fits\n',
  )
  const { out, states } = await doctor({ QUORATE_RUNBOOKS: runbooks })
  expect(states).toContain('settings warning')
  expect(out).toMatch(/old\.yaml:5: .*snapshot\.fits.* has been removed/)
  expect(await quorate(['actions', 'snapshot.fits'], {})).toMatchObject({
    code: 2,
    out: expect.stringContaining('has been removed'),
  })
})

test('with invalid settings all else is unknown', async () => {
  const { code, states } = await doctor({ QUORATE_LOG: 'xml' })
  expect(states.filter((state) => !state.endsWith('unknown'))).toEqual(['settings problem'])
  expect([code, states.length]).toEqual([1, 8])
})

test('refuses a host that the inventory lacks', async () => {
  expect(await quorate(['doctor', '--host', 'h2'], environment)).toMatchObject({ code: 2 })
})

test.each([
  [[], ['problem']],
  [['1@a quorate/0.3.0'], ['problem']],
  // No process can have the second ID: https://man7.org/linux/man-pages/man5/proc_sys_kernel.5.html, pid_max.
  [[1, 2 ** 22].map((pid) => `${pid}@${hostname()} quorate/0.4.0`), ['problem', 'ok']],
  [
    ['1@a quorate/0.5.0', '2@b quorate/0.6.0', '3@c'],
    ['ok', 'warning', 'problem'],
  ],
])('the workers %j', (identities, states) => {
  expect(judgeWorkers(identities, 'quorate', '0.5.0').map(({ state }) => state)).toEqual(states)
})

test('a misspelt setting is named, and no variable of a command or of the user', () => {
  const others = 'BY CACHE DEBUG KEY LAB SIGNER KUBERNETES AUDIT_FLAGS MATRIX_TOKEN CHATOPS_RATE S3_KEY LOG'
  const names = `NOTIFI INVENTROY ${others}`.split(' ').map((name) => [`QUORATE_${name}`, 'x'])
  expect(misspeltSettings(Object.fromEntries(names)).map(({ remedy }) => remedy)).toEqual([
    'Did you mean QUORATE_NOTIFY?',
    'Did you mean QUORATE_INVENTORY?',
  ])
})
