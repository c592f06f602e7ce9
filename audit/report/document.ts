import { type Content, html, type Markup, markupText } from './markup.ts'
import { style, styleHash, hashSource } from './style.ts'

/**
 * Builds the content security policy, which allows only our own style sheet and script: no images, fonts or frames.
 * `more` adds directives, for example to allow forms.
 */
export const policyOf = (more: readonly string[], script?: string): string =>
  [
    "default-src 'none'",
    `style-src ${styleHash}`,
    "base-uri 'none'",
    ...(script === undefined ? [] : [`script-src ${hashSource(script)}`, "connect-src 'self'"]),
    ...more,
  ].join('; ')

/** Renders a complete page. `policy` is the content security policy, which must contain the style sheet's hash. */
export function documentOf(title: string, policy: string, body: Content, script?: string): string {
  const head = html`<meta charset="utf-8" />
    <meta http-equiv="Content-Security-Policy" content="${policy}" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <meta name="referrer" content="same-origin" />
    <title>${title}</title>`
  return `<!doctype html>\n<html lang="en">\n<head>\n${markupText(head)}\n<style>${style}</style>\n</head>\n<body>\n${markupText(html`${body}`)}\n${script === undefined ? '' : `<script>${script}</script>\n`}</body>\n</html>\n`
}

/** Renders a section with a heading. Screen readers use the heading as its name. */
export const section = (id: string, title: string, ...content: readonly Content[]): Markup =>
  html`<section aria-labelledby="${id}">
    <h2 id="${id}">${title}</h2>
    ${content}
  </section>`

export const listHtml = (items: readonly Content[]): Markup =>
  html`<ul>
    ${items.map((item) => html`<li>${item}</li>`)}
  </ul>`

/** Renders a table. A table wider than the page scrolls independently, and can be scrolled with the keyboard. */
export const htmlTable = (
  caption: string,
  heads: readonly (string | readonly [title: string, style: string])[],
  rows: readonly Content[],
  kind = '',
): Markup =>
  html`<div class="scroll" role="region" aria-label="${caption}" tabindex="0">
    <table class="${kind}">
      <caption>
        ${caption}
      </caption>
      <thead>
        <tr>
          ${heads.map((head) => (typeof head === 'string' ? html`<th scope="col">${head}</th>` : html`<th scope="col" class="${head[1]}">${head[0]}</th>`))}
        </tr>
      </thead>
      <tbody>
        ${rows}
      </tbody>
    </table>
  </div>`

/** `key` marks the row header column, and `short` marks a column that must not wrap. */
export type ColumnKind = 'key' | 'short' | 'number'

export type Column<Row> = readonly [title: string, cell: (row: Row) => Content, kind?: ColumnKind | undefined]

/** Renders a `table` with one row for each item. */
export function tableOf<Row>(
  caption: string,
  rows: readonly Row[],
  columns: readonly Column<Row>[],
  style = '',
) {
  const heads = columns.map(([title, , kind]) => (kind === 'number' ? ([title, 'n'] as const) : title))
  const rowOf = (row: Row) =>
    html`<tr>
      ${columns.map(([title, cell, kind]) => cellOf(title, cell(row), kind))}
    </tr>`
  return htmlTable(caption, heads, rows.map(rowOf), style)
}

function cellOf(title: string, content: Content, kind: ColumnKind | undefined): Markup {
  if (kind === 'key') return html`<th scope="row">${content}</th>`
  const style = kind === 'number' ? 'n' : kind === 'short' ? 'w' : ''
  return html`<td class="${style}" data-of="${title}:">${content}</td>`
}
