import { listHtml } from '../audit/report/document.ts'
import { type Content, html, type Markup } from '../audit/report/markup.ts'
import type { MemberStatus } from '../dsl/inventory/member-status.ts'
import { type Line, lineText, type Span } from '../views/run/lines.ts'
import { memberView } from '../views/run/run.ts'

/** Renders run views as HTML. */

export const linesHtml = (lines: readonly Line[]): Content =>
  lines.map((line) => {
    const { kind, tone = '' } = line
    const spans = line.spans.map(spanHtml)
    if (kind === 'block') return html`<pre class="table" tabindex="0">${lineText(line)}</pre>`
    if (kind === 'item') return listHtml([spans])
    return html`<p class="${tone}"><span class="exact ${kind === 'title' ? 'state' : ''}">${spans}</span></p>`
  })

function spanHtml(span: Span): Content {
  if (typeof span === 'string') return span
  if (span.kind === 'link') return html`<a href="${span.url}">${span.text}</a>`
  return span.kind === 'code' ? html`<code>${span.text}</code>` : html`<strong>${span.text}</strong>`
}

export const membersHtml = (members: readonly MemberStatus[], nowMs: number): Markup =>
  html`<ul class="members" aria-label="Members">
    ${members.map((member) => {
      const { sign, word, tone } = memberView(member, nowMs)
      return html`<li>
        <span class="state ${tone}"><span aria-hidden="true">${sign}</span> ${member.name}</span> on
        ${member.host}
        <div class="under">${member.healthy && 'healthy, '}${word}</div>
      </li>`
    })}
  </ul>`

/** A part of a page that the script keeps up to date. */
export const live = (name: string, content: Content): Markup =>
  html`<div data-live="${name}">${content}</div>`

/** Reloads the page in browsers without JavaScript. */
export const reloading = html`<noscript><meta http-equiv="refresh" content="3" /></noscript>`

export const hidden = (fields: Readonly<Record<string, string | number | undefined>>): Content =>
  Object.entries(fields).map(
    ([name, value]) => value !== undefined && html`<input type="hidden" name="${name}" value="${value}" />`,
  )

/** An attribute without a value, such as `checked`. */
export const flag = (isSet: boolean, attribute: Markup): Content => isSet && attribute
