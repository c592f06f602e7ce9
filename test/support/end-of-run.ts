import { WorkflowFailedError } from '@temporalio/client'
import { until } from './until.ts'
import { type Started, statusOf } from './world.ts'

/** Returns `done`, or why the run failed. Grants every approval, and aborts the run if it waits for anything else. */
export async function endOf(run: Started): Promise<string> {
  const ended = run.handle.result().then(
    () => 'done',
    (error: unknown) => (error instanceof WorkflowFailedError ? (error.cause?.message ?? '') : String(error)),
  )
  let end: string | undefined
  void ended.then((reason) => (end = reason))
  await until(
    'the run to end',
    async () => {
      const waiting = end === undefined ? (await statusOf(run)).view.waiting : undefined
      if (waiting?.approval)
        await run.handle.executeUpdate('approve', { args: [{ by: 'ada', ask: waiting.ask }] })
      else if (waiting) {
        await run.handle.executeUpdate('abort', { args: [{ by: 'ada' }] })
        end = `It waited: ${waiting.failure.message}`
      }
      return end !== undefined
    },
    100_000,
  )
  await ended
  return end ?? ''
}
