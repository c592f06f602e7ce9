import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomUUID } from 'node:crypto'
import { openSqliteStore } from '../../../audit/record/sqlite.ts'
import { seal } from '../../../audit/verify/seal.ts'
import { openSealKey } from '../../../audit/verify/seal-key.ts'
import type { RunBegan, RunOutcome } from '../../../audit/record/event.ts'
import type { Json } from '../../../dsl/util/json.ts'
import { beganOf, type Story, storyOf } from './record.ts'

export interface SampleRun {
  /** The workflow ID. */
  readonly id?: string
  readonly runbook: string
  readonly began?: Partial<RunBegan>
  readonly outputs?: Json
  readonly atMs: number
  readonly cluster?: string
  /** Actions with their outputs. Each takes one second. */
  readonly steps?: Readonly<Record<string, Json>>
  readonly outcome?: RunOutcome | 'open'
  readonly quorum?: 'lost'
  readonly more?: (story: Story) => void
}

/** Opens a temporary audit log, to which a test adds short runs. Those that finish are sealed. */
export function sampleLog() {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-runs-'))
  const path = join(directory, 'audit.db')
  const store = openSqliteStore(path)
  const key = openSealKey(join(directory, 'seal.pem'))
  return {
    store,
    path,
    trust: { isInstalled: (fingerprint: string) => fingerprint === key.fingerprint },
    /** Returns the run's key. */
    async add(sample: SampleRun): Promise<string> {
      const {
        runbook,
        atMs,
        cluster = 'demo',
        steps = {},
        outcome = 'done',
        outputs = {},
        quorum,
        more,
      } = sample
      const run = randomUUID()
      const story = storyOf(run, sample.id ?? `${runbook}-${cluster}`, atMs)
      const inputs = { soak: { type: 'duration' } }
      const program = await store.putBlob(Buffer.from(JSON.stringify({ quorum, actions: steps, inputs })))
      story.tell(
        'run.began',
        {},
        { ...beganOf(runbook, runbook, cluster, 'ada'), program, inputs: { soak: 5000 }, ...sample.began },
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
          { outcome, message: '', outputs, startedMs: atMs, endedMs: story.nowMs() },
        )
      await store.append(story.events)
      if (outcome !== 'open') await seal(store, run, key)
      return run
    },
    async close() {
      await store.close()
      rmSync(directory, { recursive: true })
    },
  }
}
