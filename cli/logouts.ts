import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { WorkflowExecutionAlreadyStartedError } from '@temporalio/client'
import type { TemporalConnection } from '../client/connection.ts'
import { Unreachable, unlessNotFound } from '../client/errors.ts'
import type { Logouts } from '../console/login.ts'
import { isDraft, makeDirectory, replaceFile } from '../disk/durable.ts'
import { orElse } from '../dsl/util/attempt.ts'
import { messageOf } from '../dsl/util/text.ts'

/** Stores each logout as a file next to the token, for all consoles that use that token. */
export function logoutsInFiles(stateDirectory: string): Logouts {
  const directory = join(stateDirectory, 'console-logouts')
  return {
    has: async ({ id }) => existsSync(join(directory, id)),
    async add({ id, untilMs }) {
      makeDirectory(directory, 0o700)
      replaceFile(join(directory, id), String(untilMs))
      for (const name of readdirSync(directory).filter((one) => !isDraft(one))) {
        const file = join(directory, name)
        if (Number(orElse(() => readFileSync(file, 'utf8'))) < Date.now()) rmSync(file, { force: true })
      }
    },
  }
}

const ANSWER_WITHIN_MS = 3000
const RETRY_AFTER_MS = 5000

/**
 * Stores each logout in Temporal, because consoles share nothing else that they can write to. It is a workflow on a
 * task queue that no worker polls, and times out when the session would have expired.
 */
export function logoutsInTemporal(connection: TemporalConnection, log: (line: string) => void): Logouts {
  const { workflow } = connection.client
  /** The last known state of each session, used while Temporal is down. */
  const known = new Map<string, { readonly untilMs: number; readonly hasEnded: boolean }>()
  const remember = (id: string, untilMs: number, hasEnded: boolean): boolean => {
    if (!known.has(id)) for (const [other, one] of known) if (one.untilMs < Date.now()) known.delete(other)
    if (known.get(id)?.hasEnded !== true) known.set(id, { untilMs, hasEnded })
    return known.get(id)?.hasEnded === true
  }
  const add: Logouts['add'] = async ({ id, untilMs }) => {
    const isRetry = known.get(id)?.hasEnded
    remember(id, untilMs, true)
    const leftMs = untilMs - Date.now()
    if (leftMs <= 0) return
    const options = {
      workflowId: workflowIdOf(id),
      taskQueue: `${connection.taskQueue}-logouts`,
      workflowExecutionTimeout: leftMs,
    }
    try {
      await connection.ask(() => workflow.start('quorateLogout', options), ANSWER_WITHIN_MS)
    } catch (error) {
      if (error instanceof WorkflowExecutionAlreadyStartedError) return
      if (!isRetry) log(`Could not pass a logout on to other consoles, and will retry. ${messageOf(error)}`)
      setTimeout(() => void add({ id, untilMs }), RETRY_AFTER_MS).unref()
    }
  }
  return {
    add,
    async has({ id, untilMs }) {
      if (known.get(id)?.hasEnded) return true
      try {
        const describe = () => workflow.getHandle(workflowIdOf(id)).describe()
        const found = await unlessNotFound(connection.ask(describe, ANSWER_WITHIN_MS))
        return remember(id, untilMs, found !== undefined)
      } catch (error) {
        // Without Temporal, a session can change nothing, but its user may need the audit log.
        if (error instanceof Unreachable && known.has(id)) return remember(id, untilMs, false)
        throw error
      }
    },
  }
}

const workflowIdOf = (session: string): string => `quorate-logout/${session}`
