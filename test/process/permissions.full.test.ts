import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import { openSqliteStore } from '../../audit/record/sqlite.ts'
import { readReport } from '../../audit/report/build.ts'
import { plainText } from '../../chatops/message/message.ts'
import { questionMessage } from '../../chatops/message/question-message.ts'
import { readUp } from '../../cli/home.ts'
import { resolveLocalWorkspace } from '../../cli/stack/local-place.ts'
import { openConnection, type TemporalConnection } from '../../client/connection.ts'
import { boundTo, cancelRun, decide } from '../../client/decide.ts'
import { planRun } from '../../client/plan-run.ts'
import { listRuns } from '../../client/run.ts'
import { createSchedule, deleteSchedule } from '../../client/schedule.ts'
import { sendAlerts } from '../../client/send-alerts.ts'
import { openSigningKey } from '../../client/signing.ts'
import { startFleet } from '../../client/start-fleet.ts'
import { type StartRequest, startRun as startSigned } from '../../client/start-run.ts'
import { setBackup } from '../../lab/object-store.ts'
import { fill } from '../../lab/writer.ts'
import { readWholeTimes } from '../../worker/steps/continuous-backup.ts'
import type { UpdateName } from '../../workflows/contract/ports.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'
import { failureMessage, waitingOf } from '../hosts/decisions.ts'
import { firing, startReceiver } from '../support/alerts.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { ageSettings } from '../support/keys.ts'
import { untilSound } from '../support/membership.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { type ActivityCall, scheduleAsWorker } from '../support/stranger.ts'
import { until } from '../support/until.ts'
import {
  liveEndpoints,
  runWithId,
  type Started,
  startRun,
  startWorld,
  statusOf,
  withClient,
  type World,
} from '../support/world.ts'
import { campaignTest } from '../support/breadth.ts'

/**
 * Tests the starter policy on a lab: who can start runs, which approvals they need, and what an unauthorized client can
 * do.
 */

const directory = mkdtempSync(join(tmpdir(), 'quorate-permissions-'))
const runbooks = mkdtempSync(join(directory, 'runbooks-'))
const [policyFile, notices, trace] = ['policy.yaml', 'notices.jsonl', 'trace'].map((name) =>
  join(directory, name),
) as [string, string, string]
const keyFile = (name: string) => join(directory, 'keys', `${name}.pem`)
const demo = { cluster: 'demo' }
let world: World
let starter: string

const touch = `runbook: 1
name: touch
title: Leave a trace
inputs: { cluster: { type: cluster } }
cluster: \${{ inputs.cluster }}
steps:
  - { id: go, approve: { message: 'Go on?' } }
  - { id: read, uses: host.run.read, with: { host: h1, run: 'echo read >> ${trace}' } }
  - { id: stop, if: 'false', uses: service.stopTogether, with: { hosts: [h1, h2, h3], outage: true } }
`

beforeAll(async () => {
  const init = [
    'policy',
    'init',
    '--operators',
    'ada,grace',
    '--backups',
    'bob',
    '--emergency',
    'grace',
    '--directory',
    directory,
  ]
  expect(await quorateProcess(init, {})).toMatchObject({ code: 0 })
  starter = `${readFileSync(policyFile, 'utf8')}aliases: { ada: [alovelace] }\n`
  writeFileSync(join(runbooks, 'touch.yaml'), touch)
  writeFileSync(join(runbooks, 'linger.yaml'), 'runbook: 1\nname: linger\ntitle: Linger\nsteps: [wait: 1h]\n')
  writeFileSync(policyFile, starter)
  const settings = {
    QUORATE_POLICY: policyFile,
    QUORATE_RUNBOOKS: runbooks,
    QUORATE_NOTIFY: `file:${notices}`,
  }
  world = await startWorld({ spares: 1, settings })
  await fill(world.endpoints.slice(0, 3), 100)
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true, force: true })
})

// A failed test must not leave the lock held for the next one.
afterEach(async () => {
  for (const { id } of await openRuns(''))
    await world.connection.client.workflow
      .getHandle(id)
      .terminate()
      .catch(() => undefined)
})

const as = (name: string): TemporalConnection => ({
  ...world.connection,
  keys: () => ({ key: openSigningKey(keyFile(name), name) }),
})

const start = async (
  by: string,
  runbook: string,
  inputs: StartRequest['inputs'] = demo,
  signer = by,
): Promise<Started> => runWithId(world.connection, await startSigned(as(signer), { runbook, inputs, by }))

async function answer(
  run: Started,
  by: string,
  decision: UpdateName = 'approve',
  more: UpdateArgument = {},
  signer = by,
) {
  await waitingOf(run)
  const argument = { ...boundTo(await statusOf(run)), by, ...more }
  return decide(world.connection, run.id, decision, argument, { keys: as(signer).keys?.() })
}

const quorate = (by: string, ...words: readonly string[]) =>
  quorateProcess(words, { ...world.environment, QUORATE_BY: by, QUORATE_KEY: keyFile(by) })

const eventsOf = ({ id }: { readonly id: string }) => recordedEvents(recordOf(world), id)

async function reportOf(run: Started) {
  await until('the end to be recorded', async () => ofName(await eventsOf(run), 'run.ended').length > 0)
  const store = openSqliteStore(recordOf(world).place, { readOnly: true })
  const report = await readReport(store, (await eventsOf(run))[0]?.run ?? '')
  await store.close()
  return report
}

const openRuns = async (prefix: string) =>
  (await listRuns(world.connection, { open: true })).filter(({ id }) => id.startsWith(prefix))

/** Returns the commands in the audit log, and any files left by a test command or a lock lease. */
async function traces() {
  const store = openSqliteStore(recordOf(world).place, { readOnly: true })
  const found: string[] = [
    trace,
    ...world.lab.hosts.map(({ layout }) => layout.workDir).map((work) => join(work, 'marks')),
  ].filter((path) => existsSync(path))
  for await (const run of store.keys())
    found.push(
      ...(await store.eventsNamed(run, ['action.begun', 'command.begun', 'command.done'])).map(
        ({ id }) => id,
      ),
    )
  await store.close()
  return found
}

const readCall = (run: object, step = 'read', command = `echo read >> ${trace}`): ActivityCall => [
  'host.run.read',
  { run, step, with: { host: 'h1', run: command }, undo: false },
]

describe('a client with write access and no permission', () => {
  test('starts every workflow type, and no command reaches a host', async () => {
    const { client } = world.connection
    const begin = (type: string, workflowId: string, args: readonly unknown[], memo = {}) =>
      client.workflow.start(type, { taskQueue: 'quorate', workflowId, args: [...args], memo })
    const identity = { id: 'x', key: 'x', runbook: 'touch', hash: '', ...demo }
    const [, input] = readCall(identity)
    const alerts = [{ id: 'a', name: 'etcdNoLeader', instance: '', summary: '', firedMs: 1, receivedMs: 1 }]
    const refused = await Promise.all([
      begin('quoratePlan', 'plan', [{ runbook: 'etcd-inspect', inputs: demo }], { by: 'ada' }),
      begin('quorateActivity', 'activity', [
        { activity: 'host.run.read', queue: 'quorate', input, timeoutMs: 9000 },
      ]),
      begin('quorateIncident', 'incident', [{ target: demo, alerts, mayActAlone: true }]),
      begin('quorateContinuousBackup', 'changes', ['demo', 2000]),
    ])
    for (const handle of refused) await expect(handle.result()).rejects.toThrow('Workflow execution failed')
    const requests = [
      await startRun(
        world.connection,
        'etcd-stop-cluster',
        { ...demo, approved: true },
        { by: 'grace', signer: 'grace' },
      ),
      await startRun(world.connection, 'etcd-backup', demo, {
        by: 'continuous backup',
        proof: { ticket: true },
      }),
      await startRun(
        world.connection,
        'quorateFleet',
        { runbook: 'etcd-inspect', clusters: 'demo' },
        { by: 'ada' },
      ),
    ]
    for (const request of requests) {
      expect(await waitingOf(request)).toMatchObject({
        approval: { request: true },
        offers: ['confirm', 'reject'],
      })
      await expect(
        request.handle.executeUpdate('confirm', { args: [{ by: 'ada', ask: 1 }] }),
      ).rejects.toThrow('Update failed')
      expect((await request.handle.describe()).memo).not.toHaveProperty('signer')
    }
    await expect(client.workflow.getHandle('quorate-lock/demo').describe()).rejects.toThrow('not found')
    await sendAlerts(world.connection, demo, alerts)
    await until(
      'the incident to be refused',
      () => existsSync(notices) && readFileSync(notices, 'utf8').includes('no valid signature'),
    )
    const key = (await client.workflow.getHandle(requests[0]?.id ?? '').describe()).runId
    const others = [
      await begin('quorateCatalogue', 'catalogue', []),
      await begin('quorateLock', 'quorate-lock/demo', ['demo'], { run: 'x', key }),
    ]
    // On startup, a worker renews the leases of all locks.
    await until(
      'the lock to be listed',
      async () => (await client.workflow.count('WorkflowType = "quorateLock"')).count > 0,
    )
    await world.worker.stop()
    await world.worker.start()
    for (const request of requests) await answer(request, 'ada', 'reject')
    for (const handle of others) await handle.terminate()
    expect(await traces()).toEqual([])
    expect(await liveEndpoints(world)).toHaveLength(3)
  })

  test('acts as a worker, and every activity that would reach a host is refused', async () => {
    const open = await start('ada', 'touch')
    await waitingOf(open)
    const before = await traces()
    const { run } = await statusOf(open)
    const { client } = world.connection
    const own = await client.workflow.start('anything', { taskQueue: 'stranger', workflowId: 'own' })
    const memo = { run: run.id, key: run.key, runbook: 'touch', by: 'ada', sinceMs: 0 }
    const calls: readonly ActivityCall[] = [
      readCall(run),
      readCall({ ...run, id: 'own', key: own.firstExecutionRunId }),
      ['quorate.preview', { action: 'host.run.read', request: readCall(run)[1] }],
      [
        'quorate.preflight',
        { run, program: await open.handle.query('program'), inputs: demo, startedAt: '', ended: {} },
      ],
      ['quorate.cluster', demo],
      ['quorate.commands', { run, message: '' }],
      ['quorate.members', { run, changed: [], next: ['h1'], delayMs: 0, patienceMs: 0 }],
      ['quorate.marks', { op: 'put', clusters: ['demo'], memo }],
      ['quorate.probe', { run, ...demo, probe: true }],
      ['quorate.watch', { run, ...demo, probe: false }],
      ['quorate.changes', 'demo'],
      ['quorate.evidence', { run: run.id, key: run.key, entries: [] }],
      ['quorate.recovery', run.key],
    ]
    expect(await (await scheduleAsWorker(world.connection, 'stranger', 'own', calls))()).toEqual(
      calls.map(() => 'NotAdmitted'),
    )
    expect(await traces()).toEqual(before)
    await own.terminate()

    // Within the admitted run, the client can repeat a step, but cannot alter it or do harm without approval.
    await world.worker.stop()
    await open.handle.signal('wake')
    const stop = {
      run,
      step: 'stop',
      with: { ...demo, hosts: ['h1', 'h2', 'h3'], outage: true },
      undo: false,
    }
    const approvals = { from: 'outage', given: [{ ...demo, kind: 'data-loss' }] }
    const ended = await scheduleAsWorker(world.connection, 'quorate', open.id, [
      readCall(run, 'read', `echo other >> ${trace}`),
      readCall(run, 'other'),
      readCall({ ...run, cluster: 'other' }),
      ['host.run.change', readCall(run)[1]],
      [
        'service.stopTogether',
        { ...stop, overrides: [{ guard: 'quorum', by: 'grace', comment: '', reason: '' }] },
      ],
      ['service.stopTogether', { ...stop, approvals, undo: true }],
      readCall(run),
    ])
    await world.worker.start()
    expect(await ended()).toEqual([...Array<string>(5).fill('NotAdmitted'), 'RefusedError', 'completed'])
    expect(ofName(await eventsOf(open), 'action.refused')[0]?.data.message).toContain(
      'requires approval for an outage of demo',
    )
    expect(readFileSync(trace, 'utf8')).toBe('read\n')
    await open.handle.terminate()
    await until(
      'the lock to be released',
      async () => (await client.workflow.getHandle('quorate-lock/demo').describe()).status.name !== 'RUNNING',
    )
  })

  test('cannot confirm its own request, nor load a second runbook into it', async () => {
    const { client } = world.connection
    const own = await client.workflow.start('anything', { taskQueue: 'stranger', workflowId: 'twice' })
    const run = { id: 'twice', key: own.firstExecutionRunId, runbook: 'touch', hash: '', ...demo }
    const load = (runbook: string): ActivityCall => [
      'quorate.load',
      { run, runbook, inputs: demo, by: 'ada' },
    ]
    const confirm = {
      run,
      decision: 'confirm',
      update: '',
      argument: { by: 'ada' },
      approval: { request: true },
      policy: {},
    }
    const ends: string[] = []
    for (const call of [
      load('touch'),
      load('etcd-inspect'),
      ['quorate.decision', confirm] as const,
      readCall(run),
    ])
      ends.push(...(await (await scheduleAsWorker(world.connection, 'stranger', 'twice', [call]))()))
    expect(ends).toEqual(['completed', 'InputError', 'completed', 'NotAdmitted'])
    await own.terminate()
  })

  test('cannot use the signature of a start again, nor reset its run', async () => {
    const first = await start('ada', 'etcd-inspect')
    await first.result()
    const { client, namespace } = world.connection
    const { memo = {}, runId } = await first.handle.describe()
    const again = async (workflowId: string, type = 'etcd-inspect') =>
      failureMessage(
        runWithId(
          world.connection,
          (await client.workflow.start(type, { taskQueue: 'quorate', workflowId, args: [demo], memo }))
            .workflowId,
        ),
      )
    const events = (await first.handle.fetchHistory()).events ?? []
    const [, loaded] = events.filter((event) => event.workflowTaskCompletedEventAttributes)
    await client.workflowService.resetWorkflowExecution({
      namespace,
      workflowExecution: { workflowId: first.id, runId },
      workflowTaskFinishEventId: loaded?.eventId ?? null,
      requestId: 'reset',
    })
    await until('the reset to be refused', () =>
      readFileSync(join(world.directory, 'worker.log'), 'utf8').includes(
        `${first.id}": its run was not admitted`,
      ),
    )
    await first.handle.terminate().catch(() => undefined)
    expect(await again(first.id)).toContain('has already been used')
    expect(await again('another-id')).toContain('does not match this start')
    expect(await again(first.id, 'etcd-stop-cluster')).toContain('does not match this start')
  })
})

test('a corrected runbook is a new request, which the earlier approval does not cover', async () => {
  const written = join(directory, 'written')
  const write = (command: string) =>
    writeFileSync(
      join(runbooks, 'fixed.yaml'),
      `runbook: 1\nname: fixed\ntitle: Fixed\ninputs: { cluster: { type: cluster } }\nsteps:\n  - { uses: host.run.disrupt, with: { host: h4, run: '${command}' } }\n`,
    )
  const question = (ask: number) =>
    until(`question ${ask}`, async () => (await statusOf(run)).view.waiting?.ask === ask)
  write('exit 7')
  const run = await start('ada', 'fixed')
  await answer(run, 'grace')
  await question(2)
  write(`touch ${written}`)
  await expect(answer(run, 'bob', 'retry', { reload: true })).rejects.toThrow('bob')
  await answer(run, 'grace', 'retry', { reload: true })
  await question(3)
  await expect(answer(run, 'grace', 'confirm')).rejects.toThrow('needs an approval')
  await expect(answer(run, 'grace')).rejects.toThrow('grace reloaded the runbook')
  expect(existsSync(written)).toBe(false)
  await answer(run, 'ada')
  await run.result()
  expect(existsSync(written)).toBe(true)
  expect((await reportOf(run))?.reloads).toMatchObject([{ by: 'grace', signer: 'grace', ask: 3 }])
})

campaignTest('a remedy is refused to someone who may run it, but may not decide', async () => {
  writeFileSync(
    policyFile,
    starter.replace('runbooks: [etcd-backup, ', 'runbooks: [etcd-maintenance, etcd-backup, '),
  )
  try {
    const run = await start('ada', 'touch')
    await waitingOf(run)
    const refused = await quorate('bob', 'run', 'etcd-maintenance', '-c', 'demo', '--under', run.id)
    expect(refused).toMatchObject({ code: 5, out: expect.stringMatching(/keeps its lock[^]*bob/) })
    await quorate('grace', 'run', 'etcd-maintenance', '-c', 'demo', '--under', run.id, '--detach')
    await until('the loan', async () => {
      return ofName(await eventsOf(run), 'person.decided').some(({ data }) =>
        JSON.stringify(data).includes('remedy'),
      )
    })
  } finally {
    writeFileSync(policyFile, starter)
  }
})

campaignTest('team A only takes backups, and `policy check` names the rule', async () => {
  const backup = await quorate('bob', 'run', 'etcd-backup', '--cluster', 'demo')
  expect(backup).toMatchObject({ code: 0 })
  expect(await failureMessage(await start('bob', 'etcd-rolling-restart'))).toMatch(
    /^bob is not allowed to run etcd-rolling-restart on demo\./,
  )
  await expect(planRun(as('bob'), { runbook: 'etcd-shrink', inputs: demo, by: 'bob' })).rejects.toThrow(
    'bob is not allowed to plan etcd-shrink',
  )
  expect(await failureMessage(await start('ada', 'etcd-backup', demo, 'bob'))).toContain(
    'can sign for bob, not for ada',
  )
  const [yes, no] = await Promise.all(
    ['etcd-backup', 'etcd-shrink'].map((name) =>
      quorate('bob', 'policy', 'check', 'bob', 'run', name, '-c', 'demo', '--json'),
    ),
  )
  expect([yes?.code, JSON.parse(yes?.out ?? '').rule, no?.code]).toEqual([
    0,
    'the backup team takes backups',
    1,
  ])
})

test('a request starts when a permitted person confirms it, and every answer names its question', async () => {
  const run = await startRun(world.connection, 'touch', { ...demo, '@run': { by: 'grace' } }, {})
  await expect(answer(run, 'bob', 'confirm')).rejects.toThrow('bob is not allowed to run touch on demo')
  expect((await quorate('ada', 'confirm', run.id)).err).toContain('add --ask N')
  expect(await quorate('ada', 'confirm', run.id, '--ask', '1')).toMatchObject({ code: 0 })
  await until('the question', async () => (await waitingOf(run)).ask === 2)
  expect(await statusOf(run)).toMatchObject({ by: 'ada', signer: 'ada' })
  await expect(answer(run, 'grace', 'approve', { ask: 1 })).rejects.toThrow(
    'The run is now asking question 2',
  )
  for (const [by, signer] of [
    ['ada', 'ada'],
    ['alovelace@bastion', 'chat'],
  ] as const)
    await expect(answer(run, by, 'approve', {}, signer)).rejects.toThrow('another user must approve')
  await expect(answer(run, 'bob')).rejects.toThrow('bob is not allowed to decide')
  const alias = await quorateProcess(['approve', run.id, '--ask', '2'], {
    ...world.environment,
    QUORATE_BY: 'alovelace',
    QUORATE_KEY: keyFile('ada'),
  })
  expect(alias.err).toContain('ada started this run')
  await cancelRun(as('ada'), run.id, 'ada')
  expect((await reportOf(run))?.answer).toMatchObject({
    by: 'ada',
    assurance: 'verified',
    admission: { claimedBy: 'grace', rule: 'operators' },
    message: expect.stringContaining('Cancelled by ada (verified)'),
  })
})

campaignTest(
  'the engine asks once for a disruption that the runbook does not ask for, and a removed key has no say',
  async () => {
    const inputs = { ...demo, soak: '200ms' }
    expect(
      (await planRun(as('ada'), { runbook: 'etcd-rolling-restart', inputs, by: 'ada' })).warnings,
    ).toEqual([expect.stringContaining('a second operator approves')])
    writeFileSync(
      policyFile,
      starter
        .replace('emergency: emergency', '')
        // A group may have any number of members.
        .replace('  operator: ["quorate-operators"]\n', '')
        .replace('harm: disruption', 'harm: disruption\n    people: 2'),
    )
    expect(await failureMessage(await start('ada', 'etcd-rolling-restart', inputs))).toContain(
      'but only grace can approve',
    )
    writeFileSync(policyFile, starter)
    const run = await start('ada', 'etcd-rolling-restart', inputs)
    expect(await waitingOf(run)).toMatchObject({ covers: { harm: { ...demo, kind: 'disruption' } } })
    writeFileSync(policyFile, starter.replace(/^ {2}"grace": .*\n/m, ''))
    await expect(answer(run, 'grace')).rejects.toThrow('The policy has changed')
    writeFileSync(policyFile, starter)
    await expect(
      answer(run, 'grace', 'approve', { covers: { harm: { ...demo, kind: 'outage' } } }),
    ).rejects.toThrow('"covers"')
    await answer(run, 'grace')
    await run.result()
    expect(ofName(await eventsOf(run), 'person.asked')).toHaveLength(1)
    expect((await reportOf(run))?.troubles).toEqual([])
  },
)

campaignTest(
  'the approver of a reconfiguration sees the admitted request, the old and new setting, and a warning',
  async () => {
    const settings = 'settings=quota-backend-bytes=16384'
    const started = await quorate(
      'ada',
      'run',
      'etcd-reconfigure',
      '-c',
      'demo',
      '-i',
      settings,
      '--reason',
      'CHG-7',
    )
    const run = runWithId(world.connection, (await openRuns('etcd-reconfigure'))[0]?.id ?? '')
    const waiting = await waitingOf(run)
    const { currentDetails } = await run.handle.query<{ currentDetails: string }>(
      '__temporal_workflow_metadata',
    )
    const { out: shown } = await quorate('grace', 'show', run.id)
    await until('the notification', () => readFileSync(notices, 'utf8').includes('CHG-7'))
    const views = [
      started.out,
      shown,
      currentDetails,
      plainText(questionMessage(waiting, run.id)),
      readFileSync(notices, 'utf8'),
    ]
    for (const view of views)
      expect(view.replaceAll('\\', '').replaceAll('&gt;', '>')).toMatch(
        /ada \(verified\) asks to run etcd-reconfigure on demo.*CHG-7.*16384.*2 GiB \(default\) -> 16 KiB.*WARNING: the database already has/s,
      )
    expect(shown).toMatch(/read from the audit log.*Next, the run will:.*stop etcd/s)
    await answer(run, 'grace', 'reject')
    expect(await failureMessage(run)).toContain('Nothing was changed')
  },
)

campaignTest(
  'a fleet, a schedule and the continuous backup run by inheritance and standing grants',
  async () => {
    const fleet = runWithId(
      world.connection,
      await startFleet(as('ada'), { runbook: 'etcd-inspect', clusters: 'demo' }, { by: 'ada' }),
    )
    await fleet.result()
    expect(ofName(await eventsOf({ id: `${fleet.id}-demo` }), 'run.admitted')).toMatchObject([
      { data: { by: 'ada', signer: 'ada', rule: 'operators' } },
    ])

    expect(
      await quorate('ada', 'schedule', 'etcd-rolling-restart', '-c', 'demo', '--every', '1h'),
    ).toMatchObject({
      code: 2,
      err: expect.stringContaining('A schedule is not allowed to run etcd-rolling-restart'),
    })
    await createSchedule(as('bob'), {
      name: 'nightly',
      runbook: 'etcd-backup',
      inputs: demo,
      by: 'bob',
      cron: ['CRON_TZ=Asia/Kolkata 0/8 * * * * * *'],
    })
    // This becomes a request, which must not hold up the scheduled times.
    await world.connection.client.schedule.getHandle('quorate/nightly').trigger()
    const scheduled = async () =>
      (await listRuns(world.connection)).filter(({ id }) => id.startsWith('nightly-'))
    await until('a scheduled backup', async () => (await scheduled()).some(({ phase }) => phase === 'done'))
    await deleteSchedule(world.connection, 'nightly')
    const id = (await scheduled()).find(({ phase }) => phase === 'done')?.id ?? ''
    expect(ofName(await eventsOf({ id }), 'run.admitted')).toMatchObject([{ data: { creator: 'bob' } }])
    const { memo = {} } = await world.connection.client.workflow.getHandle(id).describe()
    const early = await world.connection.client.workflow.start('etcd-backup', {
      taskQueue: 'quorate',
      workflowId: 'nightly-2099-01-01T00:00:00Z',
      args: [demo],
      memo,
    })
    expect(await waitingOf(runWithId(world.connection, early.workflowId))).toMatchObject({
      approval: { request: true },
    })
    await early.terminate()

    const settings = {
      host: 'h4',
      directory: join(world.directory, 'backups'),
      ...(await ageSettings(world.directory)),
    }
    const sinceMs = Date.now()
    setBackup(world.lab.inventory, { ...settings, continuous: true }, 'demo')
    await until(
      'the changes to be stored',
      async () => ((await readWholeTimes(world.connection.client, 'demo'))['h4'] ?? 0) > sinceMs,
    )
    await until(
      'the backups to end',
      async () => (await openRuns('etcd-backup')).length + (await openRuns('nightly')).length === 0,
    )
    setBackup(world.lab.inventory, settings, 'demo')
  },
)

campaignTest('the one approval of a restore to a time covers its outage and its data loss', async () => {
  const { revision } = await withClient(world, (client) => client.keys('', 1))
  await (await start('bob', 'etcd-backup')).result()
  const run = await start('ada', 'etcd-restore-to-time', { ...demo, revision, stable: '200ms' })
  expect(await waitingOf(run)).toMatchObject({ covers: { harm: { kind: 'data-loss', revision } } })
  await answer(run, 'grace')
  expect((await run.result()).outputs).toMatchObject({ restoredRevision: revision })
})

campaignTest('another user of the machine cannot start a run through --local', async () => {
  const { QUORATE_RUNBOOKS = '' } = world.environment
  const laptop = {
    QUORATE_HOME: join(directory, 'laptop'),
    QUORATE_INVENTORY: world.lab.inventory,
    QUORATE_RUNBOOKS,
  }
  const lingering = quorateProcess(['run', 'linger', '--local'], laptop)
  const up = () => readUp(resolveLocalWorkspace(world.lab.inventory, laptop).directory)
  await until('the local servers', () => up() !== undefined)
  const other = await openConnection({ environment: { TEMPORAL_ADDRESS: up()?.address } })
  try {
    await until('the run', async () => (await listRuns(other, { open: true })).length > 0)
    const request = await startRun(other, 'etcd-inspect', demo)
    expect((await waitingOf(request)).approval?.request).toBe(true)
    await expect(request.handle.executeUpdate('confirm', { args: [{ by: 'eve' }] })).rejects.toHaveProperty(
      'cause.message',
      expect.stringContaining('no valid signature'),
    )
    await request.handle.terminate()
    expect(
      await quorateProcess(['run', 'etcd-inspect', '--cluster', 'demo', '--local'], laptop),
    ).toMatchObject({ code: 0 })
  } finally {
    await other.close()
    await quorateProcess(['cancel', 'linger', '--local'], laptop)
    await lingering
  }
})

campaignTest(
  '`approved` does not bypass the policy, and emergency access is notified and flagged',
  async () => {
    const run = await start('grace', 'etcd-stop-cluster', { ...demo, approved: true })
    expect(await waitingOf(run)).toMatchObject({
      failure: { step: 'consent' },
      covers: { harm: { kind: 'outage' } },
    })
    const emergency = { emergency: true, comment: 'ada is asleep' } as const
    await expect(answer(run, 'ada', 'approve', emergency)).rejects.toThrow('which ada does not have')
    await expect(answer(run, 'grace', 'approve', emergency, 'chat')).rejects.toThrow(
      'requires a personal key',
    )
    await expect(answer(run, 'grace', 'approve', { emergency: true })).rejects.toThrow('requires a reason')
    expect(await liveEndpoints(world)).toHaveLength(3)
    expect(
      await quorate('grace', 'approve', run.id, '--ask', '1', '--emergency', '-m', 'ada is asleep'),
    ).toMatchObject({ code: 0 })
    await run.result()
    expect(await liveEndpoints(world)).toEqual([])
    expect(readFileSync(notices, 'utf8')).toContain(
      'EMERGENCY ACCESS: grace approved an outage of demo alone',
    )
    const answers = (await reportOf(run))?.decisions.flatMap((one) => one.answers)
    expect(answers?.at(0)).toMatchObject({ inAdvance: true, accepted: false })
    expect(answers?.at(-1)).toMatchObject({ emergency: true, accepted: true, assurance: 'verified' })
    expect((await quorate('ada', 'audit', 'report', run.id)).out).toContain(
      'Emergency access: `grace (verified)`',
    )
  },
)

campaignTest(
  'a signed alert leads to a recovery whose one approval covers the restores that it calls',
  async () => {
    for (const host of ['h2', 'h3'])
      rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
    const key = { QUORATE_KEY: keyFile('alerts'), QUORATE_SIGNER: 'alerts' }
    const receiver = await startReceiver({ ...world, environment: { ...world.environment, ...key } })
    await receiver.send(firing({ alertname: 'etcdInsufficientMembers', ...demo }))
    await receiver.stop()
    await until('the incident', async () => (await openRuns('incident')).length > 0)
    const incident = runWithId(world.connection, (await openRuns('incident'))[0]?.id ?? '')
    const harm = { ...demo, kind: 'data-loss', source: 'h1' }
    expect(await waitingOf(incident)).toMatchObject({ covers: { harm, starts: { runbook: 'etcd-recover' } } })
    await answer(incident, 'ada')
    await until('the recovery', async () => (await openRuns('etcd-recover')).length > 0)
    const run = runWithId(world.connection, (await openRuns('etcd-recover'))[0]?.id ?? '')
    expect(await waitingOf(run)).toMatchObject({ covers: { harm } })
    await expect(answer(run, 'ada')).rejects.toThrow('another user must approve')
    await answer(run, 'grace')
    expect((await run.result()).outputs).toMatchObject({ way: 'survivor' })
    await untilSound({ endpoints: world.endpoints.slice(0, 3) }, 3)
    expect(await withClient(world, (client) => client.count())).toBeGreaterThanOrEqual(100)
    expect((await incident.result()).outputs).toMatchObject({ outcome: 'cured' })
  },
)

campaignTest('a recovery asks once, about the recovery, before it stops the survivor', async () => {
  for (const host of ['h2', 'h3']) {
    await world.lab.kill(host)
    rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
  }
  await untilLeaderless(world)
  const inputs = { ...demo, stable: '200ms' }
  expect((await planRun(as('ada'), { runbook: 'etcd-recover', inputs, by: 'ada' })).approvals).toMatchObject([
    { harm: { kind: 'data-loss' } },
  ])
  const run = await start('ada', 'etcd-recover', inputs)
  expect((await waitingOf(run)).approval?.brief).toMatch(/lost quorum.*rebuild it from etcd-1.*locks/s)
  expect(await liveEndpoints(world)).toHaveLength(1)
  await answer(run, 'grace')
  await run.result()
  expect(await withClient(world, (client) => client.count())).toBeGreaterThanOrEqual(100)
  expect(await reportOf(run)).toMatchObject({ troubles: [], decisions: [{ ask: 1 }] })
})

campaignTest(
  'without rules, an approval in advance counts where the policy accepts it, and an open run is adopted',
  async () => {
    writeFileSync(policyFile, 'roles: { operator: [ada] }\ndecisions: { approve: operator }\n')
    const stranger = await startRun(
      world.connection,
      'etcd-stop-cluster',
      { ...demo, approved: true },
      { by: 'mallory' },
    )
    await waitingOf(stranger)
    await stranger.handle.executeUpdate('reject', { args: [{ by: 'ada' }] })
    await failureMessage(stranger)
    const own = await startRun(
      world.connection,
      'etcd-stop-cluster',
      { ...demo, approved: true },
      { by: 'ada' },
    )
    await own.result()
    expect((await reportOf(own))?.decisions).toMatchObject([
      { harm: { kind: 'outage' }, answers: [{ inAdvance: true, accepted: true, assurance: 'claimed' }] },
    ])

    const open = await startRun(world.connection, 'touch', demo, { by: 'grace' })
    await waitingOf(open)
    writeFileSync(policyFile, starter)
    await expect(answer(open, 'ada')).rejects.toThrow('quorate policy adopt')
    await until('the run to be listed', async () => (await openRuns(open.id)).length > 0)
    const doctor = JSON.parse((await quorate('ada', 'doctor', '--json')).out)
    expect(JSON.stringify(doctor)).toContain(`The policy blocks the active run ${open.id}`)
    expect((await quorate('ada', 'policy', 'adopt', open.id)).out).toContain('Adopted')
    await answer(open, 'ada')
    await open.result()
  },
)
