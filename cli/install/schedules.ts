import { setTimeout as sleep } from 'node:timers/promises'
import { msToTs } from '@temporalio/common'
import { requireWorker, type TemporalConnection } from '../../client/connection.ts'
import { importSchedules, type parseSchedules } from '../../client/schedule-file.ts'
import { createSchedule, listSchedules, requireAdmissible } from '../../client/schedule.ts'
import { startRun } from '../../client/start-run.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { selectClusters } from '../../dsl/inventory/select-clusters.ts'
import { systemOf } from '../../dsl/systems.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { withConnection } from '../connection.ts'
import { seeInventory } from '../files/current-inventory.ts'
import { inventoryFile } from '../files/inventory-file.ts'
import { currentUser } from '../identity.ts'
import { accessOf } from '../../dsl/inventory/sections.ts'

const longestStartMs = 4 * 60_000
const firstBackup = 'the first backup of the installation'

/** Waits for Temporal and a worker. Creates the `saved` schedules, or else the missing standard ones, and returns their names. */
export async function setUpSchedules(
  environment: NodeJS.ProcessEnv,
  say: (line: string) => void,
  saved?: ReturnType<typeof parseSchedules>,
): Promise<readonly string[]> {
  say('Waiting for Temporal and the worker …')
  for (const untilMs = Date.now() + longestStartMs; ; await sleep(2000)) {
    const why = await withConnection({ environment }, requireReady).then(() => undefined, messageOf)
    if (why === undefined) break
    if (Date.now() > untilMs) throw new Error(`see the logs of quorate-temporal and quorate-worker. ${why}`)
  }
  const { clusters } = (await seeInventory(inventoryFile(undefined, environment), { environment })).inventory
  return withConnection({ environment }, async (connection) => {
    if (saved) return importSchedules(connection, saved)
    const covered = new Set(
      (await listSchedules(connection)).flatMap((one) => {
        const selected = one.clusters && selectClusters(one.clusters, clusters)
        return (selected?.ok ? selected.names : [one.cluster]).map((cluster) => `${one.runbook}-${cluster}`)
      }),
    )
    const created: string[] = []
    for (const [at, cluster] of Object.values(clusters).entries())
      for (const { runbook, cron, inputs } of standardSchedules(cluster, at, say)) {
        const name = `${runbook}-${cluster.name}`
        if (runbook === undefined || covered.has(name)) continue
        const request = {
          name,
          runbook,
          inputs: { cluster: cluster.name, ...inputs },
          cron: [cron],
          by: currentUser(environment),
        }
        await requireAdmissible(connection, request)
        await createSchedule(connection, request)
        created.push(name)
        say(`Scheduled ${name} at "${cron}" UTC.`)
        // A continuous backup takes its first snapshot itself.
        if (runbook !== systemOf(cluster).runbooks.backup || cluster.backup?.continuous) continue
        const { inputs: given, by } = request
        const first = { runbook, inputs: given, by, cluster: cluster.name, wait: true, reason: firstBackup }
        say(`Started the first backup: ${await startRun(connection, first)}.`)
      }
    return created
  })
}

async function requireReady(connection: TemporalConnection): Promise<void> {
  const {
    client: { workflowService: service },
    namespace,
    ask,
  } = connection
  await ask(() =>
    service
      .describeNamespace({ namespace })
      .catch(() =>
        service.registerNamespace({ namespace, workflowExecutionRetentionPeriod: msToTs('7 days') }),
      ),
  )
  await requireWorker(connection)
}

/** `at` spreads the clusters over the hour. */
function standardSchedules(cluster: Cluster, at: number, say: (line: string) => void) {
  const {
    runbooks: { backup, drill, inspect },
    consoleInputs,
  } = systemOf(cluster)
  const [host = accessOf(cluster).workHost] = cluster.spares
  if (drill && !host)
    say(`${cluster.name} has no spare for drills. Schedule ${drill} with --input host=HOST.`)
  const minute = (offset: number) => (7 * at + offset) % 60
  return [
    { runbook: backup, cron: `${minute(0)} */6 * * *`, inputs: {} },
    { runbook: inspect, cron: `${minute(20)} * * * *`, inputs: consoleInputs },
    ...(host ? [{ runbook: drill, cron: `${minute(40)} 3 * * 0`, inputs: { host } }] : []),
  ]
}
