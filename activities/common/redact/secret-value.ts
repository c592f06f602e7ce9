import { errorCodeOf, messageOf } from '../../../dsl/util/text.ts'
import { InputError, RefusedError } from '../failure.ts'
import { requireIntact, readText } from '../text-file.ts'
import { secrets } from './secrets.ts'

/**
 * Resolves a secret reference (`env:NAME` or `file:PATH`) and registers the value for redaction. `where` describes the
 * location of the reference. Throws `InputError` if the secret cannot be read.
 */
export const resolveSecret = (reference: string, where: string): Promise<string> =>
  readSecret(reference, where, (why) => new InputError(why))

/** Like `resolveSecret`, but for an action input. Throws `RefusedError` if the secret cannot be read. */
export const requireSecret = (reference: string, where: string): Promise<string> =>
  readSecret(reference, where, (why) => new RefusedError(why, { precondition: 'secrets-readable' }))

async function readSecret(
  reference: string,
  where: string,
  failure: (why: string) => Error,
): Promise<string> {
  const name = reference.slice(reference.indexOf(':') + 1)
  let value: string | undefined
  if (reference.startsWith('env:')) {
    value = process.env[name]
    if (!value)
      throw failure(
        `The environment variable ${name} (${where}) is not set. Set it in the worker's environment.`,
      )
  } else if (reference.startsWith('file:')) {
    value = await readText(name)
      .then((text) => requireIntact(text.split(/\r?\n/, 1).join('')))
      .catch((error: unknown) => {
        throw failure(`Could not read ${name} (${where}): ${errorCodeOf(error) || messageOf(error)}.`)
      })
    if (!value) throw failure(`The first line of ${name} (${where}) is empty. It must contain the secret.`)
  } else throw failure(`${where} must be a reference to a secret: env:NAME or file:PATH.`)
  secrets.add(where, value)
  return value
}
