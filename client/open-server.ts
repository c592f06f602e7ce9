import { randomUUID } from 'node:crypto'
import { type Connection, isGrpcServiceError } from '@temporalio/client'
import { closeAfter } from '../dsl/util/attempt.ts'
import { tlsAlert } from '../dsl/util/temporal-refusal.ts'
import { connectWithoutCredentials, openConnection } from './connection.ts'

/** The gRPC status codes PERMISSION_DENIED and UNAUTHENTICATED. */
const refusals: ReadonlySet<number> = new Set([7, 16])
const unavailable = 14

/**
 * Checks whether Temporal may accept changes from a caller without credentials. It is false only if the server refused
 * one. Throws `Unreachable`.
 */
export async function acceptsStrangers(environment: NodeJS.ProcessEnv): Promise<boolean> {
  // A refused handshake can arrive as a closed connection, which could also be an outage. So ask again.
  for (let round = 0; round < 5; round++) {
    const stranger = connectWithoutCredentials(environment)
    if (stranger === undefined) return true
    const error = await closeAfter(stranger, async () =>
      closeAfter(await openConnection({ environment }), ({ namespace }) => signalNobody(stranger, namespace)),
    )
    if (!isGrpcServiceError(error)) return true
    const code: number = error.code
    if (code !== unavailable) return !refusals.has(code)
    if (tlsAlert.test(error.details)) return false
  }
  return true
}

/**
 * Returns the error of a signal to a workflow that does not exist. A signal needs the same access as a start. Source:
 * Temporal, common/api/metadata.go.
 */
const signalNobody = (connection: Connection, namespace: string): Promise<unknown> =>
  connection
    .withDeadline(Date.now() + 10_000, () =>
      connection.workflowService.signalWorkflowExecution({
        namespace,
        workflowExecution: { workflowId: `quorate-check/${randomUUID()}` },
        signalName: 'check',
      }),
    )
    .then(
      () => undefined,
      (error: unknown) => error,
    )
