import { beforeAll, describe, expect, test } from '@jest/globals'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { temporal } from '@temporalio/proto'
import { bundleWorkflowCode, DefaultLogger, Worker, type WorkflowBundle } from '@temporalio/worker'
import { recordedHistories, stories } from './histories.ts'
import { quiet, workflowBundle } from './temporal-world.ts'
import { campaignTest, inCampaign } from '../support/breadth.ts'


/** Runs that were started by an older version must continue, so the recorded histories must replay. */

const histories = recordedHistories()
const root = resolve(__dirname, '../..')

beforeAll(quiet)

const replay = (workflowBundle: WorkflowBundle, { history, workflowId }: (typeof histories)[number]): Promise<void> =>
  Worker.runReplayHistory({ workflowBundle }, history, workflowId)

test('there is a history of every story', () => {
  expect(histories.map(({ file }) => file)).toEqual(expect.arrayContaining(stories.map(({ name }) => `${name}.json`)))
})

describe('recorded histories', () => {
  /** One worker replays all, because starting one takes longer than a replay. */
  const errors: unknown[] = []
  beforeAll(async () => {
    for await (const { error } of Worker.runReplayHistories({ workflowBundle: await workflowBundle() }, histories)) errors.push(error)
    expect(errors).toHaveLength(histories.length)
  })

  test.each(histories.map(({ file }, at) => ({ file, at })))('$file replays', ({ at }) => {
    expect(errors[at]).toBeUndefined()
  })
})

describe('a run that must continue in a new execution after each step', () => {
  const recorded = histories.find(({ file }) => file === 'for-each.json')

  /** Returns a history in which the output of the first step has a given length. */
  function withOutputOf(bytes: number): (typeof histories)[number] {
    if (!recorded) throw new Error('There is no history of for-each.')
    const changed = structuredClone(recorded)
    const payload = (value: unknown) => ({
      metadata: { encoding: Buffer.from('json/plain') },
      data: Buffer.from(JSON.stringify(value)),
    })
    const [started, ...events] = (changed.history as temporal.api.history.v1.IHistory).events ?? []
    const [, looked] = events.flatMap((event) => event.activityTaskCompletedEventAttributes ?? [])
    if (!started?.workflowExecutionStartedEventAttributes || !looked) throw new Error('The history of for-each has changed.')
    started.workflowExecutionStartedEventAttributes.memo = { fields: { continueAfterEvents: payload(1) } }
    looked.result = { payloads: [payload({ on: 'm1', more: 'x'.repeat(bytes) })] }
    return changed
  }

  test('does so', async () => {
    await expect(replay(await workflowBundle(), withOutputOf(1_900_000))).rejects.toThrow(/[Nn]ondeterminism/)
  })

  test('does not if its state is larger than the server permits', async () => {
    await expect(replay(await workflowBundle(), withOutputOf(2_100_000))).resolves.toBeUndefined()
  })
})

type Change = readonly [file: string, from: string, to: string]

/** Bundles the workflows with changes in their code. */
async function bundleWith(...changes: readonly Change[]): Promise<WorkflowBundle> {
  const planted = mkdtempSync(join(tmpdir(), 'quorate-replay-'))
  try {
    for (const entry of ['dsl', 'views', 'workflows', 'package.json']) cpSync(join(root, entry), join(planted, entry), { recursive: true })
    symlinkSync(join(root, 'node_modules'), join(planted, 'node_modules'))
    for (const [name, from, to] of changes) {
      const file = join(planted, 'workflows', name)
      const text = readFileSync(file, 'utf8')
      expect(text).toContain(from)
      writeFileSync(file, text.replace(from, to))
    }
    const workflowInterceptorModules = [join(planted, 'workflows/decisions/sender.ts')]
    return await bundleWorkflowCode({ workflowsPath: join(planted, 'workflows/index.ts'), workflowInterceptorModules, logger: new DefaultLogger('ERROR') })
  } finally {
    rmSync(planted, { recursive: true })
  }
}

campaignTest('more promises between steps break only runs whose branches do not take turns', async () => {
  // The first branch becomes the slowest.
  const delay = `for (let n = context.path.charCodeAt(2); n < 100; n += 0.02) await 0\n`
  const bundle = await bundleWith(
    ['interpreter/walker.ts', 'let startedMs = ports.now()\n', `let startedMs = ports.now()\n${delay}`],
    ['interpreter/walker.ts', 'this.#setOutput(step, context, output)\n      const', `${delay}this.#setOutput(step, context, output)\nconst`],
  )
  const replayed = (story: string) => Promise.all(histories.filter(({ file }) => file === `${story}.json`).map((one) => replay(bundle, one)))
  await expect(replayed('in-turns')).resolves.toHaveLength(1)
  await expect(replayed('without-turns')).rejects.toThrow(/[Nn]ondeterminism/)
})

const inCampaignAlone = inCampaign ? describe : () => undefined
inCampaignAlone('the check fails', () => {
  let bundle: WorkflowBundle
  beforeAll(async () => {
    bundle = await bundleWith(
      ['run/temporal-ports.ts', 'this.#calls++\n', 'this.#calls++\n    await sleep(1)\n'],
      ['plan/plan-ports.ts', 'scheduleActivity }', 'scheduleActivity, sleep }'],
      ['plan/plan-ports.ts', 'async read(call) {\n', 'async read(call) {\n      await sleep(1)\n'],
    )
  })

  test.each(stories)('for $name if each action has a new timer before it', async ({ name }) => {
    const recorded = histories.find(({ file }) => file === `${name}.json`)
    if (!recorded) throw new Error(`There is no history of ${name}.`)
    await expect(replay(bundle, recorded)).rejects.toThrow(/[Nn]ondeterminism/)
  })
})
