import { own, recordOf } from '../../dsl/util/json.ts'
import type { AuditEvent } from '../record/event.ts'
import type { RestoredData } from '../record/reader.ts'

const kinds = { 'keys.put': 'keys', 'keys.undo': 'keys-undone', 'dir.restore': 'data-put-back' } as const

const countIn = (value: unknown) => (typeof value === 'number' ? value : undefined)

/** Tracks restores of keys and directories. An attempt counts, because it may have taken effect. */
export function restoredDataCollector() {
  let restored: RestoredData | undefined
  let overwritten: number | undefined
  return {
    restored: () => restored,
    add({ name, action = '', data }: AuditEvent): void {
      const kind = own(kinds, action)
      if (name === 'action.begun' && kind && !data.undo) restored = { kind, overwritten }
      if (name !== 'action.done') return
      const output = recordOf(data.output)
      if (action === 'keys.stage') overwritten = countIn(recordOf(output['overwritten'])['count'])
      if (restored && restored.kind === kind) restored = { ...restored, keys: countIn(output['done']) }
    },
  }
}
