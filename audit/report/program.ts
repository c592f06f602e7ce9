import { orElse } from '../../dsl/util/attempt.ts'
import { durationText } from '../../dsl/util/duration.ts'
import { isJsonMap, type Json, mapValues, recordOf } from '../../dsl/util/json.ts'
import type { Store } from '../record/store.ts'

type StoredProgram = Readonly<Record<string, unknown>>

/** Reads a run's compiled runbook. Returns undefined if it is missing or damaged, which verification reports. */
export async function readProgram(
  store: Pick<Store, 'blob'>,
  digest = '',
): Promise<StoredProgram | undefined> {
  const blob = await store.blob(digest).catch(() => undefined)
  return blob && orElse(() => recordOf(JSON.parse(Buffer.from(blob).toString())))
}

/** Gives durations their units. The audit log has them in milliseconds. */
export function inputsAsTyped(inputs: Json = null, program: StoredProgram = {}): Json {
  if (!isJsonMap(inputs)) return inputs
  const isDuration = (name: string) => recordOf(recordOf(program['inputs'])[name])['type'] === 'duration'
  return mapValues(inputs, (value, name) =>
    typeof value === 'number' && isDuration(name) ? durationText(value) : value,
  )
}
