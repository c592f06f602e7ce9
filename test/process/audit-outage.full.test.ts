import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { plainText } from '../../chatops/message/message.ts'
import { runMessage } from '../../chatops/message/run-message.ts'
import { describeRun } from '../../client/run.ts'
import { auditOutageCode, auditWaitMs } from '../../dsl/util/outage.ts'
import { type PostgresServer, query, startPostgres, whyNoPostgres } from '../../lab/postgres.ts'
import { allocatePorts } from '../../lab/ports.ts'
import { approve, decide, failureMessage, waitingOf } from '../hosts/decisions.ts'
import { campaignTest } from '../support/breadth.ts'
import { quorate } from '../support/command.ts'
import { otherClient } from '../support/keys.ts'
import { eventually, until } from '../support/until.ts'
import {
  runWithId,
  serverProcess,
  type Started,
  startRun,
  startWorld,
  whoIsWhere,
  type World,
} from '../support/world.ts'

/** Tests runs whose audit log in Postgres goes away, and what they say while a member is down. */

const runbook = `runbook: 1
name: stop-start
title: Stop a member, and start it
inputs:
  cluster: { type: cluster }
  host: { type: host, default: h1 }
cluster: \${{ inputs.cluster }}
steps:
  - uses: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
  - approve: { message: Stop it? }
  - uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}', alone: true }
  - approve: { message: Start it? }
  - uses: service.start
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
  - gate: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
    until: gate.healthy
`

const staysStopped = `runbook: 1
name: stays-stopped
title: Stop a member, and check that it stays stopped
inputs: { cluster: { type: cluster } }
cluster: \${{ inputs.cluster }}
steps:
  - { uses: service.stop, with: { cluster: demo, host: h1 } }
  - approve: { message: Check it? }
  - { gate: etcd.inspect, with: { cluster: demo }, until: '!gate.healthy', timeout: 3s }
`

/** Ends a fault even if the wait fails, so that later tests have a working server. */
async function endAfter<Value>(wait: Promise<Value>, end: () => Promise<unknown>): Promise<Value> {
  try {
    return await wait
  } finally {
    await end()
  }
}

const describeHere = whyNoPostgres() === undefined ? describe : describe.skip

describeHere('with the audit log in Postgres', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-audit-outage-'))
  const noticesFile = join(directory, 'notices')
  let postgres: PostgresServer
  let owner: string
  let world: World
  beforeAll(async () => {
    writeFileSync(join(directory, 'stop-start.yaml'), runbook)
    writeFileSync(join(directory, 'stays-stopped.yaml'), staysStopped)
    postgres = await startPostgres()
    owner = await postgres.createDatabase('record')
    const key = join(directory, 'seal.pem')
    await quorate(['audit', 'prepare', owner, '--role', 'worker', '--key', key])
    world = await startWorld({
      singles: ['solo'],
      settings: {
        QUORATE_RUNBOOKS: directory,
        // After a missed heartbeat, a step counts as possibly begun, which changes how its wait ends.
        QUORATE_HEARTBEAT_TIMEOUT: '10s',
        QUORATE_AUDIT: postgres.url('record', 'worker'),
        QUORATE_AUDIT_KEY: key,
        QUORATE_NOTIFY: `file:${noticesFile}`,
      },
    })
  })
  afterAll(async () => {
    await world?.close()
    await postgres?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  const start = (inputs = {}) => startRun(world.connection, 'stop-start', { cluster: 'demo', ...inputs })
  const runsOn = async (host: string) => (await world.lab.run(host, 'etcd-status')).code === 0
  const printed = async (...argv: string[]) => (await quorate(argv, world.environment)).out
  const snapshotOf = ({ id }: Started) => describeRun(world.connection, id)
  const untilWaitingForLog = (run: Started) =>
    until('the run to wait for the audit log', async () =>
      (await snapshotOf(run)).progress.some(({ auditOutage }) => auditOutage !== undefined),
    )
  const lastNotice = ({ id }: Started) =>
    readFileSync(noticesFile, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as { run: string })
      .findLast(({ run }) => run === id)
  const eventsOf = async ({ id }: Started) =>
    (await query(owner, `select name from quorate_audit.events where workflow = '${id}' order by seq`)).map(
      (row) => (row as { name: string }).name,
    )
  const down = [{ cluster: 'demo', member: 'etcd-1', host: 'h1', state: 'stopped' }]
  const headline = /^\W*etcd-1 is down: /

  test('a member that is down is said first, and the run continues after an outage and a new worker', async () => {
    const run = await start()
    await approve(run)
    await waitingOf(run)
    const shown = await printed('show', run.id)
    expect(shown).toMatch(headline)
    expect(shown).toMatch(/2 of 3 healthy[^]*✖ etcd-1/)
    expect(await printed('watch', run.id)).toMatch(/etcd-1 is down: [^]*Start it\?/)
    expect(JSON.parse(await printed('show', run.id, '--json'))).toMatchObject({
      down,
      members: [{ healthy: false, outdated: true }, { healthy: true }, { healthy: true }],
    })
    expect(plainText(runMessage(await snapshotOf(run)))).toMatch(headline)
    const { currentDetails } = await run.handle.query<{ currentDetails: string }>(
      '__temporal_workflow_metadata',
    )
    expect(currentDetails.replaceAll('\\', '')).toMatch(headline)
    await eventually(async () => {
      expect(await printed('runs')).toMatch(/ etcd-1 is down; awaiting/)
      expect(lastNotice(run)).toMatchObject({ event: 'waiting', down, text: expect.stringMatching(headline) })
    })

    const back = await postgres.kill()
    await approve(run)
    await untilWaitingForLog(run)
    expect(await printed('show', run.id)).toMatch(/^etcd-1 is down: .*\nWaiting for the audit log/)
    await world.worker.kill()
    const starting = world.worker.start()
    expect(await snapshotOf(run)).toMatchObject({ down })
    await until('the new worker to wait', () =>
      /Waiting up to .* for the audit log/.test(readFileSync(join(world.directory, 'worker.log'), 'utf8')),
    )
    expect(await runsOn('h1')).toBe(false)
    await back()
    await starting
    await run.result()
    expect(await run.status()).not.toHaveProperty('down')
  })

  campaignTest(
    'a member that has come back is no longer called down once a failed gate has seen it',
    async () => {
      const run = await startRun(world.connection, 'stays-stopped', { cluster: 'demo' })
      await waitingOf(run)
      await world.lab.run('h1', 'etcd-start')
      const client = otherClient(world.endpoints[0] ?? '')
      await eventually(async () => client.put('back').value('yes')).finally(() => client.close())
      await approve(run)
      await eventually(async () =>
        expect((await waitingOf(run)).failure.message).toMatch(
          /Last result: etcd-1 \(3\..*\) on h1 is healthy/,
        ),
      )
      expect(await printed('show', run.id)).not.toContain('is down')
      await decide(run, 'abort')
      await failureMessage(run)
    },
  )

  campaignTest("the console's home page says what is down during an outage", async () => {
    const lease = await allocatePorts(1)
    const origin = `http://127.0.0.1:${lease.ports[0]}/`
    const server = serverProcess({
      what: 'the console',
      command: [join(__dirname, '../../cli/bootstrap.mjs'), 'serve', '--port', String(lease.ports[0])],
      environment: { ...world.environment, QUORATE_AUDIT: owner },
      ready: /Console: /,
      logFile: join(directory, 'console.log'),
    })
    await server.start()
    const token = readFileSync(join(world.directory, 'state/console.token'), 'utf8')
    const login = await fetch(`${origin}?token=${token}`, { redirect: 'manual' })
    const cookie = login.headers
      .getSetCookie()
      .map((one) => one.replace(/;.*/, ''))
      .join('; ')
    const run = await start()
    await approve(run)
    await waitingOf(run)
    const home = eventually(async () =>
      expect(await (await fetch(origin, { headers: { cookie } })).text()).toMatch(
        /etcd-1 is down[^]*without the audit log/,
      ),
    )
    await endAfter(endAfter(home, await postgres.kill()), () => server.stop())
    lease.release()
    await approve(run)
    await run.result()
  })

  campaignTest('the guard is evaluated after the wait', async () => {
    const run = await start()
    await waitingOf(run)
    const back = await postgres.kill()
    await approve(run)
    await untilWaitingForLog(run)
    await world.lab.run('h2', 'etcd-stop')
    await back()
    expect((await waitingOf(run)).failure).toMatchObject({ kind: 'refused', guard: expect.any(String) })
    expect(await runsOn('h1')).toBe(true)
    expect(await run.status()).not.toHaveProperty('down')
    expect(await eventsOf(run)).toContain('record.interrupted')
    await decide(run, 'abort')
    await run.handle.result().catch(() => undefined)
    await world.lab.run('h2', 'etcd-start')
  })

  campaignTest('a change does not start if its run is cancelled during the wait', async () => {
    const run = await start()
    await waitingOf(run)
    const back = await postgres.kill()
    await approve(run)
    await untilWaitingForLog(run)
    await run.handle.cancel()
    const isCancelled = async () => (await run.status()).view.phase === 'cancelled'
    await endAfter(until('the step to stop waiting', isCancelled), back)
    await run.handle.result().catch(() => undefined)
    expect((await snapshotOf(run)).ending).toMatchObject({ phase: 'cancelled' })
    expect(await runsOn('h1')).toBe(true)
  })

  campaignTest('a fleet names the members that its runs have stopped', async () => {
    const { out } = await quorate(
      ['fleet', 'stop-start', '--clusters', 'demo', '--detach'],
      world.environment,
    )
    const fleet = runWithId(world.connection, out.split('\n')[0] ?? '')
    const run = runWithId(world.connection, `${fleet.id}-demo`)
    await approve(run)
    await eventually(async () => expect(await printed('show', fleet.id)).toMatch(headline))
    await approve(run)
    await fleet.result()
    expect(await fleet.status()).not.toHaveProperty('down')
  })

  const postgresFile = async (name: string) => {
    const [row] = await query(owner, 'show data_directory')
    return join((row as { data_directory: string }).data_directory, name)
  }
  /** Each fault returns the function that ends it. */
  const faults: Record<string, () => Promise<() => Promise<unknown>>> = {
    crashes: () => postgres.kill(),
    async hangs() {
      const postmaster = Number.parseInt(readFileSync(await postgresFile('postmaster.pid'), 'utf8'))
      const rows = await query(owner, `select pid from pg_stat_activity where usename = 'worker'`)
      const pids = [postmaster, ...rows.map((row) => (row as { pid: number }).pid)]
      for (const pid of pids) process.kill(pid, 'SIGSTOP')
      return async () => pids.forEach((pid) => process.kill(pid, 'SIGCONT'))
    },
    async 'becomes a standby'() {
      const signal = await postgresFile('standby.signal')
      const back = await postgres.kill()
      writeFileSync(signal, '')
      await back()
      return () => query(owner, 'select pg_promote()')
    },
  }
  for (const [name, fault] of Object.entries(faults))
    campaignTest(`a move finishes by itself if Postgres ${name} while the member is down`, async () => {
      const to = whoIsWhere(world).free.name
      const run = await world.start({ cluster: 'demo', member: 'etcd-3', to, stable: '1s' })
      await until(
        'the member to stop',
        async () => (await run.status()).down?.[0]?.state === 'stopped',
        undefined,
        20,
      )
      const end = await fault()
      await endAfter(untilWaitingForLog(run), end)
      await run.result()
      expect(whoIsWhere(world).hosts['etcd-3']).toBe(to)
    })

  campaignTest('a run that starts during an outage waits for it to end', async () => {
    const back = await postgres.kill()
    const run = await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' })
    await endAfter(untilWaitingForLog(run), back)
    await run.result()
    expect(await eventsOf(run)).toContain('run.began')
  })

  campaignTest(
    'a run outlasts nearly five minutes, and one that has waited longer asks for a decision',
    async () => {
      const host = world.lab.hosts.at(-1)?.name
      const [early, late] = [await start({ cluster: 'solo', host }), await start()]
      for (const run of [early, late]) await approve(run).then(() => waitingOf(run))
      const back = await postgres.kill()
      await approve(early)
      // The length of the wait is the subject of this test.
      await sleep(15_000)
      await approve(late)
      const { failure } = await endAfter(waitingOf(early, 2 * auditWaitMs), back)
      expect(failure).toMatchObject({ kind: 'failed', code: auditOutageCode })
      await eventually(async () => expect(lastNotice(early)).toMatchObject({ step: failure.step }))
      expect(lastNotice(early)).toMatchObject({ down: [{ host, state: 'stopped' }] })
      expect(JSON.stringify(lastNotice(early))).not.toMatch(/nothing was changed/i)
      await late.result()
      await decide(early, 'retry')
      await early.result()
    },
    3 * auditWaitMs,
  )
})
