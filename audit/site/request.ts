import type { IncomingMessage } from 'node:http'
import { orElse } from '../../dsl/util/attempt.ts'

export interface SiteRequest {
  readonly path: readonly string[]
  readonly query: Query
}

/** The query parameters of a page. */
export type Query = ReturnType<typeof queryOf>

/** Returns undefined if the URL is invalid. */
export function parseRequest({ url = '/' }: IncomingMessage): SiteRequest | undefined {
  return orElse(() => {
    const { pathname, searchParams } = new URL(url, 'http://site')
    const path = pathname.split('/').filter((part) => part !== '')
    return { path: path.map(decodeURIComponent), query: queryOf(searchParams) }
  })
}

export function queryOf(given: URLSearchParams, maxLength = 500) {
  return {
    /** Returns the trimmed value, or undefined when it is missing or empty. */
    text: (name: string) => given.get(name)?.trim().slice(0, maxLength) || undefined,
    all: (name: string): readonly string[] =>
      given.getAll(name).map((value) => value.trim().slice(0, maxLength)),
    /** Returns a URL with the current parameters plus `changes`, such as `/?cluster=demo&after=…`. */
    with(path: string, changes: Readonly<Record<string, string | undefined>>): string {
      const next = new URLSearchParams([...given].filter(([, value]) => value !== ''))
      for (const [name, value] of Object.entries(changes)) {
        next.delete(name)
        if (value !== undefined) next.set(name, value)
      }
      const search = next.toString()
      return search === '' ? path : `${path}?${search}`
    },
  }
}

/**
 * Checks the Host header to prevent DNS rebinding, where another site points its own host name at this address to read
 * the audit log. IP addresses and `localhost` are safe because they cannot be rebound.
 */
export function isAllowedHost(host: string | undefined, names: readonly string[]): boolean {
  const name = /^(\[[0-9a-f:.]+\]|[^:]+)(?::\d+)?$/i.exec(host ?? '')?.[1]?.toLowerCase()
  if (name === undefined) return false
  if (name === 'localhost' || name.startsWith('[')) return true
  return /^\d{1,3}(?:\.\d{1,3}){3}$/.test(name) || names.some((one) => one.toLowerCase() === name)
}
