import { lockLabel } from '../../dsl/program/lock.ts'
import { shownSteps } from '../../dsl/program/shown-steps.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import { planStepLines } from './plan-steps.ts'
import { hanging, type LineOptions, plainLine, styled, styledLine, styledLines } from './terminal.ts'
import { inputTexts, lenderOf, planSections, verdictLines } from '../../views/run/plan.ts'
import { writeLines } from './view-lines.ts'

/** Formats a plan for display: the steps with their commands, the effects on the cluster, and the verdict. */
export function renderPlan(plan: Plan, options: LineOptions): readonly string[] {
  const lender = lenderOf(plan)
  return [
    ...headLines(plan, options),
    '',
    ...shownSteps(plan.steps, plan.verdict.kind === 'refused' ? plan.verdict.step : undefined).flatMap(
      (step) => planStepLines(step, plan, options),
    ),
    ...marksLine(plan, options),
    ...planSections(plan).flatMap(([title, items]) => [
      '',
      `  ${styled(title, 'bold', options.colour)}`,
      ...items.flatMap((item) =>
        item
          .trim()
          .split(/\n+/)
          .flatMap((line, at) => hanging(line, options.columns, at ? '      ' : '    ', 6)),
      ),
    ]),
    '',
    ...writeLines(verdictLines(plan), options),
    ...(lender && plan.verdict.kind === 'ready'
      ? [`To run it as a remedy, add --under ${plainLine(lender.run)}`]
      : []),
  ]
}

function headLines(plan: Plan, options: LineOptions): readonly string[] {
  const { title, runbook, cluster, lock } = plan
  const locked = cluster ?? (lock && lockLabel(lock))
  const inputs = plainLine(inputTexts(plan).join(' '))
  return [
    styledLine(title, 'bold', options),
    ...styledLines(`${runbook}${locked === undefined ? '' : ` on ${locked}`}`, 'dim', options),
    ...(inputs === '' ? [] : styledLines(inputs, 'dim', options)),
  ]
}

function marksLine({ steps }: Plan, { colour }: LineOptions): readonly string[] {
  if (!steps.some(({ effect }) => effect !== undefined && effect !== 'read')) return []
  return [
    '',
    styled('  ✔ checked now   ▸ would change   ◷ would wait   … checked during the run', 'dim', colour),
  ]
}
