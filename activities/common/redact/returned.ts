import { z } from 'zod'
import { conformed, schemaOfReturns, WrongResult } from '../../../dsl/program/returned.ts'
import type { Json } from '../../../dsl/util/json.ts'
import { asJson } from '../as-json.ts'
import { RefusedError } from '../failure.ts'
import { redactedEnd } from './secrets.ts'

/** The `returns` input of actions that set `typedByStep`. */
export const returnsInput = z
  .union([z.enum(['text', 'lines']), z.strictObject({ json: z.unknown() })])
  .meta({ literal: 'Specify the type literally.' })
  .default('text')

export type ReturnsInput = z.output<typeof returnsInput>

/** Explains why `returns` is not a valid type, or returns `undefined` if it is valid. */
export function whyNoType(returns: ReturnsInput): string | undefined {
  const schema = typeof returns === 'string' ? undefined : schemaOfReturns({ json: asJson(returns.json) })
  return typeof schema === 'string' ? schema : undefined
}

/** Parses output as its declared type. Throws `WrongResult`. */
export function readReturned(returns: ReturnsInput, output: string): Json {
  const text = output.replace(/\r?\n$/, '')
  if (returns === 'text') return text
  if (returns === 'lines') return text === '' ? [] : text.split(/\r?\n/)
  const schema = schemaOfReturns({ json: asJson(returns.json) })
  if (typeof schema === 'string') throw new RefusedError(schema, { precondition: 'returns-valid' })
  return conformed(parsedJson(text), schema)
}

/** Parses JSON. Throws `WrongResult` if it is invalid. */
export function parsedJson(text: string): Json {
  try {
    return asJson(JSON.parse(text))
  } catch {
    throw new WrongResult(text === '' ? 'it is empty' : `it is not valid JSON (${redactedEnd(text, 200)})`)
  }
}
