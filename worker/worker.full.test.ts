import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { type ChildProcess, spawn } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { TestWorkflowEnvironment } from '@temporalio/testing'
import { Worker } from '@temporalio/worker'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../activities/engine/action/action.ts'
import { createEnvironment } from '../activities/environment.ts'
import { endOf, quiet, serverOf, workflowBundle } from '../test/replay/temporal-world.ts'
import type { RunResult, RunStatus } from '../workflows/contract/run-api.ts'
import { actionFrom } from '../activities/custom/custom-action.ts'
import { readCustomAction } from '../dsl/compile/own-action.ts'
import { Gate } from './admission/gate.ts'
import { Ledger } from './admission/ledger.ts'
import { createActivities } from './steps/activities.ts'
import { workflowTime } from './settings/workflow-time.ts'
import { unrecorded } from '../activities/engine/action/record.ts'
import { sampled } from '../test/support/breadth.ts'
import { noAfterSteps } from '../dsl/etcd/layout.ts'

const root = resolve(__dirname, '..')
const inventory = `inventory: 1
defaults:
  ssh: { user: q, identity: id, knownHosts: known }
  etcd:
    dataDir: /var/lib/etcd
    binDir: /usr/bin
    config: { format: environment, path: /etc/etcd.env }
    service: { manager: script, start: [a], stop: [b], status: [c], enable: [d], disable: [e] }
hosts:
  h1: { address: 127.0.0.1 }
clusters:
  demo: { members: { m1: h1 } }
`
const runbook = `runbook: 1
name: linger
title: Linger
inputs:
  cluster: { type: cluster, description: Which }
cluster: \${{ inputs.cluster }}
steps:
  - id: a
    uses: test.linger
outputs:
  tries: \${{ steps.a.tries }}
`

/** A custom action that another team's workers execute. */
const drain = `action: 1
name: node.drain
title: drain the node
description: Asks the workers of another team.
effect: change
inputs: { node: { description: The node }, most: { type: integer, default: 5, description: How many } }
outputs: { pods: { type: [string], description: The pods that were moved } }
on: { queue: ops, activity: DrainNode }
timeout: 5s
`

const draining = (name: string, node: string): string => `runbook: 1
name: ${name}
title: Drain
cluster: demo
steps:
  - id: a
    uses: node.drain
    with: { node: ${node} }
    onFailure: fail
outputs:
  first: '\${{ steps.a.pods[0] }}'
`

let env: TestWorkflowEnvironment
let directory: string
let address: string
beforeAll(async () => {
  quiet()
  env = await serverOf('devServer')
  address = `127.0.0.1:${env.address.slice(env.address.lastIndexOf(':') + 1)}`
  directory = mkdtempSync(join(tmpdir(), 'quorate-worker-'))
  writeFileSync(join(directory, 'inventory.yaml'), inventory)
  writeFileSync(join(directory, 'linger.yaml'), runbook)
  for (const node of ['n1', 'full', 'odd'])
    writeFileSync(join(directory, `${node}.yaml`), draining(`drain-${node}`, node))
})
afterAll(async () => {
  await env.teardown()
  rmSync(directory, { recursive: true })
})

/** The first attempt blocks until its worker stops; the next one finishes immediately. */
const linger = { tries: 0 }
const lingering = defineAction({
  name: 'test.linger',
  title: 'linger',
  doc: 'For this test.',
  effect: 'change',
  needs: [],
  subject: [],
  example: {},
  input: z.strictObject({}),
  output: z.strictObject({ tries: z.int() }),
  run: async (_input, { signal }: ActionContext) => {
    if (++linger.tries === 1) await sleep(60_000, undefined, { signal })
    return { tries: linger.tries }
  },
})

function drainAction() {
  const read = readCustomAction('drain.yaml', drain)
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  return actionFrom(read.value)
}

function workerOf(taskQueue: string): Promise<Worker> {
  const actions = [lingering, drainAction()]
  // Without a policy, the ledger and the inventory are never queried.
  const unused = () => Promise.reject(new Error('A worker without a policy admits no runs.'))
  const authority = {
    client: env.client,
    audience: { namespace: 'default', taskQueue },
    ledger: new Ledger({ port: unrecorded, archive: unused }, false),
    inventory: unused,
    policy: async () => undefined,
    owners: undefined,
    takesNoCommand: async () => false,
  }
  const catalogue = new Map(actions.map((action) => [action.name, action]))
  return workflowBundle().then((bundle) =>
    Worker.create({
      connection: env.nativeConnection,
      taskQueue,
      identity: 'test quorate/0.5.0',
      workflowBundle: bundle,
      activities: createActivities({
        catalogue,
        readCatalogue: () => catalogue,
        environment: createEnvironment({
          loadInventory: () =>
            Promise.resolve({
              file: '',
              hosts: {},
              clusters: { demo: { name: 'demo', members: {}, spares: [], etcd: {}, after: noAfterSteps } },
            }),
          record: unrecorded,
        }),
        client: env.client,
        taskQueue,
        policy: () => Promise.resolve(undefined),
        authority,
        gate: new Gate(authority, () => undefined),
        runbooks: [directory],
        heartbeatTimeoutMs: 5000,
        channels: () => Promise.resolve({}),
        ui: { base: '', namespace: 'default', taskQueue: 'quorate' },
        storeChanges: async () => undefined,
        marks: { serve: async () => ({}), whyNotAlone: async () => undefined },
        recovery: async () => undefined,
        say: () => undefined,
        remindAfterMs: 900_000,
        attributes: () => Promise.resolve(false),
      }),
      shutdownGraceTime: '100ms',
      ...workflowTime,
    }),
  )
}

describe('the activities of a worker', () => {
  test('a step whose worker is shut down is repeated by the next one, and nobody has to decide', async () => {
    const first = await workerOf('linger')
    const handle = await env.client.workflow.start('linger', {
      taskQueue: 'linger',
      workflowId: 'linger-1',
      args: [{ cluster: 'demo' }],
    })
    const running = first.run()
    for (let waited = 0; linger.tries === 0; waited += 20) {
      if (waited > 15_000) throw new Error('Waited 15 s for the step to begin.')
      await sleep(20)
    }
    first.shutdown()
    await running
    const result: RunResult = await (await workerOf('linger')).runUntil(handle.result())
    expect(result.outputs).toEqual({ tries: 2 })
  })

  test('a task of a workflow may take as long as the server allows', async () => {
    const worker = await workerOf('time')
    expect(worker.options.isolateExecutionTimeoutMs).toBe(30_000)
    const running = worker.run()
    worker.shutdown()
    await running
  })

  test('an activity of other workers is an action, with types, and its failures are those of the step', async () => {
    const asked: unknown[] = []
    const others = await Worker.create({
      connection: env.nativeConnection,
      taskQueue: 'ops',
      activities: {
        DrainNode: async (input: { node: string }) => {
          asked.push(input)
          if (input.node === 'full') throw new Error('no other node has room')
          return { pods: input.node === 'odd' ? 'a' : ['a', 'b'], more: 1 }
        },
      },
    })
    const drained = (node: string): Promise<RunResult> =>
      env.client.workflow.execute(`drain-${node}`, {
        taskQueue: 'drain',
        workflowId: `drain-${node}`,
        memo: { wait: true },
      })
    const ends = await others.runUntil(
      (await workerOf('drain')).runUntil(() => Promise.allSettled(['n1', 'full', 'odd'].map(drained))),
    )
    expect(ends[0]).toMatchObject({ status: 'fulfilled', value: { outputs: { first: 'a' } } })
    expect(ends[1]).toMatchObject({
      reason: { cause: { message: expect.stringMatching(/no other node has room/) } },
    })
    expect(ends[2]).toMatchObject({
      reason: { cause: { message: expect.stringMatching(/pods is a string, but must be a list/) } },
    })
    expect(asked).toHaveLength(3)
    expect(asked).toContainEqual({ node: 'n1', most: 5 })
  })

  test('who started a run is its client’s identity, unless the memo says who', async () => {
    linger.tries = 1
    const worker = await workerOf('who')
    const by = async (memo: Record<string, unknown>): Promise<string> => {
      const handle = await env.client.workflow.start('linger', {
        taskQueue: 'who',
        workflowId: `who-${Object.keys(memo).length}`,
        args: [{ cluster: 'demo' }],
        memo,
      })
      await handle.result()
      return (await handle.query<RunStatus>('status')).by
    }
    await worker.runUntil(async () => {
      expect(await by({})).toBe(env.client.options.identity)
      expect(await by({ by: 'ada' })).toBe('ada')
    })
  })

  test.each([
    ['an unknown runbook', 'lingr', {}, 'Unknown runbook "lingr". Did you mean "linger"?'],
    ['an unknown cluster', 'linger', { cluster: 'dmeo' }, 'Nothing was changed'],
    ['no input at all', 'linger', undefined, 'cluster is missing'],
  ])('%s ends the run at once', async (_what, type, input, message) => {
    const worker = await workerOf('wrong')
    const end = await worker.runUntil(async () =>
      endOf(
        await env.client.workflow.start(type, {
          taskQueue: 'wrong',
          workflowId: `wrong-${type}`,
          args: input === undefined ? [] : [input],
        }),
      ),
    )
    expect(end).toMatchObject({ type: 'InputError', nonRetryable: true })
    expect(end.message).toContain(message)
  })
})

describe('the process', () => {
  const started: ChildProcess[] = []
  afterAll(() => {
    for (const child of started) child.kill('SIGKILL')
  })

  interface Ran {
    readonly child: ChildProcess
    readonly said: () => string
    readonly ended: Promise<number | null>
  }

  function run(environment: Readonly<Record<string, string>>): Ran {
    const child = spawn(process.execPath, [join(root, 'dist/service/main.js')], {
      env: {
        ...process.env,
        QUORATE_HOME: directory,
        QUORATE_INVENTORY: join(directory, 'inventory.yaml'),
        ...environment,
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    started.push(child)
    let said = ''
    child.stderr.on('data', (chunk: Buffer) => void (said += chunk.toString()))
    const ended = new Promise<number | null>((done) => child.once('exit', (code) => done(code)))
    return { child, said: () => said, ended }
  }

  test.each(sampled(['SIGINT', 'SIGTERM']))('says when it is ready, and ends well on %s', async (signal) => {
    const { child, said, ended } = run({ TEMPORAL_ADDRESS: address })
    for (let waited = 0; !said().includes('Ready'); waited += 50) {
      if (waited > 30_000 || child.exitCode !== null) throw new Error(`The worker is not ready: ${said()}`)
      await sleep(50)
    }
    child.kill(signal)
    expect(await ended).toBe(0)
    expect(said()).toBe(
      `Unsigned starts and decisions wait for this worker's owner, whose key is ${join(directory, 'owner.pem')}.\nReady. Polling task queue "quorate" at ${address} (default) with inventory ${join(directory, 'inventory.yaml')}.\nStopped.\n`,
    )
  })

  test('serves its health and metrics, logs JSON, and warns of a key that all may read', async () => {
    const key = join(directory, 'pager.key')
    writeFileSync(key, 'the key of the pager\n')
    chmodSync(key, 0o644)
    const channels = join(directory, 'channels.yaml')
    writeFileSync(
      channels,
      `channels: { pager: { url: 'file:pages', format: pagerduty, key: 'file:${key}' } }`,
    )
    const settings = { QUORATE_LISTEN: '127.0.0.1:0', QUORATE_LOG: 'json', QUORATE_NOTIFY: channels }
    const { child, said, ended } = run({ TEMPORAL_ADDRESS: address, ...settings })
    while (!said().includes('Ready') && child.exitCode === null) await sleep(50)
    const [url] = /http:[^"]+/.exec(said()) ?? []
    const get = async (path: string) => {
      const answer = await fetch(`${url}${path}`)
      return `${answer.status} ${await answer.text()}`
    }
    expect(await get('/healthz')).toBe('200 ok\n')
    expect(await get('/readyz')).toBe('200 worker: polling\ntemporal: ok\nrecord: ok\ninventory: ok\n')
    expect(await get('/metrics')).toMatch(
      /^quorate_cluster_info\{cluster="demo",kind="etcd",tls="false"\} 1$/m,
    )
    expect(await get('/other')).toMatch(/^404 /)
    child.kill('SIGTERM')
    expect(await ended).toBe(0)
    expect(
      said()
        .trim()
        .split('\n')
        .map((line): unknown => JSON.parse(line)),
    ).toMatchObject([
      { level: 'warn', message: expect.stringContaining(`${key} contains a secret, but its mode 644`) },
      { level: 'info', message: expect.stringContaining('owner.pem') },
      { level: 'info', message: expect.stringMatching(/^Ready/) },
      { level: 'info', message: 'Stopped.' },
    ])
  })

  test('says in one sentence that Temporal cannot be reached', async () => {
    const nobody = await freePort()
    const { said, ended } = run({ TEMPORAL_ADDRESS: `127.0.0.1:${nobody}` })
    expect(await ended).toBe(4)
    expect(said()).toBe(
      `Cannot reach Temporal at 127.0.0.1:${nobody} (Connection refused): set TEMPORAL_ADDRESS, or start a local server and worker with \`quorate up --inventory FILE\`.\n`,
    )
  })

  test.each(
    sampled([
      [
        'an inventory that is not there',
        { QUORATE_INVENTORY: '/nowhere.yaml' },
        /^The inventory \/nowhere\.yaml does not exist: set QUORATE_INVENTORY/,
      ],
      ['an inventory with errors', { QUORATE_INVENTORY: __filename }, /^The inventory has errors\.\n/],
      ['wrong settings', { QUORATE_HEARTBEAT_TIMEOUT: 'soon' }, /^QUORATE_HEARTBEAT_TIMEOUT is "soon"/],
    ]),
  )('%s is wrong usage', async (_what, environment, message) => {
    const { said, ended } = run({ TEMPORAL_ADDRESS: address, ...environment })
    expect(await ended).toBe(2)
    expect(said()).toMatch(message)
    expect(said()).not.toContain('    at ')
  })
})

function freePort(): Promise<number> {
  return new Promise((done, fail) => {
    const server = createServer()
    server.once('error', fail)
    server.listen(0, '127.0.0.1', () => {
      const found = server.address()
      server.close(() => (typeof found === 'object' && found ? done(found.port) : fail(new Error('no port'))))
    })
  })
}
