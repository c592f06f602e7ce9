import { bytesText, elapsed } from '../../dsl/util/duration.ts'
import { isRecord, recordOf, mapValues } from '../../dsl/util/json.ts'
import { countOf, shortened, alignedLines, present, filled } from '../../dsl/util/text.ts'
import { withFindingCodes } from '../diagnosis.ts'
import { burstLine, isKeyBurst } from '../key-bursts.ts'
import { withoutLossOutputs, type Recovery, recoveryFacts, wordingText } from '../recovery.ts'
import { code, item, type Line, strong } from './lines.ts'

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

const mostAdvice = 3

/** Puts a diagnosis's advice first. If the cluster needs help, leaves the details to the report. */
export function adviceFirst(outputs: Outputs): Outputs {
  const { summary, advice, next, members, unknown } = outputs
  if (!Array.isArray(advice) || !isRecord(next)) return outputs
  if (next['kind'] === 'none') return { summary, advice, ...outputs }
  const counts = [
    advice.length > mostAdvice && countOf(advice.length - mostAdvice, 'more recommendation'),
    Array.isArray(unknown) && unknown.length > 0 && countOf(unknown.length, 'incomplete check'),
  ]
  const report = present([...counts, 'the evidence']).join(', ')
  return { summary, advice: advice.slice(0, mostAdvice), next, members: members ?? null, inTheReport: report }
}

/** Separates the outputs with which a result begins and ends: a text named `warning`, and a list named `todo`. */
export function splitOutputs(outputs: Outputs) {
  const { warning, todo } = outputs
  const isFrame = ([name, value]: [string, unknown]) =>
    (name === 'warning' && typeof value === 'string') || (name === 'todo' && Array.isArray(value))
  return {
    warning: typeof warning === 'string' ? warning : '',
    todo: Array.isArray(todo) ? todo : [],
    rest: Object.fromEntries(Object.entries(outputs).filter((entry) => !isFrame(entry))),
  }
}

const [mostOutputs, mostItems, longest] = [20, 12, 600]

/** Returns the recovery statistics and the non-empty outputs, for media with limited space. */
export function resultLines(outputs: Outputs = {}, recovery?: Recovery): readonly Line[] {
  const { warning, todo, rest } = splitOutputs(outputs)
  const viewsOf = (some: Outputs) => outputViews(some, recovery).filter(({ lines }) => lines.length > 0)
  const shown = viewsOf(rest)
  return [
    ...viewsOf({ warning }).flatMap(outputLines),
    ...(recovery ? recoveryFacts(recovery) : []).map(([name, wording]) =>
      item(strong(name), `: ${wordingText(wording)}`),
    ),
    ...shown.slice(0, mostOutputs).flatMap(outputLines),
    ...(shown.length > mostOutputs ? [item(`… ${countOf(shown.length - mostOutputs, 'more output')}`)] : []),
    ...viewsOf({ todo }).flatMap(outputLines),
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
