import { afterEach, beforeEach, describe, expect, test } from '@jest/globals'
import { readTextSync } from '../../activities/common/text-file.ts'
import { settingsFor, startBot } from '../../test/chat/slack-bot.ts'
import { eventCallback } from '../../test/chat/slack-payloads.ts'
import { type SlackWorld, startSlackWorld } from '../../test/chat/slack-world.ts'
import { until } from '../../test/support/until.ts'
import { type ChatEvent, type PlatformHandlers, refusalReasons } from '../core/platform.ts'
import { slackPlatform } from './platform.ts'
import { readSlackSettings } from './settings.ts'
import { campaignTest } from '../../test/support/breadth.ts'

let world: SlackWorld
let ada: string
const me = () => `<@${world.state.bot.user}>`
beforeEach(async () => {
  world = await startSlackWorld()
  ada = world.user('ada').id
})
afterEach(() => world.stop())

const idsOf = (heard: readonly ChatEvent[], text: string): ReadonlySet<string> =>
  new Set(heard.flatMap((one) => (one.kind === 'text' && one.text === text ? [one.id] : [])))

test('an event that was not stored is delivered again, with the same id', async () => {
  // Slack sends two events for a mention: one for the mention, one for the message.
  let failures = 2
  const bot = await startBot(world, {
    keep(heard) {
      if (heard.length > 0 && failures-- > 0) throw new Error('The disk is full.')
    },
  })
  world.write(ada, `${me()} status`)
  await bot.hears('status')
  expect(idsOf(bot.heard, 'status').size).toBe(1)
  expect(bot.lines.join('\n')).toContain('was not acknowledged (The disk is full.)')
  await bot.stop()
})

campaignTest('messages from a lost connection are found, in the channel and in a thread', async () => {
  const bot = await startBot(world)
  const place = { room: world.channels.ops }
  const thread = await bot.platform.post({ key: 'k', again: false, place, message: { lines: [] } })
  const cut = world.cutSockets()
  world.write(ada, `${me()} approve`)
  world.write(ada, 'etcd-1', { thread })
  world.write(ada, 'between us')
  cut.mend()
  expect(await bot.hears('approve')).toMatchObject({ kind: 'text', addressed: true })
  expect(await bot.hears('etcd-1')).toMatchObject({ kind: 'text', addressed: false, place: { thread } })
  world.write(ada, `${me()} after`)
  await bot.hears('after')
  expect(bot.heard).not.toContainEqual(expect.objectContaining({ text: 'between us' }))
  await bot.stop()
})

test('commands work while Slack replaces the connection', async () => {
  const bot = await startBot(world)
  const opened = () => world.calls.filter(({ method }) => method === 'apps.connections.open').length
  const before = opened()
  world.refreshSockets()
  for (let at = 0; opened() === before || at < 3; at++)
    expect(await world.command(ada, `runs ${at}`)).toMatchObject({ body: { response_type: 'in_channel' } })
  await bot.stop()
})

test('messages from a downtime are found, but none from before the first start', async () => {
  const { ts, text } = world.write(ada, `${me()} too early`)
  const bot = await startBot(world)
  world.write(ada, `${me()} first`)
  const { id } = await bot.hears('first')
  await bot.stop()
  world.write(ada, `${me()} second`)
  const typo = world.write(ada, `${me()} thrid`)
  world.edit(world.channels.ops, typo.ts, `${me()} third`)
  const since = bot.cursor()
  const next = await startBot(world, since === undefined ? {} : { since })
  await next.hears('second')
  expect(await next.hears('third')).toMatchObject({
    kind: 'refused',
    why: refusalReasons.edited,
  })
  expect([...idsOf(next.heard, 'first')].every((again) => again === id)).toBe(true)
  // Slack retries for minutes.
  const event = { type: 'app_mention', channel: world.channels.ops, user: ada, ts, text }
  await world.tell({ type: 'events_api', payload: eventCallback(world.state, event) })
  expect([...bot.heard, ...next.heard]).not.toContainEqual(expect.objectContaining({ text: 'too early' }))
  await next.stop()
})

campaignTest('Slack is unavailable at the start, and again later', async () => {
  const gone = world.vanish()
  const starting = startBot(world)
  await until('the bot to try', gone.knocked)
  gone.back()
  const bot = await starting
  const again = world.vanish()
  again.back()
  world.write(ada, `${me()} still there?`)
  await bot.hears('still there?')
  expect(bot.lines.join('\n')).toContain('Slack is not responding')
  await bot.stop()
})

describe('a wrong setting ends listening', () => {
  const handlers: PlatformHandlers = {
    listening: () => undefined,
    hear: () => Promise.resolve(),
    check: () => Promise.resolve({}),
  }
  const listen = (change: Readonly<Record<string, string>>): Promise<void> =>
    slackPlatform(
      readSlackSettings({ ...settingsFor(world), ...change }, readTextSync),
      () => undefined,
    ).listen(handlers, undefined, AbortSignal.timeout(10_000))

  test.each([
    ['a wrong bot token', { QUORATE_SLACK_BOT_TOKEN: 'xoxb-wrong' }, /Copy it again .*invalid_auth/],
    ['a wrong app token', { QUORATE_SLACK_APP_TOKEN: 'xapp-wrong' }, /Copy it again .*invalid_auth/],
    ['a channel without the bot', { QUORATE_SLACK_CHANNELS: 'C0OPS C0CLOSED' }, /not_in_channel/],
    ['a channel that is none', { QUORATE_SLACK_CHANNELS: 'C0NONE' }, /channel_not_found/],
  ])('%s', (_what, change, sentence) => expect(listen(change)).rejects.toThrow(sentence))

  test('an app token that may not open connections', async () => {
    world.answerNext('apps.connections.open', { kind: 'refused', error: 'missing_scope' })
    await expect(listen({})).rejects.toThrow(/missing_scope/)
  })
})
