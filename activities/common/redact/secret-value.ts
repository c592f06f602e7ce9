import { errorCodeOf, messageOf } from '../../../dsl/util/text.ts'
import { InputError, RefusedError } from '../failure.ts'
import { readText } from '../text-file.ts'
import { secrets } from './secrets.ts'

/**
 * Resolves a secret reference (`env:NAME` or `file:PATH`) and registers the value for redaction. `where` describes the
 * location of the reference. Throws `InputError` if the secret cannot be read.
 */
export async function resolveSecret(reference: string, where: string): Promise<string> {
  const found = await readSecret(reference, where)
  if ('why' in found) throw new InputError(found.why)
  return found.value
}

/** Like `resolveSecret`, but for an action input. Throws `RefusedError` if the secret cannot be read. */
export async function requireSecret(reference: string, where: string): Promise<string> {
  const found = await readSecret(reference, where)
  if ('why' in found) throw new RefusedError(found.why, { precondition: 'secrets-readable' })
  return found.value
}

type Found = { readonly value: string } | { readonly why: string }

async function readSecret(reference: string, where: string): Promise<Found> {
  const found = await lookUp(reference, where)
  if ('value' in found) secrets.add(where, found.value)
  return found
}

async function lookUp(reference: string, where: string): Promise<Found> {
  const name = reference.slice(reference.indexOf(':') + 1)
  if (reference.startsWith('env:')) {
    const value = process.env[name]
    return value
      ? { value }
      : { why: `The environment variable ${name} (${where}) is not set. Set it in the worker's environment.` }
  }
  if (!reference.startsWith('file:'))
    return { why: `${where} must be a reference to a secret: env:NAME or file:PATH.` }
  try {
    const [value = ''] = (await readText(name)).split(/\r?\n/)
    return value === ''
      ? { why: `The first line of ${name} (${where}) is empty. It must contain the secret.` }
      : { value }
  } catch (error) {
    return { why: `Could not read ${name} (${where}): ${errorCodeOf(error) || messageOf(error)}.` }
  }
}
