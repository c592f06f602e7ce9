import { createHash } from 'node:crypto'
import type { Alert, AlertTarget } from '../dsl/alerts/alert.ts'
import { workflowTaskTimeout } from '../dsl/program/task-timeout.ts'
import { alertStatement } from '../dsl/policy/signed.ts'
import { canonicalText } from '../dsl/util/canonical.ts'
import type { TemporalConnection } from './connection.ts'

/** Returns the ID of the workflow that receives all alerts for a target. */
export function alertsId({ cluster, runbook, inputs = {} }: AlertTarget): string {
  const digest = createHash('sha256').update(canonicalText(inputs)).digest('hex').slice(0, 12)
  return ['quorate-alerts', cluster, ...(runbook === undefined ? [] : [runbook, digest])].join('/')
}

/** Sends alerts and returns once Temporal has stored them. Does not need a worker. Throws `Unreachable`. */
export async function sendAlerts(
  connection: TemporalConnection,
  target: AlertTarget,
  alerts: readonly Alert[],
): Promise<void> {
  const { owner, key = owner } = connection.keys?.() ?? {}
  const signed = alerts.map((alert) =>
    key ? { ...alert, signature: key.sign(alertStatement(connection, target.cluster, alert)) } : alert,
  )
  await connection.ask(() =>
    connection.client.workflow.signalWithStart('quorateAlerts', {
      taskQueue: connection.taskQueue,
      workflowId: alertsId(target),
      args: [target],
      signal: 'alerts',
      signalArgs: [signed],
      workflowTaskTimeout,
      staticSummary: `alerts for ${target.cluster}`,
    }),
  )
}
