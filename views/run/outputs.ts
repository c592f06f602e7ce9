import { bytesText, elapsed } from '../../dsl/util/duration.ts'
import { isRecord, recordOf } from '../../dsl/util/json.ts'
import { shortened, alignedLines } from '../../dsl/util/text.ts'
import { withFindingCodes } from '../diagnosis.ts'
import { besideRecovery, type Recovery, recoveryFacts, wordingText } from '../recovery.ts'
import { code, item, type Line, strong } from './lines.ts'

export interface OutputView {
  readonly name: string
  /** The lines of a `table` have aligned columns. */
  readonly kind: 'value' | 'list' | 'table' | 'command'
  /** Empty if the output is. */
  readonly lines: readonly string[]
}

type Outputs = Readonly<Record<string, unknown>>

/** Returns the outputs of a run as people read them. The figures of a recovery replace those about its loss. */
export const outputViews = (outputs: Outputs, recovery?: Recovery): readonly OutputView[] =>
  Object.entries(withFindingCodes(recovery ? besideRecovery(outputs) : outputs)).map(([name, value]) => ({
    name,
    ...viewOf(name, value),
  }))

function viewOf(name: string, value: unknown): Omit<OutputView, 'name'> {
  if (value === null || value === '' || (Array.isArray(value) && value.length === 0))
    return { kind: 'value', lines: [] }
  if (Array.isArray(value) && value.every((one) => typeof one === 'string'))
    return {
      kind: value.length > 1 && value.every((line) => /\S {2,}\S/.test(line)) ? 'table' : 'list',
      lines: value,
    }
  if (Array.isArray(value) && value.every(isPlain)) return { kind: 'table', lines: tableOf(value) }
  // The next step of etcd-inspect. Its other fields are for programs.
  const { command } = recordOf(value)
  if (name === 'next' && typeof command === 'string')
    return { kind: 'command', lines: command ? [command] : [] }
  return { kind: 'value', lines: [valueOf(name, value)] }
}

/** The name tells the unit of a number. */
function valueOf(name: string, value: unknown): string {
  if (typeof value === 'number' && /^bytes|Bytes$/.test(name)) return bytesText(value)
  if (typeof value === 'number' && name.endsWith('Ms') && value < 1e11) return elapsed(value)
  return typeof value === 'string' ? value : (JSON.stringify(value) ?? '')
}

const isPlain = (row: unknown): row is Outputs =>
  isRecord(row) && Object.values(row).every((value) => typeof value !== 'object')

/** Times such as `startedMs` are left to the JSON. */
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

const [mostOutputs, mostItems, longest] = [20, 12, 600]

/** The figures of a recovery and the outputs that are not empty, for media with little room. */
export function resultLines(outputs: Outputs = {}, recovery?: Recovery): readonly Line[] {
  const shown = outputViews(outputs, recovery).filter(({ lines }) => lines.length > 0)
  return [
    ...(recovery ? recoveryFacts(recovery) : []).map(([name, wording]) =>
      item(strong(name), `: ${wordingText(wording)}`),
    ),
    ...shown.slice(0, mostOutputs).flatMap(outputLines),
    ...(shown.length > mostOutputs ? [item(`… ${shown.length - mostOutputs} more outputs`)] : []),
  ]
}

function outputLines({ name, kind, lines }: OutputView): readonly Line[] {
  const label = strong(labelOf(name))
  const more = lines.length - mostItems
  const some = [
    ...lines.slice(0, mostItems).map((line) => shortened(line, longest)),
    ...(more > 0 ? [`… ${more} more`] : []),
  ]
  if (kind === 'value' || kind === 'command')
    return some.map((line) => item(label, ': ', kind === 'value' ? line : code(line)))
  const body: readonly Line[] =
    kind === 'table' ? [{ kind: 'block', spans: [some.join('\n')] }] : some.map((line) => item(line))
  return [{ kind: 'text', spans: [label] }, ...body]
}
