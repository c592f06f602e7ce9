import { execFile } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts } from '../hosts/world.ts'
import { Operator } from '../odd/operator.ts'
import { playOnHosts } from '../simulator/real/play.ts'
import { realSeeds } from '../simulator/real/seeds.ts'
import type { RealMilestone } from '../simulator/real/session.ts'
import type { Outcome } from '../simulator/series.ts'
import type { Milestone } from '../simulator/story/session.ts'
import { isInShare } from '../support/breadth.ts'

/**
 * Plays stories of the simulator on real hosts, and requires the same course. QUORATE_STORIES selects seeds, as in
 * `12 230`. If QUORATE_ODD_LOG is set, the real course of each story is appended to that file.
 */

const { QUORATE_STORIES: selection, QUORATE_ODD_LOG: log } = process.env
const seeds = selection?.trim().split(/\s+/).map(Number) ?? realSeeds.filter((_, at) => isInShare(at))

/** The judge's verdict does not count here: a defect of the product must show in the model as it does on hosts. */
async function simulate(seed: number) {
  const command = [join(__dirname, '../simulator/run.mjs'), '--seed', String(seed), '--json']
  const { stdout } = await promisify(execFile)(process.execPath, command).catch(
    (error: Error & { code: unknown; stdout: string }) =>
      error.code === 1 && error.stdout ? error : Promise.reject(error),
  )
  const [told] = (JSON.parse(stdout) as Outcome).told
  if (!told) throw new Error(`The simulator told no story for seed ${seed}.`)
  return told
}

/** The story does not determine which of several equal survivors is chosen, so each stands for the others. */
function comparable(
  { equalHosts = [], ...real }: RealMilestone,
  simulated: Milestone | undefined,
): Milestone {
  return real.kind === 'run' && simulated?.kind === 'run' && equalHosts.includes(simulated.sourceHost)
    ? { ...real, sourceHost: simulated.sourceHost }
    : real
}

describeOnHosts('stories of the simulator on real hosts', () => {
  let operator: Operator
  beforeAll(async () => {
    operator = await Operator.start()
  })
  afterAll(() => operator?.close())

  test.each(seeds)('seed %i has the same findings, runs, sources and keys', async (seed) => {
    const [beganMs, lines]: [number, string[]] = [Date.now(), []]
    const tell = (line: string) => {
      lines.push(line)
      if (log) appendFileSync(log, `${seed} | ${Math.round((Date.now() - beganMs) / 1000)} s | ${line}\n`)
    }
    const model = await simulate(seed)
    try {
      const real = await playOnHosts(operator, model.story, tell)
      const milestones = real.milestones.map((one, at) => comparable(one, model.milestones[at]))
      expect({ milestones, keys: real.keys }).toEqual({ milestones: model.milestones, keys: model.keys })
      tell('The model agrees.')
    } catch (error) {
      tell(String(error))
      const courses = ['On real hosts:', ...lines, '', 'In the model:', ...model.lines]
      throw new Error(courses.join('\n'), { cause: error })
    }
  })
})
