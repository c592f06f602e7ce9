import { type Capacity, displayedLines, joiner, type Message } from '../message/message.ts'
import { signs } from './choices.ts'
import { type Line, type Span, spanText, text } from '../../views/run/lines.ts'

/**
 * Renders the content of an `m.room.message` as plain text and HTML, escaping all text. An `m.notice` does not trigger
 * notifications, so a message with mentions is sent as `m.text`.
 */
export function renderForMatrix(message: Message) {
  const { choices = [], mention = [] } = message
  const labels = choices.map(({ word, label }) => `${signs[word]} ${label}`).join('   ')
  const fitting = displayedLines(message, matrixCapacity)
  const rows = [...fitting, ...(labels === '' ? [] : [text(labels)])].map((line) => ({
    text: plainLine(line),
    html: htmlOf(line),
    block: line.kind === 'block',
  }))
  if (mention.length > 0)
    rows.push({ text: mention.join(' '), html: mention.map(pill).join(' '), block: false })
  return {
    msgtype: mention.length === 0 ? 'm.notice' : 'm.text',
    body: rows.map(({ text }) => text).join('\n'),
    format: 'org.matrix.custom.html',
    formatted_body: joined(rows),
    'm.mentions': mention.length === 0 ? {} : { user_ids: mention },
    'quorate.choices': choices.map(({ word }) => word),
  }
}

/**
 * `m.mentions` turns off the rules that search the plain text for names. Servers before Matrix 1.7 ignore it, so `@room`
 * is broken up for them: https://spec.matrix.org/latest/client-server-api/#user-and-room-mentions
 */
const plainLine = ({ kind, spans }: Line): string =>
  `${kind === 'item' ? '• ' : ''}${spans.map(spanBody).join('')}`.replace(/@(?=room\b)/gi, `@${joiner}`)

const spanBody = (span: Span): string =>
  `${spanText(span)}${typeof span !== 'string' && span.kind === 'link' ? ` (${span.url})` : ''}`

function htmlOf({ kind, spans }: Line): string {
  const html = spans.map((span) => spanHtml(span, kind)).join('')
  if (kind === 'title') return `<strong>${html}</strong>`
  return kind === 'item' ? `• ${html}` : html
}

function spanHtml(span: Span, kind: Line['kind']): string {
  const text = escaped(spanText(span))
  if (typeof span === 'string' || kind === 'block') return text
  if (span.kind === 'link') return `<a href="${escaped(span.url)}">${text}</a>`
  return span.kind === 'strong' ? `<strong>${text}</strong>` : `<code>${text}</code>`
}

const pill = (account: string): string =>
  `<a href="https://matrix.to/#/${encodeURIComponent(account)}">${escaped(account)}</a>`

/** Joins the rows, merging consecutive blocks. */
const joined = (rows: readonly { readonly html: string; readonly block: boolean }[]): string =>
  rows
    .map(({ html, block }, at) => {
      const [before, after] = [rows[at - 1], rows[at + 1]]
      if (!block) return `${html}${after === undefined || after.block ? '' : '<br>'}`
      const open = before?.block === true ? '\n' : '<pre><code>'
      return `${open}${html}${after?.block === true ? '' : '</code></pre>'}`
    })
    .join('')

const escaped = (text: string): string =>
  text.replace(/[&<>"']/g, (sign) => `&#${sign.codePointAt(0) ?? 0};`).replaceAll('\n', '<br>')

/**
 * An event is limited to 65,536 bytes. It contains the text twice, as plain text and as HTML, and a character can take
 * four bytes in each. Markup counts as 10 characters. Source: https://spec.matrix.org/latest/client-server-api/#size-limits
 */
export const matrixCapacity: Capacity = { most: 6_000, sizeOf: (span) => spanText(span).length + 10 }
