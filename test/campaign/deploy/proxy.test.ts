import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as plainServer, type RequestListener } from 'node:http'
import { createServer as secureServer } from 'node:https'
import type { AddressInfo, Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { openSigningKey } from '../../../client/signing.ts'
import { createAuthority } from '../../../lab/hosts/pki.ts'
import { packageRoot } from '../../../lab/layout.ts'
import { allocatePorts, isListening } from '../../../lab/ports.ts'
import { quorateProcess } from '../../support/cli-process.ts'
import { until } from '../../support/until.ts'
import { serverProcess, startWorld, type World } from '../../support/world.ts'

/** Only Squid can resolve `far.invalid`, so any request that arrives there went through it. Squid requires a login. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-proxy-'))
const at = (name: string) => join(directory, name)
const closers: (() => unknown)[] = [() => rmSync(directory, { recursive: true })]
const seen: string[] = []
let world: World
let settings: Record<string, string>
const urls = { plain: '', secure: '' }

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  closers.push(() => server.close())
  return (server.address() as AddressInfo).port
}

async function startSquid(): Promise<number> {
  const lease = await allocatePorts(1)
  const [port = 0] = lease.ports
  chmodSync(directory, 0o755)
  writeFileSync(at('hosts'), '127.0.0.1 far.invalid\n')
  writeFileSync(at('users'), `ada:${execFileSync('openssl', ['passwd', '-apr1', 'p@ss']).toString()}`)
  writeFileSync(
    at('squid.conf'),
    `http_port 127.0.0.1:${port}
hosts_file ${at('hosts')}
auth_param basic program /usr/lib/squid/basic_ncsa_auth ${at('users')}
acl known proxy_auth REQUIRED
acl far dstdomain -n far.invalid
http_access allow far known
pid_filename none
access_log none
cache_log /dev/null
pinger_enable off
`,
  )
  const squid = spawn('squid', ['-N', '-f', at('squid.conf')], { stdio: 'inherit' })
  closers.push(
    () => lease.release(),
    () => squid.kill('SIGKILL'),
  )
  await until('Squid', () => isListening(port))
  return port
}

beforeAll(async () => {
  const authority = await createAuthority(at('ca'), 'private')
  await authority.issue(at('far'), { commonName: 'far', names: ['far.invalid'] })
  const answer: RequestListener = ({ method, url = '', headers }, response) => {
    seen.push(`${method} ${url} ${headers['user-agent']}`)
    response
      .writeHead(url === '/hook' ? 307 : 200, { location: '/moved-hook', connection: 'close' })
      .end('hello')
  }
  const tls = { key: readFileSync(at('far.key')), cert: readFileSync(at('far.crt')) }
  urls.plain = `http://far.invalid:${await listen(plainServer(answer))}`
  urls.secure = `https://far.invalid:${await listen(secureServer(tls, answer))}`
  writeFileSync(
    at('fetch.yaml'),
    `runbook: 1
name: fetch
title: Fetch
inputs: { url: { type: string } }
steps:
  - { id: got, uses: http.request.change, with: { url: '\${{ inputs.url }}' }, onFailure: fail }
  - notify: { message: fetched }
outputs: { text: '\${{ steps.got.returned }}' }
`,
  )
  const proxy = `http://ada:p%40ss@127.0.0.1:${await startSquid()}`
  world = await startWorld({ members: 1, spares: 0 })
  closers.push(() => world.close())
  settings = {
    ...world.environment,
    TEMPORAL_ADDRESS: world.temporal.address.replace('127.0.0.1', 'far.invalid'),
    HTTPS_PROXY: proxy,
    HTTP_PROXY: proxy,
    NODE_EXTRA_CA_CERTS: authority.certificate,
    QUORATE_HOME: at('home'),
    QUORATE_RUNBOOKS: directory,
    QUORATE_NOTIFY: `a=${urls.secure}/hook b=${urls.plain}/plain-hook`,
  }
  await world.worker.stop()
  await world.worker.start(settings)
})
afterAll(async () => {
  for (const close of closers.toReversed()) await close()
})

const fetched = (url: string) => quorateProcess(['run', 'fetch', '-i', `url=${url}`], settings)

test.each(['plain', 'secure'] as const)(
  'commands, the worker, notices and a %s request use the proxy',
  async (kind) => {
    seen.length = 0
    expect(await fetched(`${urls[kind]}/a?b`)).toMatchObject({
      code: 0,
      out: expect.stringContaining('hello'),
    })
    expect(seen).toEqual(
      expect.arrayContaining(['/a?b', '/moved-hook', '/plain-hook'].map((path) => `POST ${path} quorate`)),
    )
  },
)

test('etcd and SSH go past the proxy', async () => {
  expect(await quorateProcess(['run', 'etcd-inspect', '-c', 'demo'], settings)).toMatchObject({ code: 0 })
})

test('the bot uses the proxy', async () => {
  const key = openSigningKey(at('chat.pem'), 'chat').publicKey
  const policy = {
    roles: { operator: ['ada'] },
    chat: { operator: { may: ['look'], clusters: '*' } },
    signers: { chat: { key } },
  }
  writeFileSync(at('policy.txt'), JSON.stringify(policy))
  const bot = serverProcess({
    what: 'bot',
    command: [join(packageRoot(), 'cli/bootstrap.mjs'), 'chatops', 'matrix'],
    environment: {
      ...settings,
      QUORATE_KEY: at('chat.pem'),
      QUORATE_POLICY: at('policy.txt'),
      QUORATE_MATRIX_SERVER: urls.secure,
      QUORATE_MATRIX_TOKEN: 'abcdefgh',
      QUORATE_MATRIX_ROOMS: '!a:far.invalid',
    },
    logFile: at('bot.log'),
    ready: /returned HTTP 200, but not a valid Matrix response/,
  })
  closers.push(() => bot.kill())
  await bot.start()
  expect(seen).toContainEqual(expect.stringMatching(/^GET \/_matrix\/.* quorate$/))
})

test('a refusal of the proxy and an unknown authority are named, and nothing counts as sent', async () => {
  const said = async (url: string) => (await fetched(url)).out.replace(/\s+/g, ' ')
  expect(await said('https://other.invalid')).toMatch(/Proxy response \(403\).*\. Nothing was sent/)
  await world.worker.stop()
  await world.worker.start({ ...settings, NODE_EXTRA_CA_CERTS: '' })
  expect(await said(urls.secure)).toMatch(/NODE_EXTRA_CA_CERTS\. Nothing was sent/)
})
