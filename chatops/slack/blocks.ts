import type { types } from '@slack/bolt'
import { shortened } from '../../dsl/util/text.ts'
import {
  type Choice,
  cutLines,
  inert,
  legible,
  type Message,
  plainText,
  withText,
} from '../message/message.ts'
import { userOf } from './account.ts'
import { type Line, type Span, spanText } from '../../views/run/lines.ts'

type RichText = types.RichTextBlock
type Part = types.RichTextBlockElement

/**
 * Renders a message as rich text blocks, in which Slack parses no markup, and as plain text for notifications. A
 * message that exceeds Slack's limits is truncated with "…". The limits are 50 blocks, 25 buttons, 3,000 characters per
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

const escapes: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }
const NOTIFICATION_CHARACTERS = 2_000
/** The share of the 13,000-character limit used for text. The rest is reserved for buttons and mentions. */
const JSON_CHARACTERS = 9_000
const MOST_MENTIONS = 20
const MOST_BUTTONS = 25

function richText({ lines, mention = [] }: Message): RichText[] {
  const parts = grouped(withinSlackLimits(lines)).map(part)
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

/** Removes control characters and empty spans, and truncates the lines to fit Slack's limits. */
function withinSlackLimits(lines: readonly Line[]): readonly Line[] {
  const clean = lines.map(({ kind, spans }) => ({
    kind,
    spans: spans
      .map((span) => withText(span, shortened(legible(spanText(span)), SPAN_CHARACTERS)))
      .filter((span) => spanText(span) !== ''),
  }))
  return cutLines(clean, JSON_CHARACTERS, (span) => JSON.stringify(span).length + SPAN_OVERHEAD)
}

const SPAN_CHARACTERS = 3_000
/** Size of the JSON that wraps each span. */
const SPAN_OVERHEAD = 80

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
