import { catalogue } from '../../activities/catalogue.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { growingHistory } from './growing.ts'
import { until } from './until.ts'
import { type Started } from './world.ts'

/** Returns a line for each of a run's jobs on the hosts. The line ends with `runs` if the job is still running. */
type Jobs = (runKey: string) => readonly string[] | Promise<readonly string[]>

/**
 * Terminates a run when it starts a change that is not in `done`, and adds that step to `done`. Waits until the hosts
 * are idle. Returns false if the run finished first.
 */
export async function terminateAtNextChange(run: Started, done: Set<string>, jobs: Jobs): Promise<boolean> {
  for await (const events of growingHistory(run.handle, 180_000))
    for (const { activityTaskScheduledEventAttributes: scheduled } of events) {
      const action = catalogue.get(scheduled?.activityType?.name ?? '')
      if (action === undefined || action.effect === 'read' || action.name === 'etcd.backup') continue
      const request = recordOf(
        JSON.parse(Buffer.from(scheduled?.input?.payloads?.[0]?.data ?? []).toString()),
      )
      const step = String(request['step']).replaceAll(/\[[^\]]*\]/g, '[]')
      if (done.has(step)) continue
      done.add(step)
      await run.handle.terminate(`at ${step}`).catch(() => undefined)
      await untilAtRest(() => jobs(String(recordOf(request['run'])['key'])))
      return true
    }
  await run.result()
  return false
}

/** Waits for the hosts to be idle. An action runs until its next heartbeat (at most 2 s here), a job until it exits. */
async function untilAtRest(jobs: () => ReturnType<Jobs>): Promise<void> {
  let [before, sinceMs] = ['', Date.now()]
  await until('the terminated run to come to rest', async () => {
    const now = await jobs()
    if (now.join() !== before || now.some((job) => job.endsWith('runs')))
      [before, sinceMs] = [now.join(), Date.now()]
    return Date.now() - sinceMs > 2000
  }).catch((error: Error) => {
    throw new Error(`${error.message} Its jobs: ${before}`)
  })
}
