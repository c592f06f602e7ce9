import { documentOf, policyOf } from '../report/document.ts'
import { type Content, html } from '../report/markup.ts'
import type { Query } from './request.ts'
import type { Page, SiteFile } from './response.ts'
import { messageHtml } from '../report/prose.ts'

export const page = (title: string, content: Content, status = 200): Page => ({ status, title, content })

/** The layout shared by all pages of a site. */
export interface Frame {
  readonly name: string
  readonly links: readonly (readonly [name: string, path: string, note?: Content])[]
  /** The address of the page, which selects the active link. */
  readonly url?: string | undefined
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

/** The sections that have no link of their own. */
const parents: Readonly<Record<string, string>> = {
  '/compare': '/runs',
  '/live': '/runs',
  '/logs': '/runs',
  '/plans': '/runbooks',
  '/clusters': '/',
}

function linksHtml({ links, url = '' }: Frame): Content {
  const [section = ''] = /^\/[^/?]*/.exec(url) ?? []
  const active = section === '/' ? links[0]?.[1] : (parents[section] ?? section)
  return links.map(
    ([text, path, note]) =>
      html`<a href="${path}" ${path === active && html`aria-current="page"`}>${text}${note}</a> `,
  )
}

export function framed({ title, content, status, actions }: Page, frame: Frame): SiteFile {
  const { name, aside, script } = frame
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
          <strong class="brand">${name}</strong>
          <nav aria-label="Site">${linksHtml(frame)}</nav>
          ${aside}
        </header>
        <main id="content">
          <div class="title">
            <h1>${title}</h1>
            ${actions}
          </div>
          ${content}
        </main>`,
      script,
    ),
  }
}

export const errorPage = (status: number, title: string, message: string): Page =>
  page(
    title,
    html`<p>${messageHtml(message)}</p>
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
