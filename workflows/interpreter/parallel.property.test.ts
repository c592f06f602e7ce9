import { createHash } from 'node:crypto'
import { expect, test } from '@jest/globals'
import { draws, fc } from '../../test/support/properties.ts'
import type { Json, Program, Step } from '../../dsl/program/program.ts'
import {
  always,
  forEach,
  group,
  parallel,
  program,
  rescuedBy,
  undoneBy,
  uses,
} from '../../test/replay/build.ts'
import { type Answer, Cut, type Script, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import { TimedWorld } from '../../test/replay/timed-world.ts'
import { interpret } from './interpreter.ts'
import type { ActionCall, RunState } from '../contract/ports.ts'
import type { RunEnd } from './run-end.ts'

/** Properties of parallel steps, with random durations, failures, decisions and continue-as-new. */

type Build = ReturnType<typeof uses>

interface Shape {
  readonly kind: 'uses' | 'group' | 'parallel' | 'forEach'
  readonly undo: boolean
  readonly rescue: boolean
  readonly always: boolean
  readonly skippable: boolean
  readonly most: number
  readonly inside: readonly Shape[]
}

const shape = (depth: number): fc.Arbitrary<Shape> =>
  fc.record({
    kind: fc.constantFrom<Shape['kind'][]>(
      'uses',
      ...(depth > 0 ? (['uses', 'group', 'parallel', 'parallel', 'forEach'] as const) : []),
    ),
    undo: fc.boolean(),
    rescue: fc.integer({ min: 0, max: 4 }).map((number) => number === 0),
    always: fc.boolean(),
    skippable: fc.boolean(),
    most: fc.integer({ min: 2, max: 3 }),
    inside: depth > 0 ? fc.array(shape(depth - 1), { minLength: 2, maxLength: 3 }) : fc.constant([]),
  })

/** Builds a valid program: steps that run at the same time as others have no `always`. */
function built(one: Shape, id: string, beside = false): Build {
  const branches = beside || one.kind === 'parallel' || one.kind === 'forEach'
  const inside = one.inside.map((inner, index) => built(inner, `${id}_${index}`, branches))
  const { skippable } = one
  const own = (): Build => {
    switch (one.kind) {
      case 'uses':
        return uses(id, 'do', {}, { skippable })
      case 'group':
        return group(id, inside)
      case 'parallel':
        return parallel(id, inside)
      case 'forEach':
        return forEach(id, 'inputs.list', inside, { maxParallel: one.most })
    }
  }
  const owner = one.kind === 'uses' && one.undo ? undoneBy(own(), uses(`${id}_undo`, 'undo')) : own()
  const rescued = one.rescue
    ? rescuedBy(owner, undoneBy(uses(`${id}_r`, 'do'), uses(`${id}_ru`, 'undo')))
    : owner
  return one.always && !beside ? always(rescued, uses(`${id}_z`, 'do')) : rescued
}

const programs = fc.array(shape(2), { minLength: 1, maxLength: 3 }).map((shapes) =>
  program(
    'random',
    shapes.map((one, index) => built(one, `s${index}`)),
  ),
)

const fates = fc.array(
  fc.constantFrom<('ok' | 'failed' | 'unknown')[]>('ok', 'ok', 'ok', 'ok', 'ok', 'ok', 'failed', 'unknown'),
  { minLength: 1, maxLength: 40 },
)
const wills = fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 1, maxLength: 20 })
const durations = fc.array(fc.integer({ min: 1, max: 30 }), { minLength: 1, maxLength: 20 })
const cuts = fc
  .array(fc.integer({ min: 1, max: 40 }), { maxLength: 4 })
  .map((all) => all.toSorted((a, b) => a - b))

const hash = (text: string): number =>
  Array.from(text).reduce((sum, character) => (sum * 31 + character.charCodeAt(0)) % 1_000_003, 7)

interface Drawn {
  readonly fate: readonly ('ok' | 'failed' | 'unknown')[]
  readonly will: readonly number[]
  readonly lasts: readonly number[]
  readonly cutAfter: readonly number[]
  readonly cancelAfter?: number
}

const drawn = fc.record({ fate: fates, will: wills, lasts: durations, cutAfter: cuts })

const mostWaits = 10

function worldOf(draw: Drawn): TimedWorld {
  const { lasts, cutAfter, cancelAfter } = draw
  return new TimedWorld({
    ...scriptOf(draw),
    cutAfter,
    ...(cancelAfter !== undefined && { cancelAfter }),
    takes: (path) => lasts[hash(path) % lasts.length] ?? 1,
  })
}

function scriptOf({ fate, will }: Pick<Drawn, 'fate' | 'will'>): Pick<Script, 'decide' | 'answer'> {
  return {
    decide: ({ offers }, number) =>
      number > mostWaits ? 'abort' : (offers[(will[number % will.length] ?? 0) % offers.length] ?? 'abort'),
    answer: (path, attempt): Answer => {
      const one = fate[(hash(path) + attempt) % fate.length] ?? 'ok'
      return one === 'ok' ? { output: {} } : one
    },
  }
}

const inputs = { list: ['a', 'b', 'c', 'd'] }

async function executions(subject: Program, world: TimedWorld): Promise<RunEnd> {
  let state: RunState | undefined
  for (let number = 0; number < 100; number++) {
    try {
      return await interpret(subject, { inputs, run: {} }, world, state)
    } catch (error) {
      if (!(error instanceof Cut)) throw error
      expect(world.busy).toBe(false)
      state = JSON.parse(JSON.stringify(error.state)) as RunState
    }
  }
  throw new Error('The run did not end.')
}

test('no step succeeds twice, and no step runs while people are asked', async () => {
  await fc.assert(
    fc.asyncProperty(programs, drawn, async (subject, draw) => {
      const world = worldOf(draw)
      await executions(subject, world)
      const done = world.log.filter(({ what }) => what === 'done').map(({ path }) => path)
      expect(done.toSorted()).toEqual([...new Set(done)].toSorted())
      const open = new Set<string>()
      let asked = 0
      let asking = false
      for (const { what, path } of world.log) {
        if (what === 'begins') {
          expect([path, asking]).toEqual([path, false])
          open.add(path)
        } else if (what === 'done' || what === 'failed') open.delete(path)
        else {
          asking = what === 'asked'
          if (asking) asked++
          expect([...open]).toEqual([])
        }
      }
      fc.pre(asked > 0)
    }),
    { numRuns: draws(200), maxSkipsPerRun: 500 },
  )
})

test('a loop completes, and never runs more iterations at a time than allowed', async () => {
  let most = 0
  await fc.assert(
    fc.asyncProperty(
      fc.integer({ min: 2, max: 4 }),
      fc.integer({ min: 0, max: 9 }),
      durations,
      cuts,
      async (max, count, lasts, cutAfter) => {
        const subject = program('loop', [
          forEach('e', 'inputs.list', [uses('a', 'do'), uses('b', 'do')], { maxParallel: max }),
        ])
        const world = new TimedWorld({ cutAfter, takes: (path) => lasts[hash(path) % lasts.length] ?? 1 })
        const list = Array.from({ length: count }, (_, index) => `i${index}`)
        let state: RunState | undefined
        for (;;) {
          try {
            expect(await interpret(subject, { inputs: { list }, run: {} }, world, state)).toEqual({
              kind: 'done',
              outputs: {},
            })
            break
          } catch (error) {
            if (!(error instanceof Cut)) throw error
            state = JSON.parse(JSON.stringify(error.state)) as RunState
          }
        }
        const under = new Map<string, number>()
        for (const { what, path } of world.log) {
          const item = path.slice(0, path.indexOf(']'))
          if (what === 'begins') under.set(item, (under.get(item) ?? 0) + 1)
          if (what === 'done' && path.endsWith('/b')) under.delete(item)
          most = Math.max(most, under.size)
          expect(under.size).toBeLessThanOrEqual(max)
        }
        expect(world.called.toSorted()).toEqual(
          list.flatMap((item) => [`e[${item}]/a`, `e[${item}]/b`]).toSorted(),
        )
      },
    ),
    { numRuns: draws(150) },
  )
  expect(most).toBe(4)
})

/** A world in which all calls that start together finish at the same moment. */
class SimultaneousWorld extends ScriptedWorld {
  #end: Promise<void> | undefined

  override async call(call: ActionCall): Promise<Json> {
    const answer = super.call(call)
    answer.catch(() => undefined)
    this.#end ??= new Promise((end) => {
      setImmediate(() => {
        this.#end = undefined
        end()
      })
    })
    await this.#end
    return answer
  }
}

/**
 * The order depends on the number of promises between two steps. If it changes, the histories of running workflows do
 * not replay. Do not update the expected value unless the generated programs change.
 */
test('branches whose steps end at the same moment go on in a fixed order', async () => {
  const order = createHash('sha256')
  for (const [subject, draw] of fc.sample(fc.tuple(programs, drawn), { seed: 1, numRuns: 150 })) {
    const world = new SimultaneousWorld(scriptOf(draw))
    await interpret(subject, { inputs, run: {} }, world)
    order.update(world.called.join())
  }
  expect(order.digest('hex').slice(0, 16)).toBe('f917299fe0b1300d')
})

test('a rollback undoes the steps in the reverse order of their completion', async () => {
  await fc.assert(
    fc.asyncProperty(programs, drawn, async (subject, draw) => {
      const world = worldOf(draw)
      const end = await executions(subject, world)
      fc.pre(end.kind === 'rolledBack')
      const last = world.calls.findLastIndex(({ undo, step }) => !undo && !step.includes('/always/'))
      const owners = world.calls
        .slice(last + 1)
        .filter(({ undo }) => undo)
        .map(({ step }) => step.slice(0, step.lastIndexOf('/undo/')))
      const ended = world.log
        .filter(({ what, path }) => what === 'done' && !path.includes('/undo/'))
        .map(({ path }) => path)
      const whole = [...new Set(owners)].filter((path) => ended.includes(path))
      expect(whole).toEqual(
        ended.filter((path) => stepAt(path, subject)?.undo && !path.includes('/always/')).toReversed(),
      )
      // Failed steps may have taken effect, so they are undone too.
      const tried = world.log.filter(
        ({ what, path }) => what === 'failed' && !path.includes('/undo/') && !path.includes('/always/'),
      )
      for (const { path } of tried)
        if (stepAt(path, subject)?.undo) expect([path, owners.includes(path)]).toEqual([path, true])
      fc.pre(whole.length > 1)
    }),
    { numRuns: draws(35), maxSkipsPerRun: 500 },
  )
})

test('the `always` steps of a step that has begun run however the run ends', async () => {
  await fc.assert(
    fc.asyncProperty(programs, drawn, fc.integer({ min: 1, max: 20 }), async (subject, draw, cancelAfter) => {
      const world = worldOf({ ...draw, cancelAfter })
      const end = await executions(subject, world)
      expect(['cancelled', 'done', 'failed', 'aborted', 'rolledBack']).toContain(end.kind)
      const paths = world.calls.map(({ step }) => step)
      let seen = 0
      for (const path of new Set(paths)) {
        const after = stepAt(path, subject)?.always
        if (!after || path.includes('/always/') || path.includes('/undo/')) continue
        seen++
        expect([
          path,
          paths.lastIndexOf(`${path}/always/${after[0]?.id ?? ''}`) > paths.lastIndexOf(path),
        ]).toEqual([path, true])
      }
      fc.pre(seen > 0)
    }),
    { numRuns: draws(90), maxSkipsPerRun: 500 },
  )
})

function stepAt(path: string, { steps }: Program): Step | undefined {
  const key = path.replace(/\[[^\]]*\]/g, '')
  const all = (list: readonly Step[]): readonly Step[] =>
    list.flatMap((one) => [
      one,
      ...all('steps' in one ? one.steps : []),
      ...all(one.rescue ?? []),
      ...all(one.always ?? []),
    ])
  return all(steps).find((one) => one.key === key)
}
