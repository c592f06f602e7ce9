import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { DoctorFinding } from '../../cli/doctor/finding.ts'
import { requireWorker } from '../../client/connection.ts'
import { Unreachable } from '../../client/errors.ts'
import { approve, decide, failureOf, waitingOf } from '../hosts/decisions.ts'
import { campaignTest } from '../support/breadth.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { followUntilHealthy } from '../support/follow-advice.ts'
import {
  lastRelease,
  parkContinuousBackup,
  type ParkedChange,
  parkIncident,
  parkMove,
  parkRecovery,
  parkReplacement,
  parkUpgrade,
  startReleasedWorld,
} from '../support/open-runs.ts'
import { until } from '../support/until.ts'
import { reportOn } from '../support/witness.ts'
import {
  type ServerProcess,
  type Started,
  startRun,
  startWorld,
  workerProcess,
  type World,
} from '../support/world.ts'

/**
 * A replay runs no activities, so this tests the current actions with the programs and data left by the last release.
 */

const withRelease = existsSync(lastRelease) ? describe : describe.skip
const worker = { checkout: lastRelease }

/** Stops the worker of the last release and starts one of today. */
async function upgrade(world: World): Promise<ServerProcess> {
  await world.worker.stop()
  const today = workerProcess(world.environment, world.directory)
  await today.start()
  return today
}

/** Returns what today's doctor says about open runs. */
async function findingsOnRuns({ environment }: World): Promise<readonly DoctorFinding[]> {
  const { out } = await quorateProcess(['doctor', '--host', 'h1', '--json'], environment)
  return (JSON.parse(out) as { findings: DoctorFinding[] }).findings.filter(({ check }) => check === 'runs')
}

/** Its first step has ended, so only the undo and the step after the approval count. */
const outdated = `
runbook: 1
name: outdated
title: Use what has been removed
description: Stops a member, and then needs a former input and a former action.
inputs: { cluster: { type: cluster } }
cluster: \${{ inputs.cluster }}
steps:
  - { uses: snapshot.fits, with: { host: h5, storageVersion: '' } }
  - uses: service.stop
    with: { host: h5, alone: true }
    undo:
      - { uses: etcd.binary.check, with: { host: h5, version: 3.6.0 } }
      - { uses: service.start, with: { host: h5 } }
  - { id: consent, approve: { message: Go on? } }
  - { id: plan, uses: recover.plan, with: { survivor: h5 }, onFailure: continue }
  - { uses: service.start, with: { host: h5 } }
`

withRelease('a worker of today takes over from the last release', () => {
  const runbooks = mkdtempSync(join(tmpdir(), 'quorate-outdated-'))
  let world: World
  let today: ServerProcess
  let move: ParkedChange
  let custom: Started
  let before: { findings: readonly DoctorFinding[]; worker: unknown; client: unknown }

  beforeAll(async () => {
    writeFileSync(join(runbooks, 'outdated.yaml'), outdated)
    world = await startWorld({ singles: ['edge'], worker, settings: { QUORATE_RUNBOOKS: runbooks } })
    custom = await startRun(world.connection, 'outdated', { cluster: 'edge' })
    ;[move] = await Promise.all([parkMove(world), waitingOf(custom)])
    const [findings, beside, client] = await Promise.all([
      findingsOnRuns(world),
      workerProcess(world.environment, world.directory).start().catch(String),
      requireWorker(world.connection).catch((error: unknown) => error),
    ])
    before = { findings, worker: beside, client }
    today = await upgrade(world)
  })
  afterAll(async () => {
    await today?.stop()
    await world?.close()
    rmSync(runbooks, { recursive: true })
  })

  test('it did not start beside the old worker, and a client gave that one no runs', () => {
    expect(before.client).toBeInstanceOf(Unreachable)
    expect(before.worker).toMatch(/ended at once.*cannot be shared.*quorate\/0\.4\.0/s)
  })

  test('doctor named only the run that needs what was removed', () => {
    expect(before.findings).toMatchObject([{ state: 'problem' }])
    expect(before.findings[0]?.text.split('\n')).toEqual([
      expect.stringMatching(`roll back.* ${custom.id} .*etcd.binary.check`),
      expect.stringMatching(`go on.* ${custom.id} .*recover.plan with survivor`),
    ])
  })

  test('a waiting move is rolled back', async () => {
    await expect(move.rollBack()).resolves.toBeUndefined()
  })

  test('a run that needs what was removed pauses, and etcd-inspect leads out', async () => {
    await approve(custom)
    await until('the pause', async () => (await waitingOf(custom)).approval === undefined)
    const { failure } = await waitingOf(custom)
    expect(failure).toMatchObject({ step: 'plan', kind: 'refused', code: 'outdated-step' })
    expect(failure.message).toContain('`quorate run etcd-inspect -c edge`')
    await decide(custom, 'rollback')
    await until('the rollback to stop', async () => (await waitingOf(custom)).rollingBack)
    expect(await waitingOf(custom)).toMatchObject({
      failure: { code: 'outdated-step', message: expect.stringContaining('etcd.binary.check') },
      offers: ['retry', 'abort'],
    })
    await decide(custom, 'abort')
    expect((await failureOf(custom)).type).toBe('RunAborted')
    expect(await followUntilHealthy({ ...world, cluster: 'edge' })).toHaveLength(1)
  })

  test('the audit log that both have written is intact', async () => {
    expect(await quorateProcess(['audit', 'verify'], world.environment)).toMatchObject({ code: 0 })
  })
})

withRelease('the runs of the last release', () => {
  test('no step of its move, replacement or upgrade needs anything that is gone', async () => {
    const names = ['etcd-migrate-node', 'etcd-replace-member', 'etcd-rolling-upgrade']
    const files = names.map((name) => join(lastRelease, 'runbooks', `${name}.yaml`))
    expect(await quorateProcess(['lint', ...files], {})).toMatchObject({ code: 0 })
  })

  for (const [name, park, end] of [
    ['move', parkMove, 'finish'],
    ['replacement', parkReplacement, 'finish'],
    ['replacement', parkReplacement, 'rollBack'],
    ['upgrade', parkUpgrade, 'finish'],
    ['upgrade', parkUpgrade, 'rollBack'],
  ] as const)
    campaignTest(`a waiting ${name}: ${end}`, async () => {
      const world = await startWorld({ worker, version: name === 'upgrade' ? '3.5' : '3.6' })
      let today: ServerProcess | undefined
      try {
        const parked = await park(world)
        expect(await findingsOnRuns(world)).toMatchObject([{ state: 'ok' }])
        today = await upgrade(world)
        await parked[end]()
      } finally {
        await today?.stop()
        await world.close()
      }
    })

  campaignTest('a prepared recovery, an incident and a continuous backup are finished', async () => {
    const world = await startReleasedWorld()
    let today: ServerProcess | undefined
    try {
      const parked = await Promise.all([
        parkRecovery(world),
        parkIncident(world),
        parkContinuousBackup(world),
      ])
      const [{ id }, , backup] = parked
      await until('the recovery to be prepared', async () =>
        (await findingsOnRuns(world)).every(({ state }) => state === 'ok'),
      )
      await world.worker.stop()
      await backup.put('without-a-worker')
      today = await upgrade(world)
      for (const work of parked) await work.finish()
      const { answer, recovery } = await reportOn(world.environment, id)
      expect([answer.outcome, recovery?.source?.kind]).toEqual(['done', 'snapshot'])
      expect(await quorateProcess(['audit', 'verify'], world.environment)).toMatchObject({ code: 0 })
    } finally {
      await today?.stop()
      await world.close()
    }
  })
})
