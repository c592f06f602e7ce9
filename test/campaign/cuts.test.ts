import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { StateAnswer } from '../../workflows/contract/run-api.ts'
import { type HeldCall, heldProgram, type HeldProgram } from '../support/held-program.ts'
import { until } from '../support/until.ts'
import { jobsOf, type Started, startWorld, whileWriting, whoIsWhere, type World } from '../support/world.ts'
import { sampled } from '../support/breadth.ts'

const MiB = 1024 * 1024

type Program = 'dd' | 'etcd-start' | 'etcd-stop'

/** SSH, Temporal or the worker fails during a run. The run completes, and each command on a host runs once. */
describe('a member moves in spite of the loss of', () => {
  let world: World
  /** The size of an uninterrupted copy of a running member. */
  let undisturbed: { readonly bytes: number; readonly pieces: number }
  /** Each host's programs for writing the chunks of a copy, starting etcd and stopping it. */
  let programs: ReadonlyMap<string, Readonly<Record<Program, HeldProgram>>>
  beforeAll(async () => {
    world = await startWorld({ ballastBytes: 32 * MiB })
    programs = new Map(
      world.lab.hosts.map(({ name, layout }) => {
        const held = (program: Program) => heldProgram(layout, program)
        return [name, { dd: held('dd'), 'etcd-start': held('etcd-start'), 'etcd-stop': held('etcd-stop') }]
      }),
    )
    const { warm, to } = await moved()
    undisturbed = { bytes: warm.bytesSent, pieces: programOn(to, 'dd').calls() }
  })
  afterAll(() => world?.close())

  interface Fault {
    /** The call during which the fault happens. */
    readonly during: (route: Route) => HeldCall
    readonly cause: (route: Route) => Promise<unknown>
  }

  interface Route {
    readonly from: string
    readonly to: string
  }

  const programOn = (host: string, program: Program): HeldProgram => {
    const held = programs.get(host)?.[program]
    if (held === undefined) throw new Error(`There is no host ${host}.`)
    return held
  }
  const stop = ({ from }: Route): HeldCall => programOn(from, 'etcd-stop').hold(1)
  const start = ({ to }: Route): HeldCall => programOn(to, 'etcd-start').hold(1)
  const copy = ({ to }: Route): HeldCall => programOn(to, 'dd').hold(Math.ceil(undisturbed.pieces * 0.7))
  const cutSsh = async ({ from, to }: Route): Promise<void> => {
    world.lab.cutSsh(from)
    world.lab.cutSsh(to)
  }

  const faults: Readonly<Record<string, Fault>> = {
    'SSH during the copy': { during: copy, cause: cutSsh },
    'the Temporal server (kill -9) during the stop of etcd': {
      during: stop,
      cause: async () => {
        await world.temporal.kill9()
        await world.temporal.restart()
      },
    },
    'SSH during the stop of etcd': { during: stop, cause: cutSsh },
    'SSH during the start of etcd': { during: start, cause: cutSsh },
    'the worker (kill -9) during the copy': {
      during: copy,
      cause: async () => {
        await world.worker.kill()
        await world.worker.start()
      },
    },
    'the Temporal server (kill -9) during the copy': {
      during: copy,
      cause: async () => {
        await world.temporal.kill9()
        await world.temporal.restart()
      },
    },
  }

  test.each(sampled(Object.entries(faults)))('%s', async (_what, fault) => {
    const { key, from, to, warm, end, lost } = await moved(fault)
    expect(end.outputs).toMatchObject({ member: 'etcd-1', from, to, agree: true })
    expect(lost).toEqual([])
    const effects = jobsOf(world, key).filter(({ job }) => !/[._](warm|copy)\./.test(job))
    expect(effects.length).toBeGreaterThan(6)
    expect(effects.filter(({ starts, codes }) => starts !== 1 || codes.join() !== '0')).toEqual([])
    // Restarting the copy would resend the 70% that the destination already had. Some blocks are always sent twice,
    // because the running member writes throughout its database.
    expect(warm.bytesSent).toBeLessThan(undisturbed.bytes * 1.4)
  })

  /** Moves etcd-1 to the spare host. The client writes slowly, so that few blocks change during the copy. */
  async function moved(fault?: Fault) {
    const { hosts, free } = whoIsWhere(world)
    const route = { from: hosts['etcd-1'] ?? '', to: free.name }
    const { result, lost } = await whileWriting(
      world,
      async () => {
        const held = fault?.during(route)
        const run = await world.start({ cluster: 'demo', member: 'etcd-1', to: route.to, stable: '500ms' })
        if (fault && held) {
          await untilHeld(held, run)
          await fault.cause(route)
          held.release()
        }
        const end = await run.result()
        const key = (await run.handle.describe()).runId
        const state = await run.handle.query<StateAnswer>('state')
        const [, warm] = Object.entries(state.results).find(([path]) => path.endsWith('warm')) ?? []
        return { key, end, warm: warm?.output as { bytesSent: number } }
      },
      { workers: 1, pauseMs: 100 },
    )
    return { ...route, ...result, lost }
  }
})

/** Waits until the run makes the held call. Fails if the run finishes without making it. */
async function untilHeld(held: HeldCall, { handle }: Started): Promise<void> {
  const ended = async (): Promise<boolean> => (await handle.describe()).status.name !== 'RUNNING'
  await until('the held call', async () => held.waits() || (await ended()), 120_000)
  expect(held.waits()).toBe(true)
}
