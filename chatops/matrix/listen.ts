import { createCache } from '../core/cache.ts'
import { type ChatEvent, Misconfigured, type PlatformHandlers } from '../core/platform.ts'
import { retryWhileUnavailable } from '../core/retry.ts'
import type { MatrixClient, RoomEvents, Sync } from './client.ts'
import type { Encryption } from './encryption.ts'
import type { MatrixEvent } from './events.ts'
import { type MatrixContext, readDirectMessage, readMatrixEvent, type RoomContext } from './hear.ts'
import { orUndefinedIfRefused } from './http.ts'
import { whyAccountRefused } from './trust.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { MatrixSettings } from './settings.ts'

export interface MatrixListenOptions {
  readonly settings: MatrixSettings
  readonly client: MatrixClient
  readonly encryption: Encryption
  readonly log: (line: string) => void
}

/** See `Platform.listen`. */
export async function listenToMatrix(
  options: MatrixListenOptions,
  handlers: PlatformHandlers,
  since: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const { client, encryption, log } = options
  const persistently = <Answer>(request: () => Promise<Answer>) =>
    retryWhileUnavailable({ signal, log }, request)
  try {
    const context = await persistently(() => enterRooms(options, signal))
    const { rooms } = context
    for (const room of rooms) await persistently(() => encryption.explainIfOn(room))
    let [cursor, storedMs] = [since, 0]
    for (;;) {
      cursor = await persistently(async () => {
        const sync = await client.sync(cursor, storedMs === 0 ? 0 : WAIT_MS, signal)
        assertInRooms(sync, rooms)
        for (const invitation of sync.invited) void acceptInvitation(context, invitation, signal)
        // Ignore events from before the first cursor.
        const heard = cursor === undefined ? [] : await heardInAll(context, sync, cursor)
        // With no events, store the cursor only once a minute. Rereading that minute after a restart is cheaper than
        // storing every cursor.
        if (heard.length > 0 || Date.now() - storedMs > STORE_EVERY_MS) {
          await handlers.hear(heard, sync.cursor)
          if (storedMs === 0) handlers.listening()
          storedMs = Date.now()
        }
        return sync.cursor
      })
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

/** How long the server waits for an event before responding (long polling). */
const WAIT_MS = 30_000
const STORE_EVERY_MS = 60_000

/** The context of a bot that has joined the configured `rooms`. */
type Listening = Awaited<ReturnType<typeof enterRooms>>

/** Joins any configured rooms that the bot is not in yet. */
async function enterRooms(options: MatrixListenOptions, signal: AbortSignal) {
  const { client, settings } = options
  const { user_id: id, is_guest: guest } = await client.whoami(signal)
  if (guest)
    throw new Misconfigured(
      `QUORATE_MATRIX_TOKEN belongs to the guest account ${id}. Register an account for the bot and use its token.`,
    )
  const joined = await client.joinedRooms()
  const rooms: string[] = []
  for (const given of settings.rooms) {
    const room = await client.roomId(given)
    if (!joined.includes(room)) await client.join(given)
    rooms.push(room)
  }
  const self = { id, name: await client.displayName(id) }
  return { ...options, self, trust: settings.trust, cache: createCache<MatrixEvent | undefined>(), rooms }
}

/** Joins a direct chat if the inviter's homeserver is trusted. Never throws. */
async function acceptInvitation(
  { client, encryption, log, self, trust }: Listening,
  { room, by }: Sync['invited'][number],
  signal: AbortSignal,
): Promise<void> {
  if (whyAccountRefused(by, self.id, trust) !== undefined) return
  try {
    await retryWhileUnavailable({ signal, log }, async () => {
      await client.join(room)
      await encryption.explainIfOn(room)
    })
  } catch (error) {
    if (!signal.aborted) log(`Could not join the direct chat with ${by}: ${messageOf(error)}`)
  }
}

/** Collects the events from the configured rooms and from direct chats (rooms with exactly one other member). */
async function heardInAll(context: Listening, sync: Sync, since: string): Promise<readonly ChatEvent[]> {
  const { client, encryption, rooms } = context
  const all: (ChatEvent | undefined)[] = []
  for (const news of sync.rooms.filter(({ room }) => rooms.includes(room))) {
    const events = await allEvents(client, news, since)
    all.push(...(await heardIn({ ...context, room: news.room }, encryption, events)))
  }
  for (const { room, events } of sync.rooms.filter((news) => !rooms.includes(news.room))) {
    if ((await orUndefinedIfRefused(client.memberCount(room))) !== 2) continue
    for (const event of events)
      all.push(await orUndefinedIfRefused(readDirectMessage({ ...context, room }, event)))
  }
  return all.filter((heard) => heard !== undefined)
}

function assertInRooms({ left }: Sync, rooms: readonly string[]): void {
  const room = left.find((one) => rooms.includes(one))
  if (room === undefined) return
  throw new Misconfigured(
    `The bot is no longer in ${room}. Invite it again, or remove the room from QUORATE_MATRIX_ROOMS.`,
  )
}

async function heardIn(context: RoomContext, encryption: Encryption, events: readonly MatrixEvent[]) {
  const { room } = context
  let heard: (ChatEvent | undefined)[] = []
  for (const event of events) {
    if (event.type === 'm.room.encryption' && !(await encryption.isOn(room))) {
      encryption.turnedOn(room)
      await encryption.explainIfOn(room)
    }
    if (await encryption.isOn(room)) continue
    // Ignore events from before the bot joined.
    if (isOwnJoin(event, context)) heard = []
    heard.push(await readMatrixEvent(context, event))
  }
  return heard
}

/** Returns all new events, paging backward if needed. After a long disconnection, a sync has only the newest ones. */
async function allEvents(
  client: MatrixClient,
  { room, events, gap }: RoomEvents,
  since: string,
): Promise<readonly MatrixEvent[]> {
  if (gap === undefined) return events
  const missed: MatrixEvent[] = []
  for await (const event of client.before(room, gap, { to: since })) missed.push(event)
  return [...missed.toReversed(), ...events]
}

const isOwnJoin = (
  { type, state_key: userId, content, unsigned }: MatrixEvent,
  { self }: MatrixContext,
): boolean =>
  type === 'm.room.member' &&
  userId === self.id &&
  content.membership === 'join' &&
  unsigned?.prev_content?.membership !== 'join'
