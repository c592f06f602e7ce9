import { z } from 'zod'

/** Other clients may send anything: a field with an unexpected value counts as missing. */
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
  /** The choices of one of the bot's messages. */
  'quorate.choices': z.array(z.string()).catch([]),
}

const contentSchema = z.object({
  ...text,
  'm.relates_to': relation,
  'm.new_content': z.object(text).optional().catch(undefined),
  membership: z.string().optional().catch(undefined),
  /** `Posting.key` of one of the bot's messages. */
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
      /** The last edit of the message by its author. */
      'm.relations': z
        .object({ 'm.replace': z.object({ content: contentSchema }).optional() })
        .optional()
        .catch(undefined),
    })
    .optional()
    .catch(undefined),
})

export type MatrixEvent = z.infer<typeof eventSchema>

/** The text of a message after its last edit. It is current only if the event was fetched just now. */
export const latest = ({ content, unsigned }: MatrixEvent): MessageText =>
  unsigned?.['m.relations']?.['m.replace']?.content['m.new_content'] ?? content

/** The id of the thread that an event is in. */
export const threadOf = ({
  'm.relates_to': { rel_type: kind, event_id: id },
}: EventContent): string | undefined => (kind === 'm.thread' ? id : undefined)
