import { identityText } from '../../dsl/policy/person.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { afterColon } from '../../dsl/util/text.ts'
import type { Approval, DecisionKind, Waiting } from '../../workflows/contract/ports.ts'
import { plainMarkdown } from './plain-markdown.ts'
import { shortId } from './short-id.ts'
import { hanging, plainLine, styled, wrapped } from './terminal.ts'
import type { ViewOptions } from './view-options.ts'

/** Returns why an open run does not continue, and the commands that decide. */
export function waitingLines(run: RunSnapshot, options: ViewOptions): readonly string[] {
  const { status } = run
  if (status === undefined || !run.open) return []
  const { paused, queuedBehind, cancelRequested, view } = status
  const lasted = (sinceMs: number) => elapsed(options.now - sinceMs)
  return [
    ...(view.waiting === undefined ? [] : questionLines(run, view.waiting, options)),
    ...(paused === undefined
      ? []
      : [
          '',
          ...wrapped(
            `Paused by ${identityText(paused)} ${lasted(paused.sinceMs)} ago${afterColon(paused.reason)}`,
            options.columns,
          ),
          `  quorate resume ${shortId(run.id)}`,
        ]),
    ...(queuedBehind === undefined
      ? []
      : [
          '',
          ...wrapped(
            `Waiting for the lock of ${lockLabel(queuedBehind)}. ${queuedBehind.run} of ${queuedBehind.by} has held it for ${lasted(queuedBehind.sinceMs)}.${queuedBehind.elsewhere === undefined ? '' : ' It belongs to another Quorate.'}`,
            options.columns,
          ),
        ]),
    ...(cancelRequested ? ['', 'Cancelled: the run ends before its next step.'] : []),
  ]
}

function questionLines(run: RunSnapshot, waiting: Waiting, options: ViewOptions): readonly string[] {
  const { approval, ask, note, terms = [], withheld, sinceMs } = waiting
  const relevant: readonly string[] = approval ? ['rollback', 'abort'] : Object.keys(withheld)
  const impossible = Object.entries(withheld)
    .filter(([kind]) => relevant.includes(kind))
    .flatMap(([kind, why]) => wrapped(`${kind} is not possible: ${why}`, options.columns - 2))
  return [
    '',
    ...(approval ? approvalLines(waiting, approval, options) : failureLines(waiting, options)),
    ...(note === undefined ? [] : wrapped(note, options.columns)),
    ...terms.flatMap((term) => wrapped(term, options.columns)),
    `Waiting for ${answerOf(waiting)}${ask === undefined ? '' : ` (question ${ask})`} for ${elapsed(options.now - sinceMs)}:`,
    ...offerLines(run, waiting, options),
    ...impossible.map((line) => styled(`  ${line}`, 'dim', options.colour)),
  ]
}

function answerOf({ approval }: Waiting): string {
  if (!approval) return 'a decision'
  if (approval.request) return 'a confirmation'
  return approval.answer ? 'an answer' : approval.manual ? 'manual work' : 'an approval'
}

function failureLines({ failure }: Waiting, { columns, colour }: ViewOptions): readonly string[] {
  const { summary, kind, guard, message } = failure
  const by = guard === undefined ? '' : ` by the guard "${guard}"`
  return wrapped(`${summary} ${verdicts[kind]}${by}: ${message}`, columns).map((line) =>
    styled(line, 'red', colour),
  )
}

const verdicts = {
  failed: 'failed',
  unknown: 'may or may not have taken effect',
  refused: 'was refused',
} as const

/** Returns the question of the runbook. It keeps the runbook's line breaks. */
function approvalLines(
  { failure }: Waiting,
  { message, markdown, overrides }: Approval,
  { columns, colour }: ViewOptions,
): readonly string[] {
  // The Markdown of a long question is cut for the Temporal UI. The message is complete.
  const text = markdown === '' || markdown.endsWith('…') ? message : plainMarkdown(markdown)
  return [
    ...wrapped(failure.summary, columns).map((line) => styled(line, 'bold', colour)),
    ...(overrides === undefined ? [] : [styled(`! OVERRIDE OF THE GUARD "${overrides}"`, 'red', colour)]),
    ...text
      .trimEnd()
      .split('\n')
      .flatMap((line) => (line.trim() === '' ? [''] : wrapped(line, columns))),
    '',
  ]
}

function offerLines(
  { id }: RunSnapshot,
  { offers, takesBack, anew, approval, ask }: Waiting,
  { columns, colour }: ViewOptions,
): readonly string[] {
  const effects: Readonly<Record<DecisionKind, string>> = {
    approve: 'approve and continue; --comment TEXT is recorded',
    reject: `${approval?.manual ? 'the work is not possible' : 'reject'}: the step fails with your --comment TEXT`,
    confirm: `the work is done${approval?.typed === undefined ? '' : `, with --type ${plainLine(approval.typed)}`}; --comment TEXT is recorded`,
    answer: `give the value with --value VALUE${approval?.answer?.default === undefined ? '' : ', or take the default'}; --comment TEXT is recorded`,
    retry: anew === undefined ? 'retry the step' : `start again: ${anew}`,
    skip: 'continue without the step',
    rollback:
      takesBack.length === 0
        ? 'end the run; there is nothing to undo'
        : `undo, in this order: ${takesBack.join('; ')}`,
    abort: 'end the run and leave everything as it is',
    ...(approval?.request && { confirm: 'start the run under your name', reject: 'end the request' }),
  }
  const command = (kind: DecisionKind) =>
    `quorate ${kind} ${shortId(id)}${ask === undefined ? '' : ` --ask ${ask}`}`
  const width = Math.max(...offers.map((kind) => command(kind).length), 0)
  return offers.flatMap((kind) =>
    hanging(effects[kind], columns, `  ${styled(command(kind).padEnd(width), 'bold', colour)}  `, width + 4),
  )
}
