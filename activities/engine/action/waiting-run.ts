import { typed } from '../../host/ssh/quote.ts'
import { isoTime } from '../../../dsl/util/text.ts'
import type { RunStatus } from '../../../workflows/contract/run-api.ts'
import { type Finding, type FindingRemedy, manualRemedy } from './finding.ts'

/**
 * Adapts findings to the run that holds the cluster's lock while it waits. Its rollback is the remedy for a member
 * that it has taken down, if the rollback acts on that member. Other runbooks start under its lock.
 */
export function withWaitingRun(
  findings: readonly Finding[],
  status: RunStatus | undefined,
): readonly Finding[] {
  if (status === undefined) return findings
  const { run, by, view, paused, down = [] } = status
  const { waiting } = view
  const canRollBack = waiting?.offers.includes('rollback') === true && !waiting.rollbackFailed
  const undone = down.filter(({ member, host }) =>
    waiting?.undoes?.some((name) => name === member || name === host),
  )
  const rollback: FindingRemedy = {
    ...manualRemedy,
    command: typed(['quorate', 'rollback', run.id]),
    text: `Run ${run.id} took it out of service, and is waiting. Roll that run back, or fix its failed step and retry it.`,
  }
  const underLock = (remedy: FindingRemedy): FindingRemedy =>
    remedy.runbook === '' || remedy.command === ''
      ? remedy
      : { ...remedy, command: `${remedy.command} ${typed(['--under', run.id])}` }
  const adapted = findings.map((finding): Finding => {
    const [remedy, alternatives] = [underLock(finding.remedy), finding.alternatives.map(underLock)]
    const isOwn = undone.some(({ member, host }) => member === finding.member || host === finding.host)
    // A remedy that discards a member is for one that has lost its host or its data, which no rollback brings back.
    return canRollBack && isOwn && finding.severity === 'urgent' && remedy.discards !== 'member'
      ? { ...finding, remedy: rollback, alternatives: [remedy, ...alternatives] }
      : { ...finding, remedy, alternatives }
  })
  const sinceMs = waiting?.sinceMs ?? paused?.sinceMs ?? status.startedMs
  const state = waiting ? `is waiting at "${waiting.failure.summary}"` : 'is paused'
  return [
    ...adapted,
    {
      code: 'run-waiting',
      severity: 'upkeep',
      member: '',
      host: '',
      message: `Run ${run.id} (${run.runbook}, started by ${by}) holds the lock, and ${state}.`,
      evidence: [{ fact: 'run', value: run.id, at: isoTime(sinceMs) }],
      remedy: { ...manualRemedy, text: `To decide on it, see \`${typed(['quorate', 'show', run.id])}\`.` },
      alternatives: [],
    },
  ]
}
