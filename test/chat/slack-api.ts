import { z } from 'zod'
import { called, messageBlocks, type MessageBlocks, modalView } from './slack-blocks.ts'
import { shown } from './slack-payloads.ts'
import { type Message, Refusal, type SlackState } from './slack-state.ts'

type Method = (state: SlackState, given: Readonly<Record<string, string>>) => object

/**
 * The Web API methods that Quorate uses, with the arguments and errors documented at
 * https://docs.slack.dev/reference/methods. Unknown arguments are rejected, although Slack ignores some.
 */
export const methods: Readonly<Record<string, Method>> = {
  'auth.test': method({}, ({ team, bot }) => ({ team_id: team, user_id: bot.user, bot_id: bot.id })),
  'apps.connections.open': method({}, (state) => ({ url: state.socketUrl() })),
  'users.info': method({ user: z.string() }, ({ users }, { user }) => {
    const info = users.get(user)
    if (info === undefined) throw new Refusal('user_not_found')
    return { user: info }
  }),
  'chat.postMessage': method(
    {
      ...written(),
      thread_ts: z.string().optional(),
      metadata: json(
        z.strictObject({ event_type: z.string(), event_payload: z.record(z.string(), z.unknown()) }),
        'invalid_metadata_format',
      ).optional(),
      mrkdwn: flag(),
      unfurl_links: flag(),
      unfurl_media: flag(),
    },
    (state, given) => {
      const { channel, text, blocks = [], thread_ts, metadata } = given
      const room = state.room(channel)
      if (thread_ts !== undefined && !room.messages.some(({ ts }) => ts === thread_ts))
        throw new Refusal('thread_not_found')
      const { user, id } = state.bot
      const message = {
        user,
        bot_id: id,
        text,
        blocks,
        edits: 0,
        pinged: pings(given),
        ...(thread_ts !== undefined && { thread_ts }),
        ...(metadata !== undefined && { metadata }),
      }
      return { channel, ts: state.write(channel, message).ts }
    },
  ),
  'chat.update': method({ ...written(), ts: z.string() }, (state, { channel, ts, text, blocks = [] }) => {
    const message = state.room(channel).messages.find((one) => one.ts === ts)
    if (message === undefined) throw new Refusal('message_not_found')
    if (message.user !== state.bot.user) throw new Refusal('cant_update_message')
    Object.assign(message, { text, blocks, edits: message.edits + 1 })
    return { channel, ts, text }
  }),
  'conversations.history': method(paged(), (state, given) => {
    const { messages } = state.room(given.channel)
    const shown = messages.filter(
      ({ ts, thread_ts: thread }) => (thread === undefined || thread === ts) && ts > (given.oldest ?? '0'),
    )
    return page(shown.toReversed(), given, messages)
  }),
  'conversations.replies': method({ ...paged(), ts: z.string() }, (state, given) => {
    const { messages } = state.room(given.channel)
    const root = messages.find(({ ts }) => ts === given.ts)
    if (root === undefined) throw new Refusal('thread_not_found')
    const replies = messages.filter(
      ({ ts, thread_ts: thread }) => thread === root.ts && ts > (given.oldest ?? '0'),
    )
    return page([root, ...replies], given, messages)
  }),
  'views.open': method(
    { trigger_id: z.string(), view: json(modalView, 'invalid_arguments') },
    (state, { trigger_id: trigger, view }) => ({ view: { id: state.openView(trigger, view) } }),
  ),
}

/** Returns a method that validates and parses its arguments, which arrive as form fields. */
function method<Shape extends z.ZodRawShape>(
  shape: Shape,
  run: (state: SlackState, given: z.infer<z.ZodObject<Shape, z.core.$strict>>) => object,
): Method {
  const schema = z.strictObject(shape)
  return (state, given) => {
    const read = schema.safeParse(given)
    if (read.success) return run(state, read.data)
    const [issue] = read.error.issues
    const own = issue?.code === 'custom' ? issue.message : undefined
    throw new Refusal(own ?? 'invalid_arguments')
  }
}

function json<Schema extends z.ZodType>(schema: Schema, refusal: string) {
  return z.string().transform((text, context): z.infer<Schema> => {
    const read = schema.safeParse(JSON.parse(text))
    if (read.success) return read.data
    context.addIssue({ code: 'custom', message: refusal })
    return z.NEVER
  })
}

function flag() {
  return z.enum(['true', 'false']).optional()
}

function written() {
  return {
    channel: z.string(),
    // Slack truncates longer text.
    text: z.string().min(1).max(40_000),
    blocks: z
      .string()
      .refine((text) => text.length <= 13_200, { error: 'msg_blocks_too_long' })
      .pipe(json(messageBlocks, 'invalid_blocks'))
      .optional(),
    parse: z.enum(['none', 'full']).optional(),
    link_names: flag(),
  }
}

function paged() {
  return {
    channel: z.string(),
    oldest: z
      .string()
      .regex(/^\d+(\.\d{6})?$/)
      .optional(),
    limit: z.coerce.number().int().min(1).max(999).default(100),
    cursor: z.string().regex(/^\d+$/).optional(),
    include_all_metadata: flag(),
  }
}

interface PageArguments {
  readonly limit: number
  readonly cursor?: string | undefined
  readonly include_all_metadata?: 'true' | 'false' | undefined
}

function page(found: readonly Message[], given: PageArguments, all: readonly Message[]): object {
  const { limit, cursor = '0', include_all_metadata: withMetadata } = given
  const from = Number(cursor)
  const messages = found.slice(from, from + limit).map((message) => {
    const replies = all.filter(({ ts, thread_ts: thread }) => thread === message.ts && ts !== message.ts)
    const latest = replies.at(-1)?.ts
    return {
      ...shown(message),
      ...(latest === undefined
        ? {}
        : { thread_ts: message.ts, reply_count: replies.length, latest_reply: latest }),
      ...(withMetadata === 'true' && message.metadata !== undefined ? { metadata: message.metadata } : {}),
    }
  })
  const more = from + limit < found.length
  return { messages, has_more: more, response_metadata: { next_cursor: more ? String(from + limit) : '' } }
}

interface Written {
  readonly text: string
  readonly blocks?: MessageBlocks | undefined
  readonly parse?: 'none' | 'full' | undefined
  readonly link_names?: 'true' | 'false' | undefined
}

const pings = ({ text, blocks = [], parse, link_names: names }: Written): readonly string[] =>
  called(blocks, text, parse === 'full' || names === 'true')
