import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import { messageOf } from '../../../../dsl/util/text.ts'
import { asJson } from '../../../common/as-json.ts'
import type { Recorder } from '../../../engine/action/record.ts'
import type { ChangeObserver } from './cluster.ts'
import { EtcdError } from './errors.ts'
import { mapValues, recordOf } from '../../../../dsl/util/json.ts'

/** Records every call that changes a cluster, both before it is sent and after it finishes. */
export function changeObserver(record: Recorder): ChangeObserver {
  return async ({ host, call, request }) => {
    const entry = record.entries()
    const fields = asJson(mapValues(recordOf(request), readable))
    await record.intent(entry('etcd.begun', { call, request: fields }, { host }), 'effect')
    return async ({ ms, error }) => {
      if (error === undefined) return record.outcome(entry('etcd.done', { call, ms }, { host }))
      const unknown = !(error instanceof EtcdError) || error.ambiguous
      return record.outcome(
        entry(unknown ? 'etcd.unknown' : 'etcd.failed', { call, ms, message: messageOf(error) }, { host }),
      )
    }
  }
}

/** Replaces bytes with text if they are short and valid UTF-8, otherwise with their size and digest. */
function readable(value: unknown): unknown {
  if (!(value instanceof Uint8Array)) return value
  if (value.length <= 1024 && isUtf8(value)) return Buffer.from(value).toString()
  return { bytes: value.length, sha256: createHash('sha256').update(value).digest('hex') }
}
