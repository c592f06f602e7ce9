import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from '@jest/globals'
import { until } from '../support/until.ts'
import { startRun } from '../support/world.ts'
import type { Stage } from './stage.ts'
import { peopleOf } from './suite.ts'
import { botOf, type ChatWorld, heardFrom, idsOf } from './world.ts'

/** This runbook takes no lock, so many runs can wait at once. */
const justAsk = `runbook: 1
name: just-ask
title: Just ask
inputs:
  note: { type: string, description: What it is about }
steps:
  - name: agree
    approve: { message: 'About \${{ inputs.note }}: go on?' }
`

/** Registers a test of the bot under its platform's rate limits, while `runs` runs wait for at least `waitMs`. */
export function limitsSuite(
  worldOf: () => ChatWorld,
  startStage: () => Promise<Stage>,
  { runs, waitMs }: { runs: number; waitMs: number },
): void {
  test(
    `the bot answers within five seconds while ${runs} runs wait`,
    async () => {
      const [world, stage] = [worldOf(), await startStage()]
      writeFileSync(join(world.runbooks, 'just-ask.yaml'), justAsk)
      // Use a separate store, because a cursor from another server is meaningless here.
      const state = {
        ...world,
        environment: {
          ...world.environment,
          QUORATE_STATE: join(world.directory, `limits-${stage.platform}`),
        },
      }
      const bot = botOf(state, stage)
      try {
        const grace = await stage.person('grace')
        peopleOf(state, (people) =>
          people.enrol(people.offer('grace', Date.now() + 60_000), `${stage.platform}:${grace.account}`),
        )
        await bot.start()
        const tookMs: number[] = []
        const ask = async (words: string, answer: RegExp): Promise<void> => {
          const [after, fromMs] = [await idsOf(stage), Date.now()]
          await grace.say(words)
          await heardFrom(stage, answer, { after })
          tookMs.push(Date.now() - fromMs)
        }
        const count = async (pattern: RegExp) =>
          (await stage.said()).filter(({ text }) => pattern.test(text)).length
        const beganMs = Date.now()
        const started = await Promise.all(
          Array.from({ length: runs }, (_, at) =>
            startRun(world.connection, 'just-ask', { note: `n${at}` }, { by: 'ada' }),
          ),
        )
        await until('the burst to be used up', async () => (await count(/Just ask|go on\?/)) >= 3)
        await ask('help show', /show \[RUN\]/)
        // A user sends a command every twenty seconds.
        while (Date.now() - beganMs < waitMs) {
          await sleep(20_000)
          await ask('runs', /^Runs/)
        }
        await until('all questions', async () => (await count(/go on\?/)) === runs, 600_000, 500)
        // Allow one edit, because a run may have been announced just before it started waiting.
        expect((await stage.said()).filter(({ edits }) => edits > 1)).toEqual([])
        await ask(`approve ${started[0]?.id}`, /Accepted: approve/)
        // A click is acknowledged as quickly, even after replies have used up their share.
        const { id: question } = await heardFrom(stage, /About n1: go on\?/)
        for (let reply = 0; reply < 6; reply++) await grace.say('help show')
        const clickedMs = Date.now()
        await grace.choose(question, 'approve')
        await heardFrom(stage, /About n1: go on\?\n→ approved by grace/)
        tookMs.push(Date.now() - clickedMs)
        await heardFrom(stage, /Just ask: done after/, { timeoutMs: 300_000 })
        for (const { handle } of started.slice(2)) await handle.terminate()
        if (waitMs > 0)
          console.log(
            `${stage.platform}: ${tookMs.length} answers, the slowest after ${Math.max(...tookMs)} ms`,
          )
        expect(Math.max(...tookMs)).toBeLessThan(5000)
      } finally {
        await bot.stop()
        await stage.stop()
      }
    },
    300_000 + 2 * waitMs,
  )
}
