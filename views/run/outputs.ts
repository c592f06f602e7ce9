import { bytesText, elapsed } from '../../dsl/util/duration.ts'
import { isRecord, recordOf, mapValues } from '../../dsl/util/json.ts'
import { alignedLines, filled } from '../../dsl/util/text.ts'
import { withFindingCodes } from '../diagnosis.ts'
import { burstLine, isKeyBurst } from '../key-bursts.ts'
import { withoutLossOutputs, type Recovery } from '../recovery.ts'

export interface OutputView {
  readonly name: string
  /** The lines of a `table` have aligned columns. */
  readonly kind: 'value' | 'list' | 'table' | 'command'
  /** Empty if the output is empty. */
  readonly lines: readonly string[]
}

type Outputs = Readonly<Record<string, unknown>>

/** Formats a run's outputs for display. For a recovery, its statistics replace the data loss outputs. */
export const outputViews = (outputs: Outputs, recovery?: Recovery): readonly OutputView[] =>
  Object.entries(withFindingCodes(withUnknowns(recovery ? withoutLossOutputs(outputs) : outputs))).map(
    ([name, value]) => ({
      name,
      ...viewOf(name, value),
    }),
  )

/** If `notKnown` lists checks that failed, an empty list of losses does not mean that there were none. */
export function withUnknowns<Value>(
  outputs: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value | string>> {
  const lengthOf = (value: unknown) => (Array.isArray(value) ? value.length : value)
  if (!lengthOf(outputs['notKnown'])) return outputs
  return mapValues(outputs, (value, name) =>
    /^(lost|revived|unknown|more)[A-Z]/.test(name) && lengthOf(value) === 0 ? 'unknown, see notKnown' : value,
  )
}

function viewOf(name: string, value: unknown): Omit<OutputView, 'name'> {
  if (value === null || value === '' || (Array.isArray(value) && value.length === 0))
    return { kind: 'value', lines: [] }
  if (Array.isArray(value) && value.every((one) => typeof one === 'string'))
    return {
      kind: value.length > 1 && value.every((line) => /\S {2,}\S/.test(line)) ? 'table' : 'list',
      lines: value,
    }
  if (Array.isArray(value) && value.every(isKeyBurst))
    return { kind: 'list', lines: value.flatMap((burst) => filled([burstLine(burst), burst.command])) }
  if (Array.isArray(value) && value.every(isPlain)) return { kind: 'table', lines: tableOf(value) }
  // A diagnosis recommends a next step. Its text is already in the advice, and the other fields are for scripts.
  const { command, kind } = recordOf(value)
  if (name === 'next' && typeof command === 'string' && kind === 'person')
    return {
      kind: 'value',
      lines: [`Follow the advice manually.${command && ` It says when to run: ${command}`}`],
    }
  if (name === 'next' && typeof command === 'string')
    return { kind: 'command', lines: command ? [command] : [] }
  return { kind: 'value', lines: [valueOf(name, value)] }
}

/** Formats a value. The unit of a number is inferred from its name. */
function valueOf(name: string, value: unknown): string {
  if (typeof value === 'number' && /^bytes|Bytes$/.test(name)) return bytesText(value)
  if (typeof value === 'number' && name.endsWith('Ms') && value < 1e11) return elapsed(value)
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? '')
}

const isPlain = (row: unknown): row is Outputs =>
  isRecord(row) && Object.values(row).every((value) => typeof value !== 'object')

/** Formats rows as a table. Times such as `startedMs` only appear in the JSON output. */
function tableOf(rows: readonly Outputs[]): readonly string[] {
  const keys = [...new Set(rows.flatMap(Object.keys))].filter((key) => !key.endsWith('Ms'))
  const cells = [keys, ...rows.map((row) => keys.map((key) => valueOf(key, row[key] ?? '')))]
  return alignedLines(cells)
}

/** `freedBytes` becomes `freed`, and `clusterIdBefore` becomes `cluster ID before`. */
export const labelOf = (name: string): string =>
  name
    .replace(/(?<=[a-z])(Bytes|Ms)$/, '')
    .replace(/(?<=[a-z\d])[A-Z][a-z]+/g, (word) => ` ${word === 'Id' ? 'ID' : word.toLowerCase()}`)
