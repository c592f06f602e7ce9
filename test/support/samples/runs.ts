import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomUUID } from 'node:crypto'
import { openSqliteStore } from '../../../audit/record/sqlite.ts'
import type { RunOutcome } from '../../../audit/record/event.ts'
import type { Json } from '../../../dsl/util/json.ts'
import { beganOf, type Story, storyOf } from './record.ts'

export interface SampleRun {
  readonly runbook: string
  readonly atMs: number
  readonly cluster?: string
  /** Actions with their outputs. Each takes one second. */
  readonly steps?: Readonly<Record<string, Json>>
  readonly outcome?: RunOutcome | 'open'
  readonly quorum?: 'lost'
  readonly more?: (story: Story) => void
}

/** Opens a temporary audit log, to which a test adds short runs. */
export function sampleLog() {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-runs-'))
  const store = openSqliteStore(join(directory, 'audit.db'))
  return {
    store,
    async add({ runbook, atMs, cluster = 'demo', steps = {}, outcome = 'done', quorum, more }: SampleRun) {
      const story = storyOf(randomUUID(), `${runbook}-${cluster}`, atMs)
      const inputs = { soak: { type: 'duration' } }
      const program = await store.putBlob(Buffer.from(JSON.stringify({ quorum, actions: steps, inputs })))
      story.tell(
        'run.began',
        {},
        { ...beganOf(runbook, runbook, cluster, 'ada'), program, inputs: { soak: 5000 } },
      )
      for (const [action, output] of Object.entries(steps)) {
        story.tell(
          'action.begun',
          { action, step: action },
          { effect: 'read', with: { cluster }, undo: false },
        )
        story.pass(1000)
        story.tell('action.done', { action, step: action }, { output, ms: 1000 })
      }
      more?.(story)
      if (outcome !== 'open')
        story.tell(
          'run.ended',
          {},
          { outcome, message: '', outputs: {}, startedMs: atMs, endedMs: story.nowMs() },
        )
      await store.append(story.events)
    },
    async close() {
      await store.close()
      rmSync(directory, { recursive: true })
    },
  }
}
