import { isRecord } from '../dsl/util/json.ts'
import { code, item, type Line, linesOf, text } from './run/lines.ts'

const mostAdvice = 3

/** Returns the short form of a diagnosis, or undefined for other outputs. */
export function inspectionLines(outputs: Readonly<Record<string, unknown>>): readonly Line[] | undefined {
  const { summary, advice, next } = outputs
  if (!Array.isArray(advice) || !isRecord(next)) return undefined
  const { command } = next
  return linesOf(
    text(String(summary)),
    advice.slice(0, mostAdvice).map((one) => item(String(one))),
    advice.length > mostAdvice && item(`… ${advice.length - mostAdvice} more in the details`),
    typeof command === 'string' && command !== '' && text('Run: ', code(command)),
  )
}
