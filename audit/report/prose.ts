import { unescaped } from '../../views/run/markdown.ts'
import { type Content, html } from './markup.ts'

/** Renders the Markdown of a runbook's author: paragraphs, lists and fenced code, with `inlineHtml` inside. */
export const proseHtml = (markdown = ''): Content =>
  markdown
    .split(/^```.*\n?/m)
    .map((part, at) => (at % 2 === 1 ? html`<pre>${part}</pre>` : part.split(/\n\s*\n/).map(blockHtml)))

function blockHtml(block: string): Content {
  const [lead = '', ...rest] = block.split(/^ *(?:[-*]|\d+\.) +/m)
  const items = rest.map((item) => html`<li>${inlineHtml(item)}</li>`)
  const isNumbered = /^ *\d/.test(block.slice(lead.length))
  return [
    lead.trim() !== '' && html`<p>${inlineHtml(lead.replace(/^#+ (.+)/gm, '**$1**'))}</p>`,
    items.length > 0 &&
      (isNumbered
        ? html`<ol>
            ${items}
          </ol>`
        : html`<ul>
            ${items}
          </ul>`),
  ]
}

const token =
  /`((?:\\.|[^`\\])+)`|\*\*((?:\\.|[^*\\])+)\*\*|\[([^[\]\\]+)\]\((https?:\/\/[^\s()\\]+)\)|(?:\\.|[^`*[\\])+|./gs

/** Renders code, bold text and web links. Interpolated values are escaped, so they cannot add markup. */
export const inlineHtml = (markdown: string): Content =>
  [...markdown.matchAll(token)].map(([whole, code, bold, label, url]) => {
    if (code !== undefined) return html`<code>${unescaped(code)}</code>`
    if (bold !== undefined) return html`<strong>${inlineHtml(bold)}</strong>`
    return url === undefined ? unescaped(whole) : html`<a href="${url}" rel="noreferrer">${label}</a>`
  })

const withCode =
  (quoted: RegExp) =>
  (text = ''): Content =>
    text.split(quoted).map((part, at) => (at % 2 === 1 ? html`<code>${part}</code>` : part))

/** Renders one of Quorate's messages, in which backticks mark names and commands. */
export const messageHtml = withCode(/`([^`\n]+)`/)

/** Renders text that may quote a user's script, whose backticks have a meaning. Only Quorate's commands become code. */
export const quotedHtml = withCode(/`(quorate [^`\n]+)`/)
