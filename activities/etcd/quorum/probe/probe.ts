// The probe sends requests at fixed intervals, so that a slow member does not delay requests to other members.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Availability } from '../../../../views/availability.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { EtcdEndpoint } from '../../access/client/cluster.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { createMeter, type RequestKind } from './meter.ts'
import { messageOf } from '../../../../dsl/util/text.ts'
import { defined } from '../../../../dsl/util/json.ts'
import type { ProbeOptions } from '../../../engine/action/background.ts'

/**
 * Measures availability until `signal` aborts. Writes one reserved key and reads it with linearizable reads, rotating
 * through the members. Counts errors, and stops if it has no permission for the key.
 */
export function startProbe(options: ProbeOptions) {
  const { cluster, run, before, signal, clusterNow } = options
  const pool = options.environment.etcd
  const key = Buffer.from(`${keyPrefix}${run}`)
  const meter = createMeter(cluster, Date.now(), before)
  const pending = new Map<string, Promise<void>>()
  let endpoints: readonly EtcdEndpoint[] = []
  let stopped: string | undefined
  let written = before?.writes.acknowledged ?? 0
  const nextIndex = { writes: 0, reads: 1 }
  const isOver = (): boolean => signal.aborted || stopped !== undefined

  const send = async (kind: RequestKind, endpoint: EtcdEndpoint): Promise<void> => {
    meter[kind].asked(Date.now())
    try {
      if (kind === 'reads') await endpoint.key(key, 0, limits)
      else await endpoint.put(key, Buffer.from(new Date().toISOString()), limits)
      meter[kind].acknowledged(Date.now())
      if (kind === 'writes') written++
    } catch (error) {
      const code = error instanceof EtcdError ? error.code : 'other'
      const message = messageOf(error).slice(0, longestMessage)
      if (forbidden.has(code)) stopped ??= message
      else meter[kind].failed(code, message)
    }
  }
  const sendNext = (kind: RequestKind): void => {
    const next = nextIndex[kind] % endpoints.length
    const inTurn = [...endpoints.slice(next), ...endpoints.slice(0, next)]
    const endpoint = inTurn.find(({ host }) => !pending.has(`${kind} ${host}`))
    if (endpoint === undefined) return
    nextIndex[kind] = endpoints.indexOf(endpoint) + 1
    const name = `${kind} ${endpoint.host}`
    const sent = send(kind, endpoint).finally(() => void pending.delete(name))
    pending.set(name, sent)
  }
  const followInventory = async (): Promise<void> => {
    while (!isOver()) {
      endpoints = await clusterNow().then(
        (now) => membersOf(now).map((host) => pool.cluster(now).endpoint(host)),
        // Keep the current members while the inventory is invalid.
        () => endpoints,
      )
      await sleep(inventoryEveryMs, undefined, { signal }).catch(() => undefined)
    }
  }
  const sendRequests = async (): Promise<void> => {
    let dueMs = Date.now()
    while (!isOver()) {
      const now = Date.now()
      if (now - dueMs > longestDelayMs) meter.missed(dueMs, now)
      sendNext('writes')
      sendNext('reads')
      const everyMs = written < briskWrites || meter.waitingMs(now) > paceMs ? paceMs : slowPaceMs
      dueMs = Math.max(now, Date.now()) + everyMs
      await sleep(everyMs, undefined, { signal }).catch(() => undefined)
    }
  }
  const loops = Promise.all([followInventory(), sendRequests()])
  const figures = (): Availability => ({ ...meter.figures(Date.now()), ...defined({ stopped }) })

  return {
    figures,
    /** Waits for in-flight requests, and deletes the key if `tidy` is set. Never throws. */
    async stop({ tidy }: { readonly tidy: boolean }): Promise<Availability> {
      await loops
      const last = figures()
      await Promise.all(pending.values())
      if (tidy) await removeThrough(endpoints, key)
      return last
    },
  }
}

/** Deletes the key through the first member that accepts the request. Ignores errors, because the key is harmless. */
async function removeThrough(endpoints: readonly EtcdEndpoint[], key: Uint8Array): Promise<void> {
  for (const endpoint of endpoints) {
    try {
      await endpoint.remove(key, limits)
      return
    } catch {
      // Try the next member.
    }
  }
}

const membersOf = ({ members, etcd }: Cluster): readonly string[] =>
  [...new Set(Object.values(members))].filter((host) => Object.hasOwn(etcd, host))

/** Errors that would make every further request fail too. */
const forbidden: ReadonlySet<string> = new Set(['permissionDenied', 'notAuthenticated', 'wrongPassword'])

/** The prefix reserved for Quorate's keys. */
const keyPrefix = 'quorate/probe/'
const limits = { timeoutMs: 1000 }
const paceMs = 50
/**
 * After this many writes (about an hour), the probe slows to one write per second, because etcd retains every revision.
 */
const briskWrites = 72_000
const slowPaceMs = 1000
/** If the loop is late by more than this, the worker was too busy to measure. */
const longestDelayMs = 250
const inventoryEveryMs = 1000
const longestMessage = 300
