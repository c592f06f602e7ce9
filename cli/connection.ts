import { closeAfter } from '../dsl/util/attempt.ts'
import type { TemporalConnection } from '../client/connection.ts'
import type { Invocation } from './command.ts'
import { connectTo } from './connect-to.ts'
import { joinedUp, loginLink, type Up } from './home.ts'
import type { LocalAsked, LocalStack } from './stack/local.ts'

/**
 * Connects to Temporal for the duration of one command. Uses the configured server, or else the one that `quorate up`
 * started. For a local command, starts or joins the servers for that inventory.
 */
export async function withConnection<Answer>(
  invocation: Pick<Invocation, 'environment'> | (Invocation & LocalAsked),
  use: (connection: TemporalConnection, stack?: LocalStack) => Promise<Answer>,
): Promise<Answer> {
  const { environment } = invocation
  // Output that does not go to a terminal may end up in a log.
  const showsToken = 'terminal' in invocation && invocation.terminal.live && !invocation.flags.on('json')
  const useOn = (up: Up | undefined, connection: TemporalConnection, stack?: LocalStack) =>
    use(showsToken ? withLoginLinks(connection, up) : connection, stack)
  if ('local' in invocation) {
    const { withLocalStack } = await import('./stack/local.ts')
    return withLocalStack({ ...invocation, local: invocation.local }, (connection, stack) =>
      useOn(stack.up, connection, stack),
    )
  }
  const up = joinedUp(environment)
  return closeAfter(await connectTo(environment, up), (connection) => useOn(up, connection))
}

/** Returns the same connection with links that log their user in to the sites of `up`. */
export function withLoginLinks(connection: TemporalConnection, up: Up | undefined): TemporalConnection {
  if (up?.token === undefined) return connection
  const { ui, consoleUrl } = connection
  return {
    ...connection,
    ...(consoleUrl && { consoleUrl: loginLink(up, consoleUrl) }),
    ...(ui && {
      ui: {
        run: (id) => loginLink(up, ui.run(id)),
        start: (runbook, id) => loginLink(up, ui.start(runbook, id)),
      },
    }),
  }
}
