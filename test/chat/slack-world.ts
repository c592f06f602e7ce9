import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { text as readAll } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { methods } from './slack-api.ts'
import { type Answer, type HttpApp, openDelivery, type SlackRequest } from './slack-delivery.ts'
import { eventCallback, filledIn, shown } from './slack-payloads.ts'
import { acceptSocket, type ServerSocket } from './slack-socket.ts'
import { type Message, openState, Refusal, type SlackState, type User } from './slack-state.ts'

/**
 * A mock of Slack's servers on loopback: the Web API, Socket Mode and signed requests. It rejects everything that
 * Slack rejects according to https://docs.slack.dev.
 */
export interface SlackWorld {
  readonly state: SlackState
  /** The address of the Web API. */
  readonly apiUrl: string
  /** The bot's configured channel, another channel that the bot is in, and one that it is not in. */
  readonly channels: { readonly ops: string; readonly other: string; readonly closed: string }
  readonly calls: readonly Call[]
  user(name: string, traits?: Partial<Omit<User, 'id' | 'name'>>): User
  /** Writes a message as a user. The app receives its events in the background. */
  write(user: string, text: string, where?: { readonly channel?: string; readonly thread?: string }): Message
  edit(channel: string, ts: string, text: string): void
  command(user: string, text: string, channel?: string): Promise<Answer | undefined>
  /** Clicks the button with the given value. Throws if there is none. */
  click(user: string, ts: string, value: string): Promise<Answer | undefined>
  /** Submits an open form. It stays open if the app reports errors. */
  send(user: string, view: string, values: Readonly<Record<string, string>>): Promise<Answer | undefined>
  tell(slackRequest: SlackRequest): Promise<Answer | undefined>
  /** Sets the response to the next call of a method. */
  answerNext(method: string, answer: NextAnswer): void
  /** Drops all sockets and refuses new ones until `mend` is called. */
  cutSockets(): { mend(): void }
  /** Asks the app to replace its connections, as Slack does every few hours. */
  refreshSockets(): void
  /** Refuses all connections until `back` is called. `knocked` returns true if a connection was attempted. */
  vanish(): { back(): void; knocked(): boolean }
  stop(): Promise<void>
}

export interface Call {
  readonly method: string
  readonly given: Readonly<Record<string, string>>
}

export type NextAnswer =
  | { readonly kind: 'rate-limited'; readonly retryAfterSeconds: number }
  | { readonly kind: 'refused'; readonly error: string }
  /** The response is delayed by this long. */
  | { readonly kind: 'slow'; readonly ms: number }
  /** The call takes effect, but its response is lost. */
  | { readonly kind: 'lost' }

export interface WorldOptions {
  /** The app that receives signed requests. Without it, Socket Mode is used. */
  readonly http?: HttpApp
  readonly limited?: boolean
}

export const botToken = 'xoxb-1-quorate-test'
export const appToken = 'xapp-1-quorate-test'
/** How long an old connection stays open alongside the new one. */
const OVERLAP_MS = 1_000
const channels = { ops: 'C0OPS', other: 'C0OTHER', closed: 'C0CLOSED' }

export async function startSlackWorld({ http, limited = false }: WorldOptions = {}): Promise<SlackWorld> {
  const delivery = openDelivery(http)
  const sockets = new Set<ServerSocket>()
  const retiring = new Set<ServerSocket>()
  const streams = new Set<Socket>()
  const calls: Call[] = []
  const limit = rateLimits()
  const next = new Map<string, NextAnswer>()
  const away = { sockets: false, all: false, knocks: 0 }
  const server = createServer((request, response) => void respond(request, response))
  const address = (): string => `127.0.0.1:${(server.address() as AddressInfo).port}`
  const state = openState(() => `ws://${address()}/link`)
  for (const [name, id] of Object.entries(channels))
    state.rooms.set(id, { botIsIn: name !== 'closed', messages: [] })

  const answerCall = async (request: IncomingMessage): Promise<HttpAnswer> => {
    const method = (request.url ?? '').replace('/api/', '')
    const given = Object.fromEntries(new URLSearchParams(await readAll(request)))
    calls.push({ method, given })
    const planned = next.get(method) ?? (limited ? limit(method, given['channel']) : undefined)
    next.delete(method)
    if (planned?.kind === 'rate-limited')
      return {
        status: 429,
        headers: { 'retry-after': String(planned.retryAfterSeconds) },
        body: refused('ratelimited'),
      }
    if (planned?.kind === 'refused') return { body: refused(planned.error) }
    if (planned?.kind === 'slow') await sleep(planned.ms)
    const answer = answerTo(state, method, request.headers.authorization, given)
    return planned?.kind === 'lost' ? {} : { body: answer }
  }

  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { status = 200, headers = {}, body } = await answerCall(request)
    if (body === undefined) response.destroy()
    else
      response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body))
  }

  server.on('connection', (stream) => {
    streams.add(stream)
    stream.on('close', () => streams.delete(stream))
    if (!away.all) return
    away.knocks++
    stream.destroy()
  })
  server.on('upgrade', (request: IncomingMessage, stream: Socket) => {
    if (away.sockets || away.all) return void stream.destroy()
    const socket = acceptSocket(request, stream, {
      text: delivery.heard,
      closed() {
        sockets.delete(socket)
        delivery.closed(socket)
      },
    })
    sockets.add(socket)
    delivery.opened(socket)
    for (const old of retiring) setTimeout(old.close, OVERLAP_MS).unref()
    retiring.clear()
    socket.send(JSON.stringify({ type: 'hello', num_connections: sockets.size }))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')

  const tell = (slackRequest: SlackRequest): Promise<Answer | undefined> =>
    away.all ? Promise.resolve(undefined) : delivery.tell(slackRequest)
  const tellEvent = (event: object): void =>
    void tell({ type: 'events_api', payload: eventCallback(state, event) })
  const usersAccount = (id: string) => ({
    id,
    username: state.users.get(id)?.name,
    team_id: state.users.get(id)?.team_id,
  })
  const about = (user: string) => ({
    user: usersAccount(user),
    team: { id: state.team, domain: 'quorate' },
    api_app_id: 'A0QUORATE',
    token: 'legacy',
    trigger_id: state.trigger(),
  })

  return {
    state,
    channels,
    calls,
    tell,
    apiUrl: `http://${address()}/api/`,
    user(name, traits = {}) {
      const id = `U${1000 + state.users.size}`
      const user = { id, name, team_id: state.team, is_bot: false, is_restricted: false, ...traits }
      state.users.set(id, user)
      return user
    },
    write(user, text, { channel = channels.ops, thread } = {}) {
      if (away.all) throw new Error('Slack is away: nobody can write.')
      const message = state.write(channel, {
        user,
        text,
        blocks: [],
        edits: 0,
        pinged: [],
        ...(thread !== undefined && { thread_ts: thread }),
      })
      const event = { ...shown(message), channel, event_ts: message.ts, team: state.users.get(user)?.team_id }
      tellEvent({ type: 'message', channel_type: 'channel', ...event })
      if (text.includes(`<@${state.bot.user}>`)) tellEvent({ type: 'app_mention', ...event })
      return message
    },
    edit(channel, ts, text) {
      const message = state.rooms.get(channel)?.messages.find((one) => one.ts === ts)
      if (message === undefined) throw new Error(`There is no message ${ts}.`)
      const before = shown(message)
      const at = state.now()
      Object.assign(message, { text, edited: { user: message.user, ts: at }, edits: message.edits + 1 })
      const [type, subtype] = ['message', 'message_changed']
      tellEvent({
        type,
        subtype,
        channel,
        ts: at,
        event_ts: at,
        message: shown(message),
        previous_message: before,
      })
    },
    command(user, text, channel = channels.ops) {
      const { name: user_name, team_id } = state.users.get(user) ?? { name: '', team_id: '' }
      const said = { command: '/quorate', text, user_id: user, user_name, team_id, channel_id: channel }
      return tell({
        type: 'slash_commands',
        payload: { ...said, trigger_id: state.trigger(), api_app_id: 'A0QUORATE' },
      })
    },
    click(user, ts, value) {
      const [channel, message] = find(state, ts)
      const button = message.blocks
        .flatMap((block) => (block.type === 'actions' ? block.elements : []))
        .find((one) => one.value === value)
      if (button === undefined) throw new Error(`There is no button "${value}" at ${ts}.`)
      const action = { type: 'button', action_id: button.action_id, value, action_ts: state.now() }
      const container = { type: 'message', message_ts: ts, channel_id: channel }
      const clicked = {
        type: 'block_actions',
        ...about(user),
        container,
        channel: { id: channel, name: 'ops' },
      }
      return tell({
        type: 'interactive',
        payload: { ...clicked, message: shown(message), actions: [action] },
      })
    },
    async send(user, id, values) {
      const view = state.views.get(id)
      if (view === undefined) throw new Error(`No form ${id} is open.`)
      const sent = { type: 'view_submission', ...about(user), view: filledIn(view, id, values) }
      const answer = await tell({ type: 'interactive', payload: sent })
      const { errors } = (answer?.body ?? {}) as { errors?: Record<string, string> }
      const unknown = Object.keys(errors ?? {}).find(
        (name) => !view.blocks.some(({ block_id }) => block_id === name),
      )
      if (unknown !== undefined)
        throw new Error(`The app found an error in "${unknown}", which the form does not have.`)
      if (answer !== undefined && errors === undefined) state.views.delete(id)
      return answer
    },
    answerNext: (method, answer) => void next.set(method, answer),
    cutSockets() {
      away.sockets = true
      for (const socket of sockets) socket.cut()
      return { mend: () => void (away.sockets = false) }
    },
    refreshSockets() {
      for (const socket of sockets) {
        retiring.add(socket)
        socket.send(JSON.stringify({ type: 'disconnect', reason: 'refresh_requested' }))
      }
    },
    vanish() {
      Object.assign(away, { all: true, knocks: 0 })
      for (const stream of streams) stream.destroy()
      return { back: () => void (away.all = false), knocked: () => away.knocks > 0 }
    },
    async stop() {
      for (const stream of streams) stream.destroy()
      server.close()
      await once(server, 'close')
    },
  }
}

/**
 * Calls per minute, from https://docs.slack.dev/apis/web-api/rate-limits and each method's tier. Slack tolerates
 * "short bursts" without giving a number; this mock allows five calls.
 */
const perMinute: Readonly<Record<string, number>> = {
  'chat.postMessage': 60,
  'chat.update': 50,
  'conversations.history': 50,
  'conversations.replies': 50,
  'users.info': 100,
  'views.open': 100,
}

function rateLimits(): (method: string, channel: string | undefined) => NextAnswer | undefined {
  const dueMs = new Map<string, number>()
  return (method, channel) => {
    const everyMs = 60_000 / (perMinute[method] ?? Infinity)
    const key = method === 'chat.postMessage' ? `${method} ${channel}` : method
    const due = Math.max(dueMs.get(key) ?? 0, Date.now())
    const earlyMs = due - Date.now() - 4 * everyMs
    if (earlyMs > 0) return { kind: 'rate-limited', retryAfterSeconds: Math.ceil(earlyMs / 1000) }
    dueMs.set(key, due + everyMs)
    return undefined
  }
}

interface HttpAnswer {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  /** If there is no body, the connection is dropped. */
  readonly body?: object
}

const refused = (error: string): object => ({ ok: false, error })

function answerTo(
  state: SlackState,
  name: string,
  authorization: string | undefined,
  given: Readonly<Record<string, string>>,
): object {
  const method = methods[name]
  if (method === undefined) return refused('unknown_method')
  if (authorization === undefined) return refused('not_authed')
  const wanted = name === 'apps.connections.open' ? appToken : botToken
  if (authorization !== `Bearer ${wanted}`)
    return refused(authorization === `Bearer ${appToken}` ? 'not_allowed_token_type' : 'invalid_auth')
  try {
    return { ok: true, ...method(state, given) }
  } catch (error) {
    if (error instanceof Refusal) return refused(error.message)
    throw error
  }
}

function find({ rooms }: SlackState, ts: string): readonly [string, Message] {
  for (const [channel, { messages }] of rooms) {
    const message = messages.find((one) => one.ts === ts)
    if (message !== undefined) return [channel, message]
  }
  throw new Error(`There is no message ${ts}.`)
}
