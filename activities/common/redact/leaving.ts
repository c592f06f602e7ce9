import { type SecretFilter, secrets } from './secrets.ts'

/** Runs a function whose result is sent outside this process, and redacts secrets from its result and errors. */
export async function withRedaction<Result>(
  run: () => Promise<Result>,
  redactor: SecretFilter = secrets,
): Promise<Result> {
  try {
    const result = await run()
    return typeof result === 'object' && result !== null ? redactor.json(result) : result
  } catch (error) {
    throw withoutSecrets(error, redactor)
  }
}

/** Redacts an error and its causes in place, and returns the error. */
export function withoutSecrets(error: unknown, redactor: SecretFilter = secrets): unknown {
  const seen = new Set<unknown>()
  for (let at = error; at instanceof Error && !seen.has(at); at = at.cause) {
    seen.add(at)
    redactError(at, redactor)
  }
  return error
}

function redactError(
  error: Error & { readonly details?: unknown; readonly errors?: unknown },
  redactor: SecretFilter,
): void {
  put(error, 'message', redactor.text(error.message))
  if (error.stack !== undefined) put(error, 'stack', redactor.text(error.stack))
  if (Array.isArray(error.details)) put(error, 'details', redactor.json(error.details))
  if (Array.isArray(error.errors)) error.errors.forEach((one) => withoutSecrets(one, redactor))
}

/** Sets a field of an error, even if it is read-only or has a getter. */
function put(error: Error, field: string, value: unknown): void {
  Object.defineProperty(error, field, { value, configurable: true, writable: true, enumerable: false })
}
