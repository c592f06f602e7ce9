import { randomUUID } from 'node:crypto'
import { type Connection, isGrpcServiceError } from '@temporalio/client'
import { closeAfter } from '../dsl/util/attempt.ts'
import { connectWithoutCredentials, openConnection } from './connection.ts'

/** The gRPC status codes PERMISSION_DENIED and UNAUTHENTICATED. */
const refusals: ReadonlySet<number> = new Set([7, 16])
const unavailable = 14

/**
 * Checks whether Temporal may accept changes from a caller without credentials. It is false only if the server refused
 * one. Throws `Unreachable`.
 */
export async function acceptsStrangers(environment: NodeJS.ProcessEnv): Promise<boolean> {
  // A failed TLS handshake has the status of an outage. It counts if it repeats while our own calls succeed.
  for (let round = 0; round < 3; round++) {
    const stranger = connectWithoutCredentials(environment)
    if (stranger === undefined) return true
    const code = await closeAfter(stranger, async () =>
      closeAfter(await openConnection({ environment }), ({ namespace }) => signalNobody(stranger, namespace)),
    )
    if (code !== unavailable) return code === undefined || !refusals.has(code)
  }
  return false
}

/**
 * Returns the status of a signal to a workflow that does not exist. A signal needs the same access as a start. Source:
 * Temporal, common/api/metadata.go.
 */
const signalNobody = (connection: Connection, namespace: string): Promise<number | undefined> =>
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
      (error: unknown) => (isGrpcServiceError(error) ? error.code : undefined),
    )
