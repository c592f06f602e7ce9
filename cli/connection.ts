import type { TemporalConnection } from '../client/connection.ts'
import type { Invocation } from './command.ts'
import { connectTo } from './connect-to.ts'
import { joinedUp } from './home.ts'
import type { LocalAsked, LocalStack } from './stack/local.ts'

/**
 * Connects to Temporal for the duration of one command. Uses the configured server, or else the one that `quorate up`
 * started. With `--local`, starts or joins the servers for that inventory.
 */
export async function withConnection<Answer>(
  invocation: Pick<Invocation, 'environment'> | Invocation,
  use: (connection: TemporalConnection, stack?: LocalStack) => Promise<Answer>,
  asked: LocalAsked = {},
): Promise<Answer> {
  const { environment } = invocation
  if ('local' in invocation) {
    const { withLocalStack } = await import('./stack/local.ts')
    return withLocalStack(
      { ...asked, environment, terminal: invocation.terminal, local: invocation.local },
      use,
    )
  }
  const connection = await connectTo(environment, joinedUp(environment))
  try {
    return await use(connection)
  } finally {
    await connection.close()
  }
}
