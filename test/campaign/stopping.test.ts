import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { logLines, pageOf } from '../support/watched-worker.ts'
import { until } from '../support/until.ts'
import {
  inventoryText,
  liveEndpoints,
  startRun,
  startWorld,
  whoIsWhere,
  type World,
} from '../support/world.ts'

describe('SIGTERM of the only worker', () => {
  let world: World
  const runbooks = mkdtempSync(join(tmpdir(), 'quorate-stopping-'))
  const settings = { QUORATE_STOP_WAIT: '5m', QUORATE_LOG: 'json', QUORATE_LISTEN: '127.0.0.1:0' }
  beforeAll(async () => {
    writeFileSync(join(runbooks, 'two-stops.yaml'), twoStopsText)
    writeFileSync(join(runbooks, 'slow-disruption.yaml'), slowText(join(runbooks, 'go')))
    world = await startWorld({ settings: { ...settings, QUORATE_RUNBOOKS: runbooks } })
    // A host outside the cluster.
    const inventory = parseDocument(inventoryText(world))
    inventory.setIn(['hosts', 'web'], inventory.getIn(['hosts', whoIsWhere(world).free.name]))
    writeFileSync(world.lab.inventory, inventory.toString())
  })
  afterAll(async () => {
    await world?.worker.kill()
    await world?.close()
    rmSync(runbooks, { recursive: true })
  })

  const stops = (run: string) =>
    logLines(world).filter(
      (line) => line.run === run && line.action === 'service.stop' && line.outcome === 'done',
    )
  const live = async () => (await liveEndpoints(world)).length
  const said = () => logLines(world).map(({ message }) => message)

  test('lets a move bring its member back, and is not ready meanwhile', async () => {
    const { free } = whoIsWhere(world)
    expect(await pageOf(world, '/readyz')).toMatchObject({ status: 200 })
    const run = await world.start({ cluster: 'demo', member: 'etcd-1', to: free.name, stable: '5s' })
    await until('the stop', () => stops(run.id).length > 0, 120_000, 10)
    const startMs = Date.now()
    const ended = world.worker.stop()
    await until('the worker to say why it stays', () => said().some((line) => line.startsWith('Stopping.')))
    expect(await pageOf(world, '/readyz')).toMatchObject({
      status: 503,
      text: expect.stringContaining('stopping'),
    })
    expect(await pageOf(world, '/healthz')).toMatchObject({ status: 200 })
    await ended
    process.stderr.write(`The worker ended ${Date.now() - startMs} ms after SIGTERM.\n`)
    expect(await liveEndpoints(world)).toContain(free.endpoint)
    expect(await live()).toBe(3)

    await world.worker.start()
    expect((await run.result()).outputs).toMatchObject({ to: free.name, agree: true })
    expect(stops(run.id)).toMatchObject([
      { level: 'info', runbook: 'etcd-migrate-node', cluster: 'demo', step: expect.stringContaining('stop') },
    ])
    await until('the end in the log', () =>
      logLines(world).some((line) => line.run === run.id && line.message === 'The run finished: done'),
    )
  })

  test('knows of a member that a worker before it took down', async () => {
    const { free } = whoIsWhere(world)
    const run = await world.start({ cluster: 'demo', member: 'etcd-2', to: free.name, stable: '500ms' })
    await until(
      'the next step',
      () => logLines(world).some((line) => line.run === run.id && line.action === 'service.disable'),
      120_000,
      10,
    )
    await world.worker.kill()
    await world.worker.start()
    expect(await live()).toBe(2)
    await world.worker.stop()
    expect(await live()).toBe(3)
    await world.worker.start()
    await run.result()
  })

  /** Starts a run that keeps the first member down for a while and then moves on to the second. */
  async function twoStops(inputs: { readonly down: string; readonly ask?: boolean }) {
    const { hosts } = whoIsWhere(world)
    const given = { cluster: 'demo', first: hosts['etcd-1'], second: hosts['etcd-2'], ...inputs }
    const run = await startRun(world.connection, 'two-stops', given)
    await until('the stop', () => stops(run.id).length > 0)
    return run
  }

  test('takes no further member down, and the next worker does that as a first attempt', async () => {
    const run = await twoStops({ down: '3s' })
    const other = await startRun(world.connection, 'slow-disruption', { host: 'web' })
    await until('its step', () =>
      logLines(world).some((line) => line.run === other.id && line.step === 'slow'),
    )
    const ended = world.worker.stop()
    await until('the second stop to be held', () =>
      said().some((line) => line.endsWith('left for the next worker')),
    )
    writeFileSync(join(runbooks, 'go'), '')
    await ended
    expect(stops(run.id)).toHaveLength(1)
    expect(await live()).toBe(3)

    await world.worker.start()
    await Promise.all([run.result(), other.result()])
    const begun = ofName(await recordedEvents(recordOf(world), run.id), 'action.begun')
    expect(begun.filter(({ action }) => action === 'service.stop').map(({ attempt }) => attempt)).toEqual([
      1, 1,
    ])
  })

  test('does not wait for a person, ends when its time is over, and at once after a second signal', async () => {
    const run = await twoStops({ down: '45s', ask: true })
    await until('the question', async () => (await run.status()).view.waiting !== undefined)
    await world.worker.stop()
    expect(said()).toContainEqual(
      expect.stringContaining('etcd-1 of demo is still down: its run is paused or waiting'),
    )

    await world.worker.start({ QUORATE_STOP_WAIT: '4s' })
    await run.handle.executeUpdate('approve', { args: [{ by: 'test' }] })
    await world.worker.stop()
    expect(said()).toContainEqual(expect.stringContaining('etcd-1 of demo is still down: timed out after 4s'))

    await world.worker.start()
    const before = said().length
    process.kill(world.worker.pid() ?? Number.NaN, 'SIGTERM')
    await until('the wait', () =>
      said()
        .slice(before)
        .some((line) => line.startsWith('Stopping.')),
    )
    await world.worker.stop()
    expect(await live()).toBe(2)
    await world.worker.start()
    await run.result()
  })
})

const twoStopsText = `runbook: 1
name: two-stops
title: Stop and start two members
inputs:
  cluster: { type: cluster }
  first: { type: host }
  second: { type: host }
  down: { type: duration }
  ask: { type: boolean, default: false }
steps:
  - forEach: '[inputs.first, inputs.second]'
    as: host
    with: { host: '\${{ host }}' }
    steps:
      - uses: service.stop
        undo: service.start
      - if: inputs.ask && host == inputs.first
        approve: { message: Go on? }
      - if: host == inputs.first
        wait: \${{ inputs.down }}
      - uses: service.start
      - gate: etcd.inspect
        until: gate.healthy
        every: 200ms
        timeout: 1m
`

/** Its step keeps a stopping worker alive until the file exists. */
const slowText = (file: string) => `runbook: 1
name: slow-disruption
title: Wait for a file
inputs:
  host: { type: host }
steps:
  - id: slow
    uses: host.run.disrupt
    with:
      host: \${{ inputs.host }}
      run: [sh, -c, 'until [ -e "$0" ]; do sleep 0.1; done', '${file}']
    timeout: 2m
`
