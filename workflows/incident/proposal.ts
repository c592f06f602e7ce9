import { type Alert, alertNames } from '../../dsl/alerts/alert.ts'
import { isoTime, shortened } from '../../dsl/util/text.ts'
import type { Plan, PlannedApproval } from '../contract/plan.ts'
import type { Approval } from '../contract/ports.ts'
import { escaped } from '../interpreter/escaped.ts'
import { planCommand, planSummary } from '../../views/run/plan.ts'
import { rowsOf, withinRows } from '../../views/run/lines.ts'

/** A question of an incident. */
export interface IncidentQuestion {
  readonly summary: string
  readonly approval: Approval
}

export interface Findings {
  readonly cluster: string
  readonly alerts: readonly Alert[]
  /** What is wrong, in sentences. */
  readonly lines: readonly string[]
  /** The most urgent part of that. */
  readonly cause: string
}

type Line = string | { readonly heading: string }

const mostAlerts = 3
const mostFindings = 5
const longestLine = 800

/** What is wrong, the plan, and the question. */
export function proposalOf(findings: Findings, plan: Plan): IncidentQuestion {
  const first = firstApproval(plan)
  const off = [plan.inputs['acknowledgeUnreachable'] ?? []].flat().filter((host) => typeof host === 'string')
  const others = plan.approvals.filter((one) => one !== first)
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
        ...(first
          ? ['', { heading: 'The run asks this. Your yes answers it too, if you may:' }, ...linesOf(first)]
          : []),
        '',
        ...(off.length > 0
          ? [{ heading: `With your yes you confirm that etcd is off on ${off.join(', ')}, and stays off.` }]
          : []),
        `Approve to start this plan. It starts only if ${findings.cluster} is still as it is now.`,
      ]),
    },
  }
}

/** What is wrong, for an incident that has no run to offer. */
export const handOverOf = (findings: Findings): IncidentQuestion => ({
  summary: titleOf(findings, 'this needs a person'),
  approval: {
    ...approvalOf([
      ...whatIsWrong(findings),
      '',
      `Confirm when that is done, and ${findings.cluster} is examined again. Reject to close this incident.`,
    ]),
    ...briefOf([withinRows(findings.cause, 7), 'Confirm when you have dealt with it.']),
    manual: true,
  },
})

/** The approval that a run asks for before its first change, if the plan knows all of its text and can show it. */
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

/** A title has two rows. The names of the alerts give way to the request. */
function titleOf({ alerts, cluster }: Findings, request: string): string {
  const others = new Set(alerts.map(({ name }) => name)).size - 1
  const titles = [alertNames(alerts), `${alerts[0]?.name} and ${others} more`].map(
    (names) => `${names} on ${cluster}: ${request}`,
  )
  return titles.find((title) => rowsOf(title) <= 2) ?? `Alert on ${cluster}: ${request}`
}

function whatIsWrong({ alerts, lines }: Findings): readonly Line[] {
  const more = (count: number, what: string) => (count > 0 ? [`… and ${count} more ${what}`] : [])
  return [
    ...alerts.slice(0, mostAlerts).map(alertLine),
    ...more(alerts.length - mostAlerts, 'alerts'),
    '',
    { heading: 'Diagnosis' },
    ...lines.slice(0, mostFindings),
    ...more(lines.length - mostFindings, 'findings, which etcd-inspect shows'),
  ]
}

const alertLine = ({ name, instance, summary, firedMs }: Alert): string =>
  `Alert ${name}${instance && ` for ${instance}`}, since ${isoTime(firedMs)}${summary && `: ${summary}`}`

function approvalOf(lines: readonly Line[]): Approval {
  const plain = (line: Line) => (typeof line === 'string' ? shortened(line, longestLine) : line.heading)
  const marked = (line: Line) =>
    typeof line === 'string' ? escaped(line, longestLine) : `**${escaped(line.heading)}**`
  return { message: lines.map(plain).join('\n'), markdown: lines.map(marked).join('  \n') }
}

/** The first question of a run says best what an approval means. One without a brief has to be read in full. */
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
    ...(off.length > 0 ? [`You confirm that ${off.join(', ')} stay off.`] : []),
    plan.noReturn.length > 0 ? 'A later step cannot be undone.' : 'No step rules out a rollback.',
  ]
}

const briefOf = (lines: readonly string[] | undefined): Pick<Approval, 'brief'> =>
  lines ? { brief: lines.map((line) => escaped(line, longestLine)).join('  \n') } : {}
