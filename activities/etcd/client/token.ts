import { z } from 'zod'
import type { EtcdAuth } from '../../../dsl/inventory/inventory.ts'
import type { Channel } from './channel.ts'
import { EtcdError } from './errors.ts'
import { secretValue } from '../../redact/secret-value.ts'
import { secrets } from '../../redact/secrets.ts'

/** Holds the authentication token of a cluster's user. All channels to the cluster share it. */
export interface TokenKeeper {
  /** Returns the current token, or `undefined` before the first login. */
  readonly token: () => string | undefined
  /**
   * Returns a token other than `used`. Logs in through the given channel, or through another if that is a learner's.
   */
  readonly renew: (through: Channel, used: string | undefined, timeoutMs: number) => Promise<string>
}

/** `others` returns the open channels to the cluster's members. */
export function tokenKeeper(cluster: string, auth: EtcdAuth, others: () => readonly Channel[]): TokenKeeper {
  let token: string | undefined
  let pending: Promise<string> | undefined
  const logIn = async (through: Channel, timeoutMs: number) => {
    const login = { name: auth.user, password: await passwordOf(cluster, auth) }
    token = await tokenFrom([through, ...others().filter((other) => other !== through)], login, timeoutMs)
    secrets.add(`token of ${auth.user} in ${cluster}`, token)
    return token
  }
  return {
    token: () => token,
    async renew(through, used, timeoutMs) {
      if (token !== undefined && token !== used) return token
      pending ??= logIn(through, timeoutMs).finally(() => {
        pending = undefined
      })
      return pending
    },
  }
}

/**
 * Returns a channel that sends the user's token. It logs in only after a member has rejected a call, because some calls
 * must work without a quorum, and a login needs one. A rejected call was not carried out, so it is sent again with a
 * new token.
 */
export function withToken(channel: Channel, keeper: TokenKeeper): Channel {
  return {
    close: () => channel.close(),
    route: () => channel.route(),
    async *stream(method, request, options) {
      const used = keeper.token()
      let begun = false
      try {
        for await (const answered of channel.stream(method, request, {
          ...options,
          ...(used !== undefined && { token: used }),
        })) {
          begun = true
          yield answered
        }
      } catch (error) {
        if (begun || !(error instanceof EtcdError) || !needsNewToken(error, used)) throw error
        const token = await keeper.renew(channel, used, options.timeoutMs)
        yield* channel.stream(method, request, { ...options, token })
      }
    },
    async call(method, request, options) {
      const used = keeper.token()
      const send = (token: string | undefined) =>
        channel.call(method, request, { ...options, ...(token !== undefined && { token }) })
      try {
        return await send(used)
      } catch (error) {
        if (!(error instanceof EtcdError) || !needsNewToken(error, used)) throw error
        return send(await keeper.renew(channel, used, options.timeoutMs))
      }
    },
  }
}

/**
 * Returns true if the call may succeed with a new token. Without a token, etcd takes the name in the client certificate
 * as the user, and that user may lack a permission that the inventory's user has.
 */
function needsNewToken({ words, code }: EtcdError, used: string | undefined): boolean {
  if (code === 'tokenInvalid') return true
  return used === undefined && (words.includes('user name is empty') || code === 'permissionDenied')
}

const answer = z.object({ token: z.string().min(1) })

/** Logs in through the first channel. A learner accepts no logins, but accepts tokens of the other members. */
async function tokenFrom(
  [asked, ...others]: readonly [Channel, ...Channel[]],
  login: object,
  timeoutMs: number,
): Promise<string> {
  const through = async (channel: Channel) =>
    answer.parse(await channel.call('Authenticate', login, { timeoutMs })).token
  try {
    return await through(asked)
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code !== 'askedALearner') throw error
    return Promise.any(others.map(through)).catch(({ errors }: AggregateError) => {
      throw errors[0] ?? error
    })
  }
}

/** Reads the password of a cluster's user. See `secretValue`. */
export const passwordOf = (cluster: string, auth: EtcdAuth): Promise<string> =>
  secretValue(auth.password, `clusters.${cluster}.auth.password in the inventory`)
