import { type Alert, alertNames } from '../../dsl/alerts/alert.ts'
import { countOf, isoTime, shortened } from '../../dsl/util/text.ts'
import type { Plan, PlannedApproval } from '../contract/plan.ts'
import type { Approval } from '../contract/ports.ts'
import { escaped } from '../interpreter/escaped.ts'
import { planCommand, planSummary } from '../../views/run/plan.ts'
import { rowsOf, withinRows } from '../../views/run/lines.ts'

export interface IncidentQuestion {
  readonly summary: string
  readonly approval: Approval
}

export interface Findings {
  readonly cluster: string
  readonly alerts: readonly Alert[]
  /** Sentences that describe the problem. */
  readonly lines: readonly string[]
  /** The most urgent part of `lines`. */
  readonly cause: string
}

type Line = string | { readonly heading: string }

const mostAlerts = 3
const mostFindings = 5
const longestLine = 800

/** Builds a proposal: the diagnosis, the plan and the request for approval. */
export function proposalOf(findings: Findings, plan: Plan): IncidentQuestion {
  const first = firstApproval(plan)
  // A runbook that accepts only one host uses "" for none.
  const off = [plan.inputs['acknowledgeUnreachable'] || []].flat().filter((host) => typeof host === 'string')
  const others = plan.approvals.filter((one) => one !== first)
  const countsForBoth =
    'The run also needs this approval. If you are allowed to give it, approving here counts for both:'
  const staysStopped = `By approving, you confirm that etcd is stopped on ${off.join(', ')} and will stay stopped.`
  return {
    summary: titleOf(findings, `run ${plan.runbook}?`),
    approval: {
      starts: { runbook: plan.runbook, inputs: plan.given },
      ...(first?.harm && { harm: first.harm }),
      ...briefOf(proposalBrief(findings, plan, first, off)),
      ...approvalOf([
        ...whatIsWrong(findings),
        '',
        { heading: `Plan: ${plan.title}` },
        planCommand(plan.runbook, plan.given),
        ...planSummary({ ...plan, approvals: others }).map((line) => `• ${line}`),
        ...(first ? ['', { heading: countsForBoth }, ...linesOf(first)] : []),
        '',
        ...(off.length > 0 ? [{ heading: staysStopped }] : []),
        `Approve to start this plan. It will start only if ${findings.cluster} has not changed in the meantime.`,
      ]),
    },
  }
}

/** Builds the handover to an operator when the incident has no run to propose. */
export const handOverOf = (findings: Findings): IncidentQuestion => ({
  summary: titleOf(findings, 'needs manual action'),
  approval: {
    ...approvalOf([
      ...whatIsWrong(findings),
      '',
      `Confirm when you are done, and ${findings.cluster} will be checked again. Reject to close this incident.`,
    ]),
    ...briefOf([withinRows(findings.cause, 7), 'Confirm when you have fixed it.']),
    manual: true,
  },
})

/**
 * Returns the approval that a run requests before its first change. Returns undefined if the full approval message is
 * not known or cannot be displayed.
 */
export function firstApproval({ steps, approvals: [first] }: Plan): PlannedApproval | undefined {
  const stop = steps.find(
    ({ asks, effect = 'read', happens }) => happens !== 'no' && (asks !== undefined || effect !== 'read'),
  )
  if (first === undefined || stop?.step !== first.step) return undefined
  const isShown = first.message.length < 4000 && linesOf(first).every((line) => line.length <= longestLine)
  return stop.kind === 'approve' && stop.happens === 'yes' && isShown && !first.message.includes('…')
    ? first
    : undefined
}

const linesOf = ({ message, text = message }: PlannedApproval): readonly string[] =>
  text.split('\n').filter(Boolean)

/** Fits the title into two rows by dropping alert names rather than shortening the request. */
function titleOf({ alerts, cluster }: Findings, request: string): string {
  const others = new Set(alerts.map(({ name }) => name)).size - 1
  const titles = [alertNames(alerts), `${alerts[0]?.name} and ${others} more`].map(
    (names) => `${names} on ${cluster}: ${request}`,
  )
  return titles.find((title) => rowsOf(title) <= 2) ?? `Alert on ${cluster}: ${request}`
}

function whatIsWrong({ alerts, lines }: Findings): readonly Line[] {
  const more = (count: number, noun: string, hint = '') =>
    count > 0 ? [`… and ${countOf(count, `more ${noun}`)}${hint}`] : []
  return [
    ...alerts.slice(0, mostAlerts).map(alertLine),
    ...more(alerts.length - mostAlerts, 'alert'),
    '',
    { heading: 'Diagnosis' },
    ...lines.slice(0, mostFindings),
    ...more(lines.length - mostFindings, 'finding', ' (inspect the cluster to see them)'),
  ]
}

const alertLine = ({ name, instance, summary, firedMs }: Alert): string =>
  `Alert ${name}${instance && ` for ${instance}`}, firing since ${isoTime(firedMs)}${summary && `: ${summary}`}`

function approvalOf(lines: readonly Line[]): Approval {
  const plain = (line: Line) => (typeof line === 'string' ? shortened(line, longestLine) : line.heading)
  const marked = (line: Line) =>
    typeof line === 'string' ? escaped(line, longestLine) : `**${escaped(line.heading)}**`
  return { message: lines.map(plain).join('\n'), markdown: lines.map(marked).join('  \n') }
}

/**
 * Returns the short form of a proposal. Uses the `brief` of the run's first question, which best explains the approval.
 * If that question has no `brief`, returns undefined so that the full proposal is shown.
 */
function proposalBrief(
  findings: Findings,
  plan: Plan,
  first: PlannedApproval | undefined,
  off: readonly string[],
) {
  if (first) return first.brief?.trim().split('\n')
  const { cluster: _cluster, acknowledgeUnreachable: _off, ...inputs } = plan.given
  return [
    withinRows(findings.cause, off.length > 0 ? 2 : 3),
    withinRows(`Proposed: ${planCommand(plan.runbook, inputs)}`, 3),
    ...(off.length > 0 ? [`You confirm that ${off.join(', ')} will stay off.`] : []),
    plan.noReturn.length > 0 ? 'A later step cannot be undone.' : 'No step prevents a rollback.',
  ]
}

const briefOf = (lines: readonly string[] | undefined): Pick<Approval, 'brief'> =>
  lines ? { brief: lines.map((line) => escaped(line, longestLine)).join('  \n') } : {}
