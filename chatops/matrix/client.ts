import { randomUUID } from 'node:crypto'
import { z } from 'zod'
import { eventSchema, type MatrixEvent } from './events.ts'
import { ask, type MatrixLogin, path, type Request, orUndefinedIfRefused } from './http.ts'

export type Sync = ReturnType<typeof syncOf>

export interface RoomEvents {
  readonly room: string
  readonly events: readonly MatrixEvent[]
  /** The token for paging backward to older events. Set only if `events` is limited to the newest events. */
  readonly gap?: string
}

/** A client for the client-server API (https://spec.matrix.org/latest/client-server-api/). Throws like `ask`. */
export class MatrixClient {
  readonly #ask: <Answer>(shape: z.ZodType<Answer>, request: Request) => Promise<Answer>

  constructor(login: MatrixLogin) {
    this.#ask = (shape, request) => ask(login, shape, request)
  }

  whoami(signal?: AbortSignal): Promise<z.output<typeof whoamiSchema>> {
    return this.#ask(whoamiSchema, { path: '/v3/account/whoami', doing: 'look up its own account', signal })
  }

  /** Returns undefined if the account has no display name. */
  async displayName(userId: string): Promise<string | undefined> {
    const request = { path: path`/v3/profile/${userId}`, doing: 'read its own profile' }
    return (await unlessMissing(this.#ask(profileSchema, request)))?.displayname
  }

  /** Resolves a room ID or alias to a room ID. */
  async roomId(room: string): Promise<string> {
    if (room.startsWith('!')) return room
    const request = { path: path`/v3/directory/room/${room}`, doing: `find the room ${room}` }
    return (await this.#ask(z.object({ room_id: z.string() }), request)).room_id
  }

  async joinedRooms(): Promise<readonly string[]> {
    const request = { path: '/v3/joined_rooms', doing: 'list its rooms' }
    return (await this.#ask(z.object({ joined_rooms: z.array(z.string()) }), request)).joined_rooms
  }

  async memberCount(room: string): Promise<number> {
    const request = { path: path`/v3/rooms/${room}/joined_members`, doing: `list the members of ${room}` }
    const { joined } = await this.#ask(z.object({ joined: z.record(z.string(), z.unknown()) }), request)
    return Object.keys(joined).length
  }

  async join(room: string): Promise<void> {
    const request = { path: path`/v3/join/${room}`, body: {}, doing: `join ${room}` }
    await this.#ask(z.object({}), { ...request, method: 'POST' })
  }

  /** Returns the events since the cursor in all of the account's rooms. Waits up to `waitMs` for the first one. */
  async sync(since: string | undefined, waitMs: number, signal: AbortSignal): Promise<Sync> {
    const filter = JSON.stringify(syncFilter(since === undefined))
    const query = { since, timeout: waitMs, filter, set_presence: 'offline' }
    const timeoutMs = waitMs + ANSWER_WITHIN_MS
    return syncOf(
      await this.#ask(syncSchema, { path: '/v3/sync', query, doing: 'read its rooms', timeoutMs, signal }),
    )
  }

  /** Yields the events from token `from` back to token `to`, newest first. */
  before(
    room: string,
    from: string | undefined,
    { to, sender }: { readonly to?: string; readonly sender?: string } = {},
  ): AsyncGenerator<MatrixEvent> {
    const filter = JSON.stringify({ types: TYPES, ...(sender !== undefined && { senders: [sender] }) })
    return this.#pages(from, (token) => ({
      path: path`/v3/rooms/${room}/messages`,
      query: { dir: 'b', from: token, to, limit: PAGE_SIZE, filter },
      doing: `read the messages in ${room}`,
    }))
  }

  /** Yields the events related to an event by `m.thread` or `m.annotation`, newest first. */
  related(room: string, id: string, relation: string): AsyncGenerator<MatrixEvent> {
    return this.#pages(undefined, (from) => ({
      path: path`/v1/rooms/${room}/relations/${id}/${relation}`,
      query: { dir: 'b', from, limit: PAGE_SIZE },
      doing: `read a thread in ${room}`,
    }))
  }

  event(room: string, id: string): Promise<MatrixEvent | undefined> {
    const request = { path: path`/v3/rooms/${room}/event/${id}`, doing: `read a message in ${room}` }
    return unlessMissing(this.#ask(eventSchema, request))
  }

  /** Returns the content of a state event, or undefined if the room has none with this type and key. */
  state(room: string, type: string, key = ''): Promise<Readonly<Record<string, unknown>> | undefined> {
    const request = {
      path: path`/v3/rooms/${room}/state/${type}/${key}`,
      doing: `read the settings of ${room}`,
    }
    return unlessMissing(this.#ask(z.record(z.string(), z.unknown()), request))
  }

  /**
   * Sends an event and returns its ID. Resending with the same `transaction` does not create a duplicate, as long as
   * the server remembers the transaction.
   */
  async send(room: string, type: string, transaction: string, content: object): Promise<string> {
    const where = path`/v3/rooms/${room}/send/${type}/${transaction}`
    return this.#put({ path: where, body: content, doing: `post in ${room}` })
  }

  async redact(room: string, id: string, transaction: string): Promise<void> {
    const where = path`/v3/rooms/${room}/redact/${id}/${transaction}`
    await this.#put({ path: where, body: {}, doing: `remove its messages in ${room}` })
  }

  async #put(request: Request): Promise<string> {
    return (await this.#ask(z.object({ event_id: z.string() }), { ...request, method: 'PUT' })).event_id
  }

  async *#pages(
    from: string | undefined,
    request: (from: string | undefined) => Request,
  ): AsyncGenerator<MatrixEvent> {
    for (let token = from; ;) {
      const { chunk, end, next_batch: next = end } = await this.#ask(pageSchema, request(token))
      yield* chunk
      if (next === undefined || next === token) return
      token = next
    }
  }
}

const unlessMissing = <Answer>(request: Promise<Answer>): Promise<Answer | undefined> =>
  orUndefinedIfRefused(request, 'M_NOT_FOUND')

/** Extra time beyond `waitMs` to allow for a busy server. */
const ANSWER_WITHIN_MS = 30_000
/** Maximum number of events per response. */
const PAGE_SIZE = 50
/** The event types that the bot reads. */
const TYPES = ['m.room.message', 'm.reaction', 'm.room.member', 'm.room.encryption']

const whoamiSchema = z.object({ user_id: z.string(), is_guest: z.boolean().default(false) })
const profileSchema = z.object({ displayname: z.string().optional().catch(undefined) })
const pageSchema = z.object({
  chunk: z.array(eventSchema),
  end: z.string().optional(),
  next_batch: z.string().optional(),
})
const timelineSchema = z.object({
  events: z.array(eventSchema).default([]),
  limited: z.boolean().default(false),
  prev_batch: z.string().optional(),
})
const invitationSchema = z.object({
  sender: z.string(),
  content: z.object({ is_direct: z.boolean().catch(false) }),
})
const inviteStateSchema = z.object({ events: z.array(invitationSchema).catch([]) })
const roomsSchema = z.object({
  join: z.record(z.string(), z.object({ timeline: timelineSchema.prefault({}) })).default({}),
  leave: z.record(z.string(), z.unknown()).default({}),
  invite: z
    .record(z.string(), z.object({ invite_state: inviteStateSchema.prefault({ events: [] }) }))
    .default({}),
})
const syncSchema = z.object({ next_batch: z.string(), rooms: roomsSchema.prefault({}) })

/**
 * Builds the sync filter. Synapse caches the response to an initial sync for two minutes, including its stale cursor,
 * so a unique filter is used to bypass the cache.
 */
const syncFilter = (first: boolean) => ({
  presence: { types: [], ...(first && { not_senders: [`@${randomUUID()}:localhost`] }) },
  account_data: { types: [] },
  room: {
    timeline: { types: TYPES, limit: PAGE_SIZE },
    state: { types: [] },
    ephemeral: { types: [] },
    account_data: { types: [] },
  },
})

function syncOf({ next_batch: cursor, rooms: { join, leave, invite } }: z.infer<typeof syncSchema>) {
  const rooms = Object.entries(join).map(([room, { timeline }]): RoomEvents => {
    const { events, limited, prev_batch: gap } = timeline
    return { room, events, ...(limited && gap !== undefined ? { gap } : {}) }
  })
  /** Invitations to direct chats, with the accounts that sent them. */
  const invited = Object.entries(invite).flatMap(([room, { invite_state: state }]) =>
    state.events
      .filter(({ content }) => content.is_direct)
      .slice(-1)
      .map(({ sender }) => ({ room, by: sender })),
  )
  /** Rooms that the bot left or was removed from. */
  const left = Object.keys(leave)
  return { cursor, rooms, left, invited }
}
