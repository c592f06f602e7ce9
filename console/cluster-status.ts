import { isBeforeStart } from '../views/run/headline.ts'
import type { Label } from '../audit/report/words.ts'
import type { RunSummary } from '../client/run.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { incidentWorkflow } from '../dsl/program/incident.ts'
import { mayChange, type StoredState, greenMs } from './observation.ts'
import { currentVerdict } from './readiness.ts'
import { accessOf } from '../dsl/inventory/sections.ts'

/** The statuses of a cluster, worst first. */
export const clusterStatuses = {
  quorumLost: { sign: '✗', word: 'Quorum lost', tone: 'bad' },
  unhealthy: { sign: '✗', word: 'Unhealthy', tone: 'bad' },
  alert: { sign: '!', word: 'Alert', tone: 'bad' },
  silent: { sign: '?', word: 'No response', tone: 'bad' },
  waiting: { sign: '!', word: 'Needs a decision', tone: 'warn' },
  noBackup: { sign: '!', word: 'No backup', tone: 'warn' },
  backupInDoubt: { sign: '!', word: 'Backup in doubt', tone: 'warn' },
  backupFailed: { sign: '!', word: 'Backup failed', tone: 'warn' },
  drillFailed: { sign: '!', word: 'Drill failed', tone: 'warn' },
  changing: { sign: '…', word: 'Run in progress', tone: 'warn' },
  upkeep: { sign: '!', word: 'Needs upkeep', tone: 'warn' },
  unchecked: { sign: '?', word: 'Not checked', tone: 'warn' },
  outdated: { sign: '?', word: 'Out of date', tone: 'warn' },
  partial: { sign: '?', word: 'Has quorum, members unchecked', tone: '' },
  wasHealthy: { sign: '✓', word: 'Was healthy', tone: '' },
  healthy: { sign: '✓', word: 'Healthy', tone: 'good' },
} as const satisfies Readonly<Record<string, Label>>

const outdatedMs = 2 * 60 * 60_000

/** `open` are the cluster's active runs. */
export function statusOf(
  cluster: Cluster,
  state: StoredState,
  open: readonly RunSummary[],
  nowMs: number,
): keyof typeof clusterStatuses {
  const { backup, drill } = state
  const check = currentCheck(state)
  if (check?.isQuorumLost) return 'quorumLost'
  const isPartial =
    !!accessOf(cluster).lacks?.members &&
    check?.diagnosis.findings.every(({ severity }) => severity === 'upkeep')
  if (check && !check.diagnosis.healthy && !isPartial)
    return check.members.every(({ serves }) => serves === 'unknown') ? 'silent' : 'unhealthy'
  if (open.some(({ runbook }) => runbook === incidentWorkflow)) return 'alert'
  if (open.some(({ phase }) => phase === 'waiting')) return 'waiting'
  const verdict = currentVerdict(state, nowMs)
  if (verdict?.answer === 'no') return 'noBackup'
  if (verdict?.answer === 'doubt') return 'backupInDoubt'
  if (backup && backup.outcome !== 'done') return 'backupFailed'
  if (drill && drill.outcome !== 'done') return 'drillFailed'
  if (open.some((run) => mayChange(cluster, run.runbook) && !isBeforeStart(run))) return 'changing'
  if (check === undefined) return state.check ? 'outdated' : 'unchecked'
  if (check.diagnosis.findings.length > 0) return 'upkeep'
  const ageMs = nowMs - check.atMs
  return ageMs > outdatedMs ? 'outdated' : isPartial ? 'partial' : ageMs > greenMs ? 'wasHealthy' : 'healthy'
}

/** Returns the last check, unless a later run has outdated it. A run that failed does not outdate bad news. */
export const currentCheck = ({ check, changedMs, succeededMs }: StoredState) =>
  check && check.atMs >= (check.diagnosis.healthy ? changedMs : succeededMs) ? check : undefined
