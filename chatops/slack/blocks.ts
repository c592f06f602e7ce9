import type { types } from '@slack/bolt'
import { shortened } from '../../dsl/util/text.ts'
import {
  type Capacity,
  type Choice,
  displayedLines,
  joiner,
  legible,
  type Message,
  plainText,
} from '../message/message.ts'
import { userOf } from './account.ts'
import type { Line, Span } from '../../views/run/lines.ts'

type RichText = types.RichTextBlock
type Part = types.RichTextBlockElement

/**
 * Renders a message as rich text blocks, in which Slack parses no markup, and as plain text for notifications. A
 * message that exceeds Slack's limits is cut. The limits are 50 blocks, 25 buttons, 3,000 characters per
 * text element and about 13,000 for all blocks together. The last limit is undocumented:
 * https://github.com/slackapi/bolt-js/issues/2509.
 */
export function renderForSlack(message: Message): {
  readonly text: string
  readonly blocks: types.KnownBlock[]
} {
  const text = shortened(inert(plainText(message)), NOTIFICATION_CHARACTERS).replace(
    /[&<>]/g,
    (character) => escapes[character] ?? character,
  )
  return { text: text === '' ? '…' : text, blocks: [...richText(message), ...buttons(message.choices ?? [])] }
}

/** Breaks up URLs, host names and mentions in the text of a notification, which the channel does not show. */
const inert = (text: string): string =>
  legible(text.replace(/[^\S\n]+/g, ' '))
    .replace(/:\/\//g, `:${joiner}//`)
    .replace(/@(?=\S)/g, `@${joiner}`)
    .replace(/(?<=[\p{L}\d])\.(?=\p{L}{2,})/gu, `.${joiner}`)

const escapes: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }
const NOTIFICATION_CHARACTERS = 2_000
/** Text gets 9,000 of the 13,000 characters, and buttons and mentions the rest. The JSON around a span takes 80. */
export const slackCapacity: Capacity = { most: 9_000, sizeOf: (span) => JSON.stringify(span).length + 80 }
const MOST_MENTIONS = 20
const MOST_BUTTONS = 25

function richText(message: Message): RichText[] {
  const { mention = [] } = message
  const parts = grouped(displayedLines(message, slackCapacity)).map(part)
  const users = mention
    .slice(0, MOST_MENTIONS)
    .map((account): types.RichTextElement => ({ type: 'user', user_id: userOf(account) }))
  if (users.length > 0)
    parts.push({
      type: 'rich_text_section',
      elements: users.flatMap((user) => [user, { type: 'text', text: ' ' }]),
    })
  return parts.length === 0 ? [] : [{ type: 'rich_text', elements: parts }]
}

/** Groups consecutive lines of the same kind. A title counts as text. */
function grouped(lines: readonly Line[]): readonly (readonly Line[])[] {
  const found: Line[][] = []
  for (const line of lines) {
    const before = found.at(-1)
    if (before?.[0] !== undefined && shape(before[0]) === shape(line)) before.push(line)
    else found.push([line])
  }
  return found
}

const shape = ({ kind }: Line): 'text' | 'item' | 'block' => (kind === 'title' ? 'text' : kind)

function part(lines: readonly Line[]): Part {
  const kind = lines[0]?.kind
  if (kind === 'item')
    return {
      type: 'rich_text_list',
      style: 'bullet',
      elements: lines.map((line) => ({ type: 'rich_text_section', elements: elements(line) })),
    }
  const joined = lines.flatMap((line, at) => [...(at === 0 ? [] : [newline]), ...elements(line)])
  return kind === 'block'
    ? { type: 'rich_text_preformatted', elements: joined }
    : { type: 'rich_text_section', elements: joined }
}

type Element = types.RichTextText | types.RichTextLink

const newline: Element = { type: 'text', text: '\n' }

const elements = ({ kind, spans }: Line): Element[] =>
  spans.length === 0 ? [{ type: 'text', text: ' ' }] : spans.map((span) => element(span, kind))

function element(span: Span, line: Line['kind']): Element {
  if (typeof span === 'string')
    return { type: 'text', text: span, ...(line === 'title' ? { style: { bold: true } } : {}) }
  const style = { bold: line === 'title' || span.kind === 'strong', code: span.kind === 'code' }
  // Slack accepts no styles in preformatted text.
  const styled = line === 'block' ? {} : { style }
  const { text } = span
  return span.kind === 'link'
    ? { type: 'link', url: span.url, text, ...styled }
    : { type: 'text', text, ...styled }
}

function buttons(choices: readonly Choice[]): types.ActionsBlock[] {
  const elements = choices.slice(0, MOST_BUTTONS).map(({ word, label, danger }): types.Button => ({
    type: 'button',
    action_id: word,
    value: word,
    text: { type: 'plain_text', text: shortened(legible(label), 75), emoji: false },
    ...(danger === true ? { style: 'danger' } : {}),
  }))
  return elements.length === 0 ? [] : [{ type: 'actions', elements }]
}
