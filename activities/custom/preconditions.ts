import type { Precondition } from '../engine/action/action.ts'
import { type Answer, allOf, no, yes } from '../common/answer.ts'
import { ActionError, attempt, InputError, RefusedError } from '../common/failure.ts'
import { type ReturnsInput, whyNoType } from '../common/redact/returned.ts'
import { requireSecret } from '../common/redact/secret-value.ts'

/** Preconditions for custom commands and HTTP requests. */

type References = Readonly<Record<string, string>> | undefined

async function canRead(references: References, what: string): Promise<Answer> {
  const reads = Object.entries(references ?? {}).map(([name, reference]) =>
    attempt(() => requireSecret(reference, `${what} ${name}`)),
  )
  return allOf((await Promise.all(reads)).map((read) => ('why' in read ? no(read.why) : yes)))
}

const secretsReadable = { name: 'secrets-readable', requires: 'The worker can read every secret.' }

export const commandSecretsReadable: Precondition<{ readonly secrets?: References }> = {
  ...secretsReadable,
  inputs: ['secrets'],
  check: ({ secrets }) => canRead(secrets, 'secret'),
}

export const headerSecretsReadable: Precondition<{ readonly secretHeaders?: References }> = {
  ...secretsReadable,
  inputs: ['secretHeaders'],
  check: ({ secretHeaders }) => canRead(secretHeaders, 'header'),
}

export const returnsValid: Precondition<{ readonly returns: ReturnsInput }> = {
  name: 'returns-valid',
  requires: '`returns` is a valid type.',
  inputs: ['returns'],
  check: async ({ returns }) => {
    const why = whyNoType(returns)
    return why === undefined ? yes : no(why)
  },
}

export const addressAllowed: Precondition<{ readonly url: string }> = {
  name: 'address-allowed',
  requires: 'The URL is valid, and QUORATE_HTTP allows its address.',
  inputs: ['url'],
  check: async ({ url }, context) => {
    try {
      await context.http({ method: 'HEAD', url, headers: {}, reads: true, unsent: true })
    } catch (error) {
      if (error instanceof RefusedError || error instanceof InputError) return no(error.message)
      // If the name cannot be resolved, let the request itself fail, so that the step can retry it.
      if (!(error instanceof ActionError)) throw error
    }
    return yes
  },
}

/** Always passes, because Quorate cannot know in advance whether a custom command or a server will refuse. */
export const otherSideAgrees: Precondition<unknown> = {
  name: 'other-side-agrees',
  requires: 'The command or server does not refuse the request. This is known only when the step runs.',
  inputs: [],
  check: async () => yes,
}
