import { setTimeout as sleep } from 'node:timers/promises'
import type { NativeConnection } from '@temporalio/worker'
import { InputError } from '../activities/common/failure.ts'
import {
  freshIdentities,
  hasOldRules,
  mixedWorkersText,
  ownerGroupOf,
  pollerFreshSeconds,
} from '../dsl/util/worker-identity.ts'
import { ownerStep } from '../dsl/policy/owner.ts'
import { isWorkerRunning } from '../client/is-alive.ts'
import { messageOf } from '../dsl/util/text.ts'

/** The workers that must not share a task queue with this one. */
interface Unwelcome {
  readonly matches: (identity: string) => boolean
  readonly text: (identities: readonly string[], queue: string) => string
}

export const oldWorkers: Unwelcome = { matches: hasOldRules, text: mixedWorkersText }

/** Workers with separate audit logs know neither each other's owners nor each other's runs. */
export const otherOwners = (group: string): Unwelcome => ({
  matches: (identity) => (ownerGroupOf(identity) ?? group) !== group,
  text: (others, queue) =>
    `Task queue "${queue}" is polled by ${others.join(', ')}, whose audit log is not this worker's. Workers on one task queue share their owner through that log, so give them the same QUORATE_AUDIT. ${ownerStep}`,
})

/**
 * Throws `InputError` if such a worker polls the task queue. Temporal also lists workers that have just stopped, so one
 * on another machine is given the time to leave the list.
 */
export async function refuseWorkers(
  { workflowService }: NativeConnection,
  { namespace, taskQueue: name }: Readonly<Record<'namespace' | 'taskQueue', string>>,
  { matches, text }: Unwelcome,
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
    const others = freshIdentities(pollers ?? [], Date.now()).filter(
      (one) => matches(one) && isWorkerRunning(one) !== false,
    )
    if (others.length === 0) return
    if (seconds > pollerFreshSeconds || others.some(isWorkerRunning)) throw new InputError(text(others, name))
    if (seconds === 0)
      say(`Waiting up to ${pollerFreshSeconds} s to be sure that ${others.join(', ')} has stopped.`)
    await sleep(1000)
  }
}
