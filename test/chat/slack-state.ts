import type { MessageBlocks, ModalView } from './slack-blocks.ts'

/** A Web API error. Its message is Slack's error code. */
export class Refusal extends Error {}

/** The contents of a workspace. */
export interface SlackState {
  readonly team: string
  readonly bot: { readonly user: string; readonly id: string }
  readonly users: Map<string, User>
  readonly rooms: Map<string, Room>
  readonly views: Map<string, ModalView>
  /** Returns a room. Throws a `Refusal` if the bot is not a member of it. */
  room(channel: string): Room
  write(channel: string, message: Omit<Message, 'ts'>): Message
  /**
   * Returns a trigger ID. It opens one form and expires after three seconds, see
   * https://docs.slack.dev/interactivity/handling-user-interaction.
   */
  trigger(): string
  openView(trigger: string, view: ModalView): string
  socketUrl(): string
  /** Returns a unique timestamp: seconds with six decimals. */
  now(): string
}

export interface User {
  readonly id: string
  readonly team_id: string
  readonly is_bot: boolean
  readonly is_restricted: boolean
  name: string
}

export interface Room {
  readonly botIsIn: boolean
  readonly messages: Message[]
}

export interface Message {
  readonly ts: string
  readonly user: string
  readonly bot_id?: string
  readonly thread_ts?: string
  readonly metadata?: object
  text: string
  blocks: MessageBlocks
  edited?: { readonly user: string; readonly ts: string }
  edits: number
  /** The users who were notified when the message was posted. Slack sends no notifications for edits. */
  readonly pinged: readonly string[]
}

const TRIGGER_MS = 3_000
const USED = 0

export function openState(socketUrl: () => string): SlackState {
  const triggers = new Map<string, number>()
  const rooms = new Map<string, Room>()
  const views = new Map<string, ModalView>()
  let last = 0
  let number = 0
  const now = (): string => {
    last = Math.max(last + 1, Date.now() * 1000)
    return `${Math.floor(last / 1e6)}.${String(last % 1e6).padStart(6, '0')}`
  }
  return {
    team: 'T0QUORATE',
    bot: { user: 'U0QUORATE', id: 'B0QUORATE' },
    users: new Map<string, User>(),
    rooms,
    views,
    socketUrl,
    now,
    room(channel) {
      const room = rooms.get(channel)
      if (room === undefined) throw new Refusal('channel_not_found')
      if (!room.botIsIn) throw new Refusal('not_in_channel')
      return room
    },
    write(channel, message) {
      const written = { ...message, ts: now() }
      rooms.get(channel)?.messages.push(written)
      return written
    },
    trigger() {
      const id = `${Date.now()}.${++number}.c0ffee`
      triggers.set(id, Date.now() + TRIGGER_MS)
      return id
    },
    openView(trigger, view) {
      const expiresMs = triggers.get(trigger)
      if (expiresMs === undefined) throw new Refusal('invalid_trigger_id')
      if (expiresMs === USED) throw new Refusal('exchanged_trigger_id')
      if (expiresMs < Date.now()) throw new Refusal('expired_trigger_id')
      triggers.set(trigger, USED)
      const id = `V${++number}`
      views.set(id, view)
      return id
    },
  }
}
