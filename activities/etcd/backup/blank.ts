import type { z } from 'zod'
import { mapValues } from '../../../dsl/util/json.ts'

const blanks: Readonly<Record<string, unknown>> = { string: '', number: 0, boolean: false, array: [] }

/** Returns a placeholder for an output. Fields that are not `given` get their default value, or else an empty one. */
export function blankOf<Schema extends z.ZodObject>(schema: Schema, given: Partial<z.output<Schema>> = {}) {
  const empty = mapValues<z.ZodType, unknown>(schema.shape, ({ type }) => blanks[type])
  return schema.parse({ ...empty, ...given })
}
