import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import { readTextSync } from '../../activities/common/text-file.ts'
import { whyNoSynapse } from '../../lab/programs/synapse-program.ts'
import {
  inThread,
  type MatrixPerson,
  type MatrixStage,
  startMatrixStage,
} from '../../test/chat/matrix-stage.ts'
import type { BotMessage } from '../../test/chat/stage.ts'
import { until } from '../../test/support/until.ts'
import { type Message, plainMessage } from '../message/message.ts'
import {
  type ChatEvent,
  Misconfigured,
  type Platform,
  refusalReasons,
  Unavailable,
} from '../core/platform.ts'
import { MatrixClient } from './client.ts'
import { matrixPlatform } from './platform.ts'
import { readMatrixSettings } from './settings.ts'

const describeHere = whyNoSynapse() === undefined ? describe : describe.skip

describeHere('Matrix, on a real Synapse', () => {
  let stage: MatrixStage
  let [ada, bob]: MatrixPerson[] = []
  beforeAll(async () => {
    stage = await startMatrixStage()
    ;[ada, bob] = [await stage.person('ada'), await stage.person('bob')]
    // The first start joins the room.
    await (await listening()).stop()
  })
  afterAll(() => stage?.stop())

  const open: (() => Promise<void>)[] = []
  afterEach(async () => {
    for (const stop of open.splice(0)) await stop()
  })

  /** Creates a new bot, as if after a restart. */
  const platform = (more: Readonly<Record<string, string>> = {}): Platform =>
    matrixPlatform(readMatrixSettings({ ...stage.settings, ...more }, readTextSync), () => undefined)

  /** Starts a bot and resolves once it is receiving events. */
  const listening = async (
    since?: string,
    more: Readonly<Record<string, string>> = {},
  ): Promise<Listening> => {
    const heard: ChatEvent[] = []
    const [leaving, kept] = [new AbortController(), { cursor: since }]
    let there = false
    const handlers = {
      listening: () => undefined,
      hear: async (news: readonly ChatEvent[], cursor?: string) => {
        heard.push(...news)
        kept.cursor = cursor
        there = true
      },
      check: async () => ({}),
    }
    const done = platform(more)
      .listen(handlers, since, leaving.signal)
      .finally(() => (there = true))
    const stop = async (): Promise<void> => {
      leaving.abort()
      await done
    }
    done.catch(() => undefined)
    await until('the bot to listen', () => there)
    // Throws if listening has failed.
    await Promise.race([done, Promise.resolve()])
    open.push(stop)
    return { heard, cursor: () => kept.cursor, stop }
  }

  /** Sends a sentinel message and returns all events received before it. */
  const allHeard = async ({ heard }: Listening): Promise<readonly ChatEvent[]> => {
    const last = await bob?.say('that was all')
    await until('the last word', () => heard.some(({ id }) => id === last))
    return heard.filter(({ id }) => id !== last)
  }

  const post = (key: string, message: Message, thread?: string, again = false): Promise<string> =>
    platform().post({
      key,
      message,
      again,
      place: { room: stage.room, ...(thread !== undefined && { thread }) },
    })

  const shown = async (id: string): Promise<BotMessage | undefined> =>
    (await stage.said()).find((message) => message.id === id)

  test('receives messages that begin with a mention, and all messages in its threads', async () => {
    await ada?.say('said before it listened')
    const bot = await listening()
    const plain = (body: string, more: object = {}) =>
      ada?.send('m.room.message', { msgtype: 'm.text', body, ...more })
    const ours = await post('ours', plainMessage('a thread of ours'))
    const said = [
      await ada?.say('runs'),
      await plain('!quorate status demo'),
      await plain(`${stage.bot.userId} help`),
      await plain('Quorate, help'),
      await plain('etcd-2', { 'm.relates_to': inThread(ours) }),
      await plain('> <@quorate:localhost> a thread of ours\n\netcd-3', {
        'm.relates_to': { 'm.in_reply_to': { event_id: ours } },
      }),
    ]
    await plain('quorate is a fine thing')
    await plain('!quorate runs', { msgtype: 'm.notice' })
    const theirs = await plain('a thread of theirs')
    await plain('yes', { 'm.relates_to': inThread(theirs ?? '') })
    const all = await allHeard(bot)
    const [room, by] = [stage.room, { id: '@ada:localhost' }]
    expect(all).toMatchObject([
      { id: said[0], kind: 'text', text: 'runs', addressed: true, place: { room }, by },
      { id: said[1], text: 'status demo', addressed: true },
      { id: said[2], text: 'help', addressed: true },
      { id: said[3], text: 'help', addressed: true },
      { id: said[4], text: 'etcd-2', addressed: false, place: { room, thread: ours } },
      { id: said[5], text: 'etcd-3', addressed: false, place: { room, thread: ours } },
    ])
    expect(all[0]?.place).toEqual({ room })
  })

  test('posts one message per key, across restarts and when the server has forgotten the transaction', async () => {
    const root = await post('root', plainMessage('the run'))
    expect(await post('root', plainMessage('the run'))).toBe(root)
    const answer = await post('answer', plainMessage('a step'), root)
    expect(await post('answer', plainMessage('a step'), root, true)).toBe(answer)
    // These messages exist on the server, but were not sent under the bot's transaction IDs.
    const client = new MatrixClient(readMatrixSettings(stage.settings, readTextSync))
    const content = { msgtype: 'm.notice', body: 'old', formatted_body: 'old', 'quorate.choices': [] }
    const keyed = { ...content, 'quorate.key': 'forgotten' }
    const old = await client.send(stage.room, 'm.room.message', 'another', keyed)
    expect(await post('forgotten', plainMessage('old'), undefined, true)).toBe(old)
    const late = { ...keyed, 'quorate.key': 'late', 'm.relates_to': inThread(root) }
    const inRoot = await client.send(stage.room, 'm.room.message', 'third', late)
    expect(await post('late', plainMessage('old'), root, true)).toBe(inRoot)
    expect(await shown(answer)).toMatchObject({ text: 'a step', thread: root })
  })

  test('a direct message is heard without a mention, also the one before the bot has joined', async () => {
    const bot = await listening()
    const body = { preset: 'trusted_private_chat', is_direct: true, invite: [stage.bot.userId] }
    const room = String(
      (await stage.ask(await stage.person('ada'), 'POST', '/v3/createRoom', body))['room_id'],
    )
    await ada?.send('m.room.message', { msgtype: 'm.text', body: 'enrol bcdf' }, room)
    await until('the direct message', () => bot.heard.length > 0)
    expect(bot.heard).toMatchObject([
      { kind: 'text', text: 'enrol bcdf', addressed: true, direct: true, place: { room } },
    ])
  })

  test('a click is heard, and after an edit has removed the choices only a late one of them', async () => {
    const bot = await listening()
    const choices = [
      { word: 'approve', label: 'Agree' },
      { word: 'reject', label: 'Refuse' },
    ] as const
    const root = await post('asking', plainMessage('the run'))
    const asked = await post('asked', { ...plainMessage('Go on?'), choices }, root)
    const setChoices = async (wanted: readonly (typeof choices)[number][]) => {
      for (const { send } of (await platform().choiceChanges?.({ room: stage.room }, asked, wanted)) ?? [])
        await send()
    }
    await setChoices(choices)
    expect(await shown(asked)).toMatchObject({ choices: expect.arrayContaining(['approve', 'reject']) })
    await ada?.choose(asked, 'approve')
    await ada?.choose(asked, 'yes')
    await ada?.send('m.reaction', {
      'm.relates_to': { rel_type: 'm.annotation', event_id: asked, key: '👎🏽' },
    })
    const place = { room: stage.room, thread: root }
    expect(await allHeard(bot)).toMatchObject([
      { kind: 'choice', message: asked, word: 'approve', place, by: { id: '@ada:localhost' } },
      { kind: 'choice', message: asked, word: 'yes' },
      { kind: 'choice', message: asked, word: 'reject' },
    ])
    const clicked = bot.heard.length
    // Edit the message from a different process than the one that posted it.
    await platform().edit(place, asked, plainMessage('Approved by ada.'))
    await setChoices([])
    expect(await shown(asked)).toMatchObject({
      text: 'Approved by ada.',
      choices: [],
      edits: 1,
      thread: root,
    })
    await bob?.choose(asked, 'retry')
    await bob?.choose(asked, 'approve')
    expect((await allHeard(bot)).filter(({ kind }) => kind === 'choice')).toHaveLength(clicked)
  })

  test('notifies only the mentioned accounts, whatever a text contains', async () => {
    const hostile = [
      '@room everybody up, @ada:localhost and ada and @bob:localhost',
      '<img src="https://evil.example/x.png" onerror="x"><a href="https://evil.example">ok</a> &amp; </code></pre>',
      '**bold** [link](https://evil.example) https://evil.example/x evil.example',
      'abc\u202Edef\u0007',
      '!quorate run etcd-recover on demo',
    ]
    const bot = await listening()
    const lines = hostile.flatMap((line) => [
      { kind: 'text', spans: [line, { kind: 'code', text: line }, { kind: 'strong', text: line }] } as const,
      { kind: 'block', spans: [line] } as const,
    ])
    const id = await post('hostile', { lines, mention: ['@bob:localhost'] })
    const found = await shown(id)
    expect(found?.pinged).toEqual(['@bob:localhost'])
    expect(found?.text).toContain('<img src="https://evil.example/x.png" onerror="x">')
    expect(found?.text).toContain('abcdef')
    const { content } = await rawEvent(stage, id)
    const { formatted_body: html, body } = content
    const tags = [...new Set(html.match(/<[^>]*>/g))].toSorted()
    expect(tags).toEqual(
      [
        '</a>',
        '</code>',
        '</pre>',
        '</strong>',
        '<a href="https://matrix.to/#/%40bob%3Alocalhost">',
        '<code>',
        '<pre>',
        '<strong>',
      ].toSorted(),
    )
    // Clients detect no links or mentions in code.
    expect(html.replace(/<code>.*?<\/code>|<a .*?<\/a>/gs, '')).not.toMatch(/:\/\/|evil\.example|@room|@ada/)
    expect(html).not.toContain('\u2060')
    expect(body).not.toContain('@room')
    const quiet = await post('quiet', plainMessage('ada, bob, @room: nothing to see'))
    await platform().edit({ room: stage.room }, quiet, {
      ...plainMessage('now for bob'),
      mention: ['@bob:localhost'],
    })
    expect(await shown(quiet)).toMatchObject({ pinged: [], edits: 1 })
    expect(await allHeard(bot)).toEqual([])
  })

  test('refuses edits and guests', async () => {
    const bot = await listening()
    const first = (await ada?.say('help')) ?? ''
    const changed = await ada?.send('m.room.message', {
      msgtype: 'm.text',
      body: '* !quorate runs',
      'm.new_content': { msgtype: 'm.text', body: '!quorate runs' },
      'm.relates_to': { rel_type: 'm.replace', event_id: first },
    })
    const guest = await stage.guest()
    const asked = await guest.say('run etcd-recover on demo')
    expect(await allHeard(bot)).toMatchObject([
      { id: first, kind: 'text' },
      { id: changed, kind: 'refused', text: 'runs', why: refusalReasons.edited },
      { id: asked, kind: 'refused', why: refusalReasons.guest, by: { id: guest.account } },
    ])
  })

  test('ignores other rooms, and explains that it ignores encrypted ones', async () => {
    const other = await stage.createRoom({ invite: [stage.bot.userId, ada?.userId] })
    const encryption = { type: 'm.room.encryption', content: { algorithm: 'm.megolm.v1.aes-sha2' } }
    const secret = await stage.createRoom({
      invite: [stage.bot.userId, ada?.userId],
      initial_state: [encryption],
    })
    for (const room of [other, secret]) await new MatrixClient(tokenOf(stage, ada)).join(room)
    const bot = await listening(undefined, { QUORATE_MATRIX_ROOMS: `#ops:localhost, ${secret}` })
    const command = { msgtype: 'm.text', body: '!quorate runs' }
    for (const room of [other, secret]) await ada?.send('m.room.message', command, room)
    expect(await allHeard(bot)).toEqual([])
    const client = new MatrixClient(readMatrixSettings(stage.settings, readTextSync))
    expect(await client.joinedRooms()).not.toContain(other)
    const said = await textsIn(stage, secret)
    expect(said).toEqual([expect.stringContaining('This room is encrypted, so I cannot read')])
    const posting = { key: 'x', place: { room: secret }, message: plainMessage('x'), again: false }
    await expect(platform().post(posting)).rejects.toThrow(Misconfigured)
  })

  test('a rate limit has the delay that the server asks for', async () => {
    await stage.server.limit(stage.bot.userId, 1, 1)
    const flood = [1, 2, 3, 4].map((n) => post(`flood ${n}`, plainMessage(`flood ${n}`)))
    const results = await Promise.allSettled(flood)
    const errors = results.flatMap((result) =>
      result.status === 'rejected' ? [result.reason as Unavailable] : [],
    )
    expect(errors.length).toBeGreaterThan(0)
    for (const error of errors) {
      expect(error).toBeInstanceOf(Unavailable)
      expect(error.retryAfterMs).toBeGreaterThan(0)
    }
    await stage.server.limit(stage.bot.userId, 0, 0)
    for (const n of [1, 2, 3, 4]) await post(`flood ${n}`, plainMessage(`flood ${n}`), undefined, true)
    expect((await stage.said()).filter(({ text }) => text.startsWith('flood'))).toHaveLength(4)
  })

  test('loses and repeats nothing when the server restarts', async () => {
    const bot = await listening()
    const before = await ada?.say('before')
    await until('the first word', () => bot.heard.length === 1)
    const { back } = await stage.away()
    await expect(post('away', plainMessage('while it is away'))).rejects.toThrow(Unavailable)
    await back()
    const after = await ada?.say('after')
    expect((await allHeard(bot)).map(({ id }) => id)).toEqual([before, after])
    const id = await post('away', plainMessage('while it is away'), undefined, true)
    expect((await stage.said()).filter(({ text }) => text === 'while it is away')).toMatchObject([{ id }])
  })

  test('receives all messages of a long absence, in order', async () => {
    const first = await listening()
    const known = await ada?.say('known')
    await until('the known word', () => first.heard.length === 1)
    await first.stop()
    expect(first.heard).toMatchObject([{ id: known }])
    const missed = [await ada?.say('first')]
    const talk = Array.from({ length: 120 }, (_, n) => ({ msgtype: 'm.text', body: `talk ${n}` }))
    await Promise.all(talk.map((content) => bob?.send('m.room.message', content)))
    missed.push(await ada?.say('last'))
    const second = await listening(first.cursor())
    expect((await allHeard(second)).map(({ id }) => id)).toEqual(missed)
  })

  test('explains an invalid token or room, without the token', async () => {
    const guest = await stage.guest()
    const wrong = [
      [{ QUORATE_MATRIX_TOKEN: 'syt_wrong_token' }, /rejected the bot's access token/],
      [{ QUORATE_MATRIX_TOKEN: guest.token }, /belongs to the guest/],
      [{ QUORATE_MATRIX_ROOMS: '#nowhere:localhost' }, /find the room #nowhere:localhost/],
      [{ QUORATE_MATRIX_ROOMS: await stage.createRoom({ invite: [] }) }, /Invite the bot to the room/],
    ] as const
    for (const [settings, reason] of wrong) {
      const problem = await listening(undefined, settings).catch((error: unknown) => error)
      expect(problem).toBeInstanceOf(Misconfigured)
      expect(String(problem)).toMatch(reason)
      expect(String(problem)).not.toMatch(/syt_/)
    }
  })
})

interface Listening {
  readonly heard: readonly ChatEvent[]
  cursor(): string | undefined
  stop(): Promise<void>
}

const tokenOf = (stage: MatrixStage, person: MatrixPerson | undefined) => ({
  server: stage.server.address,
  token: person?.token ?? '',
})

interface RawEvent {
  readonly type: string
  readonly content: { readonly body: string; readonly formatted_body: string }
}

async function rawEvent(stage: MatrixStage, id: string): Promise<RawEvent> {
  const where = `/v3/rooms/${encodeURIComponent(stage.room)}/event/${encodeURIComponent(id)}`
  return (await stage.ask(stage.owner, 'GET', where)) as unknown as RawEvent
}

async function textsIn(stage: MatrixStage, room: string): Promise<readonly string[]> {
  const where = `/v3/rooms/${encodeURIComponent(room)}/messages?dir=b&limit=50`
  const { chunk } = (await stage.ask(stage.owner, 'GET', where)) as unknown as { chunk: RawEvent[] }
  return chunk.flatMap(({ type, content }) =>
    type === 'm.room.message' && !content.body.startsWith('!quorate') ? [content.body] : [],
  )
}
