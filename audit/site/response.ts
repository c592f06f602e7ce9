import type { ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { policyOf } from '../report/document.ts'
import type { Content } from '../report/markup.ts'

export type SiteResponse = Page | SiteFile

/** A page without the site layout. */
export interface Page {
  readonly status: number
  readonly title: string
  readonly content: Content
  /** Shown beside the title. */
  readonly actions?: Content
}

export interface SiteFile {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string | string[]>>
  readonly type: string
  readonly body: string | Uint8Array | AsyncIterable<Uint8Array>
  /** The browser saves the body under this name instead of showing it. */
  readonly saveAs?: string
}

/** Disallows scripts, framing, caching and cross-origin access. */
const headers = {
  'content-security-policy': policyOf(["form-action 'self'", "frame-ancestors 'none'"]),
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
  // With `no-referrer`, a browser would send a form with the origin `null`: https://fetch.spec.whatwg.org/#origin-header.
  'referrer-policy': 'same-origin',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
}

export async function send(response: ServerResponse, answer: SiteFile): Promise<void> {
  const { status = 200, type, body, saveAs } = answer
  const whole = typeof body === 'string' || body instanceof Uint8Array
  response.writeHead(status, {
    ...headers,
    ...answer.headers,
    'content-type': type,
    ...(saveAs !== undefined && { 'content-disposition': `attachment; filename="${fileName(saveAs)}"` }),
    ...(whole ? { 'content-length': Buffer.byteLength(body) } : {}),
  })
  if (whole) response.end(body)
  else if (response.req.method === 'HEAD') response.end()
  else await pipeline(body, response)
}

const fileName = (name: string): string => name.replace(/[^\w.-]/g, '_').slice(0, 120)
