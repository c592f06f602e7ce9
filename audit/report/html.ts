import { type Block, type Blocks, isBlank, isList, isPart, type Text } from './content.ts'
import { documentOf, policyOf, section, tableOf, listHtml } from './document.ts'
import { patterns } from './html-pictures.ts'
import { type Content, html } from './markup.ts'
import type { Report } from './model.ts'
import { renderSections, reportTitle } from './sections.ts'
import { moment } from './times.ts'
import { truncatedWithCount } from './visible.ts'
import { badge } from './words.ts'
import { quotedHtml } from './prose.ts'

/** Returns the URL of a blob, such as the full output of a command. */
export type BlobUrl = (sha256: string) => string

/** Renders the report as a single file without scripts. `writtenMs` is the time at which it is generated. */
export function htmlReport(report: Report, writtenMs: number): string {
  const title = reportTitle(report)
  return documentOf(
    title,
    policyOf(["form-action 'none'"]),
    html`<main>
      <h1>${title}</h1>
      <p class="note">Generated at ${moment(writtenMs)} UTC from Quorate’s audit log. All times are UTC.</p>
      ${reportBody(report)}
    </main>`,
  )
}

/** Renders the sections of the report, for a page that has its own title. */
export const reportBody = (report: Report, blobUrl?: BlobUrl): Content => [
  patterns,
  renderSections(report, (all) =>
    all.map(({ id, title, blocks }) => section(id, title, blocksHtml(blocks, blobUrl))),
  ),
]

const blocksHtml = (blocks: Blocks, blobUrl?: BlobUrl): Content =>
  blocks.map((block) => block && blockHtml(block, blobUrl))

function blockHtml(block: Block, blobUrl?: BlobUrl): Content {
  const line = (text: Text): Content => textHtml(text, blobUrl)
  switch (block.kind) {
    case 'paragraph':
      return html`<p class="${block.style}">${line(block.text)}</p>`
    case 'heading':
      return html`<h3>${line(block.text)}</h3>`
    case 'list':
      return listHtml(block.items.map(line))
    case 'terms':
      return html`<dl>
        ${block.terms.map(
          ([name, value]) =>
            !isBlank(value) &&
            html`<dt>${name}</dt>
              <dd>${line(value)}</dd> `,
        )}
      </dl>`
    case 'quote':
      return block.preformatted
        ? html`<pre>${block.text}</pre>`
        : html`<p class="lines">${quotedHtml(block.text)}</p>`
    case 'table':
      return tableOf(
        block.caption,
        block.rows,
        block.columns.map(([title, kind], at) => [title, (cells) => line(cells[at]), kind]),
        'cards',
      )
    case 'box':
      return html`<div class="box ${block.tone}">${blocksHtml(block.blocks, blobUrl)}</div>`
    case 'details':
      return html`<details class="${block.style}" ${block.open && html`open`}>
        <summary>${line(block.summary)}</summary>
        <div class="in">${blocksHtml(block.blocks, blobUrl)}</div>
      </details>`
    case 'drawing':
      return block.markup
  }
}

export function textHtml(text: Text, blobUrl?: BlobUrl): Content {
  if (text === undefined || text === false) return undefined
  if (isList(text)) return text.map((one) => textHtml(one, blobUrl))
  if (!isPart(text)) return quotedHtml(truncatedWithCount(String(text), 2000))
  switch (text.kind) {
    case 'own':
      return text.text
    case 'code':
      return html`<code>${truncatedWithCount(text.text, 2000)}</code>`
    case 'label':
      return badge(text.label)
    case 'aside':
      return html`<span class="aside">${textHtml(text.text, blobUrl)}</span>`
    case 'items':
      return listHtml(text.items.map((item) => textHtml(item, blobUrl)))
    case 'blob':
      return blobUrl && html`, <a href="${blobUrl(text.sha256)}">full output</a>`
  }
}
