import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { WorkflowHandle } from '@temporalio/client'
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/common'
import { forEach, program, template, uses } from '../../test/replay/build.ts'
import {
  endOf,
  startTemporalWorld,
  statusOf,
  type TemporalWorld,
  untilStatus,
} from '../../test/replay/temporal-world.ts'
import type { RunLock } from '../../dsl/program/lock.ts'
import type { RunMemo } from '../contract/run-api.ts'
import { campaignTest } from '../../test/support/breadth.ts'

/** Cluster, named and host locks, on a real Temporal server. */

let world: TemporalWorld
let cluster: string
let go: () => void
beforeAll(async () => {
  world = await startTemporalWorld('devServer')
})
afterAll(() => world.close())
beforeEach(() => {
  cluster = `cluster-${randomUUID().slice(0, 8)}`
  const held = { cluster: template('${{ inputs.cluster }}') }
  world.offer(program('holds', [uses('a', 'do'), uses('b', 'do.more')], held), { cluster })
  world.offer(program('reads', [uses('a', 'look')], held), { cluster })
  const door = { open: false }
  go = () => void (door.open = true)
  world.on('do', async (_request, context) => {
    for (; !door.open; context.heartbeat()) await context.sleep(50)
    return {}
  })
})

const lockOf = (name: string) => world.env.client.workflow.getHandle(`quorate-lock/${name}`)
const isFree = async (name: string): Promise<boolean> => {
  const found = await lockOf(name)
    .describe()
    .catch(() => undefined)
  return found?.status.name !== 'RUNNING'
}
const untilHeld = (handle: WorkflowHandle) =>
  untilStatus(handle, 'the run to hold the lock', ({ view }) => view.steps[0]?.status === 'running')

async function untilFree(name: string, timeoutMs = 10_000): Promise<number> {
  const startMs = Date.now()
  while (!(await isFree(name))) {
    if (Date.now() - startMs > timeoutMs)
      throw new Error(`Waited ${timeoutMs} ms for the lock of ${name} to be free.`)
    await sleep(20)
  }
  return Date.now() - startMs
}

describe('two starts on one cluster', () => {
  test('the second fails, and names the run that holds the lock', async () => {
    const first = await world.start('holds', { memo: { by: 'ada' } })
    const { startedMs } = await untilHeld(first)
    const end = await endOf(await world.start('holds'))
    expect(end).toMatchObject({
      type: 'ClusterLocked',
      nonRetryable: true,
      details: [
        {
          holder: {
            run: first.workflowId,
            runbook: 'holds',
            by: 'ada',
            sinceMs: startedMs,
            cluster,
            running: true,
          },
        },
      ],
    })
    expect(end.message).toBe(
      `${cluster} is locked by run ${first.workflowId} (holds), started by ada at ${new Date(startedMs).toISOString()}. ` +
        'Nothing was changed. Try again after that run finishes, or wait for the lock with `quorate run --wait` or with "@run": {"wait": true} in the input.',
    )
    go()
    await first.result()
    expect(await isFree(cluster)).toBe(true)
  })

  test('a run that only reads needs no lock', async () => {
    const first = await world.start('holds')
    await untilHeld(first)
    await expect((await world.start('reads')).result()).resolves.toMatchObject({ steps: { done: 1 } })
    go()
    await first.result()
  })

  test('a run waits unasked for a backup that Quorate started by itself', async () => {
    const held = { cluster: template('${{ inputs.cluster }}') }
    world.offer(program('etcd-backup', [uses('a', 'do')], held), { cluster })
    const backup = await world.start('etcd-backup', { memo: { by: 'continuous backup' } })
    await untilHeld(backup)
    const second = await world.start('holds')
    await untilStatus(
      second,
      'the second to queue',
      ({ queuedBehind }) => queuedBehind?.run === backup.workflowId,
    )
    go()
    await expect(second.result()).resolves.toMatchObject({ cluster })
  })

  test('a run that waits gets the lock when it is free', async () => {
    const first = await world.start('holds')
    await untilHeld(first)
    const second = await world.start('holds', { memo: { wait: true } })
    const { queuedBehind } = await untilStatus(
      second,
      'the second to queue',
      ({ view }) => view.phase === 'queued',
    )
    expect(queuedBehind).toMatchObject({ run: first.workflowId, running: true })
    const { currentDetails } = await second.query<{ currentDetails: string }>('__temporal_workflow_metadata')
    expect(currentDetails).toContain(`${first.workflowId}, started by the starter, has held it`)
    go()
    await Promise.all([first.result(), second.result()])
    expect(await isFree(cluster)).toBe(true)
  })

  test('several runs that wait get the lock one after the other', async () => {
    let running = 0
    let most = 0
    world.on('do', async () => {
      most = Math.max(most, ++running)
      await sleep(100)
      running--
      return {}
    })
    const runs = await Promise.all([1, 2, 3].map(() => world.start('holds', { memo: { wait: true } })))
    await Promise.all(runs.map((run) => run.result()))
    expect(most).toBe(1)
  })

  test('a run that waits for the lock can be cancelled', async () => {
    const first = await world.start('holds')
    await untilHeld(first)
    const second = await world.start('holds', { memo: { wait: true } })
    await untilStatus(second, 'the second to queue', ({ view }) => view.phase === 'queued')
    await second.cancel()
    expect((await endOf(second)).name).toBe('CancelledFailure')
    expect((await statusOf(first)).view.phase).toBe('running')
    go()
    await first.result()
  })
})

describe('the lock is released', () => {
  test.each([
    ['terminated', (run: WorkflowHandle) => run.terminate('in the UI')],
    ['cancelled', (run: WorkflowHandle) => run.cancel()],
  ])('when its run is %s', async (_how, end) => {
    const run = await world.start('holds')
    await untilHeld(run)
    await end(run)
    go()
    await untilFree(cluster)
    await expect((await world.start('holds')).result()).resolves.toMatchObject({ cluster })
  })

  test('when the run is terminated right after it continued as new', async () => {
    world.offer(
      program('long', [forEach('e', 'inputs.list', [uses('a', 'do')])], {
        cluster: template('${{ inputs.cluster }}'),
      }),
      { cluster, list: Array.from({ length: 200 }, (_, index) => index) },
    )
    go()
    const run = await world.start('long', { memo: { continueAfterEvents: 1 } })
    await untilStatus(
      run,
      'some executions',
      () => world.calls.filter(({ run: { id } }) => id === run.workflowId).length > 2,
    )
    await run.terminate()
    expect(await untilFree(cluster, 15_000)).toBeLessThan(15_000)
  })

  test('a run can start right after another was terminated', async () => {
    const run = await world.start('holds')
    await untilHeld(run)
    go()
    await run.terminate()
    await expect((await world.start('holds')).result()).resolves.toMatchObject({ cluster })
  })
})

/** Starts a run without a cluster. */
function startLocking(lock: RunLock, memo: RunMemo = {}, steps = [uses('a', 'do'), uses('b', 'do.more')]) {
  const name = `locks-${randomUUID().slice(0, 8)}`
  world.offer(program(name, steps), {}, { lock: { ...lock, digest: '' } })
  return world.start(name, { memo })
}

const hostsFrom = (first: number, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${cluster}-h${first + index}`)

describe('runs without a cluster', () => {
  test('a name excludes the same name, and not the cluster of that name', async () => {
    const first = await startLocking({ name: cluster })
    const onCluster = await world.start('holds')
    await Promise.all([untilHeld(first), untilHeld(onCluster)])
    const end = await endOf(await startLocking({ name: cluster }))
    expect(end).toMatchObject({ type: 'ClusterLocked', details: [{ holder: { run: first.workflowId } }] })
    go()
    await Promise.all([first.result(), onCluster.result()])
  })

  test('1,000 hosts exclude the runs with one of them or with their cluster, and no others', async () => {
    const first = await startLocking({ hosts: hostsFrom(1, 1000), clusters: [cluster] })
    await untilHeld(first)
    const [overlapping, onCluster, beside, waiting] = await Promise.all([
      startLocking({ hosts: hostsFrom(1000, 1000) }),
      world.start('holds'),
      startLocking({ hosts: hostsFrom(2001, 1000) }),
      startLocking({ hosts: hostsFrom(500, 1) }, { wait: true }),
    ])
    expect((await endOf(overlapping)).message).toContain(
      `${cluster}-h1000 is locked by run ${first.workflowId}`,
    )
    expect((await endOf(onCluster)).message).toContain(`${cluster} is locked by run ${first.workflowId}`)
    await untilHeld(beside)
    await untilStatus(
      waiting,
      'the run to queue',
      ({ queuedBehind }) => queuedBehind?.run === first.workflowId,
    )
    go()
    await Promise.all([first.result(), beside.result(), waiting.result()])
    expect(await isFree(cluster)).toBe(true)
  })

  campaignTest('a run that waits for the cluster of a host holds none of its other hosts', async () => {
    const onCluster = await world.start('holds')
    await untilHeld(onCluster)
    const waiting = await startLocking({ hosts: hostsFrom(1, 2), clusters: [cluster] }, { wait: true })
    await untilStatus(waiting, 'the run to queue', ({ queuedBehind }) => queuedBehind?.cluster === cluster)
    const other = await startLocking({ hosts: hostsFrom(2, 1) })
    await untilHeld(other)
    await other.terminate()
    go()
    await Promise.all([onCluster.result(), waiting.result()])
  })

  campaignTest('runs in a ring of hosts, which continue as new, all end and never share a host', async () => {
    const count = 8
    const [begun, shared] = [new Set<number>(), [] as number[]]
    world.on('do', ({ with: given, step }) => {
      const index = Number(given['index'])
      if (begun.has((index + 1) % count) || begun.has((index + count - 1) % count)) shared.push(index)
      if (step === 'c') begun.delete(index)
      else begun.add(index)
      return {}
    })
    const runs = await Promise.all(
      Array.from({ length: count }, (_, index) =>
        startLocking(
          { hosts: [...hostsFrom(index * 500, 500), ...hostsFrom(((index + 1) % count) * 500, 500)] },
          { wait: true, continueAfterEvents: 1 },
          ['a', 'b', 'c'].map((id) => uses(id, 'do', { index: String(index) })),
        ),
      ),
    )
    await Promise.all(runs.map((run) => run.result()))
    expect(shared).toEqual([])
  })
})

campaignTest('the lock is never free while its run continues as new, again and again', async () => {
  world.offer(
    program('many', [forEach('e', 'inputs.list', [uses('a', 'do')])], {
      cluster: template('${{ inputs.cluster }}'),
    }),
    { cluster, list: [1, 2, 3, 4, 5, 6] },
  )
  const seen = { atLast: false, over: false }
  world.on('do', async ({ step }, context) => {
    if (step !== 'e[6]/a') return {}
    for (seen.atLast = true; !seen.over; context.heartbeat()) await context.sleep(50)
    return {}
  })
  const run = await world.start('many', { memo: { continueAfterEvents: 1 } })
  await untilStatus(run, 'the first step', () => world.calls.some(({ run: { id } }) => id === run.workflowId))
  let [tries, thefts] = [0, 0]
  for (; !seen.atLast && thefts === 0; tries++) thefts += await theft()
  seen.over = true
  expect(thefts).toBe(0)
  await run.result()
  expect(tries).toBeGreaterThan(20)
  const locks = await executions()
  expect(locks.length).toBeGreaterThanOrEqual(6)
  for (const [index, { closeTime }] of locks.slice(0, -1).entries()) {
    // The server records both times in one transaction, a moment apart. A released lock would leave a one-second gap.
    const apartMs = (locks[index + 1]?.startTime.getTime() ?? 0) - (closeTime?.getTime() ?? Infinity)
    expect(Math.abs(apartMs)).toBeLessThan(20)
  }
})

/** Tries to take the lock as another run would. Returns 1 if it succeeds. */
async function theft(): Promise<number> {
  try {
    await world.env.client.workflow.start('quorateLock', {
      taskQueue: 'nobody',
      workflowId: `quorate-lock/${cluster}`,
      args: [cluster],
    })
    return 1
  } catch (error) {
    if (error instanceof WorkflowExecutionAlreadyStartedError) return 0
    throw error
  }
}

async function executions() {
  const found = []
  const query = `WorkflowId="quorate-lock/${cluster}" AND TaskQueue="${world.taskQueue}"`
  for await (const info of world.env.client.workflow.list({ query })) found.push(info)
  return found.toSorted((a, b) => a.startTime.getTime() - b.startTime.getTime())
}
