import { documentOf, policyOf } from '../report/document.ts'
import { type Content, html } from '../report/markup.ts'
import type { Query } from './request.ts'
import type { Page, SiteFile } from './response.ts'

export const page = (title: string, content: Content, status = 200): Page => ({ status, title, content })

/** The layout shared by all pages of a site. */
export interface Frame {
  readonly name: string
  readonly links: readonly (readonly [name: string, path: string])[]
  /** Extra content for the navigation bar. */
  readonly aside?: Content
  /** The only script that the pages are allowed to run. */
  readonly script?: string
}

export const recordLinks: Frame['links'] = [
  ['Runs', '/runs'],
  ['Recoveries', '/recoveries'],
  ['Durations', '/durations'],
]

export function framed({ title, content, status }: Page, { name, links, aside, script }: Frame): SiteFile {
  const policy = policyOf(["form-action 'self'"], script)
  return {
    status,
    type: 'text/html; charset=utf-8',
    headers: { 'content-security-policy': `${policy}; frame-ancestors 'none'` },
    body: documentOf(
      `${title} · ${name}`,
      policy,
      html`<header>
          <a class="skip" href="#content">Skip to content</a>
          <nav class="top" aria-label="Site">
            <strong>${name}</strong>
            ${links.map(([text, path]) => html`<a href="${path}">${text}</a> `)} ${aside}
          </nav>
        </header>
        <main id="content">
          <h1>${title}</h1>
          ${content}
        </main>`,
      script,
    ),
  }
}

export const errorPage = (status: number, title: string, message: string): Page =>
  page(
    title,
    html`<p>${message}</p>
      <p><a href="/">Go to the home page</a></p>`,
    status,
  )

export const runPath = (run: string, more = ''): string => `/runs/${encodeURIComponent(run)}${more}`

/** Renders a filter form field, prefilled from the query. */
export const field = (query: Query, name: string, label: string, type = 'text') =>
  html`<div>
    <label for="${name}">${label}</label>
    <input id="${name}" name="${name}" type="${type}" value="${query.text(name) ?? ''}" autocomplete="off" />
  </div>`

/** Renders the filter fields for the range of start dates. */
export const dateFields = (query: Query) =>
  html`${field(query, 'since', 'Started on or after', 'date')}
  ${field(query, 'until', 'Started on or before', 'date')}`
