import { startPage, type UiPaths } from '../../views/pages/run-page.ts'
import type { Json } from '../../dsl/program/program.ts'
import { optionsToFillIn } from '../../dsl/program/run-options.ts'
import { isJsonMap } from '../../dsl/util/json.ts'
import { type Line, linesOf, lineText, type Span, title } from '../../views/run/lines.ts'
import { detailLines, resultLines } from '../../views/run/result.ts'
import type { Recovery } from '../../views/recovery.ts'
import { codeSpan, escaped, escapedMessage, withFlagsAsCode } from '../interpreter/escaped.ts'

/** Renders the views of a run as Markdown for the Temporal UI. */

type Outputs = Readonly<Record<string, Json>>

const longest = 4000

/** Returns one paragraph per line. A list, or a block of runbook text, becomes a single paragraph. */
export function paragraphsOf(lines: readonly Line[]): readonly string[] {
  const paragraphs: string[] = []
  for (const [at, line] of lines.entries()) {
    const written =
      line.kind === 'block'
        ? blockOf(lineText(line))
        : withFlagsAsCode(line.spans.map(spanOf).join('').trim())
    if (line.markdown !== undefined)
      paragraphs.push(
        `${lines[at - 1]?.markdown === undefined ? '' : `${paragraphs.pop()}\n`}${line.tone === 'bad' ? emphasized(line.markdown) : line.markdown}`,
      )
    else if (line.kind === 'item')
      paragraphs.push(`${lines[at - 1]?.kind === 'item' ? `${paragraphs.pop()}\n` : ''}- ${written}`)
    else if (written !== '') paragraphs.push(line.kind === 'title' ? `**${written}**` : written)
  }
  return paragraphs
}

/** The UI has no colours. A line that has bold text of its own gets only the sign. */
const emphasized = (markdown: string): string =>
  markdown.replace(/\S(.*\S)?/, (words) => (words.includes('**') ? `⚠ ${words}` : `⚠ **${words}**`))

function spanOf(span: Span): string {
  if (typeof span === 'string')
    return `${/^\s/.test(span) ? ' ' : ''}${escapedMessage(span, longest)}${/\S\s+$/.test(span) ? ' ' : ''}`
  if (span.kind === 'code') return codeSpan(span.text, longest)
  return span.kind === 'link' ? `[${escaped(span.text)}](${span.url})` : `**${escaped(span.text, longest)}**`
}

/** Formats an indented code block. The content cannot break out of such a block. */
const blockOf = (written: string): string =>
  written
    .split('\n')
    .map((line) => `    ${line.replace(/\p{C}/gu, ' ')}`)
    .join('\n')

/** Renders the outputs of a run, up to 20 kB. */
export function outputsMarkdown(outputs: Outputs, recovery?: Recovery): readonly string[] {
  const details = detailLines(outputs, recovery)
  const all = paragraphsOf(
    linesOf(resultLines(outputs, recovery), details.length > 0 && [title('Details'), ...details]),
  )
  let size = 0
  const shown = all.filter((paragraph) => (size += paragraph.length) <= 20_000)
  return shown.length === all.length
    ? shown
    : [...shown, 'See the result of this workflow for the full output.']
}

/** Returns links for the runbook recommended by the `next` output. `ending` is a suffix that makes their IDs unique. */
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
