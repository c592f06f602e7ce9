import type { WorkflowInterceptors } from '@temporalio/workflow'

/** The sender of an update, from Temporal's history. A class, so that a client cannot forge it with an argument. */
export class Sender {
  readonly update: string
  /** The client's identity, such as `4711@laptop` by default. Some servers set it to a login name. */
  readonly identity: string | undefined

  constructor(update: string, identity: string | undefined) {
    this.update = update
    this.identity = identity
  }
}

/**
 * Passes the sender of each update to its handler as the second argument. The SDK does not expose the sender to
 * handlers, so it is read from the activation. Any second argument from the client is dropped. This module must be
 * registered as an interceptor when workflows are bundled, or senders will be unknown.
 */
export function interceptors(): WorkflowInterceptors {
  const identities = new Map<string, string>()
  return {
    internals: [
      {
        activate(input, next) {
          for (const { doUpdate } of input.activation.jobs ?? []) {
            if (doUpdate?.id && doUpdate.meta?.identity) identities.set(doUpdate.id, doUpdate.meta.identity)
          }
          next(input)
        },
      },
    ],
    inbound: [
      {
        async handleUpdate(input, next) {
          const sender = new Sender(input.updateId, identities.get(input.updateId))
          identities.delete(input.updateId)
          return next({ ...input, args: [input.args[0], sender] })
        },
      },
    ],
  }
}
