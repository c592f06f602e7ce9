import { runDurationMs } from '../../audit/record/duration.ts'
import type { RunRow } from '../../audit/record/store.ts'
import { packageVersion } from '../../activities/common/package-root.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { isReady, type WorkerHealth } from './health.ts'
import type { OpenRunSeen } from '../locks/open-runs.ts'
import type { UpkeepFact } from '../record/upkeep.ts'
import { defaultKind } from '../../dsl/systems.ts'
import { endpointsOf } from '../../dsl/inventory/sections.ts'
import type { CompleteUntilTimes } from '../../activities/engine/action/background.ts'
import type { ScheduleHealth } from './missed-schedules.ts'
import { verdictInFigures } from './verdict-figures.ts'

export type WorkerMetrics = Awaited<ReturnType<typeof createWorkerMetrics>>

/** The source data for the gauges. An undefined field is unknown and produces no samples. */
export interface GaugedState {
  readonly health: WorkerHealth
  readonly clusters: readonly Cluster[]
  readonly facts: readonly UpkeepFact[] | undefined
  readonly runs: readonly OpenRunSeen[] | undefined
  /** For each cluster, the time up to which each destination is complete, and the figures of the verdict. */
  readonly changes?: ReadonlyMap<string, CompleteUntilTimes> | undefined
  readonly schedules?: readonly ScheduleHealth[] | undefined
  readonly breakGlass: boolean
}

/** Creates a worker's Prometheus metrics. `docs/how-to/monitor.md` lists them. */
export async function createWorkerMetrics() {
  // Imported lazily, so that a worker without a listener starts faster.
  const { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } = await import('prom-client')
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  // Prometheus reserves `_total` for counters, so drop these three gauges. Each also exists without the suffix.
  for (const name of ['handles', 'requests', 'resources'])
    registry.removeSingleMetric(`nodejs_active_${name}_total`)
  const of = (name: string, help: string, labelNames: readonly string[]) => ({
    name: `quorate_${name}`,
    help,
    labelNames,
    registers: [registry],
  })
  const counter = (name: string, help: string, ...labels: string[]) => new Counter(of(name, help, labels))
  const seconds = (name: string, help: string, buckets: number[], ...labels: string[]) =>
    new Histogram({ ...of(name, help, labels), buckets })
  const gauges: { reset(): void }[] = []
  const gauge = (name: string, help: string, ...labels: string[]) => {
    const made = new Gauge(of(name, help, labels))
    gauges.push(made)
    return made
  }
  const [short, long] = [
    [0.005, 0.025, 0.1, 0.5, 2.5, 10, 60],
    [0.1, 1, 5, 30, 120, 600, 3600, 14_400],
  ]

  const runsEnded = counter('runs_ended_total', 'Runs finished on any worker.', 'runbook', 'outcome')
  const runTime = seconds('run_duration_seconds', 'Duration of a run.', long, 'runbook')
  const steps = counter('steps_total', 'Step attempts on this worker.', 'action', 'outcome')
  const stepTime = seconds('step_duration_seconds', 'Duration of a step attempt.', long, 'action')
  const commands = counter('ssh_commands_total', 'Commands and jobs sent to hosts.', 'host', 'outcome')
  const commandTime = seconds('ssh_command_duration_seconds', 'Duration of a command or job.', short, 'kind')
  const writes = counter('record_writes_total', 'Audit log writes by steps and runs.', 'outcome')
  const writeTime = seconds('record_write_duration_seconds', 'Duration of an audit log write.', short)
  for (const outcome of ['done', 'failed']) writes.inc({ outcome }, 0)

  const info = gauge('worker_info', 'The version of the worker.', 'version')
  const ready = gauge('worker_ready', '1 if /readyz returns 200.')
  const up = gauge('worker_check_ok', '1 if the latest check passed.', 'check')
  const read = gauge(
    'worker_knows',
    '1 if the worker could read the active runs, the cluster facts or the schedules.',
    'what',
  )
  const breakGlass = gauge('record_break_glass', '1 if QUORATE_AUDIT_BREAK_GLASS is set.')
  const open = gauge('runs_open', 'Active runs on all workers.', 'runbook', 'cluster', 'state')
  const waits = gauge('run_wait_seconds', 'Longest current wait for a decision.', 'runbook', 'cluster')
  const cluster = gauge('cluster_info', 'A cluster in the inventory.', 'cluster', 'kind', 'tls')
  const ages = {
    backup: gauge('cluster_backup_age_seconds', 'Age of the last successful backup.', 'cluster'),
    drill: gauge('cluster_drill_age_seconds', 'Time since the last successful drill.', 'cluster'),
    certificates: gauge(
      'cluster_certificates_read_age_seconds',
      'Time since all certificates were read.',
      'cluster',
    ),
    failure: gauge('cluster_failure_age_seconds', 'Time since the last unsuccessful run.', 'cluster'),
  }
  const daysLeft = gauge(
    'cluster_certificate_days_left',
    'Days until the first certificate expires.',
    'cluster',
  )
  const continuous = gauge('cluster_changes_info', 'A continuous backup destination.', 'cluster', 'place')
  const lag = gauge(
    'cluster_changes_lag_seconds',
    'Time since the continuous backup was last up to date.',
    'cluster',
    'place',
  )
  const recoverable = gauge(
    'cluster_recoverable',
    '1 for the answer to whether the backups would recover the cluster.',
    'cluster',
    'answer',
  )
  const loss = gauge(
    'cluster_recovery_loss_seconds',
    'Period whose writes that recovery would have lost at the last check.',
    'cluster',
  )
  const placeAge = gauge(
    'cluster_destination_age_seconds',
    'Age of the newest intact snapshot in a destination.',
    'cluster',
    'place',
  )
  const placeOk = gauge(
    'cluster_destination_ok',
    '1 if a destination can be read and has the newest backup.',
    'cluster',
    'place',
  )
  const overdue = gauge(
    'schedule_overdue_seconds',
    'Time since a schedule first missed its time, or 0.',
    'schedule',
    'runbook',
    'cluster',
  )
  const version = packageVersion()
  const runbookLabel = boundedLabel()

  function show({ health, clusters, facts, runs, ...state }: GaugedState, nowMs: number): void {
    for (const one of gauges) one.reset()
    info.set({ version }, 1)
    ready.set(Number(isReady(health)))
    for (const [check, works] of health.works) up.set({ check }, Number(works))
    read.set({ what: 'runs' }, Number(runs !== undefined))
    read.set({ what: 'clusters' }, Number(facts !== undefined))
    read.set({ what: 'schedules' }, Number(state.schedules !== undefined))
    for (const { name, missed, ...labels } of state.schedules ?? [])
      overdue.set({ schedule: name, ...labels }, missed ? (nowMs - missed.dueMs) / 1000 : 0)
    breakGlass.set(Number(state.breakGlass))
    for (const one of clusters) {
      const { name, kind = defaultKind } = one
      const tls = Object.values(endpointsOf(one)).some(({ hasTls }) => hasTls)
      cluster.set({ cluster: name, kind, tls: String(tls) }, 1)
    }
    for (const { name, backup } of clusters)
      for (const { host: place, readOnly } of backup?.continuous ? backup.places : []) {
        if (place === undefined || readOnly) continue
        continuous.set({ cluster: name, place }, 1)
        const wholeMs = state.changes?.get(name)?.[place]
        if (wholeMs !== undefined) lag.set({ cluster: name, place }, Math.max(0, nowMs - wholeMs) / 1000)
      }
    for (const { name } of clusters) {
      const verdict = verdictInFigures(state.changes?.get(name) ?? {}, nowMs)
      if (!verdict) continue
      for (const answer of ['yes', 'doubt', 'no'])
        recoverable.set({ cluster: name, answer }, Number(answer === verdict.answer))
      if (verdict.lossMs !== undefined) loss.set({ cluster: name }, verdict.lossMs / 1000)
      for (const { place, isCurrent, takenMs } of verdict.destinations) {
        placeOk.set({ cluster: name, place }, isCurrent)
        if (takenMs !== undefined) placeAge.set({ cluster: name, place }, Math.max(0, nowMs - takenMs) / 1000)
      }
    }
    const names = new Set(clusters.map(({ name }) => name))
    for (const { kind, cluster: name, atMs, endsMs } of facts?.filter((one) => names.has(one.cluster)) ??
      []) {
      ages[kind].set({ cluster: name }, (nowMs - atMs) / 1000)
      if (endsMs !== undefined) daysLeft.set({ cluster: name }, (endsMs - nowMs) / 86_400_000)
    }
    // Sorted so that the longest wait is set last and wins.
    for (const run of (runs ?? []).toSorted((a, b) => (b.waitsSinceMs ?? 0) - (a.waitsSinceMs ?? 0))) {
      const labels = {
        runbook: runbookLabel(run.runbook),
        cluster: names.has(run.cluster) ? run.cluster : '',
      }
      open.inc({ ...labels, state: run.state })
      if (run.waitsSinceMs !== undefined) waits.set(labels, (nowMs - run.waitsSinceMs) / 1000)
    }
  }

  return {
    runEnded(run: RunRow): void {
      const [{ began, ended }, ms] = [run, runDurationMs(run)]
      if (ended === undefined || ended.outcome === 'planned') return
      const runbook = runbookLabel(began?.runbook ?? 'unknown')
      runsEnded.inc({ runbook, outcome: ended.outcome })
      if (ms !== undefined) runTime.observe({ runbook }, ms / 1000)
    },
    step(action: string, outcome: string, ms: number): void {
      steps.inc({ action, outcome })
      stepTime.observe({ action }, ms / 1000)
    },
    command({ host, kind }: Readonly<Record<'host' | 'kind', string>>, outcome: string, ms: number): void {
      commands.inc({ host, outcome })
      commandTime.observe({ kind }, ms / 1000)
    },
    write(outcome: 'done' | 'failed', ms: number): void {
      writes.inc({ outcome })
      writeTime.observe(ms / 1000)
    },
    text(state: GaugedState, nowMs = Date.now()): Promise<string> {
      show(state, nowMs)
      return registry.metrics()
    },
  }
}

/** Returns a function that keeps the first 500 values of a label and maps the rest to `other`. */
function boundedLabel(): (value: string) => string {
  const seen = new Set<string>()
  return (value) => ((seen.size < 500 ? seen.add(value) : seen).has(value) ? value : 'other')
}
