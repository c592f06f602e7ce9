import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { signs, reactionChoice } from '../../chatops/matrix/choices.ts'
import type { ChoiceWord } from '../../chatops/message/message.ts'
import type { MatrixAccount } from '../../lab/synapse.ts'
import { startTestSynapse, type TestSynapse } from '../support/synapse.ts'
import type { BotMessage, Person, Stage, Trick } from './stage.ts'

/** A room on a real Synapse server, with Matrix-specific functions. */
export interface MatrixStage extends Stage {
  readonly server: TestSynapse
  readonly room: string
  /** The account that created the room. */
  readonly owner: MatrixAccount
  readonly bot: MatrixAccount
  person(name: string): Promise<MatrixPerson>
  /** Adds a guest account to the room. */
  guest(): Promise<MatrixPerson>
  /** Sends a request to the client-server API. */
  readonly ask: Ask
  /** Creates another room and returns its ID. The bot is invited unless `more` overrides `invite`. */
  createRoom(more: object): Promise<string>
}

export interface MatrixPerson extends Person, MatrixAccount {
  /** Sends an event and returns its ID. */
  send(type: string, content: object, room?: string): Promise<string>
}

/**
 * With `limited`, Synapse's default rate limits apply to the bot. Otherwise they are lifted for its account, because
 * unrelated tests send hundreds of messages. Users are never rate-limited.
 */
export async function startMatrixStage({ limited = false } = {}): Promise<MatrixStage> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-synapse-'))
  const server = await startTestSynapse(directory)
  const ask = askOf(server.address)
  const [owner, bot] = [await server.register('owner'), await server.register('quorate')]
  for (const { userId } of limited ? [owner] : [owner, bot]) await server.limit(userId, 0, 0)
  const createRoom = async (more: object): Promise<string> => {
    const body = { preset: 'private_chat', invite: [bot.userId], ...more }
    return textOf(await ask(owner, 'POST', '/v3/createRoom', body), 'room_id')
  }
  const room = await createRoom({ room_alias_name: 'ops' })
  const people = new Map<string, Promise<MatrixPerson>>()
  const room_ = encodeURIComponent(room)
  const arrive = async (account: MatrixAccount): Promise<MatrixPerson> => {
    await server.limit(account.userId, 0, 0)
    await ask(owner, 'POST', `/v3/rooms/${room_}/invite`, { user_id: account.userId })
    await ask(account, 'POST', `/v3/join/${room_}`, {})
    return personOf(ask, account, bot, room)
  }
  const timeline = openTimeline(ask, owner, room)
  const tricks: readonly Trick[] = [
    {
      what: 'an edit of an earlier message',
      why: /edit of an earlier message/,
      async play(operator, text) {
        const person = await people.get(operator)
        const first = await person?.send('m.room.message', { msgtype: 'm.text', body: 'good morning' })
        await person?.send('m.room.message', {
          msgtype: 'm.text',
          body: `* !quorate ${text}`,
          'm.new_content': { msgtype: 'm.text', body: `!quorate ${text}` },
          'm.relates_to': { rel_type: 'm.replace', event_id: first },
        })
      },
    },
    {
      what: 'a guest',
      why: /account is a guest/,
      async play(_operator, text) {
        await (await arrive(await server.registerGuest())).say(text)
      },
    },
    {
      what: 'another room',
      async play(operator, text) {
        const person = await people.get(operator)
        const other = await createRoom({ invite: [bot.userId, person?.userId] })
        if (person === undefined) return
        await ask(person, 'POST', `/v3/join/${encodeURIComponent(other)}`, {})
        await person.send('m.room.message', { msgtype: 'm.text', body: `!quorate ${text}` }, other)
      },
    },
  ]
  return {
    tricks,
    platform: 'matrix',
    server,
    ask,
    room,
    owner,
    bot,
    createRoom,
    settings: {
      QUORATE_MATRIX_SERVER: server.address,
      QUORATE_MATRIX_TOKEN: bot.token,
      QUORATE_MATRIX_ROOMS: '#ops:localhost',
      ...(!limited && { QUORATE_CHATOPS_RATE: '1000/1s' }),
    },
    person(name) {
      const known =
        people.get(name) ??
        server.register(name.toLowerCase()).then(async (account) => {
          const person = await arrive(account)
          await person.rename(name)
          return person
        })
      people.set(name, known)
      return known
    },
    guest: async () => arrive(await server.registerGuest()),
    async said() {
      const pings = async () => pingsOf(ask, await Promise.all(people.values()))
      // The bot adds its reactions a moment after a message.
      for (const deadline = Date.now() + REACTS_WITHIN_MS; ;) {
        const { messages, complete } = read(await timeline(), bot.userId, await pings())
        if (complete || limited || Date.now() > deadline) return messages
        await sleep(20)
      }
    },
    async away() {
      await server.kill9()
      return { back: () => server.restart() }
    },
    async stop() {
      await server.stop()
      rmSync(directory, { recursive: true, force: true })
    },
  }
}

const REACTS_WITHIN_MS = 3_000

type Json = Readonly<Record<string, unknown>>
type Ask = (who: MatrixAccount, method: string, path: string, body?: object) => Promise<Json>

/** Returns a client that shares no code with the bot's, so that a bug in either one is noticed. */
const askOf =
  (address: string): Ask =>
  async ({ token }, method, path, body) => {
    const answer = await fetch(`${address}/_matrix/client${path}`, {
      method,
      headers: { Authorization: `Bearer ${token}` },
      ...(body !== undefined && { body: JSON.stringify(body) }),
      signal: AbortSignal.timeout(30_000),
    })
    const text = await answer.text()
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${text}`)
    return JSON.parse(text) as Json
  }

const textOf = (answer: Json, name: string): string => String(answer[name])

let transactions = 0

/** Creates a user who sends messages like the Element client: with a pill for mentions and a fallback for threads. */
function personOf(ask: Ask, account: MatrixAccount, bot: MatrixAccount, home: string): MatrixPerson {
  const send = async (type: string, content: object, room = home): Promise<string> => {
    const path = `/v3/rooms/${encodeURIComponent(room)}/send/${type}/${++transactions}`
    return textOf(await ask(account, 'PUT', path, content), 'event_id')
  }
  return {
    ...account,
    account: account.userId,
    send,
    say: (text, thread) =>
      send('m.room.message', {
        msgtype: 'm.text',
        body: `quorate: ${text}`,
        format: 'org.matrix.custom.html',
        formatted_body: `<a href="https://matrix.to/#/${bot.userId}">quorate</a>: ${escaped(text)}`,
        'm.mentions': { user_ids: [bot.userId] },
        ...(thread !== undefined && { 'm.relates_to': inThread(thread) }),
      }),
    type: (text, thread) =>
      send('m.room.message', {
        msgtype: 'm.text',
        body: text,
        ...(thread !== undefined && { 'm.relates_to': inThread(thread) }),
      }),
    async choose(message, word) {
      const key = signs[word as ChoiceWord]
      await send('m.reaction', { 'm.relates_to': { rel_type: 'm.annotation', event_id: message, key } })
    },
    async rename(name) {
      const path = `/v3/profile/${encodeURIComponent(account.userId)}/displayname`
      await ask(account, 'PUT', path, { displayname: name })
    },
  }
}

export const inThread = (thread: string) => ({
  rel_type: 'm.thread',
  event_id: thread,
  is_falling_back: true,
  'm.in_reply_to': { event_id: thread },
})

const escaped = (text: string): string => text.replace(/[&<>]/g, (sign) => `&#${sign.codePointAt(0)};`)

interface Event {
  readonly event_id: string
  readonly type: string
  readonly sender: string
  readonly content: Json
  readonly redacts?: string
}

/** Returns a function that returns all events of the room. Each call requests only the new ones. */
function openTimeline(ask: Ask, who: MatrixAccount, room: string): () => Promise<readonly Event[]> {
  const events: Event[] = []
  let since: string | undefined
  const filter = encodeURIComponent(
    JSON.stringify({ room: { rooms: [room], timeline: { limit: 1000 }, state: { types: [] } } }),
  )
  let reading: Promise<unknown> = Promise.resolve()
  const readOn = async (): Promise<void> => {
    const from = since === undefined ? '' : `&since=${since}`
    const sync = (await ask(who, 'GET', `/v3/sync?timeout=0&filter=${filter}${from}`)) as unknown as {
      next_batch: string
      rooms?: { join?: Record<string, { timeline: { events: Event[] } }> }
    }
    events.push(...(sync.rooms?.join?.[room]?.timeline.events ?? []))
    since = sync.next_batch
  }
  return async () => {
    reading = reading.then(readOn, readOn)
    await reading
    return events
  }
}

/** Returns the accounts that the server notified of each event with a highlight, as for a mention. */
async function pingsOf(
  ask: Ask,
  people: readonly MatrixPerson[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  const pings = new Map<string, string[]>()
  for (const person of people) {
    const answer = await ask(person, 'GET', '/v3/notifications?only=highlight&limit=500')
    for (const { event } of answer['notifications'] as { event: Event }[])
      pings.set(event.event_id, [...(pings.get(event.event_id) ?? []), person.account])
  }
  return pings
}

/** Returns the bot's messages with all edits applied. `complete` is true if the reactions on each match its choices. */
function read(
  events: readonly Event[],
  bot: string,
  pings: ReadonlyMap<string, readonly string[]>,
): { readonly messages: readonly BotMessage[]; readonly complete: boolean } {
  const deleted = new Set(events.map(({ redacts, content }) => redacts ?? content['redacts']))
  const own = events.filter(({ sender, event_id: id }) => sender === bot && !deleted.has(id))
  const relating = (kind: string, id: string): readonly Event[] =>
    own.filter(({ content }) => relationOf(content).rel_type === kind && relationOf(content).event_id === id)
  const originals = own.filter(
    ({ type, content }) => type === 'm.room.message' && relationOf(content).rel_type !== 'm.replace',
  )
  let complete = true
  const messages = originals.map(({ event_id: id, content }): BotMessage => {
    const edits = relating('m.replace', id)
    const now = (edits.at(-1)?.content['m.new_content'] ?? content) as Json
    const choices = relating('m.annotation', id).flatMap(
      ({ content: reaction }) => reactionChoice(relationOf(reaction).key ?? '') ?? [],
    )
    complete &&= choices.toSorted().join() === (now['quorate.choices'] as string[]).toSorted().join()
    const { rel_type: kind, event_id: thread } = relationOf(content)
    return {
      id,
      choices,
      edits: edits.length,
      text: readable(textOf(now, 'formatted_body')),
      pinged: [id, ...edits.map(({ event_id: edit }) => edit)].flatMap((each) => pings.get(each) ?? []),
      ...(kind === 'm.thread' && thread !== undefined ? { thread } : {}),
    }
  })
  return { messages, complete }
}

const relationOf = (content: Json) =>
  (content['m.relates_to'] ?? {}) as { rel_type?: string; event_id?: string; key?: string }

/** Returns the text that a client shows for HTML. */
const readable = (html: string): string =>
  html
    .replace(/<br>|<\/?pre>/g, '\n')
    .replace(/<[^>]*>/g, '')
    .replace(/&#(\d+);/g, (_, code: string) => String.fromCodePoint(Number(code)))
    .trim()
