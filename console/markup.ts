import { listHtml } from '../audit/report/document.ts'
import { type Content, html, type Markup } from '../audit/report/markup.ts'
import type { MemberStatus } from '../dsl/inventory/member-status.ts'
import { type Line, lineText, type Span } from '../views/run/lines.ts'
import { memberView } from '../views/run/run.ts'
import { inlineHtml } from '../audit/report/commonmark.ts'
import { quotedHtml } from '../audit/report/prose.ts'
import { moment, counted } from '../audit/report/times.ts'

/** Renders run views as HTML. */

export const linesHtml = (lines: readonly Line[]): Content =>
  lines.map((line) => {
    const { kind, tone = '' } = line
    const spans = line.markdown === undefined ? line.spans.map(spanHtml) : inlineHtml(line.markdown.trimEnd())
    if (kind === 'block') return html`<pre class="table" tabindex="0">${lineText(line)}</pre>`
    const [name, ...value] = line.spans
    if (kind === 'item' && typeof name === 'object' && name.kind === 'strong') {
      const shown = value.map((span, at) =>
        at === 0 && typeof span === 'string' ? span.replace(/^: /, '') : span,
      )
      return html`<dl class="row">
        <dt>${name.text}</dt>
        <dd>${shown.map(spanHtml)}</dd>
      </dl>`
    }
    if (kind === 'item') return listHtml([spans])
    return html`<p class="${tone}"><span class="exact ${kind === 'title' ? 'state' : ''}">${spans}</span></p>`
  })

function spanHtml(span: Span): Content {
  if (typeof span === 'string') return quotedHtml(span)
  if (span.kind === 'link') return html`<a href="${span.url}">${span.text}</a>`
  return span.kind === 'code' ? html`<code>${span.text}</code>` : html`<strong>${span.text}</strong>`
}

export const membersHtml = (members: readonly MemberStatus[], nowMs: number): Markup =>
  html`<ul class="members" aria-label="Members">
    ${members.map((member) => {
      const { sign, word, tone } = memberView(member.outdated ? member : { ...member, why: '' }, nowMs)
      return html`<li>
        <span class="state ${tone}"><span aria-hidden="true">${sign}</span> ${member.name}</span> on
        ${member.host}
        <div class="under">${member.healthy && 'healthy, '}${word}</div>
        ${!member.outdated && whyHtml(member.name, member.why)}
      </li>`
    })}
  </ul>`

/** Says why a form was not accepted. */
export const problemHtml = (message: string | undefined): Content =>
  message !== undefined && html`<p class="box bad exact" role="alert">${quotedHtml(message)}</p>`

/** Folds an error message, which can be long. */
export const whyHtml = (name: string, why: string): Content =>
  why !== '' &&
  html`<details class="under" id="why-${name}">
    <summary>Why</summary>
    ${why}
  </details>`

/** `12 s`, `5 min`, `3 h`, `40 days` */
export function roughly(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000))
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : counted(Math.round(seconds / 86_400), 'day')
}

/** The script updates an age in place, so that its part keeps the focus and the selection. */
export function ageHtml(atMs: number): Markup {
  const age = `${roughly(Date.now() - atMs)} ago`
  return html`<time title="${moment(atMs)} UTC">${age}</time>`
}

/** Renders links that select one value of a query parameter. */
export const tabs = (
  label: string,
  links: readonly (readonly [text: string, url: string, isActive: boolean])[],
): Markup =>
  html`<nav class="pages" aria-label="${label}">
    <span class="note">${label}</span>
    ${links.map(([text, url, isActive]) => html`<a href="${url}" ${flag(isActive, html`aria-current="true"`)}>${text}</a>`)}
  </nav>`

/** A part of a page that the script keeps up to date. With a `version`, it is replaced only when that changes. */
export const live = (name: string, content: Content, version?: string): Markup =>
  html`<div data-live="${name}" ${version !== undefined && html`data-version="${version}"`}>${content}</div>`

/** Reloads the page in browsers without JavaScript. */
export const reloading = html`<noscript><meta http-equiv="refresh" content="3" /></noscript>`

export const hidden = (fields: Readonly<Record<string, string | number | undefined>>): Content =>
  Object.entries(fields).map(
    ([name, value]) => value !== undefined && html`<input type="hidden" name="${name}" value="${value}" />`,
  )

/** An attribute without a value, such as `checked`. */
export const flag = (isSet: boolean, attribute: Markup): Content => isSet && attribute
