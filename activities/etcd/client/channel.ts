import { type ChannelCredentials, type Client, status } from '@grpc/grpc-js'
import { type AllTimeouts, timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import { type Bridge, openBridge } from './bridge.ts'
import { EtcdError, type Silence } from './errors.ts'
import { type CallLimits, streamCall, clientFor, trustFor, unaryCall } from './grpc-call.ts'
import type { Route } from '../../host/ssh/race.ts'
import type { TlsMaterial, TlsSource } from './tls-files.ts'
import { createDialer, type NoWay, partsOf, type MemberDialer } from './way.ts'

/** The timeout of one call, and a signal that cancels it. */
export interface CallOptions {
  /** Default: that of the cluster. Only then is a read that times out retried with more patience. */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  /** Makes the call over a connection of its own, as a new client would. */
  readonly anew?: boolean
  /** Called when a read has timed out and is retried with more patience. */
  readonly onRetry?: () => void
}

/** A connection to one member, shared by many calls. */
export interface Channel {
  call(method: string, request: object, options: ChannelCall): Promise<unknown>
  /** Makes a call that has many answers. */
  stream(method: string, request: object, options: ChannelCall): AsyncIterable<unknown>
  /** The route of the last connection. */
  route(): Route | undefined
  close(): void
}

export interface ChannelCall extends CallOptions {
  readonly timeoutMs: number
  /** Retries a read that times out, with the timeout `retry`. */
  readonly patient?: boolean
  /** The authentication token of an etcd user. */
  readonly token?: string
}

export interface ChannelTarget {
  readonly host: string
  readonly url: string
  /** TLS files for https. Without them the client trusts Node's own authorities and sends no certificate. */
  readonly tls?: TlsSource
  /** Default: only from the worker. */
  readonly way?: MemberDialer
  readonly timeouts?: AllTimeouts
}

/**
 * Opens a channel to one member's client URL. The first call connects. A call connects again if the TLS files have
 * changed, or if the last connection failed or went silent. It does so at once, without gRPC's two-minute back-off,
 * because callers wait for members to come back. Every call has a deadline. A patient read that times out is retried with
 * a longer one if the member accepts connections. A short read whose connection fails is asked once more from the member's
 * own host. A change is never sent twice.
 */
export const openChannel = (target: ChannelTarget): Channel => new MemberChannel(target)

class MemberChannel implements Channel {
  readonly #target: ChannelTarget
  readonly #way: MemberDialer
  readonly #timeouts: AllTimeouts
  /** The attempts to connect that are under way. Calls with the same timeout share one. */
  readonly #opening = new Map<string, Promise<Connection | NoWay>>()
  #current: Connection | undefined
  #closed = false
  /** True if the last call that ended had no answer. */
  #silent = false
  /** When a patient read first timed out, or 0 if the member has answered since. */
  #slowSinceMs = 0

  constructor(target: ChannelTarget) {
    this.#target = target
    this.#way = target.way ?? createDialer(target.url)
    this.#timeouts = target.timeouts ?? timeoutsOf()
  }

  route(): Route | undefined {
    return this.#current?.route
  }

  close(): void {
    this.#closed = true
    if (this.#current) release(this.#current)
    this.#current = undefined
  }

  async *stream(method: string, request: object, options: ChannelCall): AsyncGenerator {
    const used = await this.#connect(method, options, 'any')
    if ('silence' in used) throw this.#noWayError(method, used, options)
    used.pending++
    try {
      yield* streamCall({ ...this.#target, client: used.client, method }, request, options)
    } catch (error) {
      if (error instanceof EtcdError && error.silence !== undefined) used.abandoned = true
      throw error
    } finally {
      this.#leave(used)
    }
  }

  async call(method: string, request: object, options: ChannelCall): Promise<unknown> {
    if (options.anew) {
      const own = new MemberChannel({ ...this.#target, way: this.#way })
      return own.call(method, request, { ...options, anew: false }).finally(() => own.close())
    }
    const used = await this.#connect(method, options, 'any')
    if (!('silence' in used)) return this.#ask(used, method, request, options)
    this.#slowSinceMs = 0
    throw this.#noWayError(method, used, options)
  }

  async #ask(
    used: Connection,
    method: string,
    request: object,
    options: ChannelCall,
    isRetry = false,
  ): Promise<unknown> {
    const wasSilent = this.#silent
    // Without a leader, etcd would hold the retry until its deadline too.
    const longer = isRetry && { timeoutMs: this.#timeouts.retry, needsLeader: needsLeader(method, request) }
    try {
      return await this.#send(used, method, request, { ...options, ...longer })
    } catch (error) {
      if (!(error instanceof EtcdError) || !onlyReads(method, request)) throw error
      const late = error.code === 'noAnswerInTime'
      const askedOnHost = late && used.route !== 'direct'
      // A host that pauses as a whole gives no answer over SSH either.
      const mayBeSlow = late && error.silence !== 'refused'
      const waits = mayBeSlow && options.patient === true && !isRetry && this.#hasPatience()
      // One silence may be a pause of the worker itself, so a second one must confirm it.
      const doubts = askedOnHost
        ? error.silence === 'frozen' && !wasSilent && !isRetry
        : error.silence === 'unknown'
      if (!waits && !(doubts && used.abandoned && (!late || isShort(options)))) throw error
      const next = await this.#connect(method, options, waits ? 'any' : 'host')
      if ('silence' in next) throw error.judged(next.silence, next.fromHost)
      if (!waits) return this.#send(next, method, request, options)
      options.onRetry?.()
      return this.#ask(next, method, request, options, true)
    }
  }

  /** A member that stays silent gets the longer timeout once a minute, so that it does not slow down every call. */
  #hasPatience(): boolean {
    if (Date.now() - this.#slowSinceMs > stalledForMs) this.#slowSinceMs = Date.now()
    return Date.now() - this.#slowSinceMs < this.#timeouts.retry
  }

  async #send(used: Connection, method: string, request: object, options: CallLimits): Promise<unknown> {
    const before = used.answers
    used.pending++
    try {
      const answer = await unaryCall({ ...this.#target, client: used.client, method }, request, options)
      used.answers++
      this.#silent = false
      this.#slowSinceMs = 0
      this.#way.noteAnswer(true)
      return answer
    } catch (error) {
      const late = error instanceof EtcdError && error.code === 'noAnswerInTime'
      if (!late) used.answers++
      if (!late && !options.signal?.aborted) this.#slowSinceMs = 0
      const silent = used.answers === before
      this.#silent = silent
      this.#way.noteAnswer(!silent)
      if (silent || (error instanceof EtcdError && error.code === 'unreachable')) used.abandoned = true
      if (!late || used.route === 'direct') throw error
      throw silent ? error.judged(...(await this.#judgeSilence())) : error.judged('frozen')
    } finally {
      this.#leave(used)
    }
  }

  /** Connects anew, because a connection through SSH is just as silent when the host has lost its power. */
  async #judgeSilence(): Promise<[Silence, (string | undefined)?]> {
    const again = await this.#way.connectFromHost(this.#timeouts.read)
    if ('silence' in again) return [again.silence, again.fromHost]
    again.stream.resume().destroy()
    return ['frozen']
  }

  #leave(used: Connection): void {
    used.pending--
    if (used.pending === 0 && used !== this.#current) release(used)
  }

  async #connect(method: string, options: ChannelCall, from: 'any' | 'host'): Promise<Connection | NoWay> {
    const { url, tls } = this.#target
    const material = partsOf(url).secure ? await tls?.() : undefined
    const usable = this.#usable(material, from)
    if (usable) return usable
    const key = `${from} ${options.timeoutMs}`
    const opening =
      this.#opening.get(key) ??
      this.#open(material, options.timeoutMs, from).finally(() => this.#opening.delete(key))
    this.#opening.set(key, opening)
    const opened = await unlessAborted(opening, options.signal)
    if (opened) return opened
    throw new EtcdError({ ...this.#target, call: method, words: 'Cancelled', grpcCode: status.CANCELLED })
  }

  #usable(material: TlsMaterial | undefined, from: 'any' | 'host'): Connection | undefined {
    const current = this.#current
    if (!current || current.material !== material || current.abandoned) return undefined
    return current.bridge?.isClosed() || (from === 'host' && current.route === 'direct') ? undefined : current
  }

  async #open(
    material: TlsMaterial | undefined,
    timeoutMs: number,
    from: 'any' | 'host',
  ): Promise<Connection | NoWay> {
    const reached = await (from === 'any'
      ? this.#way.connect(timeoutMs)
      : this.#way.connectFromHost(timeoutMs))
    if ('silence' in reached) return reached
    const { route, stream } = reached
    // gRPC cannot take over a socket, so it opens its own.
    if (route === 'direct') stream.destroy()
    const bridge = route === 'direct' ? undefined : await openBridge(stream)
    const other = this.#closed ? closedChannel : this.#usable(material, from)
    if (other) {
      bridge?.close()
      return other
    }
    const { url } = this.#target
    const last = this.#current
    // A replaced connection stays open until its pending calls have ended.
    if (last?.pending === 0) release(last)
    // To load the TLS files takes longer than to connect.
    const trust = last && last.material === material ? last.trust : trustFor(url, material)
    const client = clientFor(url, trust, bridge?.path)
    return (this.#current = {
      client,
      route,
      bridge,
      material,
      trust,
      pending: 0,
      answers: 0,
      abandoned: false,
    })
  }

  #noWayError(call: string, { silence, words, fromHost }: NoWay, { timeoutMs }: ChannelCall): EtcdError {
    const late = words === undefined && silence !== 'refused'
    return new EtcdError({
      ...this.#target,
      call,
      words: words ?? (late ? `no answer within ${timeoutMs} ms` : 'the connection was refused'),
      grpcCode: late ? status.DEADLINE_EXCEEDED : status.UNAVAILABLE,
      silence,
      fromHost,
    })
  }
}

/** A longer read may be slow because it is much work, which is not to be doubled. */
export const isShort = ({ patient, timeoutMs }: ChannelCall): boolean => patient === true || timeoutMs <= 5000

const stalledForMs = 60_000
const closedChannel: NoWay = { silence: 'unknown', words: 'the worker has closed its connections' }

const reads: ReadonlySet<string> = new Set(['Status', 'MemberList', 'Range', 'HashKV', 'Authenticate'])

/** `Alarm` with the action 0 lists the alarms. */
export const onlyReads = (method: string, request: object): boolean =>
  reads.has(method) || (method === 'Alarm' && 'action' in request && request.action === 0)

const needsLeader = (method: string, request: object): boolean =>
  method !== 'Status' && method !== 'HashKV' && !('linearizable' in request && !request.linearizable)

/** Returns `undefined` if the signal aborts first. */
function unlessAborted<Value>(promise: Promise<Value>, signal?: AbortSignal): Promise<Value | undefined> {
  return new Promise((resolve, reject) => {
    const abort = () => resolve(undefined)
    if (signal?.aborted) abort()
    signal?.addEventListener('abort', abort, { once: true })
    void promise.then(resolve, reject).finally(() => signal?.removeEventListener('abort', abort))
  })
}

function release({ client, bridge }: Connection): void {
  client.close()
  bridge?.close()
}

interface Connection {
  readonly client: Client
  readonly route: Route
  /** Leads to the member through SSH. Missing for the direct route. */
  readonly bridge: Bridge | undefined
  readonly material: TlsMaterial | undefined
  readonly trust: ChannelCredentials
  /** The number of calls that wait for an answer. */
  pending: number
  /** The number of calls that ended before their timeout, with or without an error. */
  answers: number
  /**
   * True if no new call may use this connection. There are two reasons:
   * - A call timed out, and no other call ended meanwhile. A host that lost power closes no connection.
   * - The connection was refused. gRPC repeats that error until a new connection is ready (gRFC A62), and a member
   *   without a quorum accepts connections but never makes one ready.
   */
  abandoned: boolean
}
