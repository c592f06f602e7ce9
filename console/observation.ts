import { z } from 'zod'
import type { Store } from '../audit/record/store.ts'
import { membersIn } from '../dsl/inventory/member-status.ts'
import { inspection } from '../dsl/policy/permit.ts'
import { recordOf } from '../dsl/util/json.ts'
import { diagnosisOf } from '../views/diagnosis.ts'
import { timelineView } from '../views/timelines.ts'

const backups = z.object({ timelines: z.array(timelineView), unknown: z.array(z.string()) })

export type RestorableTimes = z.output<typeof backups>

/** The results of a cluster's latest inspections. The console itself never connects to a host. */
export type ClusterCheck = NonNullable<Awaited<ReturnType<typeof readObservation>>>

/** Reads the latest inspections from the audit log. Returns undefined if no inspection has a diagnosis. */
export async function readObservation(store: Store, cluster: string) {
  let found: ReturnType<typeof checkOf> | undefined
  let kept: RestorableTimes | undefined
  for (const { run, workflow } of (await store.runs({ cluster, runbook: inspection, limit: 5 })).runs) {
    for await (const { event } of store.events(run)) {
      if (event.name !== 'action.done') continue
      const { output } = event.data
      if (event.action === 'backup.timelines') kept ??= backups.safeParse(output).data
      if (event.action === 'etcd.survey') found ??= checkOf(workflow, event.at, output)
    }
    if (found && kept) break
  }
  return found && { ...found, backups: kept }
}

/** `run` is the ID of the run that produced the survey. */
function checkOf(run: string, at: string, survey: unknown) {
  const etcd = recordOf(recordOf(survey)['etcd'])
  /** How many more members the cluster can tolerate losing. Negative if too few members are known to be serving. */
  const tolerance = z.number().safeParse(etcd['margin']).data
  const members = membersIn(etcd) ?? []
  return { run, atMs: Date.parse(at), diagnosis: diagnosisOf(survey, false), members, tolerance }
}
