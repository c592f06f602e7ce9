import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { readTextSync } from '../../activities/common/text-file.ts'
import { signed, type SigningOptions, type SlackRequest } from '../../test/chat/slack-delivery.ts'
import { eventCallback } from '../../test/chat/slack-payloads.ts'
import { type Bot, settingsFor, startBot } from '../../test/chat/slack-bot.ts'
import { freePort } from '../../test/chat/slack-stage.ts'
import { type SlackWorld, startSlackWorld } from '../../test/chat/slack-world.ts'
import { slackPlatform } from './platform.ts'
import { readSlackSettings } from './settings.ts'

const secret = 'hush'
let url: string
let world: SlackWorld
let bot: Bot
let ada: string
let settings: Readonly<Record<string, string>>
let full = false

beforeAll(async () => {
  const port = await freePort()
  url = `http://127.0.0.1:${port}/slack/events`
  world = await startSlackWorld({ http: { url, secret } })
  const { QUORATE_SLACK_APP_TOKEN: _, ...rest } = settingsFor(world)
  settings = { ...rest, QUORATE_SLACK_SIGNING_SECRET: secret, QUORATE_SLACK_LISTEN: `127.0.0.1:${port}` }
  bot = await startBot(world, {
    settings,
    keep(heard) {
      if (full && heard.length > 0) throw new Error('The disk is full.')
    },
  })
  ada = world.user('ada').id
})
afterAll(async () => {
  await bot.stop()
  await world.stop()
})

let number = 0
/** Returns a mention that exists only in this request, not in the channel's history. */
const mention = (text: string): SlackRequest => {
  const message = { type: 'app_mention', channel: 'C0OPS', user: ada, ts: `1700000000.${100_000 + ++number}` }
  const event = { ...message, text: `<@${world.state.bot.user}> ${text}` }
  return { type: 'events_api', payload: eventCallback(world.state, event) }
}
const send = async (told: SlackRequest, options?: SigningOptions, by = secret): Promise<number> =>
  (await fetch(url, signed(told, by, options))).status
const now = () => Math.floor(Date.now() / 1000)
const heard = (text: string) => bot.heard.filter((one) => one.kind === 'text' && one.text === text)

test('a signed request', async () => {
  expect(await send(mention('signed'))).toBe(200)
  expect(heard('signed')).toHaveLength(1)
})

test.each([
  ['signed with another secret', {}, 'wrong'],
  ['not signed', { headers: { 'x-slack-signature': '' } }, secret],
  [
    'with another time than was signed',
    { headers: { 'x-slack-request-timestamp': String(now() - 1) } },
    secret,
  ],
  ['ten minutes old', { atSeconds: now() - 600 }, secret],
  ['from the future', { atSeconds: now() + 120 }, secret],
  ['from the far future', { atSeconds: now() + 1e9 }, secret],
])('a request that is %s is refused', async (what, options, by) => {
  expect(await send(mention(what), options, by)).toBe(401)
  expect(heard(what)).toEqual([])
})

test('a clock may be half a minute ahead', async () => {
  expect(await send(mention('ahead'), { atSeconds: now() + 30 })).toBe(200)
})

test('a repeated request has the same id, with and without the headers of a retry', async () => {
  const told = mention('replayed')
  const request = signed(told, secret)
  await fetch(url, request)
  await fetch(url, request)
  const headers = { 'x-slack-retry-num': '1', 'x-slack-retry-reason': 'http_timeout' }
  expect(await send(told, { headers })).toBe(200)
  const all = heard('replayed')
  expect(all).toHaveLength(3)
  expect(new Set(all.map(({ id }) => id)).size).toBe(1)
})

test('Slack can retry an event that was not stored', async () => {
  const told = mention('retried')
  full = true
  expect(await send(told)).toBe(500)
  full = false
  expect(
    await send(told, { headers: { 'x-slack-retry-num': '1', 'x-slack-retry-reason': 'http_error' } }),
  ).toBe(200)
  expect(heard('retried')).toHaveLength(1)
})

test('a repeated command has the same id', async () => {
  const told: SlackRequest = {
    type: 'slash_commands',
    payload: { command: '/quorate', text: 'pause', user_id: ada, channel_id: 'C0OPS', trigger_id: '1.2.3' },
  }
  await send(told)
  await send(told)
  expect(heard('pause').map(({ id }) => id)).toEqual(['1.2.3', '1.2.3'])
})

test('answers the verification of the URL', async () => {
  const told: SlackRequest = { type: 'events_api', payload: { type: 'url_verification', challenge: 'c4' } }
  expect(await (await fetch(url, signed(told, secret))).json()).toEqual({ challenge: 'c4' })
  expect((await fetch(url, signed(told, 'wrong'))).status).toBe(401)
})

test('other paths and methods do not exist', async () => {
  expect((await fetch(url)).status).toBe(404)
  expect((await fetch(new URL('/', url), { method: 'POST' })).status).toBe(404)
})

test('a port in use is an error', async () => {
  const other = slackPlatform(readSlackSettings(settings, readTextSync), () => undefined)
  const handlers = {
    listening: () => undefined,
    hear: () => Promise.resolve(),
    check: () => Promise.resolve({}),
  }
  await expect(other.listen(handlers, undefined, AbortSignal.timeout(10_000))).rejects.toThrow(
    /Cannot listen on .* \(EADDRINUSE\): set QUORATE_SLACK_LISTEN/,
  )
})
