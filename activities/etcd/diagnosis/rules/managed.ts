import { managedAccess } from '../../../../dsl/etcd/managed.ts'
import { procedureOf } from '../../../../dsl/etcd/managers.ts'
import { type Finding, manualRemedy } from '../../../engine/action/finding.ts'
import { explain, type FindingContext, found, type RuleFinding, upkeep } from '../../findings/explain.ts'
import type { Proposal } from '../../findings/remedies.ts'
import type { Observation } from '../observe/observation.ts'
import { judgeHistory } from './history.ts'
import { backupFindings } from './backups.ts'
import { judgeDisks, judgeHosts } from './hosts.ts'
import { judgePatroni } from './patroni.ts'
import { judgeSpace } from './quota.ts'
import { judgeSize, judgeVersions } from './versions.ts'

/** The remedies that control neither a process nor the membership. A test compares them with their actions' needs. */
export const managedRemedies = [
  'etcd-maintenance',
  'etcd-backup',
  'etcd-accept-loss',
  'etcd-export-snapshot',
  'etcd-resume-patroni',
]

const ofOutdatedInventory = new Set([
  'member-not-in-inventory',
  'member-not-in-membership',
  'member-not-listed',
  'member-id-differs',
])

/** Diagnoses a cluster that another program manages. Its procedure takes the place of the remedies that would be refused. */
export function diagnoseManaged(
  seen: Observation,
  managed: NonNullable<Observation['managed']>,
  context: FindingContext,
): readonly Finding[] {
  const procedure = procedureOf(managed.by)
  const withAdvice = (one: Finding, text: string): Finding => ({ ...one, remedy: { ...manualRemedy, text } })
  const whyNot = (remedy: Proposal) => {
    if (!('runbook' in remedy) || !managedRemedies.includes(remedy.runbook)) return procedure
    return remedy.runbook === 'etcd-maintenance' ? managedAccess(managed).lacks?.members : undefined
  }
  const explained = (one: RuleFinding): Finding => {
    const why = one.remedies.map(whyNot).find(Boolean)
    return why ? withAdvice(explain({ ...one, remedies: [] }, context), why) : explain(one, context)
  }
  const { lost, why } = seen.quorum
  const loss = lost === 'no' ? judgeHistory(seen) : undefined
  const responses = seen.etcd.findings
    .filter(() => seen.unasked === undefined)
    .map((one, at) => {
      if (ofOutdatedInventory.has(one.code)) return withAdvice(one, 'Run `quorate inventory discover` again.')
      return withAdvice(
        one,
        at === 0 && lost === 'no' && one.code !== 'member-rejects-request' ? procedure : '',
      )
    })
  const others = [
    ...judgeDisks(seen),
    ...judgeHosts({ ...seen, hosts: seen.hosts.filter(({ noLogin }) => !noLogin) }),
    ...(managed.problem
      ? [upkeep(found('work-host-unusable', { host: managed.workHost, why: managed.problem }))]
      : []),
    ...(lost === 'no'
      ? [backupFindings, judgeSpace, judgePatroni, judgeVersions, judgeSize].flatMap((rule) => rule(seen))
      : []),
  ].filter(({ code }) => code !== 'patroni-undeclared')
  return [
    ...(loss ? [explained(loss)] : []),
    ...(lost === 'no'
      ? []
      : [
          withAdvice(
            explained(found('managed-not-serving', { cluster: seen.cluster, lost, why })),
            procedure,
          ),
        ]),
    ...responses,
    ...others.map((one) => explained(loss ? { ...one, remedies: [] } : one)),
  ].toSorted((a, b) => Number(a.severity === 'upkeep') - Number(b.severity === 'upkeep'))
}
