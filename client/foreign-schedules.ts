import { schedulePrefix } from '../dsl/policy/signed.ts'
import type { TemporalConnection } from './connection.ts'

/** Lists the schedules that start runs on this task queue, but were created with Temporal's own tools. */
export function listForeignSchedules(connection: TemporalConnection) {
  const { schedule: schedules } = connection.client
  return connection.ask(async () => {
    const found: { readonly name: string; readonly runbook: string }[] = []
    for await (const { scheduleId: name } of schedules.list()) {
      if (name.startsWith(schedulePrefix)) continue
      const { action } = await schedules.getHandle(name).describe()
      if (action.taskQueue === connection.taskQueue) found.push({ name, runbook: action.workflowType })
    }
    return found
  }, 60_000)
}
