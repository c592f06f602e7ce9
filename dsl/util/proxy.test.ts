import { expect, test } from '@jest/globals'
import { proxyFor, proxyForGrpc } from './proxy.ts'

test.each<[url: string, exempt: string, proxied: boolean]>([
  ['https://example.org', '', true],
  ['https://example.org', '*', false],
  ['https://example.org', 'a.test, EXAMPLE.org', false],
  ['https://www.example.org', 'example.org', false],
  ['https://badexample.org', 'example.org', true],
  ['https://example.org', '.example.org', true],
  ['https://www.example.org', '*.example.org', false],
  ['https://example.org', 'example.org:443', false],
  ['https://example.org:8443', 'example.org:443', true],
  ['https://10.200.0.1', '10.0.0.0/8', false],
  ['https://11.0.0.1', '10.0.0.0/8', true],
  ['https://example.org', '0.0.0.0/0', true],
  ['https://[fd00::1]', 'fd00:0::1', false],
  ['https://localhost:8233', '', false],
  ['https://127.0.3.4', '', false],
  ['https://127.example.org', '', true],
  ['https://[::1]', '', false],
  ['wss://example.org', '', true],
  ['http://example.org', '', false],
])('%s with NO_PROXY=%s', (url, NO_PROXY, proxied) => {
  expect(proxyFor(new URL(url), { HTTPS_PROXY: 'proxy:3128', NO_PROXY })).toBe(
    proxied ? 'http://proxy:3128' : undefined,
  )
})

test('small letters count too, and gRPC takes the proxy of HTTPS', () => {
  const environment = { https_proxy: 'http://a', http_proxy: 'http://b', no_proxy: 'near:7233' }
  expect(proxyFor(new URL('http://far'), environment)).toBe('http://b')
  expect(['far:7233', 'near'].map((one) => proxyForGrpc(one, environment))).toEqual(['http://a', undefined])
})
