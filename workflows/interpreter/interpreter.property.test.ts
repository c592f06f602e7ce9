import { expect, test } from '@jest/globals'
import { draws, fc } from '../../test/support/properties.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import { fates, inputs, programs, RandomWorld, wills } from '../../test/replay/random-programs.ts'
import { Cut, type ScriptedWorld } from '../../test/replay/scripted-world.ts'
import { interpret } from './interpreter.ts'
import type { RunState } from '../contract/ports.ts'
import type { RunEnd } from './run-end.ts'

const mostExecutions = 2000

/** Runs to the end, over several executions. Each continues from the state of the last one, as JSON. */
async function executions(subject: Program, world: ScriptedWorld): Promise<RunEnd> {
  let state: RunState | undefined
  for (let number = 0; number < mostExecutions; number++) {
    try {
      return await interpret(subject, { inputs, run: {} }, world, state)
    } catch (error) {
      if (!(error instanceof Cut)) throw error
      state = JSON.parse(JSON.stringify(error.state)) as RunState
    }
  }
  throw new Error(`The run did not end within ${mostExecutions} executions.`)
}

const effects = (world: ScriptedWorld): readonly string[] =>
  world.calls.map(({ step: path, undo, summary }) => `${undo ? 'undo ' : ''}${path} ${summary}`)

const asked = (world: ScriptedWorld): readonly string[] =>
  world.waits.map((waiting) => JSON.stringify({ ...waiting, sinceMs: 0 }))

test('a run that continues as new at any boundary ends like one that does not', async () => {
  await fc.assert(
    fc.asyncProperty(programs, fates, wills, fc.nat(), async (subject, fate, will, where) => {
      const whole = new RandomWorld(fate, will)
      const end = await executions(subject, whole)
      const boundary = 1 + (where % Math.max(1, whole.boundaries))
      const cut = new RandomWorld(fate, will, (number) => (number === boundary ? 'cut' : 'go'))
      expect(await executions(subject, cut)).toEqual(end)
      expect(effects(cut)).toEqual(effects(whole))
      expect(asked(cut)).toEqual(asked(whole))
    }),
    { numRuns: draws(1000) },
  )
})

test('so does a run that continues as new at every boundary', async () => {
  await fc.assert(
    fc.asyncProperty(programs, fates, wills, async (subject, fate, will) => {
      const whole = new RandomWorld(fate, will)
      const end = await executions(subject, whole)
      const cut = new RandomWorld(fate, will, (number) => (number % 2 === 1 ? 'cut' : 'go'))
      expect(await executions(subject, cut)).toEqual(end)
      expect(effects(cut)).toEqual(effects(whole))
      expect(cut.views.at(-1)?.steps.map(({ step: path, status }) => [path, status])).toEqual(
        whole.views.at(-1)?.steps.map(({ step: path, status }) => [path, status]),
      )
    }),
    { numRuns: draws(1000) },
  )
})

test('a rollback undoes all steps since the last point of no return, newest first', async () => {
  await fc.assert(
    fc.asyncProperty(programs, fates, wills, async (subject, fate, will) => {
      const world = new RandomWorld(fate, will)
      const end = await executions(subject, world)
      fc.pre(end.kind === 'rolledBack') // one in some thirty; only these count as runs
      expect(takenBack(world, subject)).toEqual(expected(world, subject))
    }),
    { numRuns: draws(120), maxSkipsPerRun: 500 },
  )
})

test('the `always` steps of a step that has begun always run', async () => {
  await fc.assert(
    fc.asyncProperty(programs, fates, wills, fc.nat(), async (subject, fate, will, when) => {
      const world = new RandomWorld(fate, will, (number) => (number === 1 + (when % 40) ? 'cancel' : 'go'))
      await executions(subject, world)
      const paths = world.calls.map(({ step: path }) => path)
      let seen = 0
      for (const path of new Set(paths)) {
        const after = stepAt(path, subject)?.always
        if (!after || path.includes('/always/') || path.includes('/undo/')) continue
        seen++
        const first = paths.lastIndexOf(`${path}/always/${after[0]?.id ?? ''}`)
        expect([path, first > paths.lastIndexOf(path)]).toEqual([path, true])
      }
      fc.pre(seen > 0)
    }),
    { numRuns: draws(320), maxSkipsPerRun: 500 },
  )
})

/** The steps that the final rollback undid, in order. */
function takenBack(world: ScriptedWorld, subject: Program): readonly string[] {
  const last = world.calls.findLastIndex(({ undo, step: path }) => !undo && !path.includes('/always/'))
  const owners = world.calls
    .slice(last + 1)
    .filter(({ undo }) => undo)
    .map(({ step: path }) => path.slice(0, path.lastIndexOf('/undo/')))
  return owners.filter((path, index) => !hasBody(path, subject) && owners.indexOf(path) === index)
}

/** The steps that a rollback has to undo, in order, derived from the call log. */
function expected(world: ScriptedWorld, subject: Program): readonly string[] {
  const forward = world.calls.filter(({ undo }) => !undo)
  const touched = new Map<string, 'done' | 'half' | 'unknown'>()
  const log: string[] = []
  for (const call of forward) {
    const answer = world.answered(call)
    const before = touched.get(call.step)
    log.splice(0, log.length, ...log.filter((path) => path !== call.step), call.step)
    if (typeof answer !== 'string') touched.set(call.step, 'done')
    else if (answer === 'unknown') touched.set(call.step, 'unknown')
    else if (answer === 'failed' && before !== 'unknown') touched.set(call.step, 'half')
  }
  const crossed = log.findLastIndex((path) => crosses(path, touched.get(path), subject))
  return log
    .slice(crossed + 1)
    .filter((path) => touched.has(path) && stepAt(path, subject)?.undo)
    .toReversed()
}

const crosses = (path: string, how: string | undefined, subject: Program): boolean => {
  const found = stepAt(path, subject)
  return found?.noReturn !== undefined && (how === 'done' || (how === 'unknown' && found.kind === 'uses'))
}

const hasBody = (path: string, subject: Program): boolean => {
  const kind = stepAt(path, subject)?.kind
  return kind === 'steps' || kind === 'forEach' || kind === 'call'
}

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
