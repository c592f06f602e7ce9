import { z } from 'zod'

/** Other clients can send anything, so a field with an unexpected value is treated as missing. */
const relation = z
  .object({
    rel_type: z.string().optional().catch(undefined),
    event_id: z.string().optional().catch(undefined),
    /** The emoji of a reaction. */
    key: z.string().optional().catch(undefined),
    'm.in_reply_to': z.object({ event_id: z.string() }).optional().catch(undefined),
  })
  .catch({})

const text = {
  msgtype: z.string().catch(''),
  body: z.string().catch(''),
  formatted_body: z.string().catch(''),
  'm.mentions': z.object({ user_ids: z.array(z.string()) }).catch({ user_ids: [] }),
  /** The choices offered by a bot message. */
  'quorate.choices': z.array(z.string()).catch([]),
}

const contentSchema = z.object({
  ...text,
  'm.relates_to': relation,
  'm.new_content': z.object(text).optional().catch(undefined),
  membership: z.string().optional().catch(undefined),
  /** The `Posting.key` of a bot message. */
  'quorate.key': z.string().optional().catch(undefined),
})

export type EventContent = z.infer<typeof contentSchema>
export type MessageText = Pick<EventContent, keyof typeof text>

export const eventSchema = z.object({
  event_id: z.string(),
  type: z.string(),
  sender: z.string(),
  origin_server_ts: z.number(),
  state_key: z.string().optional(),
  content: contentSchema,
  unsigned: z
    .object({
      prev_content: z.object({ membership: z.string().optional() }).optional(),
      /** The author's latest edit of the message. */
      'm.relations': z
        .object({ 'm.replace': z.object({ content: contentSchema }).optional() })
        .optional()
        .catch(undefined),
    })
    .optional()
    .catch(undefined),
})

export type MatrixEvent = z.infer<typeof eventSchema>

/** Returns a message's text as of its latest edit. This is only up to date if the event was just fetched. */
export const latest = ({ content, unsigned }: MatrixEvent): MessageText =>
  unsigned?.['m.relations']?.['m.replace']?.content['m.new_content'] ?? content

/** Returns the ID of an event's thread. */
export const matrixThread = ({
  'm.relates_to': { rel_type: kind, event_id: id },
}: EventContent): string | undefined => (kind === 'm.thread' ? id : undefined)
