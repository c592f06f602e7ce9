import type { RunSnapshot } from '../../client/run.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { type Line, linesOf, text, title } from '../../views/run/lines.ts'
import { type ChoiceView, emergencyFlags, questionView } from '../../views/run/question.ts'
import type { Waiting } from '../../workflows/contract/ports.ts'
import { shortId } from './short-id.ts'
import { hanging, plainLine, styled, type ViewOptions } from './terminal.ts'
import { writeLines } from './view-lines.ts'

/** Formats the question that an active run is waiting on, and the commands that answer it. */
export function waitingLines(run: RunSnapshot, options: ViewOptions): readonly string[] {
  const { waiting } = run.status?.view ?? {}
  if (waiting === undefined || !run.open) return []
  const { ask, sinceMs, approval } = waiting
  const { lead, evidence, terms, how, choices, waitsFor, ...view } = questionView(waiting)
  // A failure's advice comes at its end, and an edit is approved by its difference, so both are shown in full.
  const isEdit = (approval?.difference ?? approval?.edit) !== undefined && evidence.length > 0
  const said = isEdit ? evidence : approval || evidence.length === 0 ? lead : [...evidence, ...lead.slice(1)]
  const more = approval && !isEdit ? evidence : []
  const command = (kind: string) =>
    `quorate ${kind} ${shortId(run.id)}${ask === undefined ? '' : ` --ask ${ask}`}`
  const rows = [
    ...(approval?.window && !waiting.lentTo
      ? [[`${command('approve')} ${emergencyFlags}`, 'go on now, with emergency access'] as const]
      : []),
    ...choices.map(
      (choice) => [command(choice.kind), `${choice.effect}${flagsOf(choice, waiting)}`] as const,
    ),
    ...(waiting.canReload && !waiting.lentTo
      ? [[`${command('retry')} --reload`, 'review a correction of the runbook, and go on with it'] as const]
      : []),
    ...(waiting.lentTo
      ? [[`quorate watch ${shortId(waiting.lentTo.run)}`, 'follow the remedy'] as const]
      : []),
  ]
  const { columns, colour } = options
  const width = Math.max(...rows.map(([words]) => words.length), 0)
  return [
    '',
    ...linesOf(title(view.title), said, text(how), approval && terms).flatMap((line) =>
      approval && line.tone === 'bad' ? marked(line, options) : writeLines([line], options),
    ),
    `Waiting for ${waitsFor}${ask === undefined ? '' : ` (question ${ask})`} for ${elapsed(options.now - sinceMs)}:`,
    ...rows.flatMap(([words, effect]) =>
      hanging(effect, columns, `  ${styled(words.padEnd(width), 'bold', colour)}  `, width + 4),
    ),
    ...writeLines(linesOf(!approval && terms), options),
    ...(more.length === 0
      ? []
      : options.details
        ? writeLines([text(), title('Details'), ...more], options)
        : [`Details: quorate show ${shortId(run.id)} --verbose`]),
  ]
}

/** Marks every row of a line about data loss, so that it stands out without colour too. */
const marked = (line: Line, options: ViewOptions): readonly string[] =>
  writeLines([{ ...line, kind: 'text' }], { ...options, columns: options.columns - 3 }).map(
    (row) => `${styled('!!', 'red', options.colour)} ${row}`,
  )

function flagsOf({ kind }: ChoiceView, { approval }: Waiting): string {
  if (kind === 'confirm' && approval?.typed !== undefined) return `, with --type ${plainLine(approval.typed)}`
  if (kind === 'answer')
    return ` with --value VALUE${approval?.answer?.default === undefined ? '' : ', or accept the default'}`
  return kind === 'approve' || kind === 'reject' ? '; --comment TEXT adds a comment' : ''
}
