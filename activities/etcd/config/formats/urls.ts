import { bareAddress, bracketed } from '../../../../dsl/util/address.ts'

/** Splits a comma-separated list of URLs. */
export const urlsIn = (list = ''): readonly string[] =>
  list
    .split(',')
    .map((url) => url.trim())
    .filter(Boolean)

/** A URL with a TCP port. `address` has no brackets. */
export interface Url {
  readonly scheme: string
  readonly address: string
  readonly port: number
}

/** Returns `undefined` for a URL without a TCP port, such as that of a Unix socket. */
export function parseUrl(text: string): (Url & { readonly text: string }) | undefined {
  const [, scheme, host = '', port] = /^(https?):\/\/(.*):(\d+)\/?$/.exec(text) ?? []
  return scheme === undefined ? undefined : { text, scheme, address: bareAddress(host), port: Number(port) }
}

export const urlText = ({ scheme, address, port }: Url): string => `${scheme}://${bracketed(address)}:${port}`

/** Returns a URL's hostname without IPv6 brackets, or "" if the URL is invalid. */
export const hostnameOf = (url: string): string =>
  URL.canParse(url) ? bareAddress(new URL(url).hostname) : ''

/** Returns true for a wildcard address, which makes etcd listen on all interfaces. */
export const isEverywhere = (address: string): boolean => ['', '0.0.0.0', '::'].includes(address)
