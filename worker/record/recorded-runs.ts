import type { RecordedRuns } from '../../activities/engine/action/action.ts'
import type { Store } from '../../audit/record/store.ts'

export const recordedRuns = (store: () => Promise<Store>): RecordedRuns => ({
  async open() {
    const keys: string[] = []
    for (let after: string | undefined; ;) {
      const { runs, next } = await (await store()).runs({ outcome: 'open', limit: 200, after })
      keys.push(...runs.map(({ run }) => run))
      if ((after = next) === undefined) return keys
    }
  },
  idOf: async (key) => (await (await store()).runs({ run: key, limit: 1 })).runs[0]?.workflow,
  async actionsOf(key) {
    const done = []
    for await (const { event } of (await store()).events(key))
      if (event.name === 'action.done' || event.name === 'action.found')
        done.push({ action: event.action ?? '', output: event.data.output })
    return done
  },
})
