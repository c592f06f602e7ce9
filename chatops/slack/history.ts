import type { types } from '@slack/bolt'
import { z } from 'zod'
import { createCache } from '../core/cache.ts'
import type { ChatPlace, ChatEvent } from '../core/platform.ts'
import type { SlackIdentity } from './account.ts'
import type { Api } from './api.ts'
import { type SlackContext, readSlackEvent, mentions, messageSchema, type SlackMessage } from './hear.ts'

const cursorSchema = z.record(
  z.string(),
  z.strictObject({
    /** The newest message at the time the channel was first read. Older messages are ignored. */
    began: z.string(),
    /** The newest message that was read. */
    read: z.string(),
  }),
)

/** The timestamps up to which each channel was read. `Platform.listen` passes the cursor as JSON. */
export type Cursor = Readonly<z.infer<typeof cursorSchema>>

export const readCursor = (text: string | undefined): Cursor =>
  text === undefined ? {} : cursorSchema.parse(JSON.parse(text))

/** How far back threads and the bot's own messages are searched. */
const LOOK_BACK_SECONDS = 7 * 24 * 3600
/** Slack's maximum number of messages per response. */
const PAGE_SIZE = 999

/**
 * Reads messages newer than the cursor from the channels and the bot's threads. The result may include events that were
 * already delivered, with the same ids. A channel without a cursor starts from now. Throws the same errors as `Api`.
 */
export async function readMissed(
  api: Api,
  context: SlackContext,
  since: Cursor,
): Promise<{ readonly heard: readonly ChatEvent[]; readonly cursor: Cursor }> {
  const found: ChatEvent[] = []
  const cursor: z.infer<typeof cursorSchema> = {}
  for (const channel of context.channels) {
    const from = since[channel]?.read
    const [latest = [], ...older] = await readChannel(api, channel, from)
    // Messages that arrive while older pages are being read are picked up next time.
    const read = latest.flatMap(({ ts, latest_reply: reply = ts }) => [ts, reply]).reduce(later, from ?? '0')
    cursor[channel] = { began: since[channel]?.began ?? read, read }
    if (from === undefined) continue
    const roots = [latest, ...older].flat()
    for (const message of [...roots, ...(await readReplies(api, context.self, channel, roots, from))]) {
      const heard = message.ts > from ? await readSlackEvent(context, channel, message) : undefined
      if (heard !== undefined) found.push(heard)
    }
  }
  return { heard: found.toSorted((one, other) => one.atMs - other.atMs), cursor }
}

const later = (one: string, other: string): string => (one > other ? one : other)

/** Without `from`, reads only the newest page. */
function readChannel(api: Api, channel: string, from: string | undefined): Promise<Pages> {
  const oldest = Math.max(0, Number(from ?? 0) - LOOK_BACK_SECONDS).toFixed(6)
  return collect(historyPages(api, channel, oldest), from === undefined ? 1 : Infinity)
}

async function readReplies(
  api: Api,
  self: SlackIdentity,
  channel: string,
  roots: readonly SlackMessage[],
  from: string,
): Promise<readonly SlackMessage[]> {
  const threads = roots.filter((root) => (root.latest_reply ?? '') > from && isOwn(root, self))
  const replies: SlackMessage[] = []
  for (const { ts: thread } of threads)
    for await (const page of threadPages(api, channel, thread, from))
      replies.push(...page.filter(({ ts }) => ts !== thread))
  return replies
}

/** True if a thread with this first message belongs to the bot. */
const isOwn = (root: SlackMessage, self: SlackIdentity): boolean =>
  root.user === self.user || root.bot_id === self.bot || mentions(root.text, self)

/** Checks whether a thread belongs to the bot, and caches the result. */
export function createThreadCheck(api: Api, self: SlackIdentity): SlackContext['isOwnThread'] {
  const cache = createCache<boolean>()
  return (channel, thread) =>
    cache(`${channel}/${thread}`, async () => {
      const [[root] = []] = await collect(threadPages(api, channel, thread, '0', 1), 1)
      return root !== undefined && isOwn(root, self)
    })
}

/** Finds a message that was posted with this key. */
export async function findPosted(
  api: Api,
  self: SlackIdentity,
  { room, thread }: ChatPlace,
  key: string,
): Promise<string | undefined> {
  const oldest = (Date.now() / 1000 - LOOK_BACK_SECONDS).toFixed(6)
  const pages =
    thread === undefined ? historyPages(api, room, oldest) : threadPages(api, room, thread, oldest)
  for await (const page of pages) {
    const posted = page.find(({ bot_id: bot, metadata }) => bot === self.bot && keyOf(metadata) === key)
    if (posted !== undefined) return posted.ts
  }
  return undefined
}

/** Invisible metadata that stores a message's key in Slack. */
export const metadataOf = (key: string): types.MessageMetadata => ({
  event_type: POSTED,
  event_payload: { key },
})

const POSTED = 'quorate_posted'

const keyOf = (metadata: SlackMessage['metadata']): unknown =>
  metadata?.event_type === POSTED ? metadata.event_payload['key'] : undefined

type Pages = readonly (readonly SlackMessage[])[]

async function collect(pages: AsyncIterable<readonly SlackMessage[]>, most = Infinity): Promise<Pages> {
  const found: (readonly SlackMessage[])[] = []
  for await (const page of pages) if (found.push(page) >= most) break
  return found
}

const pageSchema = z.object({
  messages: z.array(messageSchema).default([]),
  response_metadata: z.object({ next_cursor: z.string().optional() }).optional(),
})

/** Reads the channel's top-level messages, newest first. */
const historyPages = (api: Api, channel: string, oldest: string) =>
  pagesOf((cursor) =>
    api(({ conversations }) =>
      conversations.history({ channel, oldest, limit: PAGE_SIZE, include_all_metadata: true, ...cursor }),
    ),
  )

/** Reads a thread's messages, oldest first. The first message is always included. */
const threadPages = (api: Api, channel: string, ts: string, oldest: string, limit = PAGE_SIZE) =>
  pagesOf((cursor) =>
    api(({ conversations }) =>
      conversations.replies({ channel, ts, oldest, limit, include_all_metadata: true, ...cursor }),
    ),
  )

async function* pagesOf(
  read: (cursor: { readonly cursor?: string }) => Promise<unknown>,
): AsyncGenerator<readonly SlackMessage[]> {
  for (let cursor = ''; ;) {
    const page = pageSchema.parse(await read(cursor === '' ? {} : { cursor }))
    yield page.messages
    cursor = page.response_metadata?.next_cursor ?? ''
    if (cursor === '') return
  }
}
