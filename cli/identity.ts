import { existsSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import type { ConnectionKeys } from '../client/connection.ts'
import { openSigningKey } from '../client/signing.ts'
import { personOf } from '../dsl/policy/person.ts'
import { UsageError, setting } from './command.ts'

/** Returns `USER@MACHINE`. Under `sudo`, USER is the invoking user. */
export const loginName = ({ SUDO_USER: sudo }: NodeJS.ProcessEnv): string =>
  `${sudo ?? userInfo().username}@${hostname()}`

/** Returns the user name for the audit log: `$QUORATE_BY`, otherwise `USER@MACHINE`. */
export const currentUser = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_BY') ?? loginName(environment)

/** Returns the key's name in the policy: `$QUORATE_SIGNER`, otherwise the user name. */
export const signerName = (environment: NodeJS.ProcessEnv): string =>
  setting(environment, 'QUORATE_SIGNER') ??
  personOf(currentUser(environment)).replaceAll(/[^A-Za-z0-9._-]/g, '-')

/** Opens the key in `$QUORATE_KEY`, if set. */
export function keysOf(environment: NodeJS.ProcessEnv): ConnectionKeys {
  const file = setting(environment, 'QUORATE_KEY')
  if (file !== undefined && !existsSync(file))
    throw new UsageError(`QUORATE_KEY is ${file}, which does not exist. Create it with \`quorate key\`.`)
  return { key: file === undefined ? undefined : openSigningKey(file, signerName(environment)) }
}
