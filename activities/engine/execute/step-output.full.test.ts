import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { Archive } from '../../../audit/record/archive.ts'
import { openStore } from '../../../audit/record/open.ts'
import { RunLog } from '../../../audit/report/run-log.ts'
import type { Values } from '../../../dsl/util/json.ts'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { campaignTest } from '../../../test/support/breadth.ts'
import { all } from '../../../test/support/record.ts'
import { expression } from '../../../test/replay/build.ts'
import { eventually } from '../../../test/support/until.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import { hostRunChange, hostRunRead } from '../../custom/host-run.ts'
import { createEnvironment } from '../../environment.ts'
import type { Action } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import { type Attempt, executeAction } from './execute.ts'

/** Runs commands on a real host, and reads their lines from a real audit log. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-output-'))
let lab: HostsFixture
let store: Archive
let environment: Environment
beforeAll(async () => {
  lab = await launchHosts(['a'])
  store = await openStore(join(directory, 'record.db'))
  const inventory = { ...lab.inventory, file: 'inventory.yaml', clusters: {} }
  environment = createEnvironment({ loadInventory: async () => inventory, record: store })
})
afterAll(async () => {
  await environment.close()
  await Promise.all([store.close(), lab.stop()])
  rmSync(directory, { recursive: true })
})

function perform(
  action: Action,
  key: string,
  input: Values,
  attempt: Partial<Attempt> = {},
  more: Partial<ActionRequest> = {},
) {
  const run = { id: key, key, runbook: 'b', hash: 'h' }
  return executeAction(
    action,
    { run, step: 's', with: { host: 'a', ...input }, undo: false, ...more },
    environment,
    {
      id: 'a',
      number: 1,
      signal: new AbortController().signal,
      heartbeat: () => undefined,
      ...attempt,
    },
  )
}

/** Returns the lines of a stream, and the number of bytes for each gap. */
const linesOf = async (key: string, stream = 'stdout') =>
  (await all(new RunLog(key).read(store))).flatMap((entry) =>
    entry.kind === 'event' || entry.stream !== stream
      ? []
      : [entry.kind === 'line' ? entry.text : entry.bytes],
  )

const awaitFile = (name: string) => `until [ -e ${name} ]; do sleep 0.1; done`
const release = (name: string) => writeFileSync(join(lab.home('a'), name), '')
const both = [
  ['read', hostRunRead],
  ['change', hostRunChange],
] as const

test.each(both)(
  'the lines of a %s appear while it runs, without a secret that came in two parts',
  async (key, action) => {
    process.env['QUORATE_TEST_TOKEN'] = 'split-canary'
    const run = `echo one; echo warning >&2; printf split-; ${awaitFile(key)}; printf 'can%s\\nlast' ary`
    const running = perform(action, key, { run, secrets: { TOKEN: 'env:QUORATE_TEST_TOKEN' } })
    await eventually(async () =>
      expect([await linesOf(key), await linesOf(key, 'stderr')]).toEqual([['one'], ['warning']]),
    )
    release(key)
    await running
    expect(await linesOf(key)).toEqual(['one', '‹redacted secret TOKEN›', 'last'])
    expect(await linesOf(key, 'stderr')).toEqual(['warning'])
  },
)

test('the next worker neither repeats nor loses a line of a job, and a retry has its own lines', async () => {
  const input = { run: `echo one; printf tw; ${awaitFile('handed')}; echo o; exit 3` }
  const stop = new AbortController()
  const first = perform(hostRunChange, 'handed', input, { signal: stop.signal })
  await eventually(async () => expect(await linesOf('handed')).toEqual(['one']))
  stop.abort(new Error('The worker is stopping.'))
  await expect(first).rejects.toThrow('stopping')
  release('handed')
  await expect(perform(hostRunChange, 'handed', input, { number: 2 })).rejects.toThrow('code 3')
  expect(await linesOf('handed')).toEqual(['one', 'two'])
  await expect(perform(hostRunChange, 'handed', input, { id: 'b' })).rejects.toThrow('code 3')
  expect(await linesOf('handed')).toEqual(['one', 'two', 'one', 'two'])
})

test('a gate records a poll only if it prints something new', async () => {
  const run = 'echo >>polls; [ $(wc -l <polls) -lt 4 ] && echo starting || echo up'
  const gate = {
    until: expression('gate.returned == "up"'),
    everyMs: 1,
    stableMs: 0,
    timeoutMs: 60_000,
    scope: {},
  }
  await perform(hostRunRead, 'gate', { run }, {}, { gate })
  expect(await linesOf('gate')).toEqual(['starting', 'up'])
})

test('of a long output, the start and the end are kept, and every other byte is counted', async () => {
  await perform(hostRunChange, 'long', { run: 'seq 1000000 1400000' })
  const lines = await linesOf('long')
  let next = 1_000_000
  for (const line of lines) {
    if (typeof line === 'string' && line !== String(next)) throw new Error(`${line} came instead of ${next}.`)
    next += typeof line === 'string' ? 1 : line / 8
  }
  expect([lines[0], lines.at(-1), next]).toEqual(['1000000', '1400000', 1_400_001])
  expect(lines.length).toBeLessThan(100_000)
})

campaignTest.each(both)(
  'a %s that prints a gigabyte adds less than 3 MB of lines',
  async (name, action) => {
    const key = `flood-${name}`
    const run = `echo first; for i in $(seq 50); do yes 'a line of a flood' | head -n 1200000; sleep 0.1; done; echo last`
    await perform(action, key, { run, stopOnError: false }, { timeoutMs: 600_000 }).catch(() => undefined)
    const lines = await linesOf(key)
    expect([lines[0], lines.at(-1)]).toEqual(['first', 'last'])
    expect(
      lines.reduce<number>((sum, line) => sum + (typeof line === 'number' ? line : 0), 0),
    ).toBeGreaterThan(5e8)
    expect(JSON.stringify(await store.eventsNamed(key, ['output.printed'])).length).toBeLessThan(3e6)
  },
  600_000,
)

campaignTest('the lines of a job stay in order while the host truncates its file', async () => {
  const run = 'for i in $(seq 10 69); do seq "$i"00000 "$i"99999; sleep 0.1; done'
  await perform(hostRunChange, 'truncated', { run })
  const lines = await linesOf('truncated')
  const numbers = lines.filter((line) => typeof line === 'string').map(Number)
  expect([numbers[0], numbers.at(-1)]).toEqual([1_000_000, 6_999_999])
  expect(numbers.filter((number, at) => number <= (numbers[at - 1] ?? 0))).toEqual([])
})
