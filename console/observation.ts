import { setImmediate as pause } from 'node:timers/promises'
import { z } from 'zod'
import { readers } from '../audit/plugins.ts'
import type { Archive } from '../audit/record/archive.ts'
import type { RecentRun } from '../audit/record/store.ts'
import { readIntactEvents } from '../audit/verify/verify-one.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'
import { membersIn } from '../dsl/inventory/member-status.ts'
import type { SystemDeclaration } from '../dsl/plugin/declaration.ts'
import { incidentWorkflow } from '../dsl/program/incident.ts'
import { isInspection, showsHistory, systemOf } from '../dsl/systems.ts'
import { recordOf } from '../dsl/util/json.ts'
import { diagnosisOf, statusIn } from '../views/diagnosis.ts'
import { inspectionLines } from '../views/inspection.ts'
import { type KeyHistory, keyHistory } from '../views/key-history.ts'
import { timelineView } from '../views/timelines.ts'
import { type BackupVerdict, backupVerdict } from '../views/backup-verdict.ts'
import { type RunSighting, sightingIn } from './run-sighting.ts'

/** Reads the stored results of a cluster's recent runs. The console itself never connects to a host. */

/** The number of runs of each runbook to consider. The newest may be active, or may have failed. */
export const runsConsidered = 5

/** Quorum can be lost at any moment, so only a very recent check is green. */
export const greenMs = 20_000

const listing = z.object({ timelines: z.array(timelineView), unknown: z.array(z.string()) })

const details = z.object({
  unknown: z.array(z.string()).catch([]),
  warnings: z.array(z.string()).catch([]),
  hosts: z
    .array(
      z.object({
        host: z.string(),
        reachable: z.boolean(),
        noLogin: z.boolean().optional(),
        why: z.string(),
        version: z.string(),
        freeBytes: z.number(),
        certificates: z.array(z.object({ endsAt: z.string() })),
      }),
    )
    .catch([]),
})

export type RestorableTimes = z.output<typeof listing> & { readonly atMs: number }
export type ClusterCheck = ReturnType<typeof checkOf>
export type StoredState = Awaited<ReturnType<typeof readStoredState>>

/**
 * `runs` are the cluster's recent runs, newest first. Reading a run verifies it, so only those are read that can affect
 * the result.
 */
export async function readStoredState(store: Archive, cluster: Cluster, runs: readonly RecentRun[]) {
  const { runbooks, actions, history } = systemOf(cluster)
  const active = new Map<string, RunResults>()
  for (const run of runs) if (!run.ended) active.set(run.run, await readResults(store, run, actions))
  const read = async (run: RecentRun) => active.get(run.run) ?? readResults(store, run, actions)
  const firstWith = async <Run extends RecentRun>(key: keyof RunResults, among: readonly Run[]) => {
    for (const run of among) {
      const results = await read(run)
      if (results[key] !== undefined) return { run, results }
    }
    return undefined
  }
  const latest = async <Key extends keyof RunResults>(key: Key, runbook: string | undefined) => {
    const among = runs.filter((one) => one.runbook === runbook)
    return (await firstWith(key, among))?.results[key]
  }
  const checks = [await latest('check', runbooks.inspect), await latest('check', incidentWorkflow)]
  const check = checks.toSorted((a, b) => (b?.atMs ?? 0) - (a?.atMs ?? 0))[0]
  const isAfterCheck = ({ atMs }: { readonly atMs: number }) => atMs > (check?.atMs ?? 0)
  const finished = runs
    .flatMap((run) => (run.ended ? { ...run, ...run.ended } : []))
    .toSorted((a, b) => b.atMs - a.atMs)
  const changes = finished.filter(({ runbook }) => mayChange(cluster, runbook))
  /** A run that was refused, or a drill that never read a backup, says nothing about the backups. */
  const lastOf = async (name: string | undefined, mark: 'hasBegun' | 'hasReadBackup') => {
    const among = finished.filter(({ runbook, outcome }) => runbook === name && outcome !== 'cancelled')
    const found = await firstWith(mark, among)
    return found && { ...found.run, tookMs: found.results.tookMs }
  }
  const failed = finished.filter(({ outcome }) => !['done', 'cancelled'].includes(outcome))
  const last = await firstWith('hasBegun', changes.filter(isAfterCheck))
  const { sighting } = last?.results ?? {}
  return {
    check,
    /** The last run that may have changed the cluster since the check, and what it saw since then. */
    lastRun: last && { ...last.run, sighting: sighting && isAfterCheck(sighting) ? sighting : undefined },
    /** Set if an active run, such as a recovery, has found since the check that quorum is lost. */
    isOutageSeen: [...active.values()].some(({ sighting: seen }) => seen?.isQuorumLost && isAfterCheck(seen)),
    restorable: await latest('restorable', runbooks.inspect),
    history: await latest('history', history?.show),
    /** The last run that was to show the history, unless it has succeeded. */
    failedHistory: finished
      .filter(({ runbook, outcome }) => showsHistory(runbook) && outcome !== 'planned')
      .slice(0, 1)
      .find(({ outcome }) => outcome !== 'done'),
    ...(await readLatestBackups([...runs.filter(({ ended }) => !ended), ...finished], read)),
    /** The last run that failed after it had begun to read a backup. It may have recorded damage. */
    suspect: (await firstWith('hasReadBackup', failed))?.run.ended,
    backup: await lastOf(runbooks.backup, 'hasBegun'),
    drill: await lastOf(runbooks.drill, 'hasReadBackup'),
    /** The end of the last run that may have changed the cluster. */
    changedMs: Math.max(0, ...changes.map(({ atMs }) => atMs)),
    succeededMs: Math.max(0, ...changes.map(({ atMs, outcome }) => (outcome === 'done' ? atMs : 0))),
  }
}

/**
 * Returns the newest verdict, and the time of the newest backup that a run has taken since then. `runs` are ordered by
 * their end, the latest first.
 */
async function readLatestBackups(runs: readonly RecentRun[], read: (run: RecentRun) => Promise<RunResults>) {
  let verdict: RunResults['verdict']
  let backedUpMs = 0
  for (const run of runs) {
    if (run.ended && verdict && run.ended.atMs < verdict.atMs) break
    const results = await read(run)
    if ((results.verdict?.atMs ?? 0) > (verdict?.atMs ?? 0)) verdict = results.verdict
    backedUpMs = Math.max(backedUpMs, results.backedUpMs ?? 0)
  }
  return { verdict, backedUpMs }
}

export const mayChange = (cluster: Cluster, runbook: string): boolean =>
  !isInspection(runbook) &&
  !showsHistory(runbook) &&
  ![incidentWorkflow, ...Object.values(systemOf(cluster).runbooks)].includes(runbook)

interface RunResults {
  hasBegun?: true
  tookMs?: number
  backedUpMs?: number
  hasReadBackup?: true
  verdict?: BackupVerdict & { readonly atMs: number }
  check?: ClusterCheck
  sighting?: RunSighting
  restorable?: RestorableTimes
  history?: KeyHistory & { readonly atMs: number; readonly run: string }
}

/** The results of finished runs never change. */
const known = new Map<string, RunResults>()
const mostKnown = 10_000

async function readResults(
  store: Archive,
  { run, workflow, cluster, ended }: RecentRun,
  actions: SystemDeclaration['actions'],
) {
  const results = known.get(run) ?? {}
  if (known.has(run)) return results
  // SQLite never yields, and a first view of many clusters must not hold up other requests.
  await pause()
  const events = await readIntactEvents(store, run, ['action.begun', 'action.done', 'run.ended'])
  const sighting = sightingIn(events, cluster)
  if (sighting) results.sighting = sighting
  for (const { name, action = '', at, data } of events) {
    if (name === 'action.begun') results.hasBegun = true
    if (name === 'action.begun' && readers.some(({ readsBackups }) => readsBackups?.includes(action)))
      results.hasReadBackup = true
    if (name === 'run.ended') results.tookMs = data.endedMs - data.startedMs
    if (name !== 'action.done') continue
    const atMs = Date.parse(at)
    const times = listing.safeParse(data.output).data
    const output = recordOf(data.output)
    const verdict = backupVerdict.safeParse(output['backupVerdict']).data
    if (action === actions.backup) results.backedUpMs = Date.parse(String(output['takenAt'])) || 0
    if (action === actions.diagnosis) results.check = checkOf(workflow, atMs, data.output)
    if (verdict) results.verdict = { ...verdict, atMs }
    const history = keyHistory.safeParse(data.output).data
    if (history) results.history = { ...history, atMs, run }
    if (times) results.restorable = { ...times, atMs }
  }
  if (ended && known.set(run, results).size > mostKnown) known.delete(known.keys().next().value ?? '')
  return results
}

/** `run` is the ID of the run that produced the survey. */
function checkOf(run: string, atMs: number, survey: unknown) {
  const status = statusIn(survey)
  return {
    run,
    atMs,
    diagnosis: diagnosisOf(survey, false),
    /** The short form. An inspection's outputs are those of its survey. */
    lines: inspectionLines(recordOf(survey)) ?? [],
    members: membersIn(status) ?? [],
    /** How many more members can fail. Negative if too few are known to be healthy. */
    tolerance: z.number().safeParse(status['margin']).data,
    isQuorumLost: status['quorumLives'] === 'no',
    ...details.parse(recordOf(survey)),
  }
}
