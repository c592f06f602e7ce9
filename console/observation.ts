import { z } from 'zod'
import type { Store } from '../audit/record/store.ts'
import { membersIn } from '../dsl/inventory/member-status.ts'
import { diagnosisOf, statusIn } from '../views/diagnosis.ts'
import { timelineView } from '../views/timelines.ts'
import { systemOf } from '../dsl/systems.ts'
import type { Cluster } from '../dsl/inventory/inventory.ts'

const backups = z.object({ timelines: z.array(timelineView), unknown: z.array(z.string()) })

export type RestorableTimes = z.output<typeof backups>

/** The results of a cluster's latest inspections. The console itself never connects to a host. */
export type ClusterCheck = NonNullable<Awaited<ReturnType<typeof readObservation>>>

/** Reads the latest inspections from the audit log. Returns undefined if no inspection has a diagnosis. */
export async function readObservation(store: Store, cluster: Cluster) {
  const { runbooks, actions } = systemOf(cluster)
  const { runs } = await store.runs({ cluster: cluster.name, runbook: runbooks.inspect, limit: 5 })
  let found: ReturnType<typeof checkOf> | undefined
  let kept: RestorableTimes | undefined
  for (const { run, workflow } of runs) {
    for await (const { event } of store.events(run)) {
      if (event.name !== 'action.done') continue
      const { output } = event.data
      kept ??= backups.safeParse(output).data
      if (event.action === actions.diagnosis) found ??= checkOf(workflow, event.at, output)
    }
    if (found && kept) break
  }
  return found && { ...found, backups: kept }
}

/** `run` is the ID of the run that produced the survey. */
function checkOf(run: string, at: string, survey: unknown) {
  const status = statusIn(survey)
  /** How many more members the cluster can tolerate losing. Negative if too few members are known to be serving. */
  const tolerance = z.number().safeParse(status['margin']).data
  const members = membersIn(status) ?? []
  return { run, atMs: Date.parse(at), diagnosis: diagnosisOf(survey, false), members, tolerance }
}
