import { readdirSync, readFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { Step } from '../../dsl/program/program.ts'
import { whileInUse } from '../application/undisturbed.ts'
import { inCampaign } from '../support/breadth.ts'
import { expectEachCommandOnce, killWorkerAt } from '../support/kills.ts'
import { leaderNow, startWorld, whoIsWhere, type World } from '../support/world.ts'

/**
 * The steps at which the worker is killed: every step that makes changes, loading the runbook, and one read-only step.
 */
const steps = inCampaign ? ['(loading)', 'before', ...changingSteps()] : ['stop', 'start']

/** Each run has at most eight kills, at steps that are far apart. */
const runs = Math.ceil(steps.length / 8)
const kills = steps
  .slice(0, runs)
  .map((_, first) => steps.filter((_step, at) => at % runs === first))
  .map((each) => [each.join(', '), each] as const)

describe('a move of the leader while a client writes, with kill -9 of the worker', () => {
  let world: World
  beforeAll(async () => {
    world = await startWorld({ owned: true })
  })
  afterAll(() => world?.close())

  test.each(kills)('at %s: the run completes, and each command on a host runs once', async (_names, each) => {
    // Only moving the leader runs every step.
    const member = await leaderNow(world)
    const { free } = whoIsWhere(world)
    const { result, lost } = await whileInUse(world, async () => {
      const run = await world.start({ cluster: 'demo', member, to: free.name, stable: '500ms' })
      for (const step of each) await killWorkerAt(world, run, step)
      return { run, ...(await run.result()) }
    })
    expect(result.outputs).toMatchObject({ member, to: free.name, agree: true })
    expect(lost).toEqual([])
    await expectEachCommandOnce(world, result.run)
  })
})

function changingSteps(): string[] {
  const directory = resolve(__dirname, '../../runbooks')
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.yaml'),
  )
  const textOf = (file: string) => readFileSync(join(directory, file), 'utf8')
  const library = new Map(files.map((file) => [basename(file, '.yaml'), { file, text: textOf(file) }]))
  const file = 'etcd-migrate-node.yaml'
  const compiled = compileRunbook({ file, text: textOf(file), catalogue, library })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  const leaves = (step: Step): string[] => {
    // A called runbook has its own tests, so one kill in it is enough. This move needs no conditional call.
    if (step.kind === 'call') return step.if ? [] : step.steps.flatMap(leaves).slice(0, 1)
    if (step.kind === 'steps' || step.kind === 'forEach' || step.kind === 'parallel')
      return step.steps.flatMap(leaves)
    return step.kind === 'uses' && catalogue.get(step.uses)?.effect !== 'read' ? [step.key] : []
  }
  return compiled.value.steps.flatMap(leaves)
}
