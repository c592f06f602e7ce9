import { errorCodeOf, messageOf } from '../../../dsl/util/text.ts'
import { InputError, RefusedError } from '../failure.ts'
import { readText } from '../text-file.ts'
import { secrets } from './secrets.ts'

/**
 * Reads a secret from the environment variable or the file that a reference (`env:NAME` or `file:PATH`) names. The
 * secret is redacted from then on. `where` says where the reference stands. Throws `InputError` if there is no secret.
 */
export async function resolveSecret(reference: string, where: string): Promise<string> {
  const found = await readSecret(reference, where)
  if ('why' in found) throw new InputError(found.why)
  return found.value
}

/** Reads a secret that is an input of an action, like `resolveSecret`. Throws `RefusedError` if there is none. */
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
      : { why: `The environment variable ${name} (${where}) is not set. Set it for the worker.` }
  }
  if (!reference.startsWith('file:'))
    return { why: `${where} must be a reference to a secret: env:NAME or file:PATH.` }
  try {
    const [value = ''] = (await readText(name)).split(/\r?\n/)
    return value === '' ? { why: `${name} (${where}) has no secret in its first line.` } : { value }
  } catch (error) {
    return { why: `${name} (${where}) cannot be read: ${errorCodeOf(error) || messageOf(error)}.` }
  }
}
