import { setTimeout as sleep } from 'node:timers/promises'
import type { NewEvent } from '../../audit/record/event.ts'
import { type Availability, availabilityIn, unmeasured } from '../../views/availability.ts'
import { type ClusterStatus, clusterStatusIn } from '../../dsl/inventory/member-status.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { MonitorDetails, MonitorRequest } from '../../workflows/contract/ports.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import { asJson } from '../../activities/common/as-json.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import { watchMembers } from './watch-members.ts'
import { defined } from '../../dsl/util/json.ts'
import { connectPlugins, pluginOf } from '../../activities/environment.ts'

export interface MonitorAttempt {
  /** Aborts when the run finishes or the worker stops. */
  readonly signal: AbortSignal
  /** Returns true if another attempt will follow, in which case the probe's key is not deleted. */
  readonly continues: () => boolean
  /** The details of the previous attempt's last heartbeat. */
  readonly said: Json | undefined
  heartbeat(details: Json): void
}

/**
 * Monitors a cluster until the run finishes. The `quorate.watch` activity reports the state of the members. The
 * `quorate.probe` activity also measures availability and returns it.
 */
export async function monitorCluster(
  request: MonitorRequest,
  environment: Environment,
  attempt: MonitorAttempt,
): Promise<Availability | null> {
  const { cluster: name, run, probe } = request
  const own = { ...environment, ...connectPlugins(environment) }
  const clusterNow = async () => clusterNamed(await environment.inventory(), name)
  const { signal } = attempt
  let sight: ClusterStatus | undefined = clusterStatusIn(attempt.said)
  const before = availabilityIn(attempt.said) ?? request.before
  const plugin = probe ? pluginOf(await clusterNow().catch(() => undefined)) : undefined
  const measuring = plugin?.startProbe?.({
    environment: own,
    signal,
    clusterNow,
    cluster: name,
    run: run.id,
    before,
  })
  const look = async () => {
    const context = await createReadingContext(own, { run }, signal)
    return context.members(name)
  }
  const watching = watchMembers(look, signal, (latest) => (sight = latest))
  try {
    while (!signal.aborted) {
      attempt.heartbeat(asJson(detailsOf(sight, measuring?.figures())))
      await sleep(1000, undefined, { signal }).catch(() => undefined)
    }
    const availability = await measuring?.stop({ tidy: !attempt.continues() })
    attempt.heartbeat(asJson(detailsOf(sight, availability)))
    // The run restarts a probe that returns early, and Temporal retries a watch.
    if (attempt.continues() && availability) return availability
    if (attempt.continues()) throw signal.reason
    if (availability === undefined) return probe ? unmeasured('this kind of cluster has no probe') : null
    await recordMeasured(environment, request, availability)
    return availability
  } finally {
    await watching
    for (const one of own.connections) one.close()
  }
}

/** Writes the availability to the audit log. Ignores errors, because the run's final event has the same figures. */
async function recordMeasured(
  { record }: Environment,
  { run }: MonitorRequest,
  availability: Availability,
): Promise<void> {
  const event: NewEvent = {
    run: run.key,
    workflow: run.id,
    id: 'run.measured',
    at: new Date().toISOString(),
    name: 'run.measured',
    data: { availability: asJson(availability) },
  }
  await record.append([event]).catch(() => undefined)
}

function detailsOf(sight: ClusterStatus | undefined, availability: Availability | undefined): MonitorDetails {
  return { atMs: sight?.atMs ?? Date.now(), ...defined({ members: sight?.members, availability }) }
}
