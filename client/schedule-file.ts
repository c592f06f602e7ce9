import { randomUUID } from 'node:crypto'
import proto from '@temporalio/proto'
import { z } from 'zod'
import { schedulePrefix } from '../dsl/policy/signed.ts'
import { orElse } from '../dsl/util/attempt.ts'
import { recordOf } from '../dsl/util/json.ts'
import type { TemporalConnection } from './connection.ts'
import { Rejected } from './errors.ts'
import { listSchedules } from './schedule.ts'

/** Copies schedules between Temporal servers. Their signatures stay valid in the same namespace and task queue. */

const { CreateScheduleRequest } = proto.temporal.api.workflowservice.v1

const fileSchema = z.object({
  format: z.literal('schedules/1'),
  namespace: z.string(),
  taskQueue: z.string(),
  /** `request` is Temporal's `CreateScheduleRequest` in protobuf. */
  schedules: z.array(z.object({ name: z.string(), request: z.base64() })).max(10_000),
})

type ScheduleFile = z.output<typeof fileSchema>

export async function exportSchedules(connection: TemporalConnection): Promise<ScheduleFile> {
  const { client, namespace, taskQueue, ask } = connection
  const schedules = []
  for (const { name } of await listSchedules(connection)) {
    const { schedule = null, memo = null } = await ask(() =>
      client.workflowService.describeSchedule({ namespace, scheduleId: schedulePrefix + name }),
    )
    schedules.push({
      name,
      request: Buffer.from(CreateScheduleRequest.encode({ schedule, memo }).finish()).toString('base64'),
    })
  }
  return { format: 'schedules/1', namespace, taskQueue, schedules }
}

/** Throws `Rejected` unless the whole file is valid. */
export function parseSchedules(text: string) {
  const parsed = orElse(() => {
    const file = fileSchema.parse(JSON.parse(text))
    const schedules = file.schedules.map(({ name, request }) => ({
      name,
      request: CreateScheduleRequest.decode(Buffer.from(request, 'base64')),
    }))
    return { ...file, schedules }
  })
  if (parsed) return parsed
  throw new Rejected('The file of schedules is damaged, or is not from `quorate schedules --export`.')
}

const alreadyExists = 6

/** Creates the schedules that do not exist, and returns their names. Throws `Rejected`. */
export async function importSchedules(
  { client, namespace, taskQueue, ask }: TemporalConnection,
  file: ReturnType<typeof parseSchedules>,
) {
  if (file.namespace !== namespace || file.taskQueue !== taskQueue)
    throw new Rejected(
      `These schedules are only valid in the namespace ${file.namespace} and the task queue ${file.taskQueue}.`,
    )
  const created: string[] = []
  for (const { name, request } of file.schedules) {
    Object.assign(request, { namespace, scheduleId: schedulePrefix + name, requestId: randomUUID() })
    try {
      await ask(() => client.workflowService.createSchedule(request))
      created.push(name)
    } catch (error) {
      if (recordOf(error)['code'] !== alreadyExists) throw error
    }
  }
  return created
}
