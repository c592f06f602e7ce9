import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { readBlocks } from './slack-blocks.ts'
import type { Message, User } from './slack-state.ts'
import { appToken, botToken, type SlackWorld, startSlackWorld } from './slack-world.ts'
import type { BotMessage, Person, Stage, Trick } from './stage.ts'

export interface SlackStageOptions {
  /** Selects Socket Mode, which is the default, or signed requests over HTTP. */
  readonly mode?: 'socket' | 'http'
  /** Enforces Slack's rate limits. Off by default, because unrelated tests send hundreds of messages. */
  readonly limited?: boolean
}

export interface SlackStage extends Stage {
  readonly world: SlackWorld
}

/** Starts the mock Slack with a channel for the bot and its users. */
export async function startSlackStage({
  mode = 'socket',
  limited = false,
}: SlackStageOptions = {}): Promise<SlackStage> {
  const port = mode === 'http' ? await freePort() : undefined
  const secret = 'quorate-test-signing-secret'
  const url = `http://127.0.0.1:${port}/slack/events`
  const world = await startSlackWorld({ limited, ...(port !== undefined && { http: { url, secret } }) })
  const { state, channels } = world
  const people = new Map<string, Person>()
  const idOf = (operator: string): string =>
    [...state.users.values()].find(({ name }) => name === operator)?.id ?? ''
  const mention = (text: string): string => `<@${state.bot.user}> ${escaped(text)}`
  const tricks: readonly Trick[] = [
    {
      what: 'an edit of an earlier message',
      why: /edit of an earlier message/,
      async play(operator, text) {
        const { ts } = world.write(idOf(operator), 'good morning')
        world.edit(channels.ops, ts, mention(text))
      },
    },
    {
      what: 'a guest with the name of an operator',
      why: /account is a guest/,
      play: async (operator, text) =>
        void world.write(world.user(operator, { is_restricted: true }).id, mention(text)),
    },
    {
      what: 'a person of another workspace',
      why: /belongs to another workspace/,
      play: async (operator, text) =>
        void world.write(world.user(operator, { team_id: 'T0OTHER' }).id, mention(text)),
    },
    {
      what: 'another channel',
      why: /this channel is not listed/,
      play: async (operator, text) =>
        void world.write(idOf(operator), mention(text), { channel: channels.other }),
    },
  ]
  return {
    world,
    tricks,
    platform: 'slack',
    settings: {
      QUORATE_SLACK_BOT_TOKEN: botToken,
      QUORATE_SLACK_CHANNELS: channels.ops,
      QUORATE_SLACK_API: world.apiUrl,
      ...(!limited && { QUORATE_CHATOPS_RATE: '1000/1s' }),
      ...(port === undefined
        ? { QUORATE_SLACK_APP_TOKEN: appToken }
        : { QUORATE_SLACK_SIGNING_SECRET: secret, QUORATE_SLACK_LISTEN: `127.0.0.1:${port}` }),
    },
    person(name) {
      const person = people.get(name) ?? personOf(world.user(name))
      people.set(name, person)
      return Promise.resolve(person)
    },
    said: () =>
      Promise.resolve(
        (state.rooms.get(channels.ops)?.messages ?? [])
          .filter(({ user }) => user === state.bot.user)
          .map((message) => read(message, state.team)),
      ),
    away() {
      const gone = world.vanish()
      return Promise.resolve({ back: () => Promise.resolve(gone.back()) })
    },
    stop: () => world.stop(),
  }

  function personOf(user: User): Person {
    return {
      account: `${state.team}/${user.id}`,
      say: (text, thread) =>
        Promise.resolve(world.write(user.id, mention(text), thread === undefined ? {} : { thread }).ts),
      type: (text, thread) =>
        Promise.resolve(world.write(user.id, escaped(text), thread === undefined ? {} : { thread }).ts),
      async choose(message, word) {
        await world.click(user.id, message, word)
      },
      rename(name) {
        user.name = name
        return Promise.resolve()
      },
    }
  }
}

/** Escapes text the way Slack clients do before sending it. */
const escaped = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')

const read = ({ ts, thread_ts: thread, text, blocks, edits, pinged }: Message, team: string): BotMessage => ({
  id: ts,
  edits,
  pinged: pinged.map((id) => (/^[UW]/.test(id) ? `${team}/${id}` : id)),
  ...(thread !== undefined && { thread }),
  text: blocks.length === 0 ? text : readBlocks(blocks),
  choices: blocks.flatMap((block) =>
    block.type === 'actions' ? block.elements.map(({ value }) => value) : [],
  ),
})

/** Returns a free local port. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  server.close()
  await once(server, 'close')
  return port
}
