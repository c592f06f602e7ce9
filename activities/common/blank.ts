import { z } from 'zod'
import { type Json, mapValues } from '../../dsl/util/json.ts'
import { asJson } from './as-json.ts'
import { fieldsOf, listOf } from './given.ts'

/** Returns a placeholder for an output. Fields that are not `given` get their default value, or else an empty one. */
export const blankOf = <Schema extends z.ZodObject>(schema: Schema, given: Partial<z.output<Schema>> = {}) =>
  schema.parse(withBlanks(schema, asJson(given)))

const blanks: Readonly<Record<string, Json>> = { string: '', number: 0, boolean: false }

/** Fills the required fields that `given` lacks with empty values, at any depth. */
export function withBlanks(schema: z.core.$ZodType, given: Json | undefined): Json | undefined {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault)
    return given === undefined ? undefined : withBlanks(schema.unwrap(), given)
  if (schema instanceof z.ZodArray)
    return listOf(given).map((item) => withBlanks(schema.element, item) ?? null)
  if (schema instanceof z.ZodRecord)
    return mapValues(fieldsOf(given), (item) => withBlanks(schema.valueType, item) ?? null)
  if (schema instanceof z.ZodObject)
    return asJson(
      mapValues<z.ZodType, unknown>(schema.shape, (field, key) => withBlanks(field, fieldsOf(given)[key])),
    )
  if (schema instanceof z.ZodNullable) return given === null ? null : withBlanks(schema.unwrap(), given)
  if (schema instanceof z.ZodDiscriminatedUnion) {
    const { discriminator: key, options } = schema.def
    const fits = (option: z.core.$ZodType) =>
      option instanceof z.ZodObject && option.shape[key].value === fieldsOf(given)[key]
    return withBlanks(options.find(fits) ?? options[0] ?? z.never(), given)
  }
  if (schema instanceof z.ZodLiteral) return given ?? asJson(schema.value)
  if (schema instanceof z.ZodEnum) return given ?? schema.options.at(-1)
  return given ?? (schema instanceof z.ZodType ? blanks[schema.def.type] : undefined)
}
