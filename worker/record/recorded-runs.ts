import type { RecordedRuns } from '../../activities/engine/action/action.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { missingStepFinder } from '../../audit/verify/missing-steps.ts'
import { recordOf } from '../../dsl/util/json.ts'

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
})
