import { bytesText } from '../../dsl/util/duration.ts'
import { isRecord } from '../../dsl/util/json.ts'
import { table } from './table.ts'
import { hanging, plainLine } from './terminal.ts'
import { withFindingCodes } from '../../views/diagnosis.ts'

/** Returns the outputs of a run as lines. They are not cut, so that people can copy paths. */
export function outputLines(outputs: Readonly<Record<string, unknown>>, columns: number): readonly string[] {
  const width = Math.max(0, ...Object.keys(outputs).map((name) => name.length))
  return Object.entries(withFindingCodes(outputs)).flatMap(([name, value]) => {
    const lines = isTexts(value)
      ? value.flatMap((item) => itemLines(item, columns - 4))
      : [...rowLines(value), ...fieldLines(value)]
    return lines.length > 0
      ? [`  ${name}`, ...lines.map((line) => `    ${line}`)]
      : [`  ${name.padEnd(width)}  ${plainLine(outputText(name, value))}`]
  })
}

function isTexts(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.length > 0 && value.every((item) => typeof item === 'string')
}

/** Returns a list of plain objects as a table. Times such as `startedMs` appear only in `--json`. */
function rowLines(value: unknown): readonly string[] {
  if (!Array.isArray(value) || value.length === 0 || !value.every(isPlain)) return []
  const keys = [...new Set(value.flatMap(Object.keys))].filter((key) => !key.endsWith('Ms'))
  if (keys.length === 0) return []
  const rows = value.map((row) => keys.map((key) => String(row[key] ?? '')))
  return table(keys.map(plainLine), rows, Infinity).split('\n')
}

/** Returns the next step that etcd-inspect advises, with its command in one piece. Other fields appear only in `--json`. */
function fieldLines(value: unknown): readonly string[] {
  if (!isRecord(value) || !['command', 'kind', 'script'].every((key) => key in value)) return []
  const shown = { ...value, text: value['kind'] === 'person' ? 'see the first line of the advice' : '' }
  return ['kind', 'host', 'text', 'command'].flatMap((key) => {
    const field: unknown = Reflect.get(shown, key)
    return typeof field === 'string' && field !== '' ? [`${key.padEnd(7)}  ${plainLine(field)}`] : []
  })
}

const isPlain = (row: unknown): row is Readonly<Record<string, string | number | boolean>> =>
  typeof row === 'object' &&
  row !== null &&
  !Array.isArray(row) &&
  Object.values(row).every((value) => ['string', 'number', 'boolean'].includes(typeof value))

/** Returns a value as text. The name tells whether a number is a size in bytes. */
function outputText(name: string, value: unknown): string {
  if (typeof value === 'string') return value
  if (typeof value === 'number' && /^bytes|Bytes$/.test(name)) return bytesText(value)
  return Array.isArray(value) && value.length === 0 ? 'none' : (JSON.stringify(value) ?? '')
}

/** Breaks an item into lines, but keeps the line of a table whole, because its columns are aligned. */
function itemLines(item: string, columns: number): readonly string[] {
  const line = item.replace(/[\n\r\t\p{C}]+/gu, ' ').trimEnd()
  if (line.length <= columns || /\S {2,}\S/.test(line)) return [line]
  return hanging(line, columns, '', 2)
}
