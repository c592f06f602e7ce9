import { type ChannelCredentials, type Client, connectivityState, status } from '@grpc/grpc-js'
import { type AllTimeouts, timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { recordOf } from '../../../../dsl/util/json.ts'
import { unlessAborted } from '../../../common/unless-aborted.ts'
import { type Bridge, openBridge } from './bridge.ts'
import { EtcdError, type Silence } from './errors.ts'
import { type CallLimits, streamCall, clientFor, trustFor, unaryCall, withSocketSignal } from './grpc-call.ts'
import type { Route } from '../../../host/ssh/race.ts'
import type { TlsMaterial, TlsSource } from './tls-files.ts'
import { createDialer, type DialFailure, urlParts, type MemberDialer } from './way.ts'

/** The timeout of one call, and a signal that cancels it. */
export interface CallOptions {
  /**
   * Defaults to the cluster's timeout. A read that times out is retried with a longer timeout only if this option is
   * unset.
   */
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  /** Makes the call over a dedicated connection, as a new client would. */
  readonly anew?: boolean
  /** Called when a read has timed out and is being retried with a longer timeout. */
  readonly onRetry?: () => void
}

/** A connection to one member, shared by many calls. */
export interface Channel {
  call(method: string, request: object, options: ChannelCall): Promise<unknown>
  /** Makes a server-streaming call. */
  stream(method: string, request: object, options: ChannelCall): AsyncIterable<unknown>
  /** The route of the last connection. */
  route(): Route | undefined
  close(): void
}

export interface ChannelCall extends CallOptions {
  readonly timeoutMs: number
  /** If true, a read that times out is retried with the `retry` timeout. */
  readonly patient?: boolean
  /** The authentication token of an etcd user. */
  readonly token?: string | undefined
}

interface Call extends ChannelCall, Pick<CallLimits, 'needsLeader'> {
  readonly method: string
  readonly request: object
}

/** The allowed origin of a connection: the worker or the member's host, or only that host. */
type Origin = 'any' | 'host'

export interface ChannelTarget {
  readonly host: string
  readonly url: string
  /** TLS files for https. Without them, the client trusts Node's built-in CAs and sends no certificate. */
  readonly tls?: TlsSource
  /** Defaults to direct connections from the worker only. */
  readonly way?: MemberDialer
  readonly timeouts?: AllTimeouts
}

/**
 * Opens a channel to one member's client URL. The first call connects. A call reconnects if the TLS files have changed
 * or the last connection failed or stopped responding. It reconnects immediately, without gRPC's two-minute backoff,
 * because callers are waiting for members to come back. Every call has a deadline. A `patient` read that times out is
 * retried with a longer deadline if the member accepts connections. A short read whose connection fails is retried
 * once from the member's own host. A change is never sent twice.
 */
export const openChannel = (target: ChannelTarget): Channel => new MemberChannel(target)

class MemberChannel implements Channel {
  readonly #target: ChannelTarget
  readonly #way: MemberDialer
  readonly #timeouts: AllTimeouts
  /** Connection attempts in progress. Calls with the same timeout share an attempt. */
  readonly #opening = new Map<string, Promise<Connection | DialFailure>>()
  #current: Connection | undefined
  #closed = false
  /** True if the last completed call got no response. */
  #silent = false
  /** When a `patient` read first timed out, or 0 if the member has responded since. */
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
    const call = { ...options, method, request }
    const used = await this.#connect(call, 'any')
    if ('silence' in used) throw this.#noWayError(call, used)
    used.pending++
    try {
      yield* streamCall({ ...call, ...this.#target, client: used.client })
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
    const call = { ...options, method, request }
    const used = await this.#connect(call, 'any')
    if (!('silence' in used)) return this.#ask(used, call)
    this.#slowSinceMs = 0
    throw this.#noWayError(call, used)
  }

  async #ask(used: Connection, call: Call, isRetry = false): Promise<unknown> {
    const { method, request } = call
    const wasSilent = this.#silent
    const halfTimeMs = Date.now() + call.timeoutMs / 2
    // Without a leader, etcd would block the retry until its deadline as well.
    const longer = isRetry && { timeoutMs: this.#timeouts.retry, needsLeader: needsLeader(method, request) }
    try {
      return await this.#send(used, { ...call, ...longer })
    } catch (error) {
      if (!(error instanceof EtcdError) || !onlyReads(method, request)) throw error
      const late = error.code === 'noAnswerInTime'
      const askedOnHost = late && used.route !== 'direct'
      // If the whole host is paused, it does not respond over SSH either.
      const mayBeSlow = late && error.silence !== 'refused'
      // A member that has just come back needs a new connection, which takes several round trips through SSH.
      const isConnecting = used.answers === 0 && (used.bridge?.heardAtMs() ?? 0) > halfTimeMs
      const waits = mayBeSlow && call.patient === true && !isRetry && (this.#hasPatience() || isConnecting)
      // A single timeout may be caused by the worker itself pausing, so require a second one.
      const doubts = askedOnHost
        ? error.silence === 'frozen' && !wasSilent && !isRetry
        : error.silence === 'unknown'
      if (!waits && !(doubts && used.abandoned && (!late || isShort(call)))) throw error
      const next = await this.#connect(call, waits ? 'any' : 'host')
      if ('silence' in next) throw error.judged(next.silence, next.fromHost)
      if (!waits) return this.#send(next, call)
      call.onRetry?.()
      return this.#ask(next, call, true)
    }
  }

  /** Allows the longer timeout only once a minute, so that an unresponsive member does not slow down every call. */
  #hasPatience(): boolean {
    if (Date.now() - this.#slowSinceMs > stalledForMs) this.#slowSinceMs = Date.now()
    return Date.now() - this.#slowSinceMs < this.#timeouts.retry
  }

  async #send(used: Connection, call: Call): Promise<unknown> {
    const before = used.answers
    used.pending++
    try {
      const answer = await unaryCall({ ...call, ...this.#target, client: used.client })
      used.answers++
      this.#silent = false
      this.#slowSinceMs = 0
      this.#way.noteAnswer(true)
      return answer
    } catch (error) {
      const late = error instanceof EtcdError && error.code === 'noAnswerInTime'
      if (!late) used.answers++
      if (!late && !call.signal?.aborted) this.#slowSinceMs = 0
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

  /**
   * Diagnoses a timeout by reconnecting, because an existing SSH connection also goes quiet when the host loses power.
   */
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

  async #connect({ method, timeoutMs, signal }: Call, from: Origin): Promise<Connection | DialFailure> {
    const { url, tls } = this.#target
    const material = urlParts(url).secure ? await tls?.() : undefined
    const usable = this.#usable(material, from)
    if (usable) return usable
    const key = `${from} ${timeoutMs}`
    const opening =
      this.#opening.get(key) ?? this.#open(material, timeoutMs, from).finally(() => this.#opening.delete(key))
    this.#opening.set(key, opening)
    const cancelled = { call: method, words: 'Cancelled', grpcCode: status.CANCELLED }
    return unlessAborted(opening, signal, () => new EtcdError({ ...this.#target, ...cancelled }))
  }

  #usable(material: TlsMaterial | undefined, from: Origin): Connection | undefined {
    const current = this.#current
    if (!current || current.material !== material || current.abandoned) return undefined
    return current.bridge?.isClosed() || (from === 'host' && current.route === 'direct') ? undefined : current
  }

  async #open(
    material: TlsMaterial | undefined,
    timeoutMs: number,
    from: Origin,
  ): Promise<Connection | DialFailure> {
    const reached = await (from === 'any'
      ? this.#way.connect(timeoutMs)
      : this.#way.connectFromHost(timeoutMs))
    if ('silence' in reached) return reached
    const { route, stream } = reached
    // gRPC cannot adopt an existing socket, so it opens its own.
    if (route === 'direct') stream.destroy()
    const bridge = route === 'direct' ? undefined : await openBridge(stream)
    const other = this.#closed ? closedChannel : this.#usable(material, from)
    if (other) {
      bridge?.close()
      return other
    }
    const { url } = this.#target
    const last = this.#current
    // A replaced connection stays open until its pending calls have finished.
    if (last?.pending === 0) release(last)
    // Loading the TLS files takes longer than connecting.
    const trust = last && last.material === material ? last.trust : trustFor(url, material)
    const drop = new AbortController()
    const client = clientFor(url, withSocketSignal(trust, drop.signal), bridge?.path)
    this.#current = { client, drop, route, bridge, material, trust, pending: 0, answers: 0, abandoned: false }
    return this.#current
  }

  #noWayError({ method: call, timeoutMs }: Call, { silence, words, fromHost }: DialFailure): EtcdError {
    const late = words === undefined && silence !== 'refused'
    return new EtcdError({
      ...this.#target,
      call,
      words: words ?? (late ? `no response within ${timeoutMs} ms` : 'the connection was refused'),
      grpcCode: late ? status.DEADLINE_EXCEEDED : status.UNAVAILABLE,
      silence,
      fromHost,
    })
  }
}

/**
 * Checks whether a read is short enough to repeat. A longer read may be slow because it is expensive, and repeating it
 * would double the load.
 */
export const isShort = ({ patient, timeoutMs }: ChannelCall): boolean => patient === true || timeoutMs <= 5000

const stalledForMs = 60_000
const closedChannel: DialFailure = { silence: 'unknown', words: 'the worker has closed its connections' }

const reads: ReadonlySet<string> = new Set([
  'Status',
  'MemberList',
  'Range',
  'HashKV',
  'Authenticate',
  'LeaseTimeToLive',
  'LeaseLeases',
])

/** Checks whether a call is read-only. `Alarm` with action 0 only lists the alarms. */
export const onlyReads = (method: string, request: object): boolean =>
  reads.has(method) ||
  (method === 'Alarm' && 'action' in request && request.action === 0) ||
  (method === 'Txn' &&
    Object.values(request)
      .flat()
      .every((one) => 'request_range' in recordOf(one)))

const needsLeader = (method: string, request: object): boolean =>
  method !== 'Status' && method !== 'HashKV' && !('linearizable' in request && !request.linearizable)

function release({ client, drop, bridge, pending }: Connection): void {
  const isReady = client.getChannel().getConnectivityState(false) === connectivityState.READY
  client.close()
  if (!isReady && pending === 0) drop.abort()
  bridge?.close()
}

interface Connection {
  readonly client: Client
  /** Destroys the client's sockets. */
  readonly drop: AbortController
  readonly route: Route
  /** The SSH tunnel to the member. Absent for the direct route. */
  readonly bridge: Bridge | undefined
  readonly material: TlsMaterial | undefined
  readonly trust: ChannelCredentials
  /** The number of calls waiting for a response. */
  pending: number
  /** The number of calls that finished before their timeout, with or without an error. */
  answers: number
  /**
   * True if new calls must not use this connection, for one of two reasons:
   * - A call timed out and no other call finished in the meantime. A host that loses power does not close connections.
   * - The connection was refused. gRPC repeats that error until a new connection is ready (gRFC A62), and a member
   *   without quorum accepts connections that never become ready.
   */
  abandoned: boolean
}
