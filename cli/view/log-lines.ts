import { outputText } from '../../audit/report/output-tail.ts'
import type { LogEntry, OutputEntry } from '../../audit/report/run-log.ts'
import type { RunVariables } from '../../audit/report/run-variables.ts'
import { visible, visibleLine } from '../../audit/report/visible.ts'
import { isJsonMap, type Json } from '../../dsl/util/json.ts'
import { shortId } from './short-id.ts'
import { fitted, type LineOptions, styled } from './terminal.ts'

/** Formats an entry of a run's log. With `values`, its inputs or its result follow. */
export function logLines(
  entry: LogEntry,
  { colour, values }: { colour: boolean; values: boolean },
): readonly string[] {
  const time = styled(visibleLine(entry.at.slice(11, 19)), 'dim', colour)
  if (entry.kind !== 'event') {
    const text = visible(outputText(entry))
    return [`${time} ${entry.kind === 'omitted' ? styled(text, 'yellow', colour) : text}`]
  }
  const shown = values ? [...valueLines('input', entry.inputs), ...valueLines('result', entry.result)] : []
  return [
    `${time} ${styled(visibleLine(entry.text), 'bold', colour)}`,
    ...shown.map((line) => `         ${line}`),
  ]
}

function valueLines(name: string, value: Json | undefined): readonly string[] {
  if (value === undefined) return []
  if (!isJsonMap(value)) return [`${name}: ${jsonText(value)}`]
  return Object.entries(value).map(([key, one]) => `${name} ${visibleLine(key)}: ${jsonText(one)}`)
}

const jsonText = (value: Json): string => visibleLine(JSON.stringify(value))

export function variableLines(read: RunVariables): readonly string[] {
  if ('unknown' in read) return [`The variables are unknown. ${visibleLine(read.unknown)}`]
  const lines = [
    ...Object.entries(read.variables).map(([name, value]) => `  ${visibleLine(name)}: ${jsonText(value)}`),
    ...read.leftOut.map((name) => `  ${visibleLine(name)} is too large to show`),
  ]
  const where = read.step === undefined ? '' : ` at ${visibleLine(read.step)}`
  return lines.length === 0 ? [`No variables are set${where}.`] : [`Variables${where}:`, ...lines]
}

/** Formats the newest output of a run for its live view. */
export function tailLines(
  id: string,
  tail: readonly OutputEntry[],
  { columns, colour }: LineOptions,
): readonly string[] {
  if (tail.length === 0) return []
  return [
    '',
    styled(fitted(`Latest output (more: quorate logs ${shortId(id)})`, columns), 'dim', colour),
    ...tail.map((entry) => fitted(`  ${visibleLine(outputText(entry).slice(0, 4 * columns))}`, columns)),
  ]
}
