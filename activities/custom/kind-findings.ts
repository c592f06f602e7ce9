import { type CustomKind, remedyVariable } from '../../dsl/compile/own-kind.ts'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { leaderProblem } from '../../dsl/inventory/safety-rule.ts'
import { mapValues, own } from '../../dsl/util/json.ts'
import { shortened } from '../../dsl/util/text.ts'
import { type ClusterDiagnosis, type Finding, manualRemedy, runRemedy } from '../engine/action/finding.ts'

/** The output of a kind's `member` action. */
export interface MemberReport {
  readonly status: MemberStatus
  /** The `finding` output, or "". */
  readonly code: string
  readonly message: string
}

/** Turns the reports into findings. Remedies come only from the kind's file, so a host cannot choose a runbook. */
export function diagnoseKind(
  { rule, findings: declared = {} }: Pick<CustomKind, 'rule' | 'findings'>,
  cluster: string,
  reports: readonly MemberReport[],
  at: string,
): ClusterDiagnosis {
  const findingOf = (code: string, said: string, status?: MemberStatus): Finding => {
    const { name: member = '', host = '' } = status ?? {}
    const { runbook, inputs = {}, advice = '' } = own(declared, code) ?? {}
    const typed = mapValues(inputs, (value) =>
      `${value}`.replace(remedyVariable, (_, name) => (name === 'host' ? host : member)),
    )
    const message = shortened(said, 1000).replace(/(?<![.?!…])$/, '.')
    return {
      code,
      severity: status?.healthy ? 'upkeep' : 'urgent',
      member,
      host,
      message,
      evidence: [{ fact: 'why', value: message, at }],
      remedy: { ...(runbook ? runRemedy(cluster, runbook, typed) : manualRemedy), text: advice },
      alternatives: [],
    }
  }
  const members = reports.map(({ status }) => status)
  const ofLeaders = leaderProblem(rule, members)
  const findings = [
    ...(ofLeaders === undefined ? [] : [findingOf('no-single-leader', ofLeaders)]),
    ...reports.flatMap(({ status, code, message }) => {
      if (Object.hasOwn(declared, code)) return findingOf(code, message, status)
      return status.healthy ? [] : findingOf(usualCode(status), message, status)
    }),
  ]
  const unknown = reports
    .filter(({ code }) => code !== '' && !Object.hasOwn(declared, code))
    .map(
      ({ status, code }) =>
        `${status.name} reports the finding ${JSON.stringify(shortened(code, 70))}, which its kind does not list.`,
    )
  return { members, findings: findings.toSorted((a, b) => rankOf(a) - rankOf(b)), unknown }
}

const usualCode = ({ reachable, serves }: MemberStatus): string =>
  !reachable ? 'member-unknown' : serves === 'no' ? 'member-down' : 'member-unhealthy'

/** An incident proposes the remedy of the first finding, so one that needs an operator must not hide the others. */
const rankOf = ({ severity, remedy }: Finding): number =>
  severity === 'upkeep' ? 2 : remedy.kind === 'run' ? 0 : 1
