import { amountText } from '../util/duration.ts'
import type { Json } from './program.ts'

/** Returns the value of an input as people write it. `type` is the type of the input. */
export function valueText(value: Json, type = ''): string {
  if (typeof value === 'number') return amountText(type, value)
  return typeof value === 'string' ? value : JSON.stringify(value)
}
