import { readFileSync } from 'node:fs'
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import { planRun } from '../../client/plan-run.ts'
import { approve, decide, failureOf, waitingOf } from '../hosts/decisions.ts'
import { offerVersion } from '../support/binaries.ts'
import { type ChangeSite, startChangeSite } from '../support/change-process.ts'
import { hasHaproxy } from '../support/haproxy.ts'
import { otherClient } from '../support/keys.ts'
import { killWorkerAt } from '../support/kills.ts'
import { memberStopsOf } from '../support/member-stops.ts'
import { untilSound } from '../support/membership.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { until } from '../support/until.ts'
import { type Inputs, startRun } from '../support/world.ts'

const describeHere = hasHaproxy ? describe : describe.skip

describeHere('the hooks in examples/change-process', () => {
  let site: ChangeSite
  beforeAll(async () => void (site = await startChangeSite({ version: '3.5' })))
  afterEach(() => site.reset())
  afterAll(() => site?.close())

  const all = ['etcd-1', 'etcd-2', 'etcd-3']
  const hooks = ['ticket-open', 'haproxy-drain', 'haproxy-return', 'ticket-close']
  const undisturbed = { misdirected: [], failed: [], lost: [] }
  const restart = { soak: '200ms', tryFirst: false }
  const start = (runbook: string, inputs: Inputs = {}) =>
    startRun(site.world.connection, runbook, { cluster: 'demo', ...inputs })
  const hooksIn = (texts: unknown) => hooks.filter((name) => JSON.stringify(texts).includes(name))

  test('a plan lists them, and a backup calls none', async () => {
    const inputs = { cluster: 'demo' }
    const plan = await planRun(site.world.connection, { runbook: 'etcd-rolling-restart', inputs, by: 'ada' })
    expect(plan.verdict).toEqual({ kind: 'ready' })
    expect(hooksIn(plan.steps.filter(({ kind }) => kind === 'hook'))).toEqual(hooks)
    const backup = await start('etcd-backup')
    await backup.result()
    expect(hooksIn((await backup.status()).view.steps)).toEqual([])
    expect(site.desk.tickets).toEqual([])
  })

  test('a failed hook holds the run until a retry, and each hook runs once although the worker is killed', async () => {
    site.desk.setAway(true)
    const seen = await site.witness(async () => {
      const run = await start('etcd-rolling-restart', restart)
      const { failure, offers } = await waitingOf(run)
      expect(failure.code).toBe('hook-failed')
      expect(offers).not.toContain('skip')
      expect(memberStopsOf(site.world.lab)).toEqual([])
      site.desk.setAway(false)
      await decide(run, 'retry')
      await killWorkerAt(site.world, run, 'restart')
      await run.result()
      return run
    })
    expect(seen).toMatchObject({ ...undisturbed, stopped: all })
    expect(site.desk.ticketsOf(seen.result)).toMatchObject([{ state: 'closed', outcome: 'done' }])
    const events = () => recordedEvents(recordOf(site.world), seen.result.id)
    await until('the end to be recorded', async () => ofName(await events(), 'run.ended').length > 0)
    const commands = ofName(await events(), 'command.begun')
    expect(hooksIn(commands)).toEqual(expect.arrayContaining(['haproxy-drain', 'haproxy-return']))
  })

  test('the question names them, and they also run in a rollback', async () => {
    const version = await offerVersion(site.world, '3.6')
    const seen = await site.witness(async () => {
      const run = await start('etcd-rolling-upgrade', { version, soak: '200ms' })
      expect(hooksIn((await waitingOf(run)).approval)).toEqual(hooks)
      await decide(run, 'rollback')
      await failureOf(run)
      return site.desk.ticketsOf(run)
    })
    expect(seen).toMatchObject({ ...undisturbed, result: [{ state: 'closed', outcome: 'rolledBack' }] })
    expect(seen.stopped).toHaveLength(4)
  })

  test('a failed hook does not block a rollback', async () => {
    const version = await offerVersion(site.world, '3.6')
    const run = await start('etcd-rolling-upgrade', { version, soak: '200ms' })
    await waitingOf(run)
    site.desk.setAway(true)
    site.haproxy.hideSocket(true)
    await decide(run, 'rollback')
    await failureOf(run)
    expect((await run.status()).view.phase).toBe('rolledBack')
    await untilSound(site.world, 3)
  })

  test('a drain closes a watch after its grace period', async () => {
    const others = ['etcd-2', 'etcd-3']
    for (const name of others) site.haproxy.send(`set server demo/${name} state maint`)
    const client = otherClient(site.haproxy.endpoint)
    try {
      const watcher = await client.watch().key('watched').create()
      watcher.on('error', () => undefined)
      for (const name of others) site.haproxy.send(`set server demo/${name} state ready`)
      await (await start('haproxy-drain', { member: 'etcd-1', grace: '1s' })).result()
    } finally {
      client.close()
    }
    expect(site.haproxy.requests().filter(({ termination }) => termination.startsWith('K'))).toMatchObject([
      { server: 'etcd-1' },
    ])
    await (await start('haproxy-return', { member: 'etcd-1', host: 'h1' })).result()
    expect(site.haproxy.statuses()['etcd-1']).toBe('UP')
  })

  test('a drain fails for a member that HAProxy knows under another name', async () => {
    const run = await start('haproxy-drain', { member: 'etcd-7' })
    expect((await waitingOf(run)).failure.message).toContain('No such server')
  })

  test('a failed hook can be skipped in the replacement of a dead member', async () => {
    await site.world.lab.kill('h2')
    site.desk.setAway(true)
    const run = await start('etcd-replace-member', { member: 'etcd-2', to: 'h2', stable: '200ms' })
    expect(await waitingOf(run)).toMatchObject({
      failure: { code: 'hook-failed' },
      offers: expect.arrayContaining(['skip']),
    })
    await decide(run, 'skip', 'the ticket system is down')
    expect((await run.result()).warnings).toEqual([expect.stringContaining('ticket-open')])
    await untilSound(site.world, 3)
    expect(site.haproxy.statuses()['etcd-2']).toBe('UP')
  })

  test("a replacement also updates HAProxy's file, and its reload undoes no drain", async () => {
    const { config, reload } = site.haproxy
    site.editInventory(({ clusters }) => {
      clusters.demo.after = { haproxy: [{ host: 'h5', path: config, backend: 'demo', reload }] }
    })
    const inputs = { member: 'etcd-3', to: 'h4', name: 'etcd-4', stable: '200ms' }
    const seen = await site.witness(async () => (await start('etcd-replace-member', inputs)).result())
    expect(seen).toMatchObject({ ...undisturbed, stopped: ['etcd-3'], bypassed: ['etcd-3'] })
    expect(readFileSync(config, 'utf8').match(/(?<=server )etcd-\d/g)).toEqual(['etcd-1', 'etcd-2', 'etcd-4'])
  })

  test('failing hooks do not delay the recovery of a cluster that is down', async () => {
    for (const host of ['h2', 'h4']) await site.world.lab.kill(host)
    await untilLeaderless(site.world)
    site.desk.setAway(true)
    site.haproxy.hideSocket(true)
    const run = await start('etcd-recover')
    await approve(run)
    await untilSound(site.world, 3)
    expect(await waitingOf(run)).toMatchObject({
      failure: { code: 'hook-failed' },
      offers: expect.arrayContaining(['skip']),
    })
    site.haproxy.hideSocket(false)
    await decide(run, 'retry')
    await run.result()
    const begun = (await run.status()).view.steps.filter(({ status }) => status !== 'pending')
    expect(begun.filter(({ step }) => step.startsWith('hook-before'))).toEqual([])
  })
})
