import { expect } from '@jest/globals'
import type { WorkflowHandle } from '@temporalio/client'
import { jobDirectory } from '../../activities/host/ssh/job.ts'
import type { AuditEvent } from '../../audit/record/event.ts'
import { growingHistory, type HistoryEvent } from './growing.ts'
import { ofName, recordedEvents, recordOf } from './recorded-events.ts'
import { runPatienceMs } from './until.ts'
import { jobsOf, type Started, statusOf, type World } from './world.ts'

/** Sends SIGKILL to the worker as soon as the run has scheduled a step, and starts another worker. */
export async function killWorkerAt({ worker }: World, run: Started, step: string): Promise<void> {
  await untilScheduled(run.handle, step)
  await worker.kill()
  await worker.start()
}

/** Checks that each command of a finished run took effect once on its host, and is in the audit log with its outcome. */
export async function expectEachCommandOnce(world: World, run: Started): Promise<void> {
  const schedule = stepsIn((await run.handle.fetchHistory()).events ?? [])
  expect(schedule.filter((step, at) => step !== '?' && schedule.indexOf(step) !== at)).toEqual([])
  const jobs = jobsOf(world, (await statusOf(run)).run.key)
  expect(jobs.length).toBeGreaterThan(5)
  expect(jobs.filter(({ starts, codes }) => starts !== 1 || codes.join() !== '0')).toEqual([])
  const events = await recordedEvents(recordOf(world), run.id)
  const sent = new Set(ofName(events, 'command.begun').map(({ data }) => jobDirectory(data.key ?? '')))
  expect(jobs.filter(({ job }) => !sent.has(job))).toEqual([])
  expect(withoutEnd(events)).toEqual([])
}

/** Returns the IDs of `.begun` events that have neither a closing event nor a later attempt of their step. */
function withoutEnd(events: readonly AuditEvent[]): readonly string[] {
  const stem = (id: string): string => id.slice(0, id.lastIndexOf('/'))
  return events
    .filter(({ name, id, seq, step, attempt = 1 }) => {
      if (!name.endsWith('.begun')) return false
      const later = events.filter((event) => event.seq > seq)
      const ended = later.some((event) => stem(event.id) === stem(id))
      return !ended && !later.some((event) => event.step === step && (event.attempt ?? 1) > attempt)
    })
    .map(({ id }) => id)
}

/** Waits until an activity of a step is scheduled. */
async function untilScheduled(handle: WorkflowHandle, step: string): Promise<void> {
  for await (const events of growingHistory(handle, runPatienceMs))
    if (stepsIn(events).some((path) => `/${path}`.endsWith(`/${step}`))) return
  throw new Error(`The run ended before the step ${step}.`)
}

/** Returns the step of each activity that was scheduled, in order. */
function stepsIn(events: readonly HistoryEvent[]): string[] {
  return events.flatMap(({ activityTaskScheduledEventAttributes: attributes }) => {
    if (!attributes) return []
    const [payload] = attributes.input?.payloads ?? []
    const request = JSON.parse(Buffer.from(payload?.data ?? []).toString() || '{}') as {
      step?: string
      op?: string
    }
    return [
      attributes.activityType?.name === 'quorate.load' ? '(loading)' : (request.step ?? request.op ?? '?'),
    ]
  })
}
