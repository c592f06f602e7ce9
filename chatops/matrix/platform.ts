import { createHash, randomUUID } from 'node:crypto'
import type { ChatPlace, Platform } from '../core/platform.ts'
import { MatrixClient } from './client.ts'
import { watchEncryption } from './encryption.ts'
import { listenToMatrix } from './listen.ts'
import { planReactions } from './reactions.ts'
import { matrixCapacity, renderForMatrix } from './render.ts'
import type { MatrixSettings } from './settings.ts'

/** Creates the Matrix adapter. */
export function matrixPlatform(
  settings: MatrixSettings,
  log: (line: string) => void = (line) => console.error(line),
): Platform {
  const client = new MatrixClient(settings)
  const encryption = watchEncryption(client)
  let known: string | undefined
  const self = async (): Promise<string> => (known ??= (await client.whoami()).user_id)
  return {
    name: 'matrix',
    // The default of Synapse's `rc_message`, which counts edits, reactions and redactions too:
    // https://element-hq.github.io/synapse/latest/usage/configuration/config_documentation.html#rc_message
    rate: { burst: 10, everyMs: 5_000 },
    capacity: matrixCapacity,
    rooms: () => Promise.all(settings.rooms.map((room) => client.roomId(room))),
    choiceChanges: async ({ room }, id, choices) =>
      planReactions(client, { self: await self(), room, id }, choices),
    listen: (handlers, since, signal) =>
      listenToMatrix({ settings, client, encryption, log }, handlers, since, signal),
    async post({ key, place, message, again }) {
      const { room, thread } = place
      await encryption.assertOff(room)
      const before = again ? await findPosted(client, await self(), place, key) : undefined
      const content = {
        ...renderForMatrix(message),
        'quorate.key': key,
        ...(thread !== undefined && { 'm.relates_to': inThread(thread) }),
      }
      return before ?? client.send(room, 'm.room.message', transactionOf(key), content)
    },
    async edit({ room }, id, message) {
      await encryption.assertOff(room)
      const content = renderForMatrix(message)
      await client.send(room, 'm.room.message', randomUUID(), {
        // An edit does not notify anyone.
        msgtype: 'm.notice',
        body: content.body.slice(0, FALLBACK_CHARACTERS),
        'm.mentions': {},
        'm.new_content': content,
        'm.relates_to': { rel_type: 'm.replace', event_id: id },
      })
    },
  }
}

/** Older clients show an edit as a new message, truncated to this many characters. */
const FALLBACK_CHARACTERS = 1_000

/**
 * Builds a thread relation. Clients without thread support show the message as a reply to the thread's first message.
 */
const inThread = (thread: string) => ({
  rel_type: 'm.thread',
  event_id: thread,
  is_falling_back: true,
  'm.in_reply_to': { event_id: thread },
})

/** Hashes the key, because some proxies rewrite characters such as slashes in a path. */
const transactionOf = (key: string): string =>
  `quorate-${createHash('sha256').update(key).digest('base64url')}`

/**
 * Finds the message posted with this key. The server only remembers transactions per device and for a limited time (24
 * hours in Synapse), so the key is also stored in the message.
 */
async function findPosted(
  client: MatrixClient,
  self: string,
  { room, thread }: ChatPlace,
  key: string,
): Promise<string | undefined> {
  const events =
    thread === undefined
      ? client.before(room, undefined, { sender: self })
      : client.related(room, thread, 'm.thread')
  const oldestMs = Date.now() - LOOK_BACK_MS
  for await (const { event_id: id, sender, origin_server_ts: atMs, content } of events) {
    if (atMs < oldestMs) return undefined
    if (sender === self && content['quorate.key'] === key) return id
  }
  return undefined
}

const LOOK_BACK_MS = 7 * 24 * 3_600_000
