import { lockLabel } from '../../dsl/program/lock.ts'
import { valueText } from '../../dsl/program/value-text.ts'
import { marginAfter } from '../../dsl/inventory/cluster-model.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { shownSteps } from '../../dsl/program/shown-steps.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import { planStepLines } from './plan-steps.ts'
import { fitted, hanging, plainLine, styled, wrapped } from './terminal.ts'
import type { LineOptions } from './view-options.ts'

/** Returns a plan as lines for people: the steps with their commands, the effects on the cluster, and the verdict. */
export function renderPlan(plan: Plan, options: LineOptions): readonly string[] {
  return [
    ...headLines(plan, options),
    '',
    ...shownSteps(plan.steps, plan.verdict.kind === 'refused' ? plan.verdict.step : undefined).flatMap(
      (step) => planStepLines(step, plan, options),
    ),
    ...marksLine(plan, options),
    ...membershipLines(plan, options),
    ...listLines('asks people', plan.approvals.map(askedText), options),
    ...listLines(
      'no way back',
      plan.noReturn.map(({ summary, why }) => `after “${summary}”: ${why}`),
      options,
    ),
    ...listLines('not known yet', plan.open, options),
    ...listLines('warnings', plan.warnings ?? [], options),
    ...durationLines(plan, options),
    '',
    ...verdictLines(plan, options),
  ]
}

function headLines(
  { title, runbook, cluster, lock, inputs, types = {} }: Plan,
  { columns, colour }: LineOptions,
): readonly string[] {
  const locked = cluster ?? (lock && lockLabel(lock))
  const given = Object.entries(inputs).flatMap(([name, value]) =>
    name === 'cluster' || value === null || value === '' || (Array.isArray(value) && value.length === 0)
      ? []
      : [`${name}=${valueText(value, types[name])}`],
  )
  return [
    styled(fitted(plainLine(title), columns), 'bold', colour),
    ...wrapped(`${runbook}${locked === undefined ? '' : ` on ${locked}`}`, columns).map((text) =>
      styled(text, 'dim', colour),
    ),
    ...wrapped(given.join(' '), columns)
      .filter((text) => text !== '')
      .map((text) => styled(text, 'dim', colour)),
  ]
}

function marksLine({ steps }: Plan, { colour }: LineOptions): readonly string[] {
  if (!steps.some(({ effect }) => effect !== undefined && effect !== 'read')) return []
  return [
    '',
    styled('  ✔ read now   ▸ would change   ◷ would wait   … checked during the run', 'dim', colour),
  ]
}

function membershipLines({ membership }: Plan, options: LineOptions): readonly string[] {
  if (membership === undefined) return []
  const { before, differences, lowest, standing, after, unsure } = membership
  const moved = before.leader !== after.leader
  const lines = [
    ...differences.map(({ kind, member, what }) => `${signs[kind]} ${member}  ${what.join(', ')}`),
    ...(differences.length === 0 ? ['no changes'] : []),
    ...(moved
      ? [`leader: ${before.leader || 'none'} now, ${after.leader || 'elected by the members'} afterwards`]
      : []),
  ]
  const low =
    lowest.summary === undefined || lowest.margin >= standing.margin
      ? ''
      : `, ${lowest.margin} at the lowest (${lowest.up} of ${lowest.voters} voters serve at “${lowest.summary}”)`
  return [
    ...listLines('members', lines, options),
    ...listLines(
      'margin',
      [
        `${standing.margin} now${low}, ${marginAfter(after)}`,
        ...unsure.map((why) => `this may change: ${why}`),
      ],
      options,
    ),
  ]
}

const signs = { added: '+', removed: '-', changed: '~' } as const

function askedText({ summary, message, by, people = 1, allows }: Plan['approvals'][number]): string {
  const who = [
    ...(people > 1 ? [`${people} people`] : []),
    ...(by === undefined ? [] : [`as ${by.join(' or ')}`]),
  ]
  return `${summary}${who.length === 0 ? '' : ` (${who.join(', ')})`}: ${message}${allows === undefined ? '' : ` ${allows}`}`
}

function durationLines({ durations, verdict }: Plan, options: LineOptions): readonly string[] {
  if (verdict.kind === 'refused') return []
  const total = durations.byStep['']
  const runs = durations.runs === 1 ? 'the only past run' : `the median of ${durations.runs} past runs`
  const text =
    durations.runs === 0 || total === undefined
      ? 'unknown, because there are no past runs'
      : `${elapsed(total)}, ${runs}; this includes waiting for people`
  return listLines('duration', [text], options)
}

function listLines(
  title: string,
  items: readonly string[],
  { columns, colour }: LineOptions,
): readonly string[] {
  if (items.length === 0) return []
  return [
    '',
    `  ${styled(title, 'bold', colour)}`,
    ...items.flatMap((item) => hanging(item, columns, '    ', 6)),
  ]
}

function verdictLines({ verdict, lockedBy }: Plan, { columns, colour }: LineOptions): readonly string[] {
  const locked =
    lockedBy === undefined
      ? []
      : wrapped(
          `${lockLabel(lockedBy)} is locked now by the run ${lockedBy.run} (${lockedBy.runbook}) of ${lockedBy.by}, since ${new Date(lockedBy.sinceMs).toISOString()}. ${lockedBy.elsewhere ?? ''}`,
          columns,
        ).map((line) => styled(line, 'yellow', colour))
  if (verdict.kind === 'ready')
    return [
      ...locked,
      styled(
        lockedBy === undefined ? 'It could run now.' : 'It could run once the lock is free.',
        'green',
        colour,
      ),
    ]
  return [
    ...locked,
    ...wrapped(`It would be refused at “${verdict.summary}”: ${verdict.why}`, columns).map((line) =>
      styled(line, 'red', colour),
    ),
  ]
}
