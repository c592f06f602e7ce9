import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { withIdentity, type TemporalConnection } from '../../client/connection.ts'
import { boundTo, decide } from '../../client/decide.ts'
import { listForeignSchedules } from '../../client/foreign-schedules.ts'
import { connect } from '../../client/index.ts'
import { ownerKeyFiles } from '../../client/owner-key.ts'
import { listRuns } from '../../client/run.ts'
import { createSchedule, deleteSchedule } from '../../client/schedule.ts'
import { sendAlerts } from '../../client/send-alerts.ts'
import { openSigningKey } from '../../client/signing.ts'
import { failureMessage, waitingOf } from '../hosts/decisions.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { scheduleAsWorker } from '../support/stranger.ts'
import { until } from '../support/until.ts'
import {
  runWithId,
  type Started,
  startRun,
  startWorld,
  statusOf,
  workerProcess,
  type World,
} from '../support/world.ts'
import { campaignTest } from '../support/breadth.ts'

/** A worker with the default settings, on a Temporal server that accepts anyone. The witness is a file on a host. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-owner-'))
const runbook = (name: string, first: string) => `runbook: 1
name: ${name}
title: Create a file
inputs:
  file: { type: string, description: The file }
steps:${first}
  - uses: host.run.change
    with: { host: h4, run: [touch, '${directory}/\${{ inputs.file }}'] }
`
const isMade = (file: string): boolean => existsSync(join(directory, file))

let world: World
let stranger: TemporalConnection
beforeAll(async () => {
  mkdirSync(join(directory, 'own'))
  writeFileSync(join(directory, 'own/mark.yaml'), runbook('mark', ''))
  writeFileSync(join(directory, 'own/ask.yaml'), runbook('ask', '\n  - approve: { message: Go on? }'))
  world = await startWorld({ owned: true, settings: { QUORATE_RUNBOOKS: join(directory, 'own') } })
  stranger = { ...withIdentity(world.connection, 'stranger'), keys: () => ({}) }
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true })
})

/** The owner's shell has none of the worker's settings but the server's address. */
const asOwner = (...words: readonly string[]) => {
  const { TEMPORAL_ADDRESS = '', QUORATE_HOME = '' } = world.environment
  return quorateProcess(words, { TEMPORAL_ADDRESS, QUORATE_HOME })
}
const asOther = (...words: readonly string[]) =>
  quorateProcess(words, { TEMPORAL_ADDRESS: world.temporal.address, QUORATE_HOME: join(directory, 'other') })

/** Returns the words of the `quorate confirm` that the run's page in the Temporal UI shows. */
async function commandOnPage({ handle }: Started): Promise<readonly string[]> {
  const { currentDetails } = await handle.query<{ currentDetails: string }>('__temporal_workflow_metadata')
  return /quorate (confirm \S+ --\w+ \d+)/.exec(currentDetails.replaceAll('\\', ''))?.[1]?.split(' ') ?? []
}

const approveUnsigned = (run: Started) => run.handle.executeUpdate('approve', { args: [{ by: 'ada' }] })

async function firstRunOf(prefix: string): Promise<Started> {
  const find = async () => (await listRuns(world.connection)).findLast(({ id }) => id.startsWith(prefix))
  await until(`a run of ${prefix}`, async () => (await find()) !== undefined)
  return runWithId(world.connection, (await find())?.id ?? '')
}

test('an unsigned start and an unsigned approval each wait for the command on the page', async () => {
  const run = await startRun(stranger, 'ask', { file: 'confirmed' }, { by: 'ada' })
  expect((await waitingOf(run)).approval?.request).toBe(true)
  const start = await commandOnPage(run)
  expect(await asOther(...start)).toMatchObject({ code: 2, err: expect.stringContaining('CHANGELOG.md') })
  expect(await asOwner(...start)).toMatchObject({ code: 0 })
  await until('the question', async () => (await waitingOf(run)).ask === 2)
  expect(await statusOf(run)).toMatchObject({ signer: 'owner' })

  await expect(approveUnsigned(run)).rejects.toHaveProperty(
    'cause.message',
    expect.stringContaining('waits until'),
  )
  const decision = await commandOnPage(run)
  expect((await asOther(...decision)).code).toBe(2)
  expect(isMade('confirmed')).toBe(false)
  expect(await asOwner(...decision)).toMatchObject({ code: 0 })
  await run.result()
  expect(isMade('confirmed')).toBe(true)
  const { entries } = await run.handle.query<{ entries: readonly object[] }>('evidence')
  expect(entries.at(-1)).toMatchObject({ by: 'ada', outcome: 'accepted' })
  // The owner has confirmed the decision, not the name that came with it.
  expect(entries.at(-1)).not.toHaveProperty('signer')
})

test('a damaged key can be deleted, and the running worker replaces it', async () => {
  const files = ownerKeyFiles(world.environment)
  for (const file of files) writeFileSync(file, '')
  expect((await asOwner('run', 'etcd-inspect', '-c', 'demo')).err).toContain('If you delete the file')
  for (const file of files) rmSync(file)
  const run = await startRun(stranger, 'mark', { file: 'new-key' })
  await waitingOf(run)
  expect(await asOwner(...(await commandOnPage(run)))).toMatchObject({ code: 0 })
  await run.result()
  expect(isMade('new-key')).toBe(true)
})

test("another key counts for nothing, and the owner's program needs no set-up", async () => {
  const other = {
    ...stranger,
    keys: () => ({ owner: openSigningKey(join(directory, 'other.pem'), 'owner') }),
  }
  const request = await startRun(other, 'mark', { file: 'other-key' })
  await waitingOf(request)
  const confirmation = { ...boundTo(await statusOf(request)), by: 'eve' }
  await expect(decide(other, request.id, 'confirm', confirmation)).rejects.toThrow('no valid signature')
  await request.handle.terminate()

  const client = await connect({ by: 'deploy', settings: world.environment })
  await runWithId(world.connection, await client.start('mark', { file: 'program' })).result()
  await client.close()
  expect([isMade('other-key'), isMade('program')]).toEqual([false, true])
})

test('a plan that is not signed is refused', async () => {
  const plan = await startRun(stranger, 'quoratePlan', { runbook: 'mark', inputs: { file: 'planned' } })
  expect(await failureMessage(plan)).toContain('This plan is not signed')
})

test('an unsigned schedule backs up and drills, but runs nothing else', async () => {
  const schedule = async (name: string, of: string, inputs: Record<string, string>) => {
    await createSchedule(stranger, { name, runbook: of, inputs, by: 'ada', everyMs: 1000 })
    const run = await firstRunOf(`${name}-`)
    await deleteSchedule(stranger, name)
    return run
  }
  await (await schedule('backup', 'etcd-backup', { cluster: 'demo' })).result()
  const drill = { cluster: 'demo', host: 'h4' }
  await (await schedule('drill', 'etcd-backup-drill', drill)).result()
  const theft = await schedule('theft', 'etcd-backup-drill', {
    ...drill,
    backupHost: 'h1',
    backupPath: join(world.lab.host('h1').layout.dataDir, 'member/snap/db'),
  })
  expect(await failureMessage(theft)).toContain('is not in a backup destination')

  await createSchedule(stranger, {
    name: 'custom',
    runbook: 'mark',
    inputs: { file: 'scheduled' },
    by: 'ada',
    everyMs: 1000,
  })
  await expect((await firstRunOf('custom-')).handle.result()).rejects.toHaveProperty(
    'cause.message',
    expect.stringContaining('not confirmed'),
  )
  const foreign = await stranger.client.schedule.create({
    scheduleId: 'foreign',
    spec: {},
    action: { type: 'startWorkflow', workflowType: 'mark', taskQueue: stranger.taskQueue },
  })
  await until('the schedule to be listed', async () => (await listForeignSchedules(stranger)).length > 0)
  const doctor = await quorateProcess(['doctor'], world.environment)
  expect(doctor.out.replaceAll(/\s+/g, ' ')).toMatch(
    /act only for their owner.*schedule custom is not signed.*schedule foreign is not signed/,
  )
  await foreign.delete()
  await deleteSchedule(stranger, 'custom')
  expect(isMade('scheduled')).toBe(false)
})

test('an unsigned alert is diagnosed, but cannot plan or start a custom runbook', async () => {
  const alert = {
    id: 'a',
    name: 'Custom',
    firedMs: Date.now(),
    receivedMs: Date.now(),
    instance: '',
    summary: '',
    unattended: ['mark'],
  }
  await sendAlerts(stranger, { cluster: 'demo', runbook: 'mark', inputs: { file: 'alerted' } }, [alert])
  const incident = await firstRunOf('incident')
  expect((await waitingOf(incident)).approval?.message).toContain('The alert is not signed')
  expect((await statusOf(incident)).view.steps[0]).toMatchObject({ status: 'done' })
  await incident.handle.terminate()
  expect(isMade('alerted')).toBe(false)
})

test('a client that acts as a workflow reaches no host', async () => {
  const own = await stranger.client.workflow.start('mark', { taskQueue: 'stranger', workflowId: 'own' })
  const run = { id: 'own', key: own.firstExecutionRunId, runbook: 'mark', hash: '' }
  const step = { run, step: 'uses-1', with: { host: 'h4', run: ['touch', join(directory, 'forged')] } }
  const approval = { request: true }
  const ended = await scheduleAsWorker(stranger, 'stranger', 'own', [
    ['quorate.load', { runbook: 'mark', inputs: { file: 'forged' }, run, by: 'ada' }],
    ['quorate.decision', { run, decision: 'confirm', update: '', argument: {}, approval }],
    ['host.run.change', step],
  ])
  expect((await ended()).at(-1)).toBe('NotAdmitted')
  await own.terminate()
  expect(isMade('forged')).toBe(false)
})

campaignTest(
  'a worker with another audit log does not join, and after its loss the owner adopts the open runs',
  async () => {
    const run = await startRun(world.connection, 'ask', { file: 'adopted' })
    await waitingOf(run)
    const environment = { ...world.environment, QUORATE_STATE: join(directory, 'new-state') }
    const next = workerProcess(environment, directory)
    await expect(next.start()).rejects.toThrow('same QUORATE_AUDIT')
    await world.worker.stop()
    await next.start()
    try {
      expect(await asOwner('approve', run.id)).toMatchObject({ code: 0 })
      await until('the refusal', async () => (await waitingOf(run)).ask === 2)
      expect((await waitingOf(run)).failure.message).toContain(`quorate policy adopt ${run.id}`)
      expect(await quorateProcess(['policy', 'adopt', run.id], environment)).toMatchObject({ code: 0 })
      expect(await asOwner('retry', run.id)).toMatchObject({ code: 0 })
      await run.result()
      expect(isMade('adopted')).toBe(true)
    } finally {
      await next.stop()
    }
  },
)

campaignTest('in the lab, only custom runbooks and commands need the owner', async () => {
  await world.worker.start({ QUORATE_TRUST: 'lab' })
  await (await startRun(stranger, 'etcd-inspect', { cluster: 'demo' })).result()
  for (const [name, inputs] of [
    ['mark', { file: 'lab' }],
    ['etcd-patch-hosts', { cluster: 'demo', command: `touch ${directory}/lab`, reboot: false }],
  ] as const) {
    const request = await startRun(stranger, name, inputs)
    expect((await waitingOf(request)).approval?.request).toBe(true)
    await expect(request.handle.executeUpdate('confirm', { args: [{ by: 'eve' }] })).rejects.toHaveProperty(
      'cause.message',
      expect.stringContaining('waits until'),
    )
    await request.handle.terminate()
  }
  expect(isMade('lab')).toBe(false)
  await world.worker.stop()
})

campaignTest('with QUORATE_TRUST=everyone anyone counts, and the worker and doctor say so', async () => {
  await world.worker.stop()
  await world.worker.start({ QUORATE_TRUST: 'everyone' })
  const run = await startRun(stranger, 'ask', { file: 'trusted' })
  await waitingOf(run)
  await approveUnsigned(run)
  await run.result()
  expect(isMade('trusted')).toBe(true)
  const doctor = await quorateProcess(['doctor'], world.environment)
  for (const text of [readFileSync(join(world.directory, 'worker.log'), 'utf8'), doctor.out])
    expect(text.replaceAll(/\s+/g, ' ')).toContain('QUORATE_TRUST is "everyone"')
})
