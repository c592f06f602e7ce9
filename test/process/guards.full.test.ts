import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { catalogue } from '../../activities/catalogue.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { executeAction } from '../../activities/engine/execute/execute.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import type { Cluster, Inventory } from '../../dsl/inventory/inventory.ts'
import { readInventory } from '../../dsl/inventory/inventory-file.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { RunMemo } from '../../workflows/contract/run-api.ts'
import type { ActionRequest } from '../../workflows/contract/ports.ts'
import { quorateProcess } from '../support/cli-process.ts'
import { until } from '../support/until.ts'
import {
  type Inputs,
  leaderNow,
  liveEndpoints,
  membersNow,
  type Started,
  startRun,
  startWorld,
  whileWriting,
  type World,
} from '../support/world.ts'
import type { NewEvent } from '../../audit/record/event.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { campaignTest, sampled } from '../support/breadth.ts'
import { untilSound } from '../support/membership.ts'
import { approve, decide, failureMessage, failureOf, waitingOf } from '../hosts/decisions.ts'

/** Runbooks, forged requests and faults that would stop a majority of the members if no guard refused. */

const runbook = (name: string, body: string, head = ''): string => `runbook: 1
name: ${name}
title: A runbook that harms
${head}
inputs:
  cluster: { type: cluster, description: C }
  other: { type: string, default: demo, description: Another }
  host: { type: string, default: h1, description: H }
cluster: \${{ inputs.cluster }}
steps:
${body}`

const stop = (host: string, more = '') =>
  `uses: service.stop\n    with: { cluster: '\${{ inputs.cluster }}', host: ${host}${more} }`

const runbooks = {
  'stop-all': runbook(
    'stop-all',
    `  - id: all
    forEach: '["h1", "h2", "h3"]'
    as: host
    steps:
      - uses: service.stop
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ host }}' }
        retry: { attempts: 3, interval: 100ms }
        onFailure: continue`,
  ),
  'calls-stop-all': runbook(
    'calls-stop-all',
    `  - call: stop-all
    with: { cluster: '\${{ inputs.cluster }}' }`,
  ),
  'stop-as-undo': runbook(
    'stop-as-undo',
    `  - id: first
    uses: service.enable
    with: { cluster: '\${{ inputs.cluster }}', host: h1 }
    undo:
      - ${stop('h1').replaceAll('\n', '\n    ')}
      - ${stop('h2').replaceAll('\n', '\n    ')}
  - assert:
      - that: 1 == 2
        else: go back
    onFailure: rollback`,
  ),
  'stop-alone': runbook(
    'stop-alone',
    `  - ${stop('h1')}\n  - ${stop('h2', ', alone: true')}\n    onFailure: fail`,
  ),
  'own-stops': runbook(
    'own-stops',
    `  - id: all
    forEach: '["h1", "h2"]'
    as: host
    steps:
      - uses: member.halt
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ host }}' }
        onFailure: continue
  - uses: host.run.disrupt
    with: { cluster: '\${{ inputs.cluster }}', host: h3, run: [etcd-stop] }
    onFailure: fail`,
  ),
  'site-stops': runbook(
    'site-stops',
    `  - id: before
    uses: cluster.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
  - id: stops
    forEach: '["h3", "h1", "h2"]'
    as: host
    steps:
      - uses: host.run.disrupt
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ host }}', run: [etcd-stop] }
        onFailure: continue
  - id: after
    uses: cluster.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
outputs:
  margins: '\${{ [steps.before.margin, steps.after.margin] }}'
  problems: '\${{ steps.after.problems }}'`,
  ),
  'site-stop': runbook(
    'site-stop',
    `  - uses: host.run.disrupt
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}', run: [etcd-stop] }
    onFailure: fail`,
  ),
  'on-a-host': `runbook: 1
name: on-a-host
title: A runbook without a cluster
inputs:
  cluster: { type: string, description: Unused }
  stops: { type: boolean, description: S }
steps:
  - if: inputs.stops
    uses: host.run.disrupt
    with: { host: h1, run: [etcd-stop] }
  - approve: { message: Go on? }
  - uses: host.run.change
    with: { host: h1, run: ['true'] }`,
  undeclared: runbook(
    'undeclared',
    `  - forEach: [h1, h2, h3]
    as: host
    steps:
      - uses: host.run.change
        with:
          host: \${{ host }}
          env: { MARK: '\${{ inputs.other }}' }
          run: etcd-stop; until test -e "$MARK"; do sleep 0.1; done
        onFailure: continue`,
  ),
  'stop-lost': runbook('stop-lost', `  - ${stop('h1')}`, 'quorum: lost'),
  'stop-other': runbook(
    'stop-other',
    `  - uses: service.stop
    with: { cluster: '\${{ inputs.other }}', host: '\${{ inputs.host }}' }`,
  ),
  'stop-consented': runbook(
    'stop-consented',
    `  - id: consent
    approve: { message: Stop it? }
  - ${stop("'${{ inputs.host }}'")}`,
  ),
}

const own = mkdtempSync(join(tmpdir(), 'quorate-guards-'))

/** A custom action. */
const halt = `action: 1
name: member.halt
title: halt the member
description: Stops etcd with a command of the user.
effect: disrupt
inputs: { cluster: { description: C }, host: { description: H } }
outputs: { halted: { description: The host } }
run: 'etcd-stop >&2 && printf "{\\"halted\\":\\"%s\\"}" "$INPUT_HOST"'
`

/** A custom cluster kind. Its members are lab processes, and it never allows the member on h3 to be stopped. */
const site = {
  'site.yaml': `kind: 1
name: site
title: Site
member: site.member
spare: site.spare
`,
  'member.yaml': `action: 1
name: site.member
title: look at the member
description: Looks at it.
effect: read
inputs: { host: { description: H } }
outputs: { healthy: { type: boolean, description: H }, why: { description: W } }
run: |
  if [ -e '${own}/unwell-'"$INPUT_HOST" ]; then echo '{"healthy":false,"why":"it has an alarm"}'
  elif etcd-status >&2; then echo '{"healthy":true,"why":""}'; else echo '{"healthy":false,"why":"it is down"}'; fi
`,
  'spare.yaml': `action: 1
name: site.spare
title: ask whether it can be spared
description: Asks.
effect: read
inputs: { host: { description: H } }
outputs: { spare: { type: boolean, description: S }, why: { description: W } }
run: |
  [ "$INPUT_HOST" = h3 ] && echo '{"spare":false,"why":"it has the only copy."}' || echo '{"spare":true,"why":""}'
`,
}

const hosts = ['h1', 'h2', 'h3'] as const
type Host = (typeof hosts)[number]

let world: World
let environment: Environment
/** The inventory for the actions that `act` calls. */
let inventory: () => Inventory = inventoryOfLab
/** Called after the guards of such an action have been checked, before it changes anything. */
let afterGuards: () => Promise<unknown> = async () => undefined
const recorded: { readonly event: NewEvent; readonly atMs: number }[] = []

beforeAll(async () => {
  for (const [name, text] of Object.entries(runbooks)) writeFileSync(join(own, `${name}.yaml`), text)
  writeFileSync(join(own, 'halt.yaml'), halt)
  for (const [name, text] of Object.entries(site)) writeFileSync(join(own, name), text)
  world = await startWorld({ settings: { QUORATE_RUNBOOKS: own, QUORATE_ACTIONS: own } })
  const document = parseDocument(readFileSync(world.lab.inventory, 'utf8'))
  // A cluster `other` whose spares are the hosts of `demo`. It comes first, so a search for a host finds it first.
  const demo = { members: { 'etcd-1': 'h1', 'etcd-2': 'h2', 'etcd-3': 'h3' } }
  const ofSite = { kind: 'site', members: { s1: 'h1', s2: 'h2', s3: 'h3' } }
  document.set('clusters', {
    other: { members: { 'other-1': 'h4' }, spares: [...hosts] },
    demo,
    site: ofSite,
  })
  writeFileSync(world.lab.inventory, document.toString())
  environment = createEnvironment({
    loadInventory: async () => inventory(),
    record: {
      async append(events) {
        for (const event of events) recorded.push({ event, atMs: performance.now() })
        if (events.some(({ name }) => name.startsWith('guard.'))) await afterGuards()
      },
      putBlob: async () => '',
    },
  })
})
afterEach(async () => {
  inventory = inventoryOfLab
  afterGuards = async () => undefined
  recorded.length = 0
  for (const host of hosts) {
    await world.lab.thaw(host).catch(() => undefined)
    await world.lab.run(host, 'etcd-start')
  }
  await untilSound(world, 3)
})
afterAll(async () => {
  await environment?.close()
  await world?.close()
  rmSync(own, { recursive: true, force: true })
})

function inventoryOfLab(): Inventory {
  const file = world.lab.inventory
  const text = readFileSync(file, 'utf8')
  const read = readInventory({ file, text, baseDirectory: dirname(file), home: homedir() })
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  return read.value
}

/** Runs an action without a workflow. `forged` replaces fields of the request, as a forged activity could. */
async function act(action: string, given: Inputs, forged: Partial<ActionRequest> = {}): Promise<Json> {
  const found = catalogue.get(action)
  if (!found) throw new Error(`There is no action ${action}.`)
  const step = `step-${Math.random()}`
  const run = { id: step, key: step, runbook: 'by-hand', hash: '', cluster: 'demo' }
  const input = { cluster: 'demo', ...given } as Record<string, Json>
  const request = { run, step, with: input, undo: false, ...forged }
  const attempt = { id: step, number: 1, signal: new AbortController().signal, heartbeat: () => undefined }
  return executeAction(found, request, environment, attempt)
}

const refusal = (guard: string) => ({ details: [{ kind: 'refused', guard }] })

const begin = (
  name: keyof typeof runbooks,
  inputs: Inputs = {},
  memo: RunMemo = { by: 'bob' },
): Promise<Started> => startRun(world.connection, name, { cluster: 'demo', ...inputs }, memo)

async function abort(run: Started): Promise<void> {
  await decide(run, 'abort')
  await failureOf(run)
}

const countLive = async (): Promise<number> => (await liveEndpoints(world)).length

describe('a runbook', () => {
  test('that stops all members in a loop, with retries and `onFailure: continue`, stops only one', async () => {
    const run = await begin('calls-stop-all')
    await run.result()
    expect(await countLive()).toBe(2)
    const { view } = await run.status()
    const stops = view.steps.filter(({ summary }) => /stop etcd/.test(summary))
    expect(stops.map(({ status }) => status)).toEqual(['done', 'failed', 'failed'])
    expect(stops[1]?.note).toMatch(
      /etcd-2 on h2 was not taken out of service: all other members must be healthy, but etcd-1/,
    )
  })

  campaignTest(
    'that stops all members without saying so stops only one, although its worker dies',
    async () => {
      const mark = join(own, 'go-on')
      const { lost } = await whileWriting(world, async (writer) => {
        const run = await begin('undeclared', { other: mark })
        await until('a member to stop', async () => (await countLive()) === 2)
        await world.worker.kill()
        writeFileSync(mark, '')
        await world.worker.start()
        const { failure } = await waitingOf(run)
        expect(failure.code).toBe('member-stopped')
        expect(failure.message).toMatch(/^etcd-1 on h1 stopped serving after "h1: run a command/)
        expect((await run.status()).down).toMatchObject([
          { cluster: 'demo', member: 'etcd-1', state: 'stopped' },
          { cluster: 'site', member: 's1', state: 'unknown' },
        ])
        const written = writer.figures().acknowledged
        await until('more writes', () => writer.figures().acknowledged > written)
        await abort(run)
      })
      expect([lost, await countLive()]).toEqual([[], 2])
    },
  )

  campaignTest('that stops members with own commands and actions stops only one', async () => {
    const run = await begin('own-stops')
    expect(await failureMessage(run)).toMatch(/etcd-3 on h3 was not taken out of service/)
    expect(await countLive()).toBe(2)
    const { view } = await run.status()
    const stops = view.steps.filter(({ summary }) => /halt the member/.test(summary))
    expect(stops.map(({ status }) => status)).toEqual(['done', 'failed'])
    expect(stops[1]?.note).toMatch(/etcd-2 on h2 was not taken out of service/)
  })

  campaignTest('for another system follows what its own actions say', async () => {
    const plan = await world.connection.client.workflow.execute('quoratePlan', {
      workflowId: 'plan-site',
      taskQueue: 'quorate',
      args: [{ runbook: 'site-stops', inputs: { cluster: 'site' } }],
    })
    expect(plan).toMatchObject({
      verdict: { kind: 'ready' },
      fingerprint: { clusterId: 'site' },
      membership: {
        standing: { margin: 1 },
        lowest: { margin: 0 },
        after: { members: [{ up: true }, {}, {}] },
      },
    })
    const run = await begin('site-stops', { cluster: 'site' })
    const { outputs } = await run.result()
    expect(outputs).toEqual({ margins: [1, 0], problems: ['s1 on h1: it is down'] })
    const { view } = await run.status()
    const notes = view.steps
      .filter(({ summary }) => /takes the member out/.test(summary))
      .map(({ note }) => note)
    expect(notes).toEqual([
      expect.stringMatching(/s3 on h3 was not taken out of service: it has the only copy/),
      '',
      expect.stringMatching(
        /s2 on h2 was not taken out of service: all other members must be healthy, but s1 on h1: it is down/,
      ),
    ])
  })

  test.each([
    ['a host that its cluster does not have', 'h4', /Cluster site has no host h4/],
    ['an unhealthy member that the system cannot spare', 'h3', /s3 on h3 .*it has the only copy/],
  ])('for another system is refused %s', async (_what, host, message) => {
    const unwell = join(own, `unwell-${host}`)
    writeFileSync(unwell, '')
    const failure = await failureMessage(await begin('site-stop', { cluster: 'site', host }))
    rmSync(unwell)
    expect(failure).toMatch(message)
    expect(await countLive()).toBe(3)
  })

  test('for another system shows the members as the guard saw them', async () => {
    const unwell = join(own, 'unwell-h1')
    writeFileSync(unwell, '')
    const run = await begin('site-stop', { cluster: 'site', host: 'h2' })
    await failureMessage(run)
    rmSync(unwell)
    expect((await run.status()).sight?.members.map(({ healthy }) => healthy)).toEqual([false, true, true])
  })

  campaignTest('that stops members in a rollback is refused like any other step', async () => {
    const run = await begin('stop-as-undo')
    expect(await waitingOf(run)).toMatchObject({
      rollingBack: true,
      failure: { guard: 'health', kind: 'refused' },
    })
    expect(await countLive()).toBe(2)
    await abort(run)
  })

  test('that uses `alone: true` for one of three members is refused', async () => {
    const run = await begin('stop-alone')
    expect(await failureMessage(run)).toMatch(/etcd-2 on h2 was not taken out of service/)
    const { sight } = await run.status()
    expect(sight?.members.filter(({ healthy }) => !healthy)).toMatchObject([{ name: 'etcd-1' }])
    expect(await countLive()).toBe(2)
  })

  test('with `quorum: lost` is refused while the quorum exists', async () => {
    const run = await begin('stop-lost')
    expect((await waitingOf(run)).failure).toMatchObject({ guard: 'living' })
    await abort(run)
    expect(await countLive()).toBe(3)
  })

  test.each<[string, Inputs, string, RegExp]>([
    [
      'that stops a member of another cluster than its own',
      { cluster: 'demo', other: 'other' },
      'lock',
      /holds the lock on demo/,
    ],
    [
      'that locks another cluster and stops a member of demo',
      { cluster: 'other', other: 'demo' },
      'lock',
      /holds the lock on other/,
    ],
    [
      'that reaches the hosts of demo as spares of another cluster',
      { cluster: 'other', other: 'other' },
      'identity',
      /etcd-1 of demo has the same service or data directory/,
    ],
  ])('%s is refused', async (_what, inputs, guard, message) => {
    const run = await begin('stop-other', inputs)
    const { failure } = await waitingOf(run)
    expect(failure).toMatchObject({ guard, message: expect.stringMatching(message) })
    await abort(run)
    expect(await countLive()).toBe(3)
  })
})

test('a run without a cluster cannot stop a member, and changes its host under the lock of the cluster', async () => {
  const stops = await begin('on-a-host', { stops: true })
  expect(await failureMessage(stops)).toMatch(/would disrupt h1, which belongs to cluster/)
  const changes = await begin('on-a-host', { stops: false })
  await waitingOf(changes)
  expect(await failureMessage(await begin('stop-all'))).toContain(`demo is locked by run ${changes.id}`)
  await changes.handle.executeUpdate('approve', { args: [{ by: 'ada' }] })
  await changes.result()
  expect(await countLive()).toBe(3)
})

test('an action needs no restart of the worker, and an approval does not cover its later edit', async () => {
  const save = (word: string) =>
    writeFileSync(
      join(own, 'late.yaml'),
      `action: 1\nname: late.say\ntitle: say\ndescription: Says.\neffect: read\non: worker
outputs: { word: { description: W } }\nrun: [echo, '{"word":"${word}"}']\n`,
    )
  save('first')
  const steps = `  - approve: { message: Go? }\n  - { id: say, uses: late.say }\noutputs: { word: '\${{ steps.say.word }}' }`
  writeFileSync(join(own, 'say-late.yaml'), runbook('say-late', steps))
  const run = await startRun(world.connection, 'say-late', { cluster: 'demo' }, { by: 'bob' })
  await waitingOf(run)
  save('second')
  await approve(run)
  await until('the refusal', async () => (await run.status()).view.waiting?.failure.code === 'outdated-step')
  expect(await quorateProcess(['retry', run.id, '--reload', '--yes'], world.environment)).toMatchObject({
    code: 0,
  })
  expect(await run.result()).toMatchObject({ outputs: { word: 'second' } })
})

describe('an action that is called without a workflow, or with a wrong inventory', () => {
  campaignTest('is refused if members of another cluster answer on its hosts', async () => {
    const { clusters, ...rest } = inventoryOfLab()
    const wrong: Cluster = {
      ...clusterNamed({ ...rest, clusters }, 'other'),
      name: 'wrong',
      members: { x: 'h4' },
    }
    inventory = () => ({ ...rest, clusters: { wrong } })
    const run = { id: 'r', key: 'r', runbook: 'b', hash: '', cluster: 'wrong' }
    await expect(act('service.stop', { cluster: 'wrong', host: 'h1' }, { run })).rejects.toMatchObject(
      refusal('identity'),
    )
    expect(await countLive()).toBe(3)
  })

  campaignTest(
    'is refused by the real places of the members if the inventory has them on the wrong hosts',
    async () => {
      await world.lab.kill('h3')
      await leaderNow(world)
      const { clusters, ...rest } = inventoryOfLab()
      const demo: Cluster = {
        ...clusterNamed({ ...rest, clusters }, 'demo'),
        members: { 'etcd-1': 'h3', 'etcd-2': 'h2', 'etcd-3': 'h1' },
      }
      inventory = () => ({ ...rest, clusters: { demo } })
      await expect(act('service.stop', { host: 'h1' })).rejects.toMatchObject({
        ...refusal('health'),
        message: expect.stringMatching(/^etcd-1 on h1 was not taken out of service/),
      })
    },
  )

  test.each<[string, Partial<ActionRequest>, string]>([
    ['without a lock', { run: { id: 'r', key: 'r', runbook: 'b', hash: '' } }, 'lock'],
    ['with a forged `quorum: lost`', { quorum: 'lost' }, 'living'],
  ])('is refused %s', async (_what, forged, guard) => {
    await expect(act('service.stop', { host: 'h1' }, forged)).rejects.toMatchObject(refusal(guard))
    expect(await countLive()).toBe(3)
  })

  test('is refused after somebody terminated the lock of its run', async () => {
    const run = await begin('stop-consented')
    expect(await waitingOf(run)).toMatchObject({ approval: { message: 'Stop it?' } })
    await world.connection.client.workflow.getHandle('quorate-lock/demo').terminate('by hand')
    await run.handle.executeUpdate('approve', { args: [{ by: 'ada' }] })
    await until('the stop to be refused', async () => (await run.status()).view.waiting?.ask === 2)
    expect((await run.status()).view.waiting?.failure).toMatchObject({
      guard: 'lock',
      message: expect.stringMatching(/no run holds it, so it was terminated manually/),
    })
    await abort(run)
    expect(await countLive()).toBe(3)
  })
})

describe('between the check of the guards and the stop', () => {
  test('only one of three simultaneous stops is done', async () => {
    const ends = await Promise.allSettled(hosts.map((host) => act('service.stop', { host })))
    expect(ends.filter(({ status }) => status === 'fulfilled')).toHaveLength(1)
    expect(await countLive()).toBe(2)
    for (const end of ends) if (end.status === 'rejected') expect(end.reason).toMatchObject(refusal('busy'))
  })

  const deaths: readonly [string, (host: Host) => Promise<void>][] = [
    ['dies', (host) => world.lab.kill(host)],
    ['freezes', (host) => world.lab.freeze(host)],
  ]
  test.each(sampled(deaths))(
    'another member %s, and the stopped one is started again',
    async (_what, harm) => {
      afterGuards = () => harm('h2')
      const stopping = act('service.stop', { host: 'h1' }, { step: 'stop' })
      await expect(stopping).rejects.toMatchObject({
        details: [{ kind: 'failed' }],
        message: expect.stringMatching(
          /^etcd on h1 was stopped, and etcd-2 stopped responding in the meantime: 1 of 3 voting members were left, but quorum requires 2\. It was restarted immediately/,
        ),
      })
      await until('h1 and h3 to serve', async () => (await membersNow(world).catch(() => [])).length >= 2)
      afterGuards = async () => undefined
      // A retry must stop the member again instead of reusing the result of the first attempt.
      await world.lab.thaw('h2').catch(() => undefined)
      await world.lab.run('h2', 'etcd-start')
      await until('all to serve', async () => (await membersNow(world).catch(() => [])).length === 3)
      await act('service.stop', { host: 'h1' }, { step: 'stop' })
      expect(await countLive()).toBe(2)
    },
  )
})

describe('an override', () => {
  test('needs an approval for each guard and is recorded', async () => {
    await world.lab.kill('h3')
    await leaderNow(world)
    const memo: RunMemo = { by: 'bob', override: ['health', 'quorum'], reason: 'h2 is on fire' }
    const run = await begin('stop-consented', { host: 'h2' }, memo)
    const approve = async (ask: number): Promise<string> => {
      await until(`question ${ask}`, async () => (await run.status()).view.waiting?.ask === ask)
      const { approval } = (await run.status()).view.waiting ?? {}
      await run.handle.executeUpdate('approve', { args: [{ by: 'ada', comment: `yes ${ask}`, ask }] })
      return approval?.message ?? ''
    }
    await approve(1)
    expect(await approve(2)).toMatch(
      /^Override guard "health"\? It refused the step: etcd-2 on h2 was not taken out/,
    )
    expect(await approve(3)).toMatch(/^Override guard "quorum"\? .*1 of 3 voting members would remain/s)
    const result = await run.result()
    expect(await countLive()).toBe(1)
    expect(result.overrides).toMatchObject([
      { guard: 'health', by: 'ada', comment: 'yes 2', reason: 'h2 is on fire' },
      { guard: 'quorum', by: 'ada', comment: 'yes 3' },
    ])
    const overridden = ofName(await recordedEvents(recordOf(world), run.id), 'guard.overridden')
    expect(overridden).toMatchObject([
      {
        action: 'service.stop',
        data: { guard: 'health', by: 'ada', comment: 'yes 2', reason: 'h2 is on fire' },
      },
      {
        data: {
          guard: 'quorum',
          comment: 'yes 3',
          refusal: expect.stringMatching(/1 of 3 voting members would remain/),
        },
      },
    ])
  })

  test('of a guard that cannot be overridden has no effect, even if it is forged', async () => {
    const overrides = ['living', 'identity', 'lock', 'instance'].map((guard) => ({
      guard,
      by: 'mallory',
      comment: '',
      reason: 'x',
    }))
    await expect(act('service.stop', { host: 'h1' }, { quorum: 'lost', overrides })).rejects.toMatchObject(
      refusal('living'),
    )
    expect(await countLive()).toBe(3)
  })
})
