import { mayCause } from '../../dsl/policy/policy-fits.ts'
import { amountText } from '../../dsl/util/duration.ts'
import { diagramOf } from './page-diagram.ts'
import { stepsMarkdown } from './page-steps.ts'
import { cell, inlineCode, templateCode, proseOf, shownInside, stepTitle } from './page-text.ts'
import type { Effect, Program, Step } from '../../dsl/program/program.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'

/** Where a page was generated from. */
export interface Origin {
  /** The command that generates the page, as Markdown: `npm run docs`. */
  readonly madeBy: string
  /** The runbook path shown on the page. */
  readonly file: string
  /** The path of the runbook relative to the page. */
  readonly link: string
  /** The actions that the reference omits. Their names are not links. */
  readonly internal?: ReadonlySet<string>
}

/** Renders a runbook's page as Markdown. `text` is the runbook source, whose comments are included in the page. */
export function runbookPage(
  program: Program,
  text: string,
  { madeBy, file, link, internal }: Origin,
): string {
  const { name, title, description } = program
  return [
    `# ${name}`,
    `**${title}**`,
    `Generated from [\`${file}\`](${link}) by ${madeBy}. Do not edit this page.`,
    description.trim(),
    summaryOf(program),
    ['```sh', commandOf(program), '```'].join('\n'),
    ...section('Inputs', inputsTable(program)),
    ...section('Approvals and checks', approvalsAndChecks(program)),
    ...section('Rollback', rollback(program)),
    ...section('Flow', ['```mermaid', diagramOf(program), '```', '', legend].join('\n')),
    ...section('Steps', stepsMarkdown({ program, internal, lines: text.split(/\r?\n/) })),
    ...section('Outputs', outputsTable(program)),
    '',
  ].join('\n\n')
}

/** The index of all runbook pages. */
export function runbooksIndex(programs: readonly Program[], intro: string): string {
  const rows = programs.map(({ name, title }) => `| [${name}](${name}.md) | ${cell(title)} |`)
  return ['# Runbooks', intro, ['| runbook | purpose |', '|---|---|', ...rows].join('\n'), ''].join('\n\n')
}

const section = (heading: string, text: string): readonly string[] =>
  text === '' ? [] : [`## ${heading}`, text]

const effects: Readonly<Record<Effect, string>> = {
  read: 'changes nothing',
  change: 'makes changes, but takes no member out of service',
  disrupt: 'takes members out of service, subject to the quorum rule below',
  destroy: 'can delete data for good, such as old backups or a member',
}

const withoutCluster: Partial<typeof effects> = {
  change: 'makes changes, but takes no host out of service',
  disrupt: 'takes hosts that are not part of any cluster out of service',
}

function summaryOf(program: Program): string {
  const { effect, cluster } = program
  const isWithoutCluster = cluster === undefined && effect !== 'read'
  return [
    `- Effect: \`${effect}\`, ${isWithoutCluster ? (withoutCluster[effect] ?? effects[effect]) : effects[effect]}`,
    `- Lock: ${lockText(program)}`,
    ...(isWithoutCluster ? [] : [`- Quorum: ${quorumText(program)}`]),
  ].join('\n')
}

function lockText({ effect, cluster, lock }: Program): string {
  if (lock !== undefined)
    return 'name' in lock ? `the name ${templateCode(lock.name)}` : `the hosts ${templateCode(lock.hosts)}`
  if (effect === 'read') return 'none'
  return cluster === undefined
    ? 'the hosts that it changes, or its own name if there are none'
    : templateCode(cluster)
}

function quorumText(program: Program): string {
  const { quorum, steps, actions } = program
  const exception = mayCause(program, 'outage') ? ', unless you approve an outage' : ''
  if (quorum === 'kept') return `a member is only stopped while the others form a healthy quorum${exception}`
  const lost = 'refused while any member has a leader or can serve a quorum read'
  const keeping = everyStep(steps).flatMap((step) =>
    step.kind === 'call' && step.quorum === 'kept' && disrupts(step.steps, actions)
      ? [inlineCode(step.call)]
      : [],
  )
  if (keeping.length === 0) return `lost; the run is ${lost}`
  return `assumed by ${[...new Set(keeping)].join(' and ')}; the other disruptive steps assume a lost quorum and are ${lost}`
}

const disrupts = (steps: readonly Step[], actions: Program['actions']): boolean =>
  everyStep(steps).some((step) => step.kind === 'uses' && actions[step.uses]?.effect === 'disrupt')

function commandOf({ name, inputs }: Program): string {
  const needed = Object.entries(inputs).filter(([, { required }]) => required)
  const given = needed.map(([input, { type }]) =>
    input === 'cluster' && type === 'cluster' ? ' --cluster CLUSTER' : ` --input ${input}=…`,
  )
  return `quorate run ${name}${given.join('')}`
}

function inputsTable({ inputs }: Program): string {
  const rows = Object.entries(inputs).map(
    ([name, spec]) =>
      `| ${inlineCode(name)} | ${typeText(spec)} | ${standard(spec)} | ${cell(spec.description)} |`,
  )
  return rows.length === 0 ? '' : ['| input | type | default | |', '|---|---|---|---|', ...rows].join('\n')
}

function typeText(spec: InputSpec): string {
  const { type, values, min, max, pattern } = spec
  if (values !== undefined) return cell(values.map(inlineCode).join(' or '))
  const bounds = [
    ...(min === undefined ? [] : [`at least ${amountText(type, min)}`]),
    ...(max === undefined ? [] : [`at most ${amountText(type, max)}`]),
    ...(pattern === undefined ? [] : [`matches ${cell(inlineCode(pattern))}`]),
  ]
  return [type, ...bounds].join(', ')
}

function standard(spec: InputSpec): string {
  const { default: value, required } = spec
  if (value === undefined || value === null) return required ? 'required' : 'none'
  if (typeof value === 'number') return inlineCode(amountText(spec.type, value))
  return value === '' ? 'empty' : cell(inlineCode(typeof value === 'string' ? value : JSON.stringify(value)))
}

function approvalsAndChecks({ steps, actions }: Program): string {
  const all = everyStep(steps)
  const approvals = all.flatMap((step) => (step.kind === 'approve' ? [step] : []))
  const errors = all.flatMap((step) => {
    if (step.kind === 'uses' && step.failsOnProblems?.else)
      return [`- ${proseOf(step.failsOnProblems.else)}: …`]
    return step.kind === 'assert' && step.onFailure === 'fail'
      ? step.assert.map((condition) => `- ${proseOf(condition.else)}`)
      : []
  })
  const skippable = all.filter((step) => step.skippable).map((step) => stepTitle(step, actions, proseOf))
  return [
    ...new Set(
      approvals.map((step) => {
        // A message that is only an expression tells a reader nothing.
        const message = step.message.kind === 'expression' ? '' : proseOf(step.message)
        return `The run asks for approval: ${message || `${stepTitle(step, actions, proseOf)}.`}`
      }),
    ),
    ...all.flatMap((step) =>
      step.kind === 'ask' ? [`The run asks for a value: ${proseOf(step.message)}`] : [],
    ),
    ...(errors.length === 0
      ? []
      : ['These errors stop the run before it changes anything:', errors.join('\n')]),
    'If a later step fails, the run pauses and offers `retry`, `abort` and, if there is something to undo, `rollback`.',
    ...(skippable.length === 0 ? [] : [`It also offers \`skip\` for: ${skippable.join('; ')}.`]),
  ].join('\n\n')
}

function rollback({ steps, actions, effect }: Program): string {
  if (effect === 'read') return ''
  const all = everyStep(steps)
  const undone = all.filter(({ undo }) => undo !== undefined).map((step) => stepTitle(step, actions, proseOf))
  const noReturn = all.flatMap((step) =>
    step.noReturn === undefined
      ? []
      : [`The point of no return is “${stepTitle(step, actions, proseOf)}”: ${proseOf(step.noReturn)}`],
  )
  const called = new Set(all.flatMap((step) => (step.kind === 'call' && !step.part ? [step.call] : [])))
  return [
    undone.length === 0
      ? "None of the runbook's own steps can be undone."
      : `A rollback undoes any of these steps that have run, in reverse order: ${undone.join('; ')}.`,
    ...noReturn,
    ...[...called].map((name) => `See [${name}](${name}.md) for how its steps are undone.`),
  ].join('\n\n')
}

/** Returns all steps except those in `undo`, `rescue`, `always` and called runbooks. */
function everyStep(steps: readonly Step[]): readonly Step[] {
  return steps.flatMap((step) => [step, ...everyStep(shownInside(step))])
}

const legend =
  'Square: read-only. Rounded: makes changes. Double border: takes a member out of service, destroys data, or calls a runbook. Diamond: check or gate. Slanted: needs operator input. ↩: can be undone.'

function outputsTable({ outputs }: Program): string {
  const rows = Object.entries(outputs).map(
    ([name, template]) => `| ${inlineCode(name)} | ${cell(templateCode(template))} |`,
  )
  return rows.length === 0 ? '' : ['| output | from |', '|---|---|', ...rows].join('\n')
}
