import { isUtf8 } from 'node:buffer'
import { createHash } from 'node:crypto'
import type { Json } from '../../../dsl/program/program.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { asJson } from '../../common/as-json.ts'
import type { Recorder } from '../../engine/action/record.ts'
import type { ChangeObserver } from './cluster.ts'
import { EtcdError } from './errors.ts'

/** Records every call that changes a cluster, both before it is sent and after it finishes. */
export function changeObserver(record: Recorder): ChangeObserver {
  return async ({ host, call, request }) => {
    const entry = record.entries()
    await record.intent(entry('etcd.begun', { call, request: asJson(readable(request)) }, { host }), 'effect')
    return async ({ ms, error }) => {
      if (error === undefined) return record.outcome(entry('etcd.done', { call, ms }, { host }))
      const unknown = !(error instanceof EtcdError) || error.ambiguous
      return record.outcome(
        entry(unknown ? 'etcd.unknown' : 'etcd.failed', { call, ms, message: messageOf(error) }, { host }),
      )
    }
  }
}

/**
 * Replaces the bytes in a request with text if they are short and valid UTF-8, otherwise with their size and digest.
 */
function readable(request: object): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(request).map(([field, value]: [string, unknown]) => [
      field,
      value instanceof Uint8Array ? bytesAsJson(value) : value,
    ]),
  )
}

function bytesAsJson(bytes: Uint8Array): Json {
  if (bytes.length <= 1024 && isUtf8(bytes)) return Buffer.from(bytes).toString()
  return { bytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') }
}
