import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { type Bot, settingsFor, startBot } from '../../test/chat/slack-bot.ts'
import { freePort } from '../../test/chat/slack-stage.ts'
import { type SlackWorld, startSlackWorld } from '../../test/chat/slack-world.ts'
import type { Message } from '../message/message.ts'
import { refusalReasons } from '../core/platform.ts'

const secret = 'hush'
const question: Message = {
  lines: [{ kind: 'text', spans: ['Go on?'] }],
  choices: [
    { word: 'yes', label: 'Yes' },
    { word: 'no', label: 'No' },
  ],
}

describe.each(['socket', 'http'])('events over %s', (mode) => {
  let world: SlackWorld
  let bot: Bot
  let ada: string
  const me = () => `<@${world.state.bot.user}>`
  beforeAll(async () => {
    const port = await freePort()
    const http = { url: `http://127.0.0.1:${port}/slack/events`, secret }
    world = await startSlackWorld(mode === 'http' ? { http } : {})
    const { QUORATE_SLACK_APP_TOKEN: _, ...rest } = settingsFor(world)
    const signed = {
      ...rest,
      QUORATE_SLACK_SIGNING_SECRET: secret,
      QUORATE_SLACK_LISTEN: `127.0.0.1:${port}`,
    }
    bot = await startBot(world, {
      settings: mode === 'http' ? signed : settingsFor(world),
      check: (_draft, { member }) => (member === 'etcd-1' ? {} : { member: 'There is no such member.' }),
    })
    ada = world.user('ada').id
  })
  afterAll(async () => {
    await bot.stop()
    await world.stop()
  })

  test('a mention has the text that was typed', async () => {
    const text = `${me()}\u00a0status <http://a.example.org|a.example.org> &lt;now&gt; &amp;amp;`
    const { ts } = world.write(ada, text)
    expect(await bot.hears('status a.example.org <now> &amp;')).toEqual({
      kind: 'text',
      id: `${world.channels.ops}/${ts}`,
      place: { room: world.channels.ops },
      by: { id: `${world.state.team}/${ada}` },
      atMs: Math.floor(Number(ts) * 1000),
      text: 'status a.example.org <now> &amp;',
      addressed: true,
    })
  })

  test('a reply counts in the threads of the bot only', async () => {
    const posted = await bot.platform.post({
      key: 'q1',
      again: false,
      message: question,
      place: { room: world.channels.ops },
    })
    const others = world.write(ada, 'lunch?').ts
    world.write(ada, 'not for the bot', { thread: others })
    world.write(ada, 'etcd-2', { thread: posted })
    expect(await bot.hears('etcd-2')).toMatchObject({ addressed: false, place: { thread: posted } })
    expect(bot.heard).not.toContainEqual(expect.objectContaining({ text: 'not for the bot' }))
    const asked = world.write(ada, `${me()} run it`).ts
    world.write(ada, 'etcd-3', { thread: asked })
    expect(await bot.hears('etcd-3')).toMatchObject({ addressed: false, place: { thread: asked } })
  })

  test('a command is visible in the channel', async () => {
    const answer = await world.command(ada, 'runs')
    expect(answer?.body).toEqual({ response_type: 'in_channel' })
    expect(await bot.hears('runs')).toMatchObject({ kind: 'text', addressed: true, place: { room: 'C0OPS' } })
  })

  test('a direct message needs no mention', async () => {
    world.state.rooms.set('D0ADA', { botIsIn: true, messages: [] })
    world.write(ada, 'enrol bcdf', { channel: 'D0ADA' })
    expect(await bot.hears('enrol bcdf')).toMatchObject({ kind: 'text', addressed: true, direct: true })
  })

  test('a command is acknowledged before a slow Slack has told who sent it', async () => {
    world.answerNext('users.info', { kind: 'slow', ms: 3500 })
    const answer = await world.command(world.user('slow').id, 'runs late')
    // It is not yet known whether the command will be accepted, so it is not shown in the channel.
    expect(answer?.body).toEqual({})
    expect(bot.heard).not.toContainEqual(expect.objectContaining({ text: 'runs late' }))
    expect(await bot.hears('runs late')).toMatchObject({ addressed: true })
  })

  test('a click', async () => {
    const place = { room: world.channels.ops }
    const message = await bot.platform.post({ key: 'q2', again: false, message: question, place })
    await world.click(ada, message, 'yes')
    expect(await bot.hears('yes')).toMatchObject({ kind: 'choice', message, word: 'yes', place })
  })

  test('a form with an error, then without', async () => {
    await world.command(ada, 'move')
    const asked = await bot.hears('move')
    const form = {
      draft: 'draft-1',
      title: 'Move a member to another host',
      fields: [
        { name: 'member', hint: 'Which?', required: true, value: 'etcd-9' },
        { name: 'to', hint: '', required: false, options: ['h1', 'h2'], value: 'h2' },
      ],
    }
    expect(await bot.platform.showForm?.(asked, form)).toBe(true)
    const [view = ''] = world.state.views.keys()
    const wrong = await world.send(ada, view, { member: 'etcd-9' })
    expect(wrong?.body).toEqual({ response_action: 'errors', errors: { member: 'There is no such member.' } })
    await world.send(ada, view, { member: 'etcd-1', to: 'h1' })
    expect(await bot.hears('draft-1')).toMatchObject({
      kind: 'form',
      id: view,
      place: asked.place,
      values: { member: 'etcd-1', to: 'h1' },
    })
    expect(world.state.views.size).toBe(0)
    expect(await bot.platform.showForm?.(asked, form)).toBe(false)
  })

  test('bots, guests, strangers and other channels are refused', async () => {
    const guest = world.user('ada', { is_restricted: true }).id
    const stranger = world.user('ada', { team_id: 'T0OTHER' }).id
    const robot = world.user('robot', { is_bot: true }).id
    world.write(robot, `${me()} beep`)
    world.write(guest, `${me()} as a guest`)
    world.write(stranger, `${me()} from elsewhere`)
    world.write(ada, `${me()} next door`, { channel: world.channels.other })
    expect(await bot.hears('as a guest')).toMatchObject({ kind: 'refused', why: 'this account is a guest' })
    expect(await bot.hears('from elsewhere')).toMatchObject({
      kind: 'refused',
      by: { id: `T0OTHER/${stranger}` },
      why: 'this account belongs to another workspace',
    })
    expect(await bot.hears('next door')).toMatchObject({
      kind: 'refused',
      why: 'this channel is not listed in QUORATE_SLACK_CHANNELS',
    })
    expect((await world.command(guest, 'runs'))?.body).toEqual({
      text: 'Request ignored because this account is a guest.',
    })
    expect(bot.heard).not.toContainEqual(expect.objectContaining({ text: 'beep' }))
  })

  test('an edit is refused', async () => {
    const { ts } = world.write(ada, 'good morning')
    world.edit(world.channels.ops, ts, `${me()} approve`)
    const changed = await bot.hears('approve')
    expect(changed).toMatchObject({ kind: 'refused', why: refusalReasons.edited })
    expect(changed.id).toMatch(new RegExp(`^C0OPS/${ts}/`))
  })
})
