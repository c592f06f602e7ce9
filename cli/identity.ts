import { existsSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import type { ConnectionKeys } from '../client/connection.ts'
import { openSigningKey } from '../client/signing.ts'
import { personOf } from '../dsl/policy/person.ts'
import { UsageError } from './command.ts'
import { setting } from './setting.ts'

/** Returns the login name, also under `sudo`. */
export const loginName = ({ SUDO_USER: sudo }: NodeJS.ProcessEnv): string =>
  `${sudo ?? userInfo().username}@${hostname()}`

/** Returns the person for the record: `$QUORATE_BY`, else `USER@MACHINE`. */
export const whoAsks = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_BY') ?? loginName(environment)

/** Returns the name of the key in the policy: `$QUORATE_SIGNER`, else the name of the person. */
export const signerName = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_SIGNER') ?? personOf(whoAsks(environment)).replaceAll(/[^A-Za-z0-9._-]/g, '-')

/** Opens the key in `$QUORATE_KEY`, if that is set. */
export function keysOf(environment: NodeJS.ProcessEnv): ConnectionKeys {
  const file = setting(environment, 'QUORATE_KEY')
  if (file !== undefined && !existsSync(file))
    throw new UsageError(`QUORATE_KEY is ${file}, which does not exist. \`quorate key\` creates it.`)
  return { key: file === undefined ? undefined : openSigningKey(file, signerName(environment)) }
}
