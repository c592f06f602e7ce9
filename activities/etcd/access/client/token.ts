import { z } from 'zod'
import type { ClientAuth } from '../../../../dsl/inventory/inventory.ts'
import { type Channel, type ChannelCall, isShort, onlyReads } from './channel.ts'
import { EtcdError } from './errors.ts'
import { typedClients } from './typed-clients.ts'
import { resolveSecret } from '../../../common/redact/secret-value.ts'
import { secrets } from '../../../common/redact/secrets.ts'

/**
 * Stores the authentication tokens for a cluster's user. Each member gets its own token, because the members in an
 * inventory may have split into separate clusters.
 */
export type TokenKeeper = ReturnType<typeof tokenKeeper>

type Limit = Pick<ChannelCall, 'timeoutMs' | 'patient'>

/** `others` returns the open channels to the cluster's members. */
export function tokenKeeper(cluster: string, auth: ClientAuth, others: () => readonly Channel[]) {
  const tokens = new Map<Channel, string>()
  const pending = new Map<Channel, Promise<string>>()
  let latest: string | undefined
  const logIn = async (member: Channel, limit: Limit) => {
    const login = { name: auth.user, password: await readPassword(cluster, auth) }
    latest = await tokenFrom([member, ...others().filter((other) => other !== member)], login, limit)
    secrets.add(`token of ${auth.user} in ${cluster}`, latest)
    tokens.set(member, latest)
    return latest
  }
  return {
    /**
     * Returns the member's token, falling back to the latest token from any member. `undefined` before the first login.
     */
    token: (member: Channel) => tokens.get(member) ?? latest,
    /**
     * Returns a token other than `used`. Logs in through the given member or, if that member is a learner, through
     * another member.
     */
    async renew(member: Channel, used: string | undefined, limit: Limit) {
      const own = tokens.get(member)
      if (own !== undefined && own !== used) return own
      const login = pending.get(member) ?? logIn(member, limit).finally(() => pending.delete(member))
      pending.set(member, login)
      return login
    },
  }
}

/**
 * Returns a channel that sends the user's token. It logs in only after a member has rejected a call, because logging
 * in requires quorum and some calls must work without it. A rejected call was not executed, so it is resent with a
 * new token.
 *
 * A token ends in a raft index, and etcd blocks the call until the member has applied that index (`isValidSimpleToken`
 * in server/auth/simple_token.go). A restored cluster has a shorter log, so it neither accepts nor rejects an older
 * token. Therefore, once a short read has used half its timeout, the channel logs in again and also sends the read with
 * the new token. A restored cluster may also have an older password, in which case the login error is reported.
 * So is a login's "no leader", because such a member holds the status until it has one.
 */
export function withToken(channel: Channel, keeper: TokenKeeper): Channel {
  return {
    close: () => channel.close(),
    route: () => channel.route(),
    async *stream(method, request, options) {
      const used = keeper.token(channel)
      let begun = false
      try {
        for await (const answered of channel.stream(method, request, { ...options, token: used })) {
          begun = true
          yield answered
        }
      } catch (error) {
        if (begun || !(error instanceof EtcdError) || !needsNewToken(error, used)) throw error
        const token = await keeper.renew(channel, used, options)
        yield* channel.stream(method, request, { ...options, token })
      }
    },
    async call(method, request, options) {
      const used = keeper.token(channel)
      const ended = new AbortController()
      const end = () => ended.abort()
      if (options.signal?.aborted) end()
      options.signal?.addEventListener('abort', end)
      const send = (token: string | undefined) =>
        channel.call(method, request, { ...options, signal: ended.signal, token })
      const renew = () => keeper.renew(channel, used, options)
      let refusal: unknown
      let timer: NodeJS.Timeout | undefined
      const withNewToken = new Promise((resolve, reject) => {
        const doubt = () =>
          renew().then(
            (token) => resolve(send(token)),
            (error: unknown) =>
              method === 'Status' && lacksLeader(error) ? reject(error) : (refusal = error),
          )
        if (used !== undefined && isShort(options) && onlyReads(method, request))
          timer = setTimeout(() => void doubt(), options.timeoutMs / 2)
      })
      try {
        return await Promise.race([send(used), withNewToken]).finally(() => clearTimeout(timer))
      } catch (error) {
        if (!(error instanceof EtcdError)) throw error
        if (needsNewToken(error, used)) return await send(await renew())
        const isWrong = refusal instanceof EtcdError && refusal.code === 'wrongPassword'
        throw isWrong && error.code === 'noAnswerInTime' ? refusal : error
      } finally {
        options.signal?.removeEventListener('abort', end)
        end()
      }
    },
  }
}

/**
 * Returns true if the call may succeed with a new token. Without a token, etcd takes the user name from the client
 * certificate, and that user may lack a permission that the inventory's user has.
 */
function needsNewToken({ words, code }: EtcdError, used: string | undefined): boolean {
  if (code === 'tokenInvalid') return true
  return used === undefined && (words.includes('user name is empty') || code === 'permissionDenied')
}

const lacksLeader = (error: unknown): boolean => error instanceof EtcdError && error.code === 'noLeader'

const answer = z.object({ token: z.string().min(1) })

/** Logs in through the first channel. A learner does not accept logins, but does accept tokens from other members. */
async function tokenFrom(
  [asked, ...others]: readonly [Channel, ...Channel[]],
  login: object,
  { timeoutMs, patient = false }: Limit,
): Promise<string> {
  const through = async (channel: Channel) =>
    answer.parse(
      await typedClients((method, request) =>
        channel.call(method, request, { timeoutMs, patient }),
      ).auth.authenticate(login),
    ).token
  try {
    return await through(asked)
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code !== 'askedALearner') throw error
    return Promise.any(others.map(through)).catch(({ errors }: AggregateError) => {
      throw errors[0] ?? error
    })
  }
}

/** Reads the password of a cluster's user. See `resolveSecret`. */
export const readPassword = (cluster: string, auth: ClientAuth): Promise<string> =>
  resolveSecret(auth.password, `clusters.${cluster}.auth.password in the inventory`)
