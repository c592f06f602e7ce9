import type { Json } from '../util/json.ts'

export const inputTypes = [
  'string',
  'integer',
  'boolean',
  'duration',
  'bytes',
  'enum',
  'list',
  'map',
  'cluster',
  'member',
  'host',
  'hosts',
  'snapshot',
  'secret',
  'output',
] as const

export type InputType = (typeof inputTypes)[number]

/**
 * The declaration of an input. Checked values have these types: a duration is a number of milliseconds; a size is a
 * number of bytes; `cluster`, `member` and `host` are names in the inventory; `hosts` is a list of such
 * names; a secret is a reference (`env:NAME` or `file:PATH`); an `output` is that of an action, as it is.
 */
export interface InputSpec {
  readonly type: InputType
  readonly description: string
  readonly required: boolean
  /** The checked value: milliseconds for a duration. For `hosts`, the terms of the selection. */
  readonly default?: Json
  readonly pattern?: string
  /** In milliseconds, bytes, items or characters, depending on the type. */
  readonly min?: number
  readonly max?: number
  readonly values?: readonly string[]
  /** For an `output`: the action. */
  readonly of?: string
}
