import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { listRuns } from '../../client/run.ts'
import { allocatePorts } from '../../lab/ports.ts'
import { startMatrixStage } from '../chat/matrix-stage.ts'
import type { BotMessage, Person, Stage } from '../chat/stage.ts'
import { peopleOf } from '../chat/suite.ts'
import { type Bot, botOf, type ChatWorld, heardFrom, idsOf, startChatWorld } from '../chat/world.ts'
import { alertsToken, firing, resolved, startReceiver, type TestReceiver } from '../support/alerts.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { type MonitoringServer, startAlertmanager, startPrometheus } from '../support/prometheus.ts'
import { until } from '../support/until.ts'
import { membersNow, runWithId, startRun, withClient } from '../support/world.ts'

/**
 * Tests the path from a fault to a healthy cluster, with Prometheus, two Alertmanagers and Synapse with its default
 * rate limits. The alerting rules check the same conditions as etcd's own, but wait seconds instead of minutes.
 */

const rule = (alert: string, expr: string) => ({
  alert,
  expr,
  for: '2s',
  annotations: { summary: `${alert} fires` },
})
const rules = [
  rule('etcdMembersDown', 'count without (instance) (up == 0) > 0'),
  rule('etcdInsufficientMembers', 'sum without (instance) (up) * 2 <= count without (instance) (up)'),
  rule('etcdNoLeader', 'etcd_server_has_leader == 0'),
  rule(
    'etcdDatabaseQuotaLowSpace',
    'etcd_mvcc_db_total_size_in_bytes > 0.95 * etcd_server_quota_backend_bytes',
  ),
]

const work = (steps: string) => `runbook: 1
name: planned-work
title: Planned work
inputs:
  cluster: { type: cluster, description: The cluster }
with: { host: h3 }
steps:
  - uses: service.stop
${steps}
`

const alone = 'requesterApproves: true\n'
const directory = mkdtempSync(join(tmpdir(), 'quorate-alerts-'))
const closers: (() => unknown)[] = [() => rmSync(directory, { recursive: true, force: true })]
let world: ChatWorld
let stage: Stage
let bot: Bot
let receiver: TestReceiver
let managers: readonly MonitoringServer[]
let [ada, bob]: Person[] = []
let after: ReadonlySet<string>

beforeAll(async () => {
  const { ports, release } = await allocatePorts(3)
  const [ofPrometheus = 0, ...ofManagers] = ports
  const file = join(directory, 'alerts.yaml')
  writeFileSync(
    file,
    `rules:
  - { match: { alertname: BackupOld }, runbook: etcd-backup, unattended: [etcd-backup] }
  - { match: { alertname: MemberSlow }, runbook: etcd-start-members, inputs: { members: { label: member } } }
  - { match: { alertname: Note }, runbook: ask-only, inputs: { note: { label: note } } }
silences: { alertmanagers: ${JSON.stringify(ofManagers.map((port) => `http://127.0.0.1:${port}`))} }
`,
  )
  world = await startChatWorld({
    settings: { QUORATE_ALERTS: file, QUORATE_HEARTBEAT_TIMEOUT: '10s' },
    etcdSettings: { ETCD_QUOTA_BACKEND_BYTES: String(32 * 2 ** 20) },
  })
  appendFileSync(world.policy, alone)
  closers.push(release, () => world.close())
  stage = await startMatrixStage({ limited: true })
  bot = botOf(world, stage)
  await bot.start()
  receiver = await startReceiver(world)
  closers.push(
    () => stage.stop(),
    () => bot.stop(),
    () => receiver.stop(),
  )
  const page = readFileSync(resolve(__dirname, '../../docs/how-to/alerts.md'), 'utf8')
  const pasted = /```yaml\n(route:.*?)```/s.exec(page)?.[1] ?? ''
  writeFileSync(join(directory, 'token'), alertsToken)
  const config = parse(
    pasted
      .replace(/http:\S+\/alerts/, receiver.url)
      .replace(/(?<=credentials_file: )\S+/, join(directory, 'token')),
  )
  config.route.routes[0] = {
    ...config.route.routes[0],
    group_wait: '1s',
    group_interval: '2s',
    repeat_interval: '5s',
  }
  managers = await Promise.all(
    ofManagers.map((port) => startAlertmanager(join(directory, `${port}`), port, config)),
  )
  const prometheus = await startPrometheus(
    join(directory, 'prometheus'),
    ofPrometheus,
    {
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      alerting: {
        alertmanagers: [{ static_configs: [{ targets: managers.map(({ url }) => new URL(url).host) }] }],
      },
      scrape_configs: [
        {
          job_name: 'etcd',
          static_configs: [{ targets: world.endpoints.slice(0, 3), labels: { cluster: 'demo' } }],
        },
      ],
    },
    { groups: [{ name: 'etcd', rules }] },
  )
  closers.push(() => Promise.all([prometheus, ...managers].map((one) => one.stop())))
  ;[ada, bob] = [await enrolled('ada'), await enrolled('bob')]
  after = await idsOf(stage)
})

afterEach(async () => {
  if (process.env['SHOW_ROOM'] !== undefined)
    process.stderr.write(
      (await said()).map(({ text, thread }) => `${thread ? '[thread] ' : ''}${text}\n---\n`).join(''),
    )
  await until('all runs to end', async () => (await open()).length === 0, 30_000).catch(() => undefined)
  for (const { id } of await open())
    await runWithId(world.connection, id).handle.terminate('its test is over')
  await until('no alert', async () => (await ask('alerts')).length === 0, 60_000)
  // Otherwise the next fault would be treated as the same one.
  await world.connection.client.workflow
    .getHandle('quorate-alerts/demo')
    .terminate('its test is over')
    .catch(() => undefined)
  after = await idsOf(stage)
})

afterAll(async () => {
  for (const closer of closers.toReversed()) await closer()
})

async function enrolled(name: string): Promise<Person> {
  const person = await stage.person(name)
  await person.say(`enrol ${peopleOf(world, (people) => people.offer(name, Date.now() + 60_000))}`)
  await heardFrom(stage, new RegExp(`is now enrolled as ${name}`))
  return person
}

const said = async (): Promise<readonly BotMessage[]> =>
  (await stage.said()).filter(({ id }) => !after.has(id))
const open = () => listRuns(world.connection, { open: true })
const heard = (pattern: RegExp, offers?: string) =>
  heardFrom(stage, pattern, { after, timeoutMs: 120_000, ...(offers && { offers }) })
const quorate = (...words: readonly string[]) =>
  quorateProcess(words, { ...world.environment, QUORATE_BY: 'grace', QUORATE_KEY: world.keyOf('grace') })
const ask = async (path: string, at = 0): Promise<readonly { status: { state: string }; endsAt: string }[]> =>
  (await fetch(`${managers[at]?.url}/api/v2/${path}`)).json() as never
const silences = async (at = 0) =>
  (await ask('silences', at)).filter(({ status }) => status.state === 'active')
const runsSince = async (ms: number) =>
  (await listRuns(world.connection)).filter(({ startedMs }) => startedMs >= ms).map(({ runbook }) => runbook)

/** Waits for the proposal, approves it with one click, and waits for the message that the cluster is healthy. */
async function cureWithOneClick(runbook: string, fault: () => Promise<unknown>): Promise<BotMessage> {
  const faultMs = Date.now()
  await fault()
  const pattern = new RegExp(`^✋ .* on demo: run ${runbook}\\?`)
  await heard(pattern)
  const shownMs = Date.now()
  const times = readFileSync(receiver.logFile, 'utf8').matchAll(/^(\S+) demo: .* \([1-9]\d* firing/gm)
  const webhookMs =
    Array.from(times, ([, at = '']) => Date.parse(at)).find((ms) => ms >= faultMs) ?? Number.NaN
  process.stderr.write(`${runbook}: in the room ${shownMs - webhookMs} ms after the webhook\n`)
  const proposal = await heard(pattern, 'approve')
  const locks = await world.connection.client.workflow.count(
    'WorkflowType = "quorateLock" AND ExecutionStatus = "Running"',
  )
  expect(locks.count).toBe(0)
  await ada?.choose(proposal.id, 'approve')
  const end = await heard(/^✅ Alert .*: demo is healthy/)
  await heard(new RegExp(`: done after .*${runbook}-demo-`, 's'))
  expect(await membersNow(world)).toHaveLength(3)
  expect((await runsSince(faultMs)).filter((name) => name !== 'quorateIncident')).toEqual([runbook])
  // On a busy machine the diagnosis may come first.
  const first = proposal.thread ?? proposal.id
  expect((await said()).filter(({ thread }) => thread !== first)).toMatchObject([{ id: first }])
  expect((await said()).filter(({ text }) => /^✋/m.test(text))).toHaveLength(1)
  await until('the outcome in the root', async () =>
    (await said()).some(({ id, text }) => id === first && text.startsWith('✅ Alert')),
  )
  return end
}

test('a killed member, although the receiver is killed too; the report has the times', async () => {
  const end = await cureWithOneClick('etcd-start-members', async () => {
    await receiver.kill()
    await world.lab.kill('h2')
    await until('the alert', async () => (await ask('alerts')).length > 0)
    await receiver.start()
  })
  const [id = ''] = /incident-demo-\w+/.exec(end.text) ?? []
  const { incident } = JSON.parse((await quorate('audit', 'report', id, '--json')).out)
  const times = ['firedMs', 'receivedMs', 'diagnosedMs', 'askedMs', 'consentMs', 'healthyMs'].map(
    (name) => incident[name],
  )
  expect(times.map(Number.isFinite)).not.toContain(false)
  expect(times).toEqual(times.toSorted((a, b) => a - b))
  expect((await quorate('audit', 'report', id)).out).toMatch(
    /Fired.*Diagnosed.*Approved.*after it fired.*Healthy at/s,
  )
})

test('a full database', async () => {
  await cureWithOneClick('etcd-maintenance', () =>
    withClient(world, async (client) => {
      while ((await client.put('big', 'x'.repeat(2 ** 20), 5000)).kind === 'acknowledged');
    }),
  )
  expect(await withClient(world, (client) => client.put('big', 'small', 5000))).toMatchObject({
    kind: 'acknowledged',
  })
})

test('a lost quorum, with its three alerts', async () => {
  const end = await cureWithOneClick('etcd-recover', () =>
    Promise.all([world.lab.kill('h1'), world.lab.kill('h3')]),
  )
  expect(end.text).toContain('etcd-recover has run')
})

test('a false alert is answered once, and an alert that the diagnosis cannot judge is not called false', async () => {
  const post = (endsAt?: string) =>
    Promise.all(
      managers.map(({ url }) =>
        fetch(`${url}/api/v2/alerts`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify([
            { labels: { alertname: 'etcdInsufficientMembers', cluster: 'demo' }, endsAt },
          ]),
        }),
      ),
    )
  const sinceMs = Date.now()
  await post()
  const answer = await heard(/is a false positive or has already cleared/)
  const deliveries = () => readFileSync(receiver.logFile, 'utf8').split('\n').length
  const before = deliveries()
  await until('repeats', () => deliveries() >= before + 4)
  expect(await runsSince(sinceMs)).toEqual(['quorateIncident'])
  await post(new Date().toISOString())
  await receiver.send(firing({ alertname: 'etcdHighFsyncDurations', cluster: 'demo' }))
  const next = await heard(/can neither confirm nor refute etcdHighFsyncDurations/)
  expect([answer.thread, next.thread]).toEqual([undefined, undefined])
})

test('a proposal is withdrawn when its alert resolves, and a viewer cannot accept it', async () => {
  await world.lab.kill('h3')
  const proposal = await heard(/run etcd-start-members\?/, 'approve')
  await ada?.say('details', proposal.thread ?? proposal.id)
  await heard(/etcd-3: start etcd on h3/)
  await bob?.choose(proposal.id, 'approve')
  await heard(/bob is not allowed to decide/)
  await world.lab.startHost('h3')
  const end = await heard(/The alert is resolved\. Nothing was started\./)
  await heard(/run etcd-start-members\?.*closed without an answer/s)
  expect((await quorate('approve', /incident-demo-\w+/.exec(end.text)?.[0] ?? '')).code).not.toBe(0)
})

test('a yes from the terminal starts nothing on a cluster that has changed', async () => {
  const note = firing({ alertname: 'Note', cluster: 'demo', note: '${{ 1 + 1 }} $(id)' })
  await receiver.send(note)
  await heard(/run ask-only\?.*note=\$\{\{ 1 \+ 1 \}\} \$\(id\)/s)
  const [{ id } = { id: '' }] = await open()
  await world.lab.kill('h3')
  expect((await quorate('approve', id)).out).toContain('Accepted')
  await heard(/did not start: demo has changed since .*: etcd-3 was reachable and is now unreachable/)
  await receiver.send(resolved(note))
  await world.lab.startHost('h3')
})

test('a label is a checked input, and an unknown cluster is named', async () => {
  const slow = firing({ alertname: 'MemberSlow', cluster: 'demo', member: 'etcd-9; reboot' })
  await receiver.send(slow, firing({ alertname: 'etcdNoLeader', cluster: 'dmeo' }))
  const question = await heard(
    /needs manual action.*etcd-start-members (would be refused|cannot be planned)/s,
    'reject',
  )
  await ada?.choose(question.id, 'reject')
  await heard(/The incident was rejected by ada/)
  expect((await heard(/has no cluster dmeo/)).text).toContain('Correct its label')
})

test('a rule lets a backup start without a person, once an hour', async () => {
  const old = firing({ alertname: 'BackupOld', cluster: 'demo' })
  await receiver.send(old)
  await heard(/^✅ Alert BackupOld.*etcd-backup has run.*started unattended.* by the rule for BackupOld/s)
  expect((await said()).filter(({ text }) => text.startsWith('✋'))).toEqual([])
  await receiver.send(resolved(old))
  const again = firing(old.labels)
  await receiver.send(again)
  await heard(/run etcd-backup\?.*already started in the last hour/s)
  await receiver.send(resolved(again))
})

test('planned work wakes nobody, also through a restart of the worker, and its silences end with it', async () => {
  writeFileSync(
    join(world.runbooks, 'planned-work.yaml'),
    work('  - manual: { message: Swap the disk. }\n  - uses: service.start'),
  )
  const run = await startRun(world.connection, 'planned-work', { cluster: 'demo' }, { by: 'ada' })
  await until('a silenced alert', async () =>
    (await ask('alerts')).some(({ status }) => status.state === 'suppressed'),
  )
  const [{ endsAt } = { endsAt: '' }] = await silences(1)
  await world.worker.kill()
  await world.worker.start()
  await until('a renewal', async () => (await silences(1)).every((one) => one.endsAt > endsAt))
  expect(await silences(1)).toHaveLength(2)
  await quorate('confirm', run.id)
  await run.handle.result()
  await until(
    'the silences to end',
    async () => (await silences(0)).length + (await silences(1)).length === 0,
    60_000,
  )
  expect((await said()).filter(({ text }) => text.includes('etcdMembersDown'))).toEqual([])
})

test('alerts about the quorum pass a silence, a terminated run loses its silences, and a policy may need two people', async () => {
  writeFileSync(world.policy, readFileSync(world.policy, 'utf8').replace(alone, ''))
  const run = await startRun(world.connection, 'planned-work', { cluster: 'demo' }, { by: 'ada' })
  await until('a silenced alert', async () =>
    (await ask('alerts')).some(({ status }) => status.state === 'suppressed'),
  )
  await world.lab.kill('h1')
  await heard(
    new RegExp(
      `etcdInsufficientMembers.*needs manual action.*${run.id}, started by ada, holds the lock`,
      's',
    ),
  )
  await run.handle.terminate('it stands in the way')
  await until('the silences to end', async () => (await silences()).length === 0, 30_000)
  await ada?.choose((await heard(/run etcd-recover\?/, 'approve')).id, 'approve')
  await heard(/^✋ start the members.*ada cannot approve/s)
  expect((await quorate('approve', 'etcd-recover')).out).toContain('Accepted')
  await heard(/^✅ Alert .*: demo is healthy/)
})
