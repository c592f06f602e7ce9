import { amountText } from '../util/duration.ts'
import type { Json } from './program.ts'

/** Formats an input value as a user would type it. `type` is the input's type. */
export function valueText(value: Json, type = ''): string {
  if (typeof value === 'number') return amountText(type, value)
  return typeof value === 'string' ? value : JSON.stringify(value)
}
