import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { brotliCompressSync, gzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import { httpRequestChange, httpRequestRead } from './http-request.ts'
import { requirePreconditions } from '../engine/action/preconditions.ts'
import { allowedAddresses } from '../common/http/allowed.ts'
import { createHttp } from '../common/http/client.ts'

jest.setTimeout(20_000)

let server: Server
let other: Server
const seen: { method: string | undefined; url: string | undefined; headers: object; body: string }[] = []
const base = (of = server): string => `http://127.0.0.1:${(of.address() as AddressInfo).port}`

const sample = '"ä €"'
const zipped = { 'content-encoding': 'gzip' }
const inCharset = (name: string) => ({ 'content-type': `application/json; charset=${name}` })
const encoded: Record<string, readonly [Record<string, string>, Buffer]> = {
  '/mark': [{}, Buffer.from(`\uFEFF${sample}`)],
  '/windows': [inCharset('Windows-1252'), Buffer.from('22e4208022', 'hex')],
  '/wide': [inCharset('utf-16'), Buffer.from(`\uFEFF${sample}`, 'utf16le')],
  '/no-such-charset': [inCharset('utf8mb4'), Buffer.from(sample)],
  '/gzip': [zipped, gzipSync(sample)],
  '/brotli': [{ 'content-encoding': 'br' }, brotliCompressSync(sample)],
  '/gzip-cut': [zipped, gzipSync(sample).subarray(0, -4)],
  '/gzip-long': [zipped, gzipSync('x'.repeat(2_000_000))],
  '/compress': [{ 'content-encoding': 'compress' }, Buffer.from(sample)],
}

beforeAll(async () => {
  server = createServer((request, response) => {
    let body = ''
    request.on('data', (chunk) => (body += chunk))
    request.on('end', () => {
      const { method, url = '', headers } = request
      seen.push({ method, url, headers, body })
      if (url.endsWith('/never')) return void server.emit('waiting')
      if (url.endsWith('/hang-up')) return void request.socket.destroy()
      if (url === '/moved') return void response.writeHead(302, { location: `${base(other)}/there` }).end()
      if (url === '/see') return void response.writeHead(303, { location: '/result' }).end()
      if (url === '/away') return void response.writeHead(307, { location: 'http://localhost:1/' }).end()
      if (url === '/round') return void response.writeHead(302, { location: '/round' }).end()
      if (url === '/half')
        return void response
          .writeHead(200, { 'content-length': 9 })
          .write('x', () => request.socket.destroy())
      const [sentHeaders, bytes] = encoded[url] ?? []
      if (bytes) return void response.writeHead(200, sentHeaders).end(bytes)
      if (url === '/long') return void response.end('x'.repeat(2_000_000))
      response.writeHead(Number(/\d{3}/.exec(url)?.[0] ?? 200)).end(JSON.stringify({ got: body, n: 1 }))
    })
  })
  server.on('connect', (_request, socket) => socket.end('HTTP/1.1 403 Forbidden\r\n\r\n'))
  other = createServer((request, response) => response.end(JSON.stringify(request.headers)))
  for (const each of [server, other]) await new Promise<void>((done) => each.listen(0, '127.0.0.1', done))
})
afterAll(() => [server, other].forEach((each) => each.close()))

const http = createHttp(allowedAddresses('127.0.0.1'))
const { signal } = new AbortController()
const context = { http: (asked: never) => http(asked, signal) }
const read = (path: string, more = {}) =>
  httpRequestRead.prepare({ url: `${base()}${path}`, ...more }).run(context as never)
const change = (path: string, more = {}) =>
  httpRequestChange.prepare({ url: `${base()}${path}`, ...more }).run(context as never)

test.each(['/mark', '/windows', '/wide', '/no-such-charset', '/gzip', '/brotli'])(
  '%s is decoded',
  async (path) => {
    expect(await read(path, { returns: { json: 'string' } })).toMatchObject({ returned: 'ä €' })
  },
)

test.each(['/half', '/gzip-cut', '/gzip-long', '/compress'])(
  '%s is never taken for a response',
  async (path) => {
    const message = expect.stringContaining('status 200, but the response cannot be read')
    await expect(read(path)).rejects.toMatchObject({ name: 'ActionError', message })
    await expect(change(path)).rejects.toMatchObject({ name: 'UnknownOutcomeError', message })
  },
)

test('a change that is redirected names the target', async () => {
  await expect(change('/away')).rejects.toThrow('redirects to http://localhost:1/,')
})

test('a short secret header is redacted from the answer', async () => {
  process.env['QUORATE_TEST_PIN'] = 'zq7x'
  const asked = {
    body: 'zq7x',
    secretHeaders: { pin: 'env:QUORATE_TEST_PIN' },
    returns: { json: { got: 'string' } },
  }
  expect(await change('/silences', asked)).toMatchObject({ returned: { got: '‹redacted pin›' } })
})

test('sends JSON with a secret header, and reads a typed answer', async () => {
  process.env['QUORATE_TEST_AUTH'] = 'Bearer abcdef123'
  const asked = {
    method: 'PUT',
    json: { a: 'ö' },
    secretHeaders: { Authorization: 'env:QUORATE_TEST_AUTH' },
    returns: { json: { got: 'string', 'left?': 'integer' } },
  }
  expect(await change('/silences?x=1', asked)).toEqual({
    status: 200,
    returned: { got: '{"a":"ö"}', left: null },
  })
  expect(seen.at(-1)).toMatchObject({
    method: 'PUT',
    url: '/silences?x=1',
    headers: { authorization: 'Bearer abcdef123', 'content-type': 'application/json' },
  })
})

test.each<[path: string, query: object, url: string]>([
  ['/q', { mount: '/mnt/a&b #1+ö', 'a=b': '' }, '/q?mount=%2Fmnt%2Fa%26b%20%231%2B%C3%B6&a%3Db='],
  ['/q?x=a+b#part', { x: [1, true], none: [] }, '/q?x=a+b&x=1&x=true'],
  ['/q?', {}, '/q'],
])('adds a query to %s', async (path, query, url) => {
  await Promise.all([read(path, { query }), change(path, { query })])
  expect(seen.slice(-2)).toMatchObject([{ url }, { url }])
})

test('refuses a query that is too long', () => {
  expect(() => read('/q', { query: { x: '/'.repeat(6000) } })).toThrow(/query: must not exceed 16 KiB/)
})

test('a read follows a redirect, but takes its headers to no other server', async () => {
  const { returned } = (await read('/moved', {
    headers: { 'x-token': 'abc' },
    returns: { json: 'any' },
  })) as {
    returned: object
  }
  expect(returned).toHaveProperty('host')
  expect(returned).not.toHaveProperty('x-token')
})

test.each<[name: string, of: () => Promise<unknown>, error: string, message: RegExp]>([
  ['a read that fails', () => read('/503'), 'ActionError', /returned status 503: {"got"/],
  ['a change that the server refuses', () => change('/404'), 'RefusedError', /returned status 404/],
  [
    'a change that the server may have made',
    () => change('/502'),
    'UnknownOutcomeError',
    /returned status 502/,
  ],
  ['a change without an answer', () => change('/hang-up'), 'UnknownOutcomeError', /may have received/],
  ['a change that redirects', () => change('/moved'), 'UnknownOutcomeError', /returned status 302/],
  ['a change that points to its result', () => change('/303'), 'UnknownOutcomeError', /returned status 303/],
  ['a change that belongs elsewhere', () => change('/307'), 'ActionError', /returned status 307/],
  [
    'a change with another success',
    () => change('/200', { statuses: [201] }),
    'UnknownOutcomeError',
    /add it to statuses/,
  ],
  [
    'a change with a long answer',
    () => change('/long'),
    'UnknownOutcomeError',
    /returned status 200, but .* 1 MiB/,
  ],
  ['redirects without end', () => read('/round'), 'ActionError', /redirects more than 5 times/],
  ['a long answer', () => read('/long'), 'ActionError', /larger than 1 MiB/],
  [
    'half a JSON',
    () => read('/', { returns: { json: 'integer' } }),
    'UnknownOutcomeError',
    /it is a map, but must be an integer/,
  ],
  [
    'a closed port',
    () => change('', { url: 'http://127.0.0.1:1/' }),
    'ActionError',
    /ECONNREFUSED.*Nothing was sent/,
  ],
  ['another protocol', () => read('', { url: 'file:///etc/passwd' }), 'InputError', /The URL is invalid/],
  [
    'an address that is not allowed',
    () => read('', { url: 'http://127.0.0.2/' }),
    'RefusedError',
    /add it to QUORATE_HTTP/,
  ],
])('reports %s', async (_name, of, name, message) => {
  await expect(of()).rejects.toMatchObject({ name, message: expect.stringMatching(message) })
})

test.each<[name: string, input: object, precondition: string]>([
  ['an address that is not allowed', { url: 'http://127.0.0.2/' }, 'address-allowed'],
  ['an invalid URL', { url: 'nowhere' }, 'address-allowed'],
  ['a missing secret', { secretHeaders: { a: 'env:QUORATE_TEST_UNSET' } }, 'secrets-readable'],
  ['a wrong type', { returns: { json: 'intger' } }, 'returns-valid'],
])('a change with %s is refused before anything is sent', async (_name, input, precondition) => {
  const before = seen.length
  const prepared = httpRequestChange.prepare({ url: base(), ...input })
  await expect(requirePreconditions(prepared, () => context as never)).rejects.toMatchObject({
    code: precondition,
  })
  expect(seen).toHaveLength(before)
})

test('a 303 is followed with GET, and a body goes to no other server', async () => {
  await read('/see', { method: 'POST', body: 'query' })
  expect(seen.at(-1)).toMatchObject({
    method: 'GET',
    url: '/result',
    body: '',
    headers: { 'user-agent': 'quorate' },
  })
  await expect(read('/away', { method: 'POST', body: 'query' })).rejects.toThrow('body is not forwarded')
})

// The test server acts as the proxy here. The campaign uses Squid.
test('a proxy gets its login and the whole URL, if the name is allowed', async () => {
  const settings = { HTTP_PROXY: base().replace('//', '//ada:p%40ss@') }
  const asked = { method: 'GET', url: 'http://far.invalid/a?b', headers: {}, reads: true }
  await createHttp(allowedAddresses(undefined), settings)(asked, signal)
  expect(seen.at(-1)).toMatchObject({
    url: asked.url,
    headers: { host: 'far.invalid', 'proxy-authorization': `Basic ${btoa('ada:p@ss')}` },
  })
  await expect(createHttp(allowedAddresses('10.0.0.0/8'), settings)(asked, signal)).rejects.toThrow(
    'QUORATE_HTTP',
  )
})

test.each<[name: string, url: string, error: string, message: RegExp]>([
  ['refuses the tunnel', 'https://far.invalid/', 'ActionError', /403.*Nothing was sent/],
  ['drops the connection', 'http://far.invalid/hang-up', 'UnknownOutcomeError', /may have received/],
  ['wants a login', 'http://far.invalid/407', 'ActionError', /407.*Nothing was sent/],
])('reports a change whose proxy %s', async (_name, url, name, message) => {
  const proxied = createHttp(allowedAddresses(undefined), { HTTP_PROXY: base(), HTTPS_PROXY: base() })
  await expect(proxied({ method: 'POST', url, headers: {}, reads: false }, signal)).rejects.toMatchObject({
    name,
    message: expect.stringMatching(message),
  })
})

test.each([false, true])('cancelling ends a request that waits (proxy: %s)', async (proxied) => {
  const stop = new AbortController()
  server.once('waiting', () => stop.abort())
  const send = createHttp(allowedAddresses('127.0.0.1 far.invalid'), { HTTP_PROXY: base() })
  const url = `${proxied ? 'http://far.invalid' : base()}/never`
  await expect(send({ method: 'GET', url, headers: {}, reads: true }, stop.signal)).rejects.toMatchObject({
    name: 'AbortError',
  })
})

test('the login of a URL is sent, and a header replaces the default in any letter case', async () => {
  await read('', { url: base().replace('//', '//ada:p%40ss@'), headers: { 'User-Agent': 'mine' } })
  expect(seen.at(-1)?.headers).toMatchObject({
    authorization: `Basic ${btoa('ada:p@ss')}`,
    'user-agent': 'mine',
  })
})

test('a status can be expected', async () => {
  expect(await read('/404', { statuses: [404] })).toMatchObject({ status: 404 })
})

test.each<[setting: string | undefined, address: string, allowed: boolean]>([
  [undefined, '10.0.0.1', true],
  [undefined, '2001:db8::1', true],
  [undefined, '127.0.0.1', false],
  [undefined, '::1', false],
  [undefined, '::ffff:127.0.0.1', false],
  [undefined, '169.254.169.254', false],
  [undefined, 'fd00:ec2::254', false],
  [undefined, 'fd20:ce::254', false],
  [undefined, '100.100.100.200', false],
  [undefined, '168.63.129.16', false],
  [undefined, '64:ff9b::169.254.169.254', false],
  [undefined, 'fd00::1', true],
  ['10.0.0.0/8 192.0.2.1', '10.9.9.9', true],
  ['10.0.0.0/8 192.0.2.1', '192.0.2.1', true],
  ['10.0.0.0/8 192.0.2.1', '192.0.2.2', false],
  ['*.example.org', '10.0.0.1', false],
])('with QUORATE_HTTP=%s, %s: %s', (setting, address, expected) => {
  expect(allowedAddresses(setting).address(address)).toBe(expected)
})

test('names are allowed exactly, or all below one', () => {
  const { name } = allowedAddresses('alerts.example.org *.corp.example')
  expect(['alerts.example.org', 'A.corp.example', 'corp.example', 'x.alerts.example.org'].map(name)).toEqual([
    true,
    true,
    false,
    false,
  ])
  expect(() => allowedAddresses('https://example.org')).toThrow(
    /QUORATE_HTTP contains the invalid entry "https:/,
  )
})
