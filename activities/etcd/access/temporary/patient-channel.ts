import { randomBytes } from 'node:crypto'
import type { AllTimeouts } from '../../../../dsl/inventory/timeouts.ts'
import { type Channel, onlyReads } from '../client/channel.ts'
import { EtcdError, type EtcdErrorCode } from '../client/errors.ts'
import { noLease } from '../client/keyspace.ts'
import { isTransient, repeatPatiently } from '../client/repeat.ts'

/** The errors with which etcd answers a request that it has already applied. */
const alreadyApplied: Readonly<Record<string, EtcdErrorCode>> = {
  LeaseGrant: 'leaseExists',
  Compact: 'compacted',
}

/** Nothing restarts a temporary etcd that has exited. */
const mayPass = (error: unknown): boolean => isTransient(error) && error.silence !== 'refused'

/**
 * Returns a channel to a temporary etcd that repeats a request after a transient failure, and counts its changes in
 * `sent` for `foreignRequests`. A change can be repeated because nobody else writes, and the proof rejects a copy that
 * has overtaken a later change.
 *
 * A transaction has a serial number and its tag as reads in its failure branch, which never runs, because Quorate's
 * conditions are in nested transactions.
 */
export function patientChannel(
  channel: Channel,
  sent: Map<string, number>,
  tag: string,
  timeouts: AllTimeouts,
): Channel {
  let serial = 0
  const identified = (method: string, request: object): object => {
    if (method === 'Txn') {
      const failure = [String(++serial), tag].map((key) => ({ request_range: { key: Buffer.from(key) } }))
      return { failure, ...request }
    }
    // etcd would choose another ID for each attempt.
    return method === 'LeaseGrant' && 'ID' in request && request.ID === noLease
      ? { ...request, ID: String(randomBytes(8).readBigUInt64BE() >> 1n) }
      : request
  }
  return {
    close: () => channel.close(),
    route: () => channel.route(),
    stream: (method, request, options) => channel.stream(method, request, options),
    call(method, given, options) {
      const isChange = !onlyReads(method, given)
      const request = isChange ? identified(method, given) : given
      const limits = { ...options, patient: false, timeoutMs: Math.max(options.timeoutMs, timeouts.bulk) }
      const send = async (isRepeated: boolean) => {
        if (isChange) {
          const name =
            'ID' in request ? `${method} ${String(request.ID)}` : isRepeated ? `${method} again` : method
          sent.set(name, (sent.get(name) ?? 0) + 1)
        }
        try {
          return await channel.call(method, request, limits)
        } catch (error) {
          // Callers read only the lease's ID from these answers.
          if (isRepeated && error instanceof EtcdError && error.code === alreadyApplied[method])
            return request
          throw error
        }
      }
      return repeatPatiently(send, { timeouts, signal: options.signal, mayPass })
    },
  }
}
