import { groupKinds, shownSteps } from '../../dsl/program/shown-steps.ts'
import { withScriptLines } from '../../dsl/util/script-lines.ts'
import { startPage, type UiPaths } from '../../views/pages/run-page.ts'
import { runOptionsKey } from '../../dsl/program/run-options.ts'
import { codeSpan, escaped } from '../interpreter/escaped.ts'
import type { Plan, PlannedChange, PlannedStep, PlanVerdict } from '../contract/plan.ts'
import { changeText, planSections, verdictLines } from '../../views/run/plan.ts'
import { item, title } from '../../views/run/lines.ts'
import { paragraphsOf } from '../run/markdown-lines.ts'
import { countOf, firstLines, present, shortened } from '../../dsl/util/text.ts'

/** Renders a plan as Markdown for the workflow's current details. Text from runbooks, inputs and hosts is escaped. */
export function planDetails(plan: Plan, start: readonly string[] = []): string {
  const head = [
    `**Plan: ${escaped(plan.title)}**`,
    ...paragraphsOf(verdictLines(plan)),
    ...start,
    ...paragraphsOf(
      planSections(plan).flatMap(([name, items]) => [
        title(name),
        ...items.slice(0, mostItems).map((one) => item(shortened(one, longText))),
      ]),
    ),
    legend,
  ]
  return `${head.join('\n\n')}\n\n${lines(plan.steps, plan.verdict).join('\n')}\n\n${whole}\n`
}

/** Returns the link and input for starting the plan whose workflow ID is `id`. */
export function startLines(
  { runbook, given, verdict: said, madeMs }: Plan,
  ui: UiPaths,
  id: string,
): readonly string[] {
  if (said.kind !== 'ready') return []
  const input = JSON.stringify({ ...given, [runOptionsKey]: { by: '', reason: '', plan: id } })
  const link = startPage(ui, runbook, `${runbook}-${madeMs.toString(36)}`)
  return [`[Start this plan](${link}) with ${codeSpan(input, 20_000)}`]
}

export function planningDetails(name: string, steps: readonly PlannedStep[]): string {
  return `**Plan: ${escaped(name)}**: reading the cluster\n\n${lines(steps).join('\n')}\n`
}

const legend = '✔ checked now, ▸ would change, ◷ would wait, ? needs a decision, … checked during the run'
const whole = 'The result of this workflow contains the full plan, including all commands and scripts.'

function lines(all: readonly PlannedStep[], said?: PlanVerdict): readonly string[] {
  const steps = shownSteps(all, said?.kind === 'refused' ? said.step : undefined)
  const rest = steps.length - mostSteps
  return [
    ...steps.slice(0, mostSteps).flatMap((step) => [line(step, said), ...changes(step)]),
    ...(rest > 0 ? [`- … ${countOf(rest, 'more step')}`] : []),
  ]
}

function mark(step: PlannedStep, said?: PlanVerdict): string {
  const { asks, effect, gate, certainty } = step
  if (isRefused(step, said)) return '✖'
  if (asks !== undefined) return '?'
  if (groupKinds.has(step.kind)) return '▾'
  if (effect !== undefined && effect !== 'read') return '▸'
  if (gate !== undefined && (gate.holds !== true || certainty !== 'sure')) return '◷'
  return certainty === 'sure' ? '✔' : '…'
}

const isRefused = ({ step }: PlannedStep, said?: PlanVerdict): boolean =>
  said?.kind === 'refused' && said.step === step

function line(step: PlannedStep, verdict?: PlanVerdict): string {
  const { summary, happens, effect, standing, preview } = step
  const said = present([
    happens === 'perhaps' && 'if needed',
    effect === 'disrupt' && 'disruptive',
    effect === 'destroy' && 'destructive',
    preview?.there === true && 'nothing to do',
    standing && `failure tolerance ${standing.margin}, ${standing.up} of ${standing.voters} serving`,
  ])
  return `${indent(step)}${mark(step, verdict)} ${escaped(summary)}${said.length === 0 ? '' : ` (*${said.join(', ')}*)`}`
}

/** Renders a step's commands, which appear below its line. */
function changes(step: PlannedStep): readonly string[] {
  const { preview } = step
  if (preview === undefined || preview.there) return []
  const { changes: all } = preview
  const said = [
    ...all
      .slice(0, mostChanges)
      .flatMap((change) => [changeText(change, step), ...differenceOf(change), ...scriptOf(change, step)]),
    ...(all.length > mostChanges ? [`${all.length - mostChanges} more`] : []),
  ]
  return said.map((text) => `${indent(step, 2)}${codeSpan(text, commandText)}`)
}

function differenceOf(change: PlannedChange): readonly string[] {
  const all = change.kind === 'edit' ? change.difference.filter((text) => !text.startsWith(' ')) : []
  return all.length > mostChanges ? [...all.slice(0, mostChanges), '…'] : all
}

const mostScriptLines = 40

function scriptOf(change: PlannedChange, step: PlannedStep): readonly string[] {
  const lines = change.kind === 'command' ? withScriptLines(change.argv, step).lines : []
  const all = lines.filter((text) => text.trim() !== '')
  const more = (count: number) => `${countOf(count, 'more line')} (run quorate plan to see them)`
  return firstLines(all, mostScriptLines, more)
}

/** Indents a line with em spaces, because the Temporal UI cannot show nested lists. */
const indent = ({ depth }: PlannedStep, more = 0): string => `- ${'\u2003'.repeat(Math.min(depth, 6) + more)}`

const mostChanges = 5
const commandText = 400
const mostSteps = 80
const mostItems = 20
const longText = 800
