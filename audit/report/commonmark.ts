import markdownIt from 'markdown-it'
import { type Content, html, markupText, rendered } from './markup.ts'

/** Only these rules apply. HTML, images and all other syntax stay text. */
const inline = ['escape', 'entity', 'backticks', 'emphasis', 'link']
const markdown = markdownIt('zero').enable([...inline, 'list', 'fence', 'heading'])
markdown.validateLink = (url) => /^https?:\/\//.test(url)

type Token = ReturnType<typeof markdown.parse>[number]

const rules: Readonly<Record<string, (token: Token) => Content>> = {
  // `html` also reveals invisible characters.
  text: ({ content }) => content,
  fence: ({ content }) => html`<pre>${content}</pre>`,
  // An interpolated value is escaped wherever it is, but Markdown keeps the escapes in code.
  code_inline: ({ content }) => html`<code>${markdown.utils.unescapeAll(content)}</code>`,
  link_open: (token) => [rendered('<a href="'), token.attrGet('href') ?? '', rendered('" rel="noreferrer">')],
  // The outline of a page has only the page's own headings.
  heading_open: () => rendered('<p><strong>'),
  heading_close: () => rendered('</strong></p>'),
}
for (const [name, rule] of Object.entries(rules))
  markdown.renderer.rules[name] = (tokens, at) => markupText(html`${tokens[at] && rule(tokens[at])}`)

/** Renders the Markdown of a runbook's author: paragraphs, lists and fenced code, with `inlineHtml` inside. */
export const proseHtml = (text = ''): Content => rendered(markdown.render(text))

/**
 * Renders code, emphasis and web links. Interpolated values are escaped and stay text: their backticks do not end the
 * author's code, and their URLs do not complete the author's brackets to a link.
 */
export const inlineHtml = (text: string): Content =>
  rendered(
    markdown.renderInline(
      text.replace(/\\./g, (pair) => (pair === '\\`' ? '&#96;' : pair)).replace(/\]\((?=[^)]*\\:)/g, ']\\('),
    ),
  )
