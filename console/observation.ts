import { z } from 'zod'
import type { Store } from '../audit/record/store.ts'
import { type MemberStatus, membersIn } from '../dsl/inventory/member-status.ts'
import { inspection } from '../dsl/policy/permit.ts'
import { recordOf } from '../dsl/util/json.ts'
import { type Diagnosis, diagnosisOf } from '../views/diagnosis.ts'
import { timelineView } from '../views/timelines.ts'

/** The results of a cluster's latest inspections. The console itself never connects to a host. */
export interface ClusterCheck {
  /** The ID of the run that produced the diagnosis. */
  readonly run: string
  readonly atMs: number
  readonly diagnosis: Diagnosis
  readonly members: readonly MemberStatus[]
  /** How many more members the cluster can tolerate losing. Negative if too few members are known to be serving. */
  readonly tolerance: number | undefined
  readonly backups?: RestorableTimes | undefined
}

const backups = z.object({ timelines: z.array(timelineView), unknown: z.array(z.string()) })

export type RestorableTimes = z.output<typeof backups>

/** Reads the latest inspections from the audit log. Returns undefined if no inspection has a diagnosis. */
export async function readObservation(store: Store, cluster: string): Promise<ClusterCheck | undefined> {
  let [found, kept]: [ClusterCheck?, (RestorableTimes | undefined)?] = []
  for (const { run, workflow } of (await store.runs({ cluster, runbook: inspection, limit: 5 })).runs) {
    for await (const { event } of store.events(run)) {
      if (event.name !== 'action.done') continue
      const { output } = event.data
      if (event.action === 'backup.timelines') kept ??= backups.safeParse(output).data
      if (event.action !== 'etcd.survey') continue
      const etcd = recordOf(recordOf(output)['etcd'])
      const tolerance = z.number().safeParse(etcd['margin']).data
      found ??= {
        run: workflow,
        atMs: Date.parse(event.at),
        diagnosis: diagnosisOf(output, false),
        members: membersIn(etcd) ?? [],
        tolerance,
      }
    }
    if (found && kept) break
  }
  return found && { ...found, backups: kept }
}
