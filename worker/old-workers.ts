import { hostname } from 'node:os'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NativeConnection } from '@temporalio/worker'
import { InputError } from '../activities/common/failure.ts'
import {
  freshIdentities,
  hasOldRules,
  mixedWorkersText,
  pollerFreshSeconds,
} from '../dsl/util/worker-identity.ts'
import { isAlive } from './is-alive.ts'
import { messageOf } from '../dsl/util/text.ts'

/**
 * Throws `InputError` if a worker with the old rules polls the task queue. Temporal also lists workers that have just
 * stopped, so one on another machine is given the time to leave the list.
 */
export async function refuseOldWorkers(
  { workflowService }: NativeConnection,
  { namespace, taskQueue: name }: Readonly<Record<'namespace' | 'taskQueue', string>>,
  say: (line: string) => void,
): Promise<void> {
  for (let seconds = 0; ; seconds++) {
    const { pollers } = await workflowService
      .describeTaskQueue({ namespace, taskQueue: { name } })
      .catch((error: unknown) => {
        throw new Error(
          `Cannot list the workers of task queue "${name}" in namespace "${namespace}": ${messageOf(error)}\nRun \`quorate doctor\` with the same settings.`,
          { cause: error },
        )
      })
    const old = freshIdentities(pollers ?? [], Date.now()).filter(
      (one) => hasOldRules(one) && isRunning(one) !== false,
    )
    if (old.length === 0) return
    if (seconds > pollerFreshSeconds || old.some(isRunning)) throw new InputError(mixedWorkersText(old, name))
    if (seconds === 0)
      say(`Waiting up to ${pollerFreshSeconds} s to be sure that ${old.join(', ')} has stopped.`)
    await sleep(1000)
  }
}

/** Returns undefined for a worker on another machine, or in a container that had this process ID. */
function isRunning(identity: string): boolean | undefined {
  const [, pid, machine] = /^(\d+)@(\S+)/.exec(identity) ?? []
  return machine === hostname() && Number(pid) !== process.pid ? isAlive(Number(pid)) : undefined
}
