import { answerRule } from '../../dsl/program/answer.ts'
import type {
  AskStep,
  ConsequenceTemplate,
  Effect,
  ForEachStep,
  GateStep,
  Program,
  QuestionStep,
  Step,
  Template,
  WaitStep,
} from '../../dsl/program/program.ts'
import { capitalized } from '../../dsl/util/text.ts'
import { durationText } from '../../dsl/util/duration.ts'
import { inlineCode, templateCode, expressionCode, proseOf, shownInside, stepTitle } from './page-text.ts'

export interface ProgramWithSource {
  readonly program: Program
  /** The runbook's source lines. Comments above steps are included in the page. */
  readonly lines: readonly string[]
  /** As in `Origin`. */
  readonly internal?: ReadonlySet<string> | undefined
}

/** Formats all steps as nested lists, with their conditions, checks and undo steps. */
export function stepsMarkdown(source: ProgramWithSource): string {
  return listOf(source, source.program.steps).join('\n')
}

function listOf(source: ProgramWithSource, steps: readonly Step[]): readonly string[] {
  return steps.flatMap((step, index) => {
    const mark = `${index + 1}. `
    const [first = '', ...rest] = [...headOf(source, step), ...detailsOf(source, step)]
    return [mark + first, ...indented(rest, mark.length)]
  })
}

const indented = (lines: readonly string[], width: number): readonly string[] =>
  lines.map((line) => (line === '' ? '' : ' '.repeat(width) + line))

function headOf(source: ProgramWithSource, step: Step): readonly string[] {
  const { program, lines } = source
  const title = `**${stepTitle(step, program.actions, proseOf)}**`
  const comment = commentAbove(lines, step)
  return [`${title}${kindOf(source, step)}`, ...(comment === '' ? [] : ['', comment, ''])]
}

function kindOf({ program: { actions }, internal }: ProgramWithSource, step: Step): string {
  const named = (name: string) => (internal?.has(name) ? inlineCode(name) : actionLink(name))
  if (step.kind === 'uses') return ` · ${named(step.uses)}${effectNote(actions[step.uses]?.effect)}`
  if (step.kind === 'gate') return ` · gate on ${named(step.gate)}`
  if (step.kind === 'call')
    return step.part ? ` · part ${inlineCode(step.call)}` : ` · runbook [${step.call}](${step.call}.md)`
  if (step.kind === 'wait') return ` · waits ${waitedFor(step)}`
  return step.kind === 'forEach' ? loopText(step) : kindNotes[step.kind]
}

const kindNotes = {
  approve: ' · approval',
  ask: ' · question',
  manual: ' · manual step',
  assert: ' · check',
  notify: ' · notification',
  parallel: ' · in parallel',
  set: '',
  end: '',
  steps: '',
}

function loopText({ as, forEach, until, batch, ofBatch, atMost, maxParallel }: ForEachStep): string {
  if (until) return ` · until ${expressionCode(until)}`
  if (batch) return ` · ${templateCode(batch)} at a time from ${expressionCode(forEach)}`
  if (ofBatch) return ' · the whole batch in parallel'
  const most = atMost ? templateCode(atMost) : maxParallel
  return ` · for each ${inlineCode(as)} in ${expressionCode(forEach)}, ${most === undefined ? 'one at a time' : `${most} at a time`}`
}

const effectNote = (effect: Effect | undefined): string =>
  effect === undefined || effect === 'read' ? '' : ` · \`${effect}\``

const actionLink = (name: string): string =>
  `[\`${name}\`](../actions.md#${name.replaceAll('.', '').toLowerCase()})`

function detailsOf(source: ProgramWithSource, step: Step): readonly string[] {
  const block = (title: string, steps: readonly Step[] | undefined) =>
    steps === undefined ? [] : [`- ${title}:`, ...indented(listOf(source, steps), 2)]
  const notes = [...notesOfKind(step), ...commonNotes(source.program, step)]
  const before = [...notes.map((note) => `- ${note}`), ...block('Undo', step.undo)]
  const body = listOf(source, shownInside(step))
  const after = [
    ...block('If the step fails permanently', step.rescue),
    ...block('Always after the step', step.always),
  ]
  // Markdown needs an empty line between two lists.
  const parts = [before, body, after].filter((lines) => lines.length > 0)
  return parts.flatMap((lines, index) => (index === 0 || body.length === 0 ? lines : ['', ...lines]))
}

function notesOfKind(step: Step): readonly string[] {
  switch (step.kind) {
    case 'gate':
      return [gateNote(step)]
    case 'assert':
      return step.assert.map(
        ({ that, else: otherwise }) => `${expressionCode(that)}, otherwise: ${proseOf(otherwise)}`,
      )
    case 'approve':
      return [
        ...(step.consequences?.map(consequenceNote) ?? [`Question: ${proseOf(step.message)}`]),
        ...questionNotes(step),
      ]
    case 'ask':
      return [`Question: ${proseOf(step.message)}`, ...questionNotes(step)]
    case 'manual':
      return [`To do: ${proseOf(step.message)}`, ...questionNotes(step)]
    case 'notify':
      return [
        `Message: ${proseOf(step.message)}`,
        ...(step.to === undefined ? [] : [`To: ${templateCode(step.to)}`]),
      ]
    case 'set':
      return assignments(step.set)
    case 'call':
      return Object.keys(step.with).length === 0 ? [] : [`Inputs: ${assignments(step.with).join(', ')}`]
    case 'uses':
      return step.failsOnProblems ? ['Fails if it finds problems'] : []
    case 'end':
    case 'forEach':
    case 'parallel':
    case 'steps':
    case 'wait':
      return []
  }
}

const assignments = (templates: Readonly<Record<string, Template>>): readonly string[] =>
  Object.entries(templates).map(([name, template]) => `${inlineCode(name)} = ${templateCode(template)}`)

function waitedFor({ waitMs, time: { until, window, zone } = {} }: WaitStep): string {
  const where = zone ? ` in ${templateCode(zone)}` : ''
  if (window) return `for the window ${templateCode(window)}${where}`
  return until ? `until ${templateCode(until)}${where}` : waitMs ? durationCode(waitMs) : ''
}

function answerNotes({ answer, values, default: otherwise }: AskStep): readonly string[] {
  return [
    values
      ? `The answer must be one of ${templateCode(values)}`
      : proseOf({ kind: 'literal', value: answerRule(answer).slice(0, -1) }),
    ...(otherwise ? [`The default is ${templateCode(otherwise)}`] : []),
  ]
}

function consequenceNote({ if: condition, value }: ConsequenceTemplate): string {
  const { kind, text = value } = value.kind === 'map' ? value.entries : {}
  const label = `${kind ? capitalized(proseOf(kind)) : 'Consequences'}${condition ? ` if ${expressionCode(condition)}` : ''}`
  return `${label}: ${proseOf(text)}`
}

function questionNotes(step: QuestionStep): readonly string[] {
  const { by, expiresMs, remindMs } = step
  return [
    ...(step.kind === 'ask' ? answerNotes(step) : []),
    ...(step.kind === 'approve' && step.whenRequired
      ? [`Asks only if the policy requires approval for: ${proseOf(step.whenRequired)}`]
      : []),
    ...(step.kind === 'approve' && step.early ? ['The run continues while the question is open'] : []),
    ...(by === undefined ? [] : [`Only users with the role ${by.join(' or ')} can answer`]),
    ...(step.kind === 'approve' && step.people !== undefined
      ? [`${step.people} different users must approve`]
      : []),
    ...(step.kind === 'approve' && step.notRequester ? ['The user who started the run cannot approve'] : []),
    ...(step.kind === 'manual' && step.confirm !== undefined
      ? [`To confirm, the operator must type ${templateCode(step.confirm)}`]
      : []),
    ...(remindMs === undefined ? [] : [`Sends a reminder every ${durationCode(remindMs)}`]),
    ...(expiresMs === undefined ? [] : [`Fails if not answered within ${durationCode(expiresMs)}`]),
  ]
}

function gateNote({ until, stableMs, everyMs, gateTimeoutMs, timeout }: GateStep): string {
  const condition = expressionCode(until)
  const isStable = stableMs.kind !== 'literal' || Number(stableMs.value) > 0
  const wait = isStable
    ? `Waits until ${condition} has been true for ${durationCode(stableMs)}`
    : `Waits until ${condition} is true`
  return `${wait}; interval ${durationText(everyMs)}, timeout ${timeout ? templateCode(timeout) : durationText(gateTimeoutMs)}`
}

const durationCode = (ms: Template): string =>
  ms.kind === 'literal' ? durationText(Number(ms.value)) : templateCode(ms)

function commonNotes(program: Program, step: Step): readonly string[] {
  const effect = step.kind === 'uses' ? program.actions[step.uses]?.effect : undefined
  return [
    ...(step.if === undefined ? [] : [`Only if ${expressionCode(step.if)}`]),
    ...guardNote(effect, program.quorum),
    ...(step.onFailure === 'pause' ? [] : [failureNotes[step.onFailure]]),
    ...(step.skippable ? ['Can be skipped after a failure'] : []),
    ...(step.noReturn === undefined ? [] : [`**Point of no return**: ${proseOf(step.noReturn)}`]),
  ]
}

function guardNote(effect: Effect | undefined, quorum: Program['quorum']): readonly string[] {
  if (quorum === 'lost' && (effect === 'disrupt' || effect === 'destroy')) {
    return ['Guard: refused while any member has a leader or can serve a quorum read']
  }
  return effect === 'disrupt' ? ['Guard: refused unless the other members form a healthy quorum'] : []
}

const failureNotes = {
  fail: 'If it fails, the run fails',
  continue: 'If it fails, the run continues',
  rollback: 'If it fails, the run is rolled back',
  rollbackUntilApproved: 'If it fails before the approval, the run is rolled back',
} as const

/** Returns the comment above a step in the runbook, as one paragraph. */
function commentAbove(lines: readonly string[], { at }: Step): string {
  if (at.file !== undefined) return ''
  const comment: string[] = []
  for (let line = at.line - 2; line >= 0 && /^\s*#/.test(lines[line] ?? ''); line--) {
    comment.unshift((lines[line] ?? '').replace(/^\s*#\s?/, ''))
  }
  return comment.length === 0 ? '' : `_${comment.join(' ').replace(/[_*<]/g, '\\$&').trim()}_`
}
