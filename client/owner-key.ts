import { accessSync, constants } from 'node:fs'
import { join, resolve } from 'node:path'
import { quorateHome } from '../disk/home.ts'
import { ownerSigner } from '../dsl/policy/owner.ts'
import { orElse } from '../dsl/util/attempt.ts'
import { messageOf } from '../dsl/util/text.ts'
import { Rejected } from './errors.ts'
import type { RunningUp } from './running-up.ts'
import { openSigningKey, type SigningKey } from './signing.ts'

type Variables = Readonly<Partial<Record<string, string | undefined>>>

/**
 * Returns where a worker with these settings keeps its owner's keys. The one in the home directory serves commands that
 * lack the worker's QUORATE_STATE.
 */
export const ownerKeyFiles = (variables: Variables): readonly string[] => [
  ...new Set(
    [variables['QUORATE_STATE'] || quorateHome(variables), quorateHome(variables)].map((directory) =>
      resolve(join(directory, 'owner.pem')),
    ),
  ),
]

/** Opens the key of a worker on this machine, if this user can read it. Throws `Rejected` if it is unusable. */
export function findOwnerKey(variables: Variables, up?: RunningUp): SigningKey | undefined {
  const file = ownerKeyFiles({ ...variables, ...(up && { QUORATE_STATE: up.state }) }).find(isReadable)
  try {
    return file === undefined ? undefined : openSigningKey(file, ownerSigner)
  } catch (cause) {
    const remedy = "If you delete the file on a worker's machine, the worker creates a new key."
    throw new Rejected(`${messageOf(cause)} ${remedy}`, { cause })
  }
}

const isReadable = (file: string): boolean =>
  orElse(() => {
    accessSync(file, constants.R_OK)
    return true
  }, false)
