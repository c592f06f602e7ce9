import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { openChatStore } from '../chatops/core/store.ts'
import { quorate } from '../test/support/command.ts'
import { announceUp } from './home.ts'

/** Covers the chatops commands that need no chat server. The other tests are in test/chat. */

let home: string
beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), 'quorate-chatops-'))
  writeFileSync(join(home, 'closed.yaml'), 'roles: { operator: [ada] }\n')
  writeFileSync(
    join(home, 'open.yaml'),
    'roles: { operator: [ada] }\nchat: { operator: { clusters: demo, may: [look] } }\n',
  )
})
afterAll(() => rmSync(home, { recursive: true }))

const matrix = {
  QUORATE_MATRIX_SERVER: 'http://127.0.0.1:1',
  QUORATE_MATRIX_TOKEN: 'syt_secret_token',
  QUORATE_MATRIX_ROOMS: '!ops:localhost',
}

test.each<[string, string, Readonly<Record<string, string>>, RegExp]>([
  ['no room', 'matrix', {}, /QUORATE_MATRIX_SERVER/],
  ['no token', 'slack', {}, /QUORATE_SLACK_BOT_TOKEN/],
  ['no policy', 'matrix', matrix, /QUORATE_POLICY is not set, so no chat commands are allowed/],
  [
    'a policy for no room',
    'matrix',
    { ...matrix, QUORATE_POLICY: 'closed' },
    /has neither "allow" nor "chat"/,
  ],
  [
    'a policy that does not know it',
    'matrix',
    { ...matrix, QUORATE_POLICY: 'open' },
    /This gateway's key is not in the policy.*signers:\n {2}chat: \{ key: 'ed25519:/s,
  ],
])('a gateway with %s says what is missing and does not start', async (_what, platform, given, message) => {
  const policy = given['QUORATE_POLICY']
  const settings = {
    ...given,
    ...(policy !== undefined && { QUORATE_POLICY: join(home, `${policy}.yaml`) }),
  }
  const { code, out } = await quorate(['chatops', platform], { QUORATE_HOME: home, ...settings })
  expect(out).toMatch(message)
  expect(out).not.toContain('syt_secret_token')
  expect(code).toBe(2)
})

test('a code is made for people of the policy, and works once', async () => {
  const settings = { QUORATE_HOME: home, QUORATE_POLICY: join(home, 'open.yaml') }
  const refusal = {
    code: 2,
    out: expect.stringContaining(`No chat bot has used ${join(home, 'chatops.db')}.`),
  }
  expect(await quorate(['chatops', 'enrol', 'ada'], settings)).toEqual(refusal)
  expect(existsSync(join(home, 'chatops.db'))).toBe(false)
  const store = openChatStore(join(home, 'chatops.db'))
  expect(await quorate(['chatops', 'enrol', 'ada'], settings)).toEqual(refusal)
  store.platform('matrix').kept('started').put('', Date.now())
  expect(await quorate(['chatops', 'people'], settings)).toMatchObject({
    out: expect.stringMatching(/No accounts are enrolled yet/),
  })
  expect(await quorate(['chatops', 'enrol', 'adda'], settings)).toEqual({
    code: 2,
    out: '"adda" has no role in the policy. Available: ada. No code was created.',
  })
  const { out } = await quorate(['chatops', 'enrol', 'ada', '--json'], settings)
  const { code } = JSON.parse(out.split('\n')[0] ?? '') as { code: string }
  expect(store.people.enrol(code, 'matrix:@ada:localhost')).toEqual({ kind: 'enrolled', operator: 'ada' })
  store.people.refused({ atMs: 0, account: 'matrix:@eve:x', place: { room: 'r' }, text: 'run x', why: 'No.' })
  store.close()
  expect((await quorate(['chatops', 'people'], settings)).out).toMatch(/ada +matrix:@ada:localhost/)
  expect((await quorate(['chatops', 'refused'], settings)).out).toMatch(/matrix:@eve:x +"run x" +No\./)
  expect((await quorate(['chatops', 'forget', 'ada'], settings)).out).toBe('1 removed.')
  expect((await quorate(['chatops', 'forget', 'ada'], settings)).code).toBe(2)
})

test('the key and the people are the same before something is up and while it is', async () => {
  const settings = { ...matrix, QUORATE_HOME: home, QUORATE_POLICY: join(home, 'open.yaml') }
  const store = openChatStore(join(home, 'chatops.db'))
  store.people.enrol(store.people.offer('ada', Date.now() + 60_000), 'matrix:@ada:localhost')
  store.close()
  const ask = async () => [
    await quorate(['chatops', 'matrix'], settings),
    await quorate(['chatops', 'people'], settings),
  ]
  const before = await ask()
  expect(before).toMatchObject([
    { out: expect.stringMatching(/ed25519:/) },
    { out: expect.stringMatching(/@ada:localhost/) },
  ])
  const takeBack = announceUp(home, {
    pid: process.pid,
    command: 'up',
    since: '2026-01-01T00:00:00.000Z',
    address: '127.0.0.1:1',
    namespace: 'default',
    uiUrl: 'http://127.0.0.1:2',
    inventory: '/inventory.yaml',
    etcd: '3.6.16',
    state: join(home, 'up'),
    next: { cluster: 'demo', member: 'etcd-1', to: 'h4' },
  })
  expect(await ask()).toEqual(before)
  takeBack()
})

test('help lists the commands that begin with a word', async () => {
  const { code, out } = await quorate(['help', 'chatops'])
  expect({ code, names: out.match(/^ {2}chatops \w+/gm)?.length }).toEqual({ code: 0, names: 7 })
})
