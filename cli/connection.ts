import { closeAfter } from '../dsl/util/attempt.ts'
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
  invocation: Pick<Invocation, 'environment'> | (Invocation & LocalAsked),
  use: (connection: TemporalConnection, stack?: LocalStack) => Promise<Answer>,
): Promise<Answer> {
  const { environment } = invocation
  if ('local' in invocation) {
    const { withLocalStack } = await import('./stack/local.ts')
    return withLocalStack({ ...invocation, local: invocation.local }, use)
  }
  return closeAfter(await connectTo(environment, joinedUp(environment)), use)
}
