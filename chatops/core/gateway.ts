import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { announceRuns } from './announce.ts'
import { Follower } from './follow.ts'
import type { Gateway, GatewayOptions, GatewayParts } from './gateway-parts.ts'
import { handleEvent } from './handle-event.ts'
import { Messenger } from './messenger.ts'
import { type ChatEvent, type PlatformHandlers } from './platform.ts'
import { checkForm } from './draft.ts'
import { messageOf } from '../../dsl/util/text.ts'

/**
 * Serves a chat platform until the signal aborts, starting with any events that a previous process stored but did not
 * finish. The IDs of runs, decisions and messages are derived from the triggering event, so handling an event is
 * idempotent. Throws `Misconfigured`.
 */
export async function runGateway(options: GatewayOptions, stop: AbortSignal): Promise<void> {
  const { platform, metrics, log, ready, rate, announces } = options
  const ending = new AbortController()
  const signal = AbortSignal.any([stop, ending.signal])
  // Every pending request adds a listener to this signal.
  setMaxListeners(0, signal)
  const platformStore = options.store.platform(platform.name)
  platformStore.kept('started').put('', Date.now())
  const parts: GatewayParts = {
    ...options,
    platformStore,
    drafts: platformStore.kept('draft'),
    offers: platformStore.kept('offer'),
    questions: platformStore.kept('asking'),
    closedQuestions: platformStore.kept('asked'),
    followedRuns: platformStore.kept('followed'),
    shownRuns: platformStore.kept('shown'),
    messenger: new Messenger({ platform, platformStore, metrics, log, signal, rate, changeEveryMs: 3_000 }),
    signal,
  }
  const follower = new Follower(parts)
  const gateway: Gateway = { ...parts, follower }
  const handle = async (event: ChatEvent): Promise<void> => {
    metrics.event(event.kind)
    try {
      await handleEvent(gateway, event)
    } catch (error) {
      // Leave the event pending for the next process to handle.
      if (signal.aborted) return
      log(`Failed to handle ${event.id}: ${messageOf(error)}`)
    }
    platformStore.done(event.id)
  }
  /** The last task in each queue. */
  const queues = new Map<string, Promise<void>>()
  const enqueue = (event: ChatEvent): void => {
    const queue = queueOf(event)
    const task = (queues.get(queue) ?? Promise.resolve()).then(() => handle(event))
    queues.set(queue, task)
    void task.finally(() => {
      if (queues.get(queue) === task) queues.delete(queue)
    })
  }
  let isReady = false
  let announcing: Promise<void> | undefined
  const handlers: PlatformHandlers = {
    listening() {
      if (isReady) return
      isReady = true
      ready()
      if (announces) announcing = announceRuns(parts, follower)
    },
    hear: async (event, cursor) => platformStore.keep(event, cursor).forEach(enqueue),
    check: (draft, values) => checkForm(gateway, draft, values),
  }
  platformStore.open().forEach(enqueue)
  follower.resume()
  try {
    await platform.listen(handlers, platformStore.cursor(), signal)
  } finally {
    ending.abort()
    // Planning can take minutes, so do not wait for it. The next process will plan again.
    const finished = Promise.all([...queues.values(), follower.finished(), announcing])
    await Promise.race([finished, sleep(STOP_WITHIN_MS, undefined, { ref: false })])
  }
}

const STOP_WITHIN_MS = 5_000

/** Events from the same user in the same room or thread are handled in order; all others are handled concurrently. */
const queueOf = ({ by, place }: ChatEvent): string => `${by.id} ${place.room} ${place.thread ?? ''}`
