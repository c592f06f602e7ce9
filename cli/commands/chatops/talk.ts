import { randomUUID } from 'node:crypto'
import { createInterface } from 'node:readline'
import type { MatrixEvent } from '../../../chatops/matrix/events.ts'
import { own } from '../../../dsl/util/json.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { type Command, type Invocation, unknownName, UsageError } from '../../command.ts'
import { homeDirectory, readUp, type UpChat } from '../../home.ts'
import { withInterrupt } from '../../interrupt.ts'

export const talk: Command = {
  name: 'chatops talk',
  usage: '[--as ada|grace] [WORDS…]',
  summary: 'talk to the bot in the room of `quorate up --chat`',
  details: `Without WORDS, shows the room and sends each line you type to the bot, until Ctrl-D or Ctrl-C. With WORDS, sends
them and shows the room until the bot replies.`,
  flags: { as: { value: 'ada|grace', help: 'the user to chat as (default ada)' } },
  positionals: { min: 0, max: 200 },
  async run(invocation) {
    const { chat } = readUp(homeDirectory(invocation.environment)) ?? {}
    if (chat === undefined)
      throw new UsageError('No local chat server is running. Start one with `quorate up --chat`.')
    const name = invocation.flags.text('as') ?? 'ada'
    const account = own(chat.people, name)
    if (account === undefined) throw unknownName('user', name, Object.keys(chat.people))
    await withInterrupt((signal) => converse(chat, account.token, invocation, signal))
  },
}

/** The conversation ends once the bot has replied and the room has been quiet for this long. */
const QUIET_MS = 2_000
const ANSWER_WITHIN_MS = 5 * 60_000

async function converse(
  { server, room, bot }: UpChat,
  token: string,
  invocation: Invocation,
  signal: AbortSignal,
): Promise<void> {
  const { positionals: words, terminal } = invocation
  const { MatrixClient } = await import('../../../chatops/matrix/client.ts')
  const { retryWhileUnavailable } = await import('../../../chatops/core/retry.ts')
  const { answerInThread } = await import('../../../chatops/core/inputs.ts')
  const client = new MatrixClient({ server, token })
  const state = { thread: undefined as string | undefined, awaitedUntilMs: 0, typing: true }
  const see = (event: MatrixEvent, shows: boolean): void => {
    const { type, sender, content } = event
    if (type !== 'm.room.message') return
    const { body } = content['m.new_content'] ?? content
    if (shows) terminal.out(lineOf(event, body, invocation))
    if (sender !== bot || body.startsWith('⏳')) return
    state.awaitedUntilMs = 0
    // The bot expects input values in the thread where it asked for them.
    if (content['m.new_content'] === undefined)
      state.thread = body.includes(answerInThread)
        ? (content['m.relates_to'].event_id ?? event.event_id)
        : undefined
  }
  let cursor: string | undefined
  const read = async (waitMs: number, shows = true): Promise<number> => {
    const sync = await client.sync(cursor, waitMs, signal)
    const events = sync.rooms.find((one) => one.room === room)?.events ?? []
    cursor = sync.cursor
    for (const event of events) see(event, shows)
    return events.length
  }
  const say = async (line: string): Promise<void> => {
    const thread = state.thread && { 'm.relates_to': { rel_type: 'm.thread', event_id: state.thread } }
    const content = {
      msgtype: 'm.text',
      body: `@quorate ${line.replace(/^@quorate\b\s*/, '')}`,
      ...thread,
    }
    const transaction = randomUUID()
    state.awaitedUntilMs = Date.now() + ANSWER_WITHIN_MS
    await retryWhileUnavailable({ signal, log: terminal.err }, () =>
      client.send(room, 'm.room.message', transaction, content),
    )
  }
  const sayAll = async (lines: Iterable<string> | AsyncIterable<string>): Promise<void> => {
    for await (const line of lines) if (line.trim() !== '') await say(line.trim())
  }
  try {
    await read(0, words.length === 0)
    const typed =
      words.length === 0 ? createInterface({ input: process.stdin, signal }) : [words.map(quoted).join(' ')]
    void sayAll(typed)
      .catch((error: unknown) => terminal.err(messageOf(error)))
      .finally(() => (state.typing = false))
    while ((await read(QUIET_MS)) > 0 || state.typing || Date.now() < state.awaitedUntilMs);
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

/** Restores the quotes that the shell stripped from `note="two words"`. A single argument is sent unchanged. */
const quoted = (word: string, _at: number, all: readonly string[]): string =>
  all.length > 1 ? word.replace(/^(\w+=)(.*\s.*)$/s, '$1"$2"') : word

function lineOf({ sender, content }: MatrixEvent, body: string, { flags }: Invocation): string {
  const text = body.replace(/[^\P{C}\n]/gu, '')
  const edited = content['m.new_content'] !== undefined
  if (flags.on('json')) return JSON.stringify({ sender, edited, text })
  return `${`${sender.slice(1, sender.indexOf(':'))}${edited ? '*' : ''}`.padEnd(9)}${text.replaceAll('\n', `\n${' '.repeat(9)}`)}`
}
