import { z } from 'zod'
import { conformed, schemaOfReturns, WrongResult } from '../../../dsl/program/returned.ts'
import type { Json } from '../../../dsl/util/json.ts'
import { asJson } from '../as-json.ts'
import { RefusedError } from '../failure.ts'
import { redactedEnd } from './secrets.ts'

/** The input `returns` of actions with `typedByStep`. */
export const returnsInput = z
  .union([z.enum(['text', 'lines']), z.strictObject({ json: z.unknown() })])
  .meta({ literal: 'Write the type itself.' })
  .default('text')

export type ReturnsInput = z.output<typeof returnsInput>

/** Returns the reason why `returns` is not a type, or `undefined`. */
export function whyNoType(returns: ReturnsInput): string | undefined {
  const schema = typeof returns === 'string' ? undefined : schemaOfReturns({ json: asJson(returns.json) })
  return typeof schema === 'string' ? schema : undefined
}

/** Reads a result in its declared type. Throws `WrongResult`. */
export function readReturned(returns: ReturnsInput, output: string): Json {
  const text = output.replace(/\r?\n$/, '')
  if (returns === 'text') return text
  if (returns === 'lines') return text === '' ? [] : text.split(/\r?\n/)
  const schema = schemaOfReturns({ json: asJson(returns.json) })
  if (typeof schema === 'string') throw new RefusedError(schema, { precondition: 'returns-valid' })
  return conformed(parsedJson(text), schema)
}

/** Throws `WrongResult`. */
export function parsedJson(text: string): Json {
  try {
    return asJson(JSON.parse(text))
  } catch {
    throw new WrongResult(text === '' ? 'it is empty' : `it is not JSON (${redactedEnd(text, 200)})`)
  }
}
