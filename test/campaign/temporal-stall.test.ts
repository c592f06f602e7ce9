import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { Client } from '@temporalio/client'
import { NativeConnection } from '@temporalio/worker'
import { UnknownOutcomeError } from '../../activities/common/failure.ts'
import { Unreachable } from '../../client/errors.ts'
import { planRun } from '../../client/plan-run.ts'
import { waitForResult } from '../../dsl/util/temporal-result.ts'
import type { WorkerParts } from '../../worker/parts.ts'
import { runExternalActivity } from '../../worker/steps/elsewhere.ts'
import { until } from '../support/until.ts'
import { startWorld, type World } from '../support/world.ts'

/** Temporal stalls or stops while a caller waits for the result of a workflow. */

let world: World
let native: NativeConnection

beforeAll(async () => {
  world = await startWorld({})
  native = await NativeConnection.connect({ address: world.temporal.address })
})
afterAll(async () => {
  await native?.close()
  await world?.close()
})

/** Starts `work` and waits until its workflow exists. `outcome` is the result or the error. */
async function started(type: string, work: () => Promise<unknown>) {
  const count = async () => (await world.connection.client.workflow.count(`WorkflowType = "${type}"`)).count
  const before = await count()
  const outcome = work().catch((error: unknown) => error)
  await until(`a new ${type}`, async () => (await count()) > before)
  return { outcome }
}

/** Starts a plan that cannot finish until the worker is started again. */
async function pendingPlan() {
  await world.worker.kill()
  const request = { runbook: 'etcd-rolling-restart', inputs: { cluster: 'demo' }, by: 'test' }
  return started('quoratePlan', () => planRun(world.connection, request))
}

/** Suspends Temporal for longer than the 30 s that its frontend waits for its history service. */
async function stallTemporal(): Promise<void> {
  const pid = world.temporal.pid()
  if (!pid) throw new Error('Temporal is not running.')
  process.kill(pid, 'SIGSTOP')
  await sleep(31_000)
  process.kill(pid, 'SIGCONT')
}

test('a plan arrives after a stall', async () => {
  const { outcome } = await pendingPlan()
  await stallTemporal()
  await world.worker.start()
  expect(await outcome).toMatchObject({ verdict: { kind: 'ready' } })
})

test('the end of an external activity arrives after a stall', async () => {
  // The gate is mocked, because no worker polls this queue and checks the ticket.
  const gate = { issueTicket: async () => undefined }
  const parts = { client: new Client({ connection: native }), taskQueue: 'unpolled', gate }
  const call = { key: 'stall', activity: 'drain', queue: 'external', input: {}, timeoutMs: 60_000 }
  const { outcome } = await started('quorateActivity', () =>
    runExternalActivity(parts as unknown as WorkerParts, call, new AbortController().signal),
  )
  await stallTemporal()
  await world.connection.client.workflow.getHandle('quorate-activity/stall').terminate()
  expect(await outcome).toBeInstanceOf(UnknownOutcomeError)
  expect(await outcome).toMatchObject({ cause: { name: 'TerminatedFailure' } })
})

test("the caller's own deadline ends the wait", async () => {
  const { client, ask } = world.connection
  const handle = await client.workflow.start('never', { workflowId: 'never', taskQueue: 'unpolled' })
  await expect(ask(() => waitForResult(handle), 3000)).rejects.toThrow(Unreachable)
})

test('a plan reports a stopped Temporal as unreachable', async () => {
  const { outcome } = await pendingPlan()
  await world.temporal.kill9()
  expect(await outcome).toBeInstanceOf(Unreachable)
  expect(String(await outcome)).toContain('ECONNREFUSED')
})
