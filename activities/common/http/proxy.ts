import { urlToHttpOptions } from 'node:url'
import { InputError } from '../failure.ts'

/** Parses a proxy URL. The error message omits the URL because it may contain a password. */
export function proxyUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && /^https?:$/.test(url.protocol)) return url
  throw new InputError('HTTPS_PROXY and HTTP_PROXY must be URLs such as http://proxy.example.org:3128.')
}

/** Returns the header value for the user name and password in a URL, if it has any. Source: RFC 7617. */
export function basicLogin(url: URL): string | undefined {
  const { auth } = urlToHttpOptions(url)
  return auth ? `Basic ${Buffer.from(auth).toString('base64')}` : undefined
}
