import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import type { WorkflowHandle } from '@temporalio/client'
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker'
import type { TemporalConnection } from '../client/connection.ts'
import { endWithParent } from '../lab/end-with-parent.ts'
import type { HostsLab } from '../lab/hosts/handle.ts'

/** A Temporal worker without Quorate, running in a separate process. */
export interface BareWorker {
  readonly pid: number
  /** Starts a workflow that runs the `nothing` activity `steps` times and then waits. */
  start(steps: number, waitMs?: number): Promise<WorkflowHandle>
  /** Checks `steps` times whether etcd is running on h1. See `bareLook`. */
  look(steps: number): Promise<void>
  stop(): void
}

const taskQueue = 'bare'

/** Returns the Temporal CLI arguments that run the `bare` workflow. */
export const bareRun = (address: string, steps: number): readonly string[] => [
  'workflow',
  'execute',
  `--address=${address}`,
  `--task-queue=${taskQueue}`,
  '--type=bare',
  `--input=${steps}`,
  '--input=0',
  '--output=json',
]

/** Starts the worker and returns once it has completed a workflow. */
export async function startBareWorker(
  { client, address }: TemporalConnection,
  directory: string,
  lab: HostsLab,
): Promise<BareWorker> {
  const workflowsPath = join(import.meta.dirname, 'bare-workflows.js')
  const bundle = join(directory, 'bare-bundle.js')
  writeFileSync(
    bundle,
    (await bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('ERROR') })).code,
  )
  const ofLook = [
    lab.host('h1').address,
    join(lab.directory, 'ssh', 'id_ed25519'),
    join(directory, 'bare-record'),
  ]
  const args = [join(import.meta.dirname, 'bare-worker.js'), address, taskQueue, bundle, ...ofLook]
  const child = spawn(process.execPath, args, { stdio: ['ignore', 2, 2] })
  if (child.pid === undefined) throw new Error('The bare Temporal worker failed to start.')
  child.once('exit', endWithParent(child.pid))
  const options = (...args: number[]) =>
    ({ taskQueue, workflowId: randomUUID(), workflowExecutionTimeout: '5m', args }) as const
  const start = (steps: number, waitMs = 0) => client.workflow.start('bare', options(steps, waitMs))
  const look = (steps: number): Promise<void> => client.workflow.execute('bareLooks', options(steps))
  await (await start(1)).result()
  return { pid: child.pid, start, look, stop: () => void child.kill('SIGKILL') }
}
