import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { allocatePorts, type PortLease } from '../../lab/ports.ts'
import { withServer } from './worker-process.ts'

const keptSeconds = 30 * 24 * 3600

/**
 * Configures a Temporal server to retain runs from earlier sessions; by default the dev server drops a run after one
 * day. If `runs` is `ended` (the earlier lab is gone), also terminates active runs and deletes the schedules.
 */
export const prepareKeptRuns = (address: string, runs: 'ended' | 'all'): Promise<void> =>
  withServer(address, async ({ client, namespace }) => {
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- protobufjs takes a number for a 64-bit field
    const config = { workflowExecutionRetentionTtl: { seconds: keptSeconds as never } }
    await client.workflowService.updateNamespace({ namespace, config })
    if (runs === 'all') return
    for await (const { scheduleId } of client.schedule.list())
      await client.schedule
        .getHandle(scheduleId)
        .delete()
        .catch(() => undefined)
    for await (const { workflowId, runId } of client.workflow.list({ query: 'ExecutionStatus = "Running"' }))
      await client.workflow
        .getHandle(workflowId, runId)
        .terminate('its lab was shut down')
        .catch(() => undefined)
  })

/**
 * Reserves ports for the Temporal UI, the audit log pages and the console. Prefers the ports used last time, because
 * retained runs link to them.
 */
export async function reservePagePorts(directory: string): Promise<PortLease> {
  const file = join(directory, 'ports')
  const last = await readFile(file, 'utf8').catch(() => '')
  const lease = await allocatePorts(3, { preferred: last.match(/\b2\d{4}\b/g)?.map(Number) })
  await mkdir(directory, { recursive: true })
  await writeFile(file, `${lease.ports.join(' ')}\n`)
  return lease
}
