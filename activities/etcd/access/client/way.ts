import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { isLoopback, withoutBrackets } from '../../../../dsl/util/address.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import type { OwnHost } from '../../../host/ssh/own-host.ts'
import {
  type Contender,
  firstReached,
  type Reached,
  type Route,
  type Unreached,
} from '../../../host/ssh/race.ts'

/** Returns `undefined` if there is no SSH access to the host. */
type FindOwnHost = () => Promise<OwnHost | undefined>

/** A failure to connect, with the result of each attempt. */
export interface DialFailure {
  readonly silence: Unreached['silence']
  /** The error from the worker's direct attempt. Absent if that attempt timed out or was not made. */
  readonly words?: string
  /** The result of the check from the member's host, or the reason it failed. Absent without SSH. */
  readonly fromHost?: string
}

/** Connects to one of a member's ports, either directly from the worker or from the member's own host over SSH. */
export interface MemberDialer {
  /** Opens a connection using whichever route succeeds first. */
  connect(timeoutMs: number): Promise<Reached | DialFailure>
  /** Opens a connection from the member's own host. */
  connectFromHost(timeoutMs: number): Promise<Reached | DialFailure>
  /**
   * Records whether the last call got a response. If it did not, the next connection goes through the member's host
   * first, because only that host can reveal the cause.
   */
  noteAnswer(answered: boolean): void
}

/** SSH is not used at all if the worker connects within this time. */
const workersLeadMs = 250
const hostsLeadMs = 1000
/** Caps the time spent connecting, even for a call with a one-hour timeout. */
const longestWaitMs = timeoutsOf().patient

export function urlParts(url: string) {
  const { protocol, host: authority, hostname, port } = new URL(url)
  const secure = protocol === 'https:'
  return { authority, address: withoutBrackets(hostname), port: Number(port || (secure ? 443 : 80)), secure }
}

export function createDialer(url: string, findHost: FindOwnHost = async () => undefined): MemberDialer {
  const { address, port, secure } = urlParts(url)
  let route: Route | undefined
  let silent = false
  const race = async (timeoutMs: number, alsoDirectly: boolean): Promise<Reached | DialFailure> => {
    const startedMs = Date.now()
    const told: { words?: string; fromHost?: string } = {}
    let finding: ReturnType<FindOwnHost> | undefined
    const ownHost = () => (finding ??= findHost())
    const worker: Contender = async (signal) => {
      // Connecting to another machine's loopback address would reach the worker's own machine instead.
      if (isLoopback(address) && (await ownHost())?.isWorkersMachine === false)
        return { silence: 'unknown', why: '' }
      const result = await connectDirectly(address, port, signal)
      if ('why' in result && !signal.aborted) told.words = result.why
      return result
    }
    const host: Contender = async (signal) => {
      const own = await ownHost()
      if (own === undefined) return { silence: 'unknown', why: '' }
      told.fromHost = 'SSH timed out.'
      const result = await own.connect({ address, port, secure }, signal)
      if ('why' in result && !signal.aborted) told.fromHost = result.why
      return result
    }
    const [first, second] = silent ? [host, worker] : [worker, host]
    const leadMs = silent ? Math.min(hostsLeadMs, timeoutMs / 2) : isThroughSsh(route) ? 0 : workersLeadMs
    const result = await firstReached(alsoDirectly ? [first, second] : [host], {
      leadMs,
      timeoutMs: Math.min(timeoutMs, longestWaitMs),
      // Logging in through a bastion may use up a call's timeout. That delay says nothing about the member.
      extend: async () => (await (await finding)?.finishLogin(startedMs)) ?? false,
    })
    if ('why' in result) return { silence: result.silence, ...told }
    if (alsoDirectly || route === undefined) route = result.route
    return result
  }
  return {
    connect: (timeoutMs) => race(timeoutMs, true),
    connectFromHost: (timeoutMs) => race(timeoutMs, false),
    noteAnswer: (answered) => void (silent = !answered),
  }
}

const isThroughSsh = (route: Route | undefined): boolean => route === 'forwarding' || route === 'relay'

function connectDirectly(host: string, port: number, signal: AbortSignal): Promise<Reached | Unreached> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve({ silence: 'unknown', why: 'cancelled' })
    const socket: Duplex = connect({ host, port, noDelay: true })
    const abort = () => socket.destroy(new Error('cancelled'))
    signal.addEventListener('abort', abort, { once: true })
    socket.on('error', (error) => {
      // A firewall can also refuse a connection, so the worker alone can never be sure that nothing is listening.
      resolve({
        silence: 'unknown',
        why: messageOf(error instanceof AggregateError ? error.errors[0] : error),
      })
    })
    socket.once('connect', () => {
      signal.removeEventListener('abort', abort)
      resolve({ route: 'direct', stream: socket })
    })
  })
}
