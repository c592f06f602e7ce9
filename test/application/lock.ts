import type { Etcd3, IKeyValue } from 'etcd3'
import type { LockHold } from './history.ts'

export interface LockRules {
  readonly prefix: string
  readonly ttlSeconds: number
  /** Decides whether the holder passes the lock to a waiting contender now. */
  passes(hold: LockHold): boolean
}

/**
 * Competes for a lock by the protocol of etcd's own client (client/v3/concurrency/mutex.go): each contender queues a key
 * with its lease, and the oldest key holds the lock. The lease outlives a release. A holder releases the lock only to
 * a waiting contender, so that it is not free in any backup.
 *
 * A hold lasts until its release, or for the TTL from its last renewal. Learning that the lease is gone does not shorten
 * it, because a holder that is cut off from etcd would not learn that.
 */
export class Contender {
  /** When the contender last began a round in which it read the queue. */
  observedMs = 0
  readonly #number: number
  readonly #rules: LockRules
  readonly #holds: LockHold[]
  #lease: string | undefined
  #hold: LockHold | undefined
  /** The key of a release that etcd has not acknowledged yet. */
  #released: IKeyValue | undefined

  constructor(number: number, rules: LockRules, holds: LockHold[]) {
    this.#number = number
    this.#rules = rules
    this.#holds = holds
  }

  async compete(client: Etcd3): Promise<void> {
    await this.#finishRelease(client)
    this.#lease ??= (await client.leaseClient.leaseGrant({ TTL: this.#rules.ttlSeconds })).ID
    const renewedMs = performance.now()
    const ttlSeconds = await renewLease(client, this.#lease)
    if (ttlSeconds <= 0) {
      this.#lease = undefined
      this.#hold = undefined
      return
    }
    const { prefix } = this.#rules
    const key = `${prefix}${this.#lease}`
    const { kvs: queue } = await client.getAll().prefix(prefix).sort('Create', 'Ascend').exec()
    const position = queue.findIndex((entry) => entry.key.toString() === key)
    this.observedMs = renewedMs
    if (position < 0) await client.put(key).value('').lease(this.#lease).exec()
    if (position !== 0) {
      this.#hold = undefined
      return
    }
    const hold = this.#holdUntil(renewedMs + 1000 * ttlSeconds)
    if (queue.length > 1 && this.#rules.passes(hold)) {
      hold.toMs = performance.now()
      this.#hold = undefined
      this.#released = queue[0]
      await this.#finishRelease(client)
    }
  }

  #holdUntil(toMs: number): LockHold {
    if (this.#hold === undefined) {
      this.#hold = { contender: this.#number, fromMs: performance.now(), toMs }
      this.#holds.push(this.#hold)
    }
    this.#hold.toMs = toMs
    return this.#hold
  }

  /** The comparison prevents a delayed request from deleting the contender's next key. */
  async #finishRelease(client: Etcd3): Promise<void> {
    if (this.#released === undefined) return
    const { key, create_revision: created } = this.#released
    await client.if(key, 'Create', '==', Number(created)).then(client.delete().key(key)).commit()
    this.#released = undefined
  }
}

/** Returns the new TTL, which is 0 if the lease no longer exists. */
async function renewLease(client: Etcd3, ID: string): Promise<number> {
  const stream = await client.leaseClient.leaseKeepAlive()
  return new Promise((resolve, reject) => {
    stream.on('data', ({ TTL }) => resolve(Number(TTL)))
    stream.on('error', reject)
    stream.on('end', () => reject(new Error('The stream ended without a response.')))
    stream.write({ ID })
    stream.end()
  })
}
