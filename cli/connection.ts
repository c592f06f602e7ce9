import { existsSync } from 'node:fs'
import type { TemporalConnection } from '../client/connection.ts'
import type { DecideOptions } from '../client/decide.ts'
import { personOf } from '../dsl/policy/person.ts'
import { type Invocation, UsageError } from './command.ts'
import { connectTo, loginName } from './connect-to.ts'
import { joinedUp } from './home.ts'
import { setting } from './setting.ts'
import type { LocalAsked, LocalStack } from './stack-local.ts'

/**
 * Connects to Temporal for one command. Uses the settings, else the server of a running `quorate up`. With `--local` it
 * starts or joins the servers of that inventory.
 */
export async function withConnection<Answer>(
  invocation: Pick<Invocation, 'environment'> | Invocation,
  use: (connection: TemporalConnection, stack?: LocalStack) => Promise<Answer>,
  asked: LocalAsked = {},
): Promise<Answer> {
  const { environment } = invocation
  if ('local' in invocation) {
    const { withLocalStack } = await import('./stack-local.ts')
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

/** Returns the person for the record: `$QUORATE_BY`, else `USER@MACHINE`. */
export const whoAsks = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_BY') ?? loginName(environment)

/** Returns the option that signs decisions with the key in `$QUORATE_KEY`. Without this setting it is empty. */
export async function signing(environment: NodeJS.ProcessEnv): Promise<Pick<DecideOptions, 'sign'>> {
  const file = setting(environment, 'QUORATE_KEY')
  if (file === undefined) return {}
  if (!existsSync(file))
    throw new UsageError(`QUORATE_KEY is ${file}, which does not exist. \`quorate key\` creates it.`)
  const { openSigningKey } = await import('../client/signing.ts')
  return { sign: openSigningKey(file, signerName(environment)) }
}

/** Returns the name of the key in the policy: `$QUORATE_SIGNER`, else the name of the person. */
export const signerName = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_SIGNER') ?? personOf(whoAsks(environment)).replaceAll(/[^A-Za-z0-9._-]/g, '-')
