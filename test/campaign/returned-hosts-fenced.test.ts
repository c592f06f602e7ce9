import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { boundTo, decide } from '../../client/decide.ts'
import { openSigningKey } from '../../client/signing.ts'
import { startRun, type StartRequest } from '../../client/start-run.ts'
import { failureOf, waitingOf } from '../hosts/decisions.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { acceptsWrite, fenceNotices, fenceRunId, untilFenced } from '../support/returned-hosts.ts'
import { until } from '../support/until.ts'
import { liveEndpoints, runWithId, startWorld, type World } from '../support/world.ts'

/** Two of three hosts miss a recovery under the starter policy, and then form a quorum of the old cluster. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-returned-'))
const notices = join(directory, 'notices.jsonl')
const off = ['h2', 'h3']
let world: World

const as = (name: string) => ({
  ...world.connection,
  keys: () => ({ key: openSigningKey(join(directory, 'keys', `${name}.pem`), name) }),
})
const start = async (runbook: string, inputs: StartRequest['inputs']) =>
  runWithId(world.connection, await startRun(as('ada'), { runbook, inputs, by: 'ada' }))

beforeAll(async () => {
  await quorateProcess(['policy', 'init', '--operators', 'ada,grace', '--directory', directory], {})
  const settings = { QUORATE_POLICY: join(directory, 'policy.yaml'), QUORATE_NOTIFY: `file:${notices}` }
  world = await startWorld({ spares: 0, settings })
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true, force: true })
})

test('the worker fences them without a rule, an approval or the lock, and names their write', async () => {
  await until('a write', () => acceptsWrite(world, 'h1', 'shared'))
  for (const host of off) await world.lab.stopHost(host)
  await world.lab.kill('h1')
  const recovery = await start('etcd-recover', {
    cluster: 'demo',
    acknowledgeUnreachable: off,
    stable: '200ms',
  })
  await waitingOf(recovery)
  await decide(as('grace'), recovery.id, 'approve', { ...boundTo(await recovery.status()), by: 'grace' })
  await recovery.result()
  const holder = await start('etcd-stop-cluster', { cluster: 'demo' })
  await waitingOf(holder)

  // Otherwise the worker could fence a host before the write.
  const pid = world.worker.pid() ?? NaN
  process.kill(pid, 'SIGSTOP')
  try {
    for (const host of off) await world.lab.startHost(host)
    await until('the old quorum to take a write', () => acceptsWrite(world, 'h2', 'astray'))
  } finally {
    process.kill(pid, 'SIGCONT')
  }
  await untilFenced(world, off)
  await until('a notification for each host', () => fenceNotices(notices).length === 2)

  expect(await liveEndpoints(world)).toEqual(world.endpoints.slice(0, 1))
  for (const host of off) expect(existsSync(join(world.lab.host(host).layout.dataDir, 'member'))).toBe(true)
  for (const { text } of fenceNotices(notices)) {
    expect(text).toContain('astray')
    expect(text).toContain(recovery.id)
    expect(text).not.toContain('shared')
  }
  const admissions = ofName(await recordedEvents(recordOf(world), fenceRunId), 'run.admitted')
  expect(admissions.map(({ data }) => data.signer)).toEqual(['worker', 'worker'])

  await decide(as('grace'), holder.id, 'reject', { ...boundTo(await holder.status()), by: 'grace' })
  await failureOf(holder)
  const finishing = await start('etcd-fence-returned', { cluster: 'demo' })
  expect((await finishing.result()).outputs['written']).toEqual(
    off.map(() => expect.stringContaining('astray')),
  )
})
