import { isBeforeStart } from '../views/run/headline.ts'
import type { Label } from '../audit/report/words.ts'
import type { RunSummary } from '../client/run.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { incidentWorkflow } from '../dsl/program/incident.ts'
import { mayChange, type StoredState, greenMs } from './observation.ts'
import { currentVerdict } from './readiness.ts'
import type { RunSighting } from './run-sighting.ts'
import { accessOf } from '../dsl/inventory/sections.ts'

/** The statuses of a cluster, worst first. */
export const clusterStatuses = {
  quorumLost: { sign: '✗', word: 'Quorum lost', tone: 'bad' },
  unhealthy: { sign: '✗', word: 'Unhealthy', tone: 'bad' },
  alert: { sign: '!', word: 'Alert', tone: 'bad' },
  silent: { sign: '?', word: 'No response', tone: 'bad' },
  runFailed: { sign: '!', word: 'Run did not succeed', tone: 'bad' },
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
  afterRun: { sign: '✓', word: 'Members healthy after a run', tone: '' },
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
  const sighting = currentSighting(cluster, state)
  if (check?.isQuorumLost || sighting?.isQuorumLost || state.isOutageSeen) return 'quorumLost'
  if (sighting && !isHealthy(sighting))
    return sighting.members.every(({ unknown }) => unknown) ? 'silent' : 'unhealthy'
  const isPartial =
    !!accessOf(cluster).lacks?.members &&
    check?.diagnosis.findings.every(({ severity }) => severity === 'upkeep')
  if (check && !check.diagnosis.healthy && !isPartial)
    return check.members.every(({ serves }) => serves === 'unknown') ? 'silent' : 'unhealthy'
  if (open.some(({ runbook }) => runbook === incidentWorkflow)) return 'alert'
  if (!sighting && state.lastRun && state.lastRun.outcome !== 'done') return 'runFailed'
  if (open.some(({ phase }) => phase === 'waiting')) return 'waiting'
  const verdict = currentVerdict(state, nowMs)
  if (verdict?.answer === 'no') return 'noBackup'
  if (verdict?.answer === 'doubt') return 'backupInDoubt'
  if (backup && backup.outcome !== 'done') return 'backupFailed'
  if (drill && drill.outcome !== 'done') return 'drillFailed'
  if (open.some((run) => mayChange(cluster, run.runbook) && !isBeforeStart(run))) return 'changing'
  if (sighting) return nowMs - sighting.atMs > outdatedMs ? 'outdated' : 'afterRun'
  if (check === undefined) return state.check ? 'outdated' : 'unchecked'
  if (check.diagnosis.findings.length > 0) return 'upkeep'
  const ageMs = nowMs - check.atMs
  return ageMs > outdatedMs ? 'outdated' : isPartial ? 'partial' : ageMs > greenMs ? 'wasHealthy' : 'healthy'
}

const isHealthy = ({ members }: RunSighting): boolean => members.every(({ healthy }) => healthy)

/**
 * Returns the last check, unless a later run has outdated it. A run that failed does not outdate bad news, unless it
 * has seen a lost quorum return.
 */
export function currentCheck({ check, changedMs, succeededMs, lastRun }: StoredState) {
  if (check?.isQuorumLost && lastRun?.sighting && isHealthy(lastRun.sighting)) return undefined
  return check && check.atMs >= (check.diagnosis.healthy ? changedMs : succeededMs) ? check : undefined
}

/** Returns what the last run saw, unless it changed members afterwards. Again, a failure does not outdate bad news. */
export function currentSighting(cluster: Cluster, { lastRun }: StoredState): RunSighting | undefined {
  const { sighting, outcome } = lastRun ?? {}
  if (sighting === undefined || accessOf(cluster).lacks?.members) return undefined
  return sighting.isFinal || (outcome !== 'done' && !isHealthy(sighting)) ? sighting : undefined
}
