import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import { readTextSync } from '../../activities/common/text-file.ts'
import { settingsFor } from '../../test/chat/slack-bot.ts'
import { readBlocks } from '../../test/chat/slack-blocks.ts'
import { type SlackWorld, startSlackWorld } from '../../test/chat/slack-world.ts'
import { type Message, plainMessage } from '../message/message.ts'
import { Misconfigured, type Platform, Unavailable } from '../core/platform.ts'
import { slackPlatform } from './platform.ts'
import { readSlackSettings } from './settings.ts'

let world: SlackWorld
let platform: Platform
const lines: string[] = []
const room = 'C0OPS'
const posting = (key: string, again = false) => ({ key, again, message: plainMessage(key), place: { room } })

beforeAll(async () => {
  world = await startSlackWorld()
})
beforeEach(() => {
  platform = slackPlatform(
    readSlackSettings(settingsFor(world), readTextSync),
    (line) => void lines.push(line),
  )
})
afterAll(async () => {
  await world.stop()
  expect(lines.join('\n')).not.toMatch(/xoxb|xapp/)
})

const messages = () => world.state.room(room).messages
const texts = () => messages().map(({ blocks }) => readBlocks(blocks))

test('an edit replaces the text and the buttons', async () => {
  const message: Message = {
    ...plainMessage('Go on?'),
    choices: [{ word: 'yes', label: 'Yes' }],
    mention: ['T0QUORATE/U7'],
  }
  const id = await platform.post({ ...posting('first'), message })
  expect(messages().at(-1)).toMatchObject({ ts: id, pinged: ['U7'], blocks: [{}, { type: 'actions' }] })
  await platform.edit({ room }, id, plainMessage('Done.'))
  expect(messages().at(-1)).toMatchObject({ ts: id, edits: 1, blocks: [{ type: 'rich_text' }] })
  expect(texts().at(-1)).toBe('Done.')
})

test('turns off all parsing in Slack', async () => {
  await platform.post(posting('plain'))
  const { given } = world.calls.findLast(({ method }) => method === 'chat.postMessage') ?? {}
  const off = { link_names: 'false', mrkdwn: 'false', unfurl_links: 'false', unfurl_media: 'false' }
  expect(given).toMatchObject({ parse: 'none', ...off })
})

describe('a message is posted once when the answer is lost', () => {
  test('in the channel', async () => {
    world.answerNext('chat.postMessage', { kind: 'lost' })
    await expect(platform.post(posting('once'))).rejects.toThrow(Unavailable)
    const id = await platform.post(posting('once', true))
    expect(texts().filter((text) => text === 'once')).toHaveLength(1)
    expect(messages().map(({ ts }) => ts)).toContain(id)
  })

  test('in a thread with several pages', async () => {
    const place = { room, thread: await platform.post(posting('thread')) }
    world.answerNext('chat.postMessage', { kind: 'lost' })
    for (let at = 0; at < 1_100; at++)
      world.state.write(room, {
        user: 'U9',
        text: 'x',
        blocks: [],
        edits: 0,
        pinged: [],
        thread_ts: place.thread,
      })
    await expect(platform.post({ ...posting('reply'), place })).rejects.toThrow(Unavailable)
    await platform.post({ ...posting('reply', true), place })
    expect(texts().filter((text) => text === 'reply')).toHaveLength(1)
  })

  test('but is posted again when Slack did not receive it, or another bot used its key', async () => {
    const metadata = { event_type: 'quorate_posted', event_payload: { key: 'new' } }
    world.state.write(room, {
      user: 'U9',
      bot_id: 'B9',
      text: '',
      blocks: [],
      edits: 0,
      pinged: [],
      metadata,
    })
    await platform.post(posting('new', true))
    expect(texts().filter((text) => text === 'new')).toHaveLength(1)
  })
})

describe('errors', () => {
  const failure = (place = { room }): Promise<Error> =>
    platform.post({ ...posting('fails'), place }).then(
      () => new Error('It was posted.'),
      (error: unknown) => error as Error,
    )

  test('a rate limit has the delay that Slack asks for', async () => {
    world.answerNext('chat.postMessage', { kind: 'rate-limited', retryAfterSeconds: 7 })
    expect(await failure()).toMatchObject({ name: 'Unavailable', retryAfterMs: 7_000 })
  })

  test.each(['internal_error', 'service_unavailable'])('%s can be retried', async (error) => {
    world.answerNext('chat.postMessage', { kind: 'refused', error })
    expect(await failure()).toBeInstanceOf(Unavailable)
  })

  test('a lost connection can be retried, and the client itself does not', async () => {
    const before = world.calls.length
    const gone = world.vanish()
    expect(await failure()).toBeInstanceOf(Unavailable)
    gone.back()
    expect(world.calls).toHaveLength(before)
  })

  test.each([
    ['invalid_auth', /Copy it again/],
    ['missing_scope', /is missing the scope/],
    ['is_archived', /archived/],
    ['something_new', /Slack rejected the request\. \(Slack: something_new\)/],
  ])('%s needs a change of the settings', async (error, sentence) => {
    world.answerNext('chat.postMessage', { kind: 'refused', error })
    const failed = await failure()
    expect(failed).toBeInstanceOf(Misconfigured)
    expect(failed.message).toMatch(sentence)
  })

  test('a channel without the bot, and an unknown channel', async () => {
    expect((await failure({ room: 'C0CLOSED' })).message).toMatch(/invite it with \/invite/)
    expect((await failure({ room: 'C0NONE' })).message).toMatch(/does not exist/)
  })

  test('a deleted message', async () => {
    await expect(platform.edit({ room }, '1.000000', plainMessage('x'))).rejects.toThrow(
      'The message no longer exists.',
    )
  })
})
