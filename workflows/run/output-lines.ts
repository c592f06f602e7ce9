import { startPage, type UiPaths } from '../../views/pages/run-page.ts'
import type { Json } from '../../dsl/program/program.ts'
import { optionsToFillIn } from '../../dsl/program/run-options.ts'
import { isJsonMap } from '../../dsl/util/json.ts'
import { codeSpan, escaped, withFlagsAsCode } from '../interpreter/escaped.ts'
import { withFindingCodes } from '../../views/diagnosis.ts'

type Outputs = Readonly<Record<string, Json>>

const [mostOutputs, mostItems, longest] = [20, 12, 600]

/** The outputs of a run as paragraphs of Markdown. Empty ones are left out. The result of the workflow has all. */
export function outputLines(outputs: Outputs): readonly string[] {
  const lines = Object.entries(withFindingCodes(outputs)).flatMap(([name, value]) => {
    const text = outputText(value)
    return text === '' ? [] : [`**${escaped(name)}**:${text}`]
  })
  let size = 0
  const shown = lines.slice(0, mostOutputs).filter((line) => (size += line.length) <= 20_000)
  return shown.length === lines.length ? shown : [...shown, 'The result of this workflow has more.']
}

function outputText(value: Json): string {
  if (value === null || value === '') return ''
  if (isJsonMap(value) && typeof value['command'] === 'string')
    return value['command'] && ` ${codeSpan(value['command'], longest)}`
  if (!Array.isArray(value)) return ` ${plain(value)}`
  const items = value.slice(0, mostItems).map((item) => `\n- ${plain(item)}`)
  return items.join('') + (value.length > mostItems ? `\n- … ${value.length - mostItems} more` : '')
}

const plain = (value: Json): string =>
  withFlagsAsCode(escaped(typeof value === 'string' ? value : JSON.stringify(value), longest))

/** The links for the runbook that the output `next` recommends. `ending` makes their IDs new. */
export function nextLines(
  { next }: Outputs,
  cluster: string,
  ui: UiPaths,
  ending: string,
): readonly string[] {
  const { runbook, inputs } = isJsonMap(next) ? next : {}
  if (typeof runbook !== 'string' || !/^[\w.-]+$/.test(runbook) || !isJsonMap(inputs)) return []
  const given = { cluster, ...inputs }
  const line = (verb: string, type: string, id: string, input: object): string =>
    `[${verb} ${escaped(runbook)}](${startPage(ui, type, `${id}-${ending}`)}) with ${codeSpan(JSON.stringify(input), 2000)}`
  return [
    line('Plan', 'quoratePlan', `plan-${runbook}`, { runbook, inputs: given }),
    line('Start', runbook, runbook, { ...given, ...optionsToFillIn }),
  ]
}
