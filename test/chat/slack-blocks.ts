import { z } from 'zod'

/**
 * The parts of messages and modals that Quorate uses. Unknown fields are rejected. The limits are from
 * https://docs.slack.dev/reference/block-kit and https://docs.slack.dev/reference/views.
 */
const plainText = (limit: number) =>
  z.strictObject({
    type: z.literal('plain_text'),
    text: z.string().min(1).max(limit),
    emoji: z.boolean().optional(),
  })

const style = z
  .strictObject({
    bold: z.boolean().optional(),
    code: z.boolean().optional(),
    italic: z.boolean().optional(),
  })
  .optional()
const text = z.strictObject({ type: z.literal('text'), text: z.string().min(1).max(3_000), style })
const link = z.strictObject({
  type: z.literal('link'),
  url: z.url().max(3_000),
  text: z.string().min(1).optional(),
  style,
})
const user = z.strictObject({ type: z.literal('user'), user_id: z.string().regex(/^[UW][A-Z\d]+$/), style })
const broadcast = z.strictObject({
  type: z.literal('broadcast'),
  range: z.enum(['here', 'channel', 'everyone']),
})
const section = z.strictObject({
  type: z.literal('rich_text_section'),
  elements: z.array(z.discriminatedUnion('type', [text, link, user, broadcast])).min(1),
})
const richText = z.strictObject({
  type: z.literal('rich_text'),
  elements: z
    .array(
      z.discriminatedUnion('type', [
        section,
        z.strictObject({
          type: z.literal('rich_text_list'),
          style: z.enum(['bullet', 'ordered']),
          elements: z.array(section).min(1),
        }),
        z.strictObject({
          type: z.literal('rich_text_preformatted'),
          elements: z
            .array(z.discriminatedUnion('type', [text.omit({ style: true }), link.omit({ style: true })]))
            .min(1),
        }),
      ]),
    )
    .min(1),
})
const button = z.strictObject({
  type: z.literal('button'),
  action_id: z.string().min(1).max(255),
  value: z.string().max(2_000),
  text: plainText(75),
  style: z.enum(['primary', 'danger']).optional(),
})
const actions = z.strictObject({
  type: z.literal('actions'),
  elements: z
    .array(button)
    .min(1)
    .max(25)
    .refine((all) => new Set(all.map((one) => one.action_id)).size === all.length),
})

export const messageBlocks = z.array(z.discriminatedUnion('type', [richText, actions])).max(50)
export type MessageBlocks = z.infer<typeof messageBlocks>

const option = z.strictObject({ text: plainText(75), value: z.string().min(1).max(150) })
const input = z.strictObject({
  type: z.literal('input'),
  block_id: z.string().min(1).max(255),
  label: plainText(2_000),
  hint: plainText(2_000).optional(),
  optional: z.boolean().optional(),
  element: z.discriminatedUnion('type', [
    z.strictObject({
      type: z.literal('plain_text_input'),
      action_id: z.string().min(1).max(255),
      initial_value: z.string().max(3_000).optional(),
    }),
    z.strictObject({
      type: z.literal('static_select'),
      action_id: z.string().min(1).max(255),
      options: z.array(option).min(1).max(100),
      initial_option: option.optional(),
    }),
  ]),
})

export const modalView = z.strictObject({
  type: z.literal('modal'),
  callback_id: z.string().min(1).max(255),
  private_metadata: z.string().max(3_000),
  title: plainText(24),
  submit: plainText(24),
  blocks: z.array(input).min(1).max(100),
})
export type ModalView = z.infer<typeof modalView>

/** Returns the text that a user sees. */
export function readBlocks(blocks: MessageBlocks): string {
  const parts = blocks.flatMap((block) => (block.type === 'rich_text' ? block.elements : []))
  return parts
    .flatMap((part) =>
      part.type === 'rich_text_list'
        ? part.elements.map((item) => `• ${readElements(item)}`)
        : [readElements(part)],
    )
    .join('\n')
}

type Elements = { readonly elements: readonly z.infer<typeof section>['elements'][number][] }

const readElements = ({ elements }: Elements): string =>
  elements
    .map((element) => {
      if (element.type === 'user') return `@${element.user_id}`
      if (element.type === 'broadcast') return `@${element.range}`
      return element.type === 'text' ? element.text : (element.text ?? element.url)
    })
    .join('')

/**
 * Returns who a message notifies: user IDs, `here`, `channel` or `everyone`. `names` is true if Slack also parses
 * names in the plain text.
 */
export function called(blocks: MessageBlocks, plain: string, names: boolean): readonly string[] {
  const sections = blocks
    .flatMap((block) => (block.type === 'rich_text' ? block.elements : []))
    .flatMap((part) => (part.type === 'rich_text_list' ? part.elements : [part]))
    .flatMap((part): Elements['elements'] => part.elements)
  const typed = sections.flatMap((element) =>
    element.type === 'user' ? [element.user_id] : element.type === 'broadcast' ? [element.range] : [],
  )
  const parsed = [...plain.matchAll(/<[@!]([^>|]+)(?:\|[^>]*)?>/g)].map(([, id = '']) => id)
  const named = names ? [...plain.matchAll(/@(here|channel|everyone)\b/g)].map(([, id = '']) => id) : []
  return [...new Set([...typed, ...parsed, ...named])]
}
