import type { Inventory } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { Environment } from '../../../engine/action/environment.ts'
import { createReadingContext } from '../../../engine/execute/reading-context.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { type Holdings, listHoldings } from '../continuous/holdings.ts'
import { whyUndecryptable } from '../snapshots/age.ts'
import { bucketsOf } from '../snapshots/bucket.ts'
import { readClusterTime } from '../snapshots/clock.ts'
import { readRepository, type Repository } from '../snapshots/repository.ts'
import { newestUsable } from '../snapshots/view.ts'
import type { Circumstances } from './latest-point.ts'
import { judgeBackups } from './verdict.ts'
import type { BackupVerdict } from '../../../../views/backup-verdict.ts'
import { clusterNamed } from '../../../common/look-up.ts'

/** Lists what the verdict needs beyond the manifests, and gives it. A caller passes on what it already knows. */
export async function assessBackups(
  { context, cluster }: ClusterScope,
  found: Repository | Holdings,
  known: Partial<Pick<Circumstances, 'now' | 'isServing' | 'obstacles'>> = {},
) {
  const source = newestUsable(found)?.manifest
  const lists = [source?.recipients ?? [], cluster.backup?.continuous ? cluster.backup.recipients : []]
  const [holdings, now, isServing, ...locked] = await Promise.all([
    'chains' in found ? found : listHoldings(context, cluster, found, source ? [source] : []),
    known.now ?? readClusterTime(context, cluster),
    known.isServing ?? (!!cluster.backup?.continuous && askIfServing({ context, cluster })),
    ...lists.map(async (recipients) => {
      const why = recipients.length > 0 && (await whyUndecryptable(cluster, recipients))
      return why ? [[recipients.join(), why] as const] : []
    }),
  ])
  const undecryptable = new Map(locked.flat())
  const circumstances = {
    ...known,
    cluster,
    hosts: context.inventory.hosts,
    now,
    isServing,
    undecryptable,
  }
  return { holdings, circumstances, verdict: judgeBackups(holdings, circumstances) }
}

export function askIfServing({ context, cluster }: ClusterScope): Promise<boolean> {
  const asked = Object.values(cluster.members).map((host) =>
    context.cluster(cluster.name).endpoint(host).keyspace(context.signal).now(),
  )
  return Promise.any(asked).then(Boolean, () => false)
}

/** Returns a context outside a run that can write only to the backup destinations. */
export async function createBackupContext(
  environment: Environment,
  inventory: Inventory,
  signal: AbortSignal,
): Promise<ActionContext> {
  const run = { id: '', key: '', runbook: '', hash: '' }
  const reading = await createReadingContext(
    { ...environment, inventory: async () => inventory },
    { run },
    signal,
  )
  return {
    ...reading,
    isReadOnly: false,
    host: (name) => environment.hosts(inventory).host(name, { signal }),
    bucket: bucketsOf(inventory, () => undefined),
  }
}

/** Gives the verdict from this machine, without a run. */
export async function assessCluster(
  environment: Environment,
  name: string,
  signal: AbortSignal,
): Promise<BackupVerdict> {
  const context = await createBackupContext(environment, await environment.inventory(), signal)
  const cluster = clusterNamed(context.inventory, name)
  return (await assessBackups({ context, cluster }, await readRepository(context, cluster))).verdict
}
