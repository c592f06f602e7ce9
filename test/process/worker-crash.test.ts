import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { WorkflowHandle } from '@temporalio/client'
import { catalogue } from '../../activities/catalogue.ts'
import { jobDirectory } from '../../activities/host/ssh/job.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { AuditEvent } from '../../audit/record/event.ts'
import type { Step } from '../../dsl/program/program.ts'
import { inCampaign } from '../support/breadth.ts'
import { growingHistory, type HistoryEvent } from '../support/growing.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { jobsOf, leaderNow, startWorld, whileWriting, whoIsWhere, type World } from '../support/world.ts'

/** The steps at which the worker is killed: all that change something, the loading of the runbook, and one that reads. */
const steps = inCampaign ? ['(loading)', 'before', ...changingSteps()] : ['stop', 'start']

/** Each run has at most eight kills, at steps that are far apart. */
const runs = Math.ceil(steps.length / 8)
const kills = steps
  .slice(0, runs)
  .map((_, first) => steps.filter((_step, at) => at % runs === first))
  .map((each) => [each.join(', '), each] as const)

describe('kill -9 of the worker', () => {
  let world: World
  beforeAll(async () => {
    world = await startWorld()
  }, 120_000)
  afterAll(() => world?.close(), 60_000)

  test.each(kills)(
    'at %s: the run completes, and each command on a host runs once',
    async (_names, each) => {
      // Only a move of the leader has all steps.
      const member = await leaderNow(world)
      const { free } = whoIsWhere(world)
      const { result, lost } = await whileWriting(world, async () => {
        const run = await world.start({ cluster: 'demo', member, to: free.name, stable: '500ms' })
        for (const step of each) {
          await untilScheduled(run.handle, step)
          await world.worker.kill()
          await world.worker.start()
        }
        return {
          result: await run.result(),
          events: await recordedEvents(recordOf(world), run.id),
          key: (await run.status()).run.key,
          schedule: await scheduled(run.handle),
        }
      })

      expect(result.result.outputs).toMatchObject({ member, to: free.name, agree: true })
      expect(lost).toEqual([])
      expect(new Set(result.schedule).size).toBe(result.schedule.length)
      const jobs = jobsOf(world, result.key)
      expect(jobs.length).toBeGreaterThan(8)
      expect(jobs.filter(({ starts, codes }) => starts !== 1 || codes.join() !== '0')).toEqual([])
      const sent = new Set(
        ofName(result.events, 'command.begun').map(({ data }) => jobDirectory(data.key ?? '')),
      )
      expect(jobs.filter(({ job }) => !sent.has(job))).toEqual([])
      expect(withoutEnd(result.events)).toEqual([])
    },
    320_000,
  )
})

/** Returns the IDs of the `.begun` events that have neither an end nor a later attempt of their step. */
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

function changingSteps(): string[] {
  const directory = resolve(__dirname, '../../runbooks')
  const files = readdirSync(directory).filter((name) => name.endsWith('.yaml'))
  const textOf = (file: string) => readFileSync(join(directory, file), 'utf8')
  const library = new Map(files.map((file) => [file.replace('.yaml', ''), { file, text: textOf(file) }]))
  const file = 'etcd-migrate-node.yaml'
  const compiled = compileRunbook({ file, text: textOf(file), catalogue, library })
  if (!compiled.ok) throw new Error(JSON.stringify(compiled.problems))
  const leaves = (step: Step): string[] => {
    // A called runbook has tests of its own, so one kill in it is enough.
    if (step.kind === 'call') return step.steps.flatMap(leaves).slice(0, 1)
    if (step.kind === 'steps' || step.kind === 'forEach' || step.kind === 'parallel')
      return step.steps.flatMap(leaves)
    return step.kind === 'uses' && catalogue.get(step.uses)?.effect !== 'read' ? [step.key] : []
  }
  return compiled.value.steps.flatMap(leaves)
}

/** Waits until an activity of a step is scheduled. */
async function untilScheduled(handle: WorkflowHandle, step: string): Promise<void> {
  for await (const events of growingHistory(handle, 120_000))
    if (stepsIn(events).some((path) => `/${path}`.endsWith(`/${step}`))) return
  throw new Error(`The run ended before the step ${step}.`)
}

/** Returns the step of each activity that was scheduled, in order. */
const scheduled = async (handle: WorkflowHandle): Promise<string[]> =>
  stepsIn((await handle.fetchHistory()).events ?? [])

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
