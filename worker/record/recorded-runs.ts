import type { RecordedChange, RecordedRuns } from '../../activities/engine/action/action.ts'
import type { Archive } from '../../audit/record/archive.ts'
import type { AuditEvent } from '../../audit/record/event.ts'
import { missingStepFinder } from '../../audit/verify/missing-steps.ts'
import { mapIn, recordOf, type Values } from '../../dsl/util/json.ts'

export const recordedRuns = (store: () => Promise<Archive>): RecordedRuns => ({
  async open() {
    const keys: string[] = []
    for (let after: string | undefined; ;) {
      const { runs, next } = await (await store()).runs({ outcome: 'open', limit: 200, after })
      keys.push(...runs.map(({ run }) => run))
      if ((after = next) === undefined) return keys
    }
  },
  idOf: async (key) => (await (await store()).runs({ run: key, limit: 1 })).runs[0]?.workflow,
  async originOf(key) {
    const record = await store()
    const [row] = (await record.runs({ run: key, limit: 1 })).runs
    if (row === undefined) return undefined
    const origin = { cluster: row.began?.cluster ?? '', hasEnded: row.ended !== undefined }
    for await (const { event } of record.events(key))
      if (event.name === 'run.admitted') return { ...origin, isUnsigned: event.data.unsigned === 'routine' }
    return { ...origin, isUnsigned: false }
  },
  latest: async (cluster, runbook, id) =>
    (await (await store()).runs({ cluster, runbook, run: id, limit: 20 })).runs.map(({ run }) => run),
  async actionsOf(key) {
    const done = []
    const [record, finder] = [await store(), missingStepFinder()]
    for await (const { event } of record.events(key)) {
      finder.add(event)
      if (event.name === 'action.done' || event.name === 'action.found')
        done.push({ action: event.action ?? '', output: event.data.output })
    }
    // Part of a run's actions would suggest that the others did not happen.
    return (await finder.incomplete((digest) => record.blob(digest))) ? [] : done
  },
  async changesOf(key) {
    const changes: {
      step: string | undefined
      action: string
      effect: RecordedChange['effect']
      with: Values
    }[] = []
    for (const { name, data, step, action = '', attempt = 1 } of await (
      await store()
    ).eventsNamed(key, stepEvents)) {
      if (name === 'action.begun' && data.effect !== 'read')
        changes.push({ step, action, effect: data.effect, with: mapIn(data.with) })
      const begun =
        name === 'action.refused' && attempt === 1 ? changes.findLastIndex((one) => one.step === step) : -1
      if (begun >= 0) changes.splice(begun, 1)
    }
    return changes
  },
  async *recoveries(cluster) {
    const record = await store()
    for (let after: string | undefined; ;) {
      const { runs, next } = await record.runs({ cluster, limit: 200, after })
      for (const { run, workflow: id, began } of runs) {
        if (!began?.recovers) continue
        const steps = (await record.eventsNamed(run, ['action.begun'])).flatMap((event) =>
          event.name === 'action.begun'
            ? { action: event.action ?? '', with: recordOf(event.data.with) }
            : [],
        )
        yield { id, inputs: began.inputs, steps }
      }
      if ((after = next) === undefined) return
    }
  },
  async changesSince(cluster, sinceMs, reading) {
    const record = await store()
    const changes: RecordedChange[] = []
    for (const { run, runbook, ended } of await record.recentRuns(50, cluster))
      if (runbook !== reading && (ended?.atMs ?? Infinity) >= sinceMs)
        changes.push(...changesIn(await record.eventsNamed(run, stepEvents)))
    return changes.filter(({ toMs }) => toMs >= sinceMs)
  },
})

const stepEvents = [
  'action.begun',
  'action.done',
  'action.found',
  'action.failed',
  'action.unknown',
  'action.refused',
  'action.cancelled',
] as const

/** A step without an outcome is still running, or its worker died. It is assumed to take this long. */
const unfinishedMs = 5 * 60_000

function changesIn(events: readonly AuditEvent[]): readonly RecordedChange[] {
  const endsMs = new Map<string | undefined, number>()
  return events.toReversed().flatMap((event) => {
    const [atMs, endMs] = [Date.parse(event.at), endsMs.get(event.step)]
    endsMs.set(event.step, atMs)
    if (event.name !== 'action.begun' || event.data.effect === 'read') return []
    return {
      action: event.action ?? '',
      effect: event.data.effect,
      fromMs: atMs,
      toMs: endMs ?? atMs + unfinishedMs,
    }
  })
}
