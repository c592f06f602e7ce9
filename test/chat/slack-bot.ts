import { readTextSync } from '../../activities/common/text-file.ts'
import type { FormValues, ChatEvent, Platform } from '../../chatops/core/platform.ts'
import { slackPlatform } from '../../chatops/slack/platform.ts'
import { readSlackSettings } from '../../chatops/slack/settings.ts'
import { until } from '../support/until.ts'
import { appToken, botToken, type SlackWorld } from './slack-world.ts'

/** The gateway's Slack platform in isolation. Records the events that it receives. */
export interface Bot {
  readonly platform: Platform
  /** All events that the platform delivered, including duplicates. */
  readonly heard: readonly ChatEvent[]
  readonly lines: readonly string[]
  cursor(): string | undefined
  /** Waits until `times` events contain the text `what`, and returns the first one. */
  hears(what: string, times?: number): Promise<ChatEvent>
  stop(): Promise<void>
}

export interface BotOptions {
  readonly settings?: Readonly<Record<string, string>>
  readonly since?: string
  /** Called before events are recorded. If it throws, they are not recorded. */
  readonly keep?: (heard: readonly ChatEvent[]) => void
  readonly check?: (draft: string, values: FormValues) => Readonly<Record<string, string>>
}

export const settingsFor = ({ apiUrl, channels }: SlackWorld): Readonly<Record<string, string>> => ({
  QUORATE_SLACK_BOT_TOKEN: botToken,
  QUORATE_SLACK_APP_TOKEN: appToken,
  QUORATE_SLACK_CHANNELS: channels.ops,
  QUORATE_SLACK_API: apiUrl,
})

/** Starts the platform. Resolves once it is listening. */
export async function startBot(world: SlackWorld, options: BotOptions = {}): Promise<Bot> {
  const { settings = settingsFor(world), since, keep = () => undefined, check = () => ({}) } = options
  const heard: ChatEvent[] = []
  const lines: string[] = []
  const ending = new AbortController()
  let cursor = since
  const platform = slackPlatform(readSlackSettings(settings, readTextSync), (line) => void lines.push(line))
  let [rounds, isListening] = [0, false]
  const listening = platform.listen(
    {
      listening: () => void (isListening = true),
      hear(all, next) {
        keep(all)
        heard.push(...all)
        if (next !== undefined) [cursor, rounds] = [next, rounds + 1]
        return Promise.resolve()
      },
      check: (draft, values) => Promise.resolve(check(draft, values)),
    },
    since,
    ending.signal,
  )
  const failed = listening.then(() => new Promise<never>(() => undefined))
  // The platform reads the channels once before it starts listening and once after.
  await Promise.race([failed, until('the bot to listen', () => isListening && rounds >= 2)])
  failed.catch(() => undefined)
  return {
    platform,
    heard,
    lines,
    cursor: () => cursor,
    async hears(what, times = 1) {
      const found = (): readonly ChatEvent[] => heard.filter((one) => textsOf(one).includes(what))
      await until(`"${what}" to be heard ${times} times`, () => found().length >= times)
      const [first] = found()
      if (first === undefined) throw new Error(`"${what}" was not heard.`)
      return first
    },
    async stop() {
      ending.abort()
      await listening
    },
  }
}

function textsOf(heard: ChatEvent): readonly string[] {
  if (heard.kind === 'text') return [heard.text]
  if (heard.kind === 'choice') return [heard.word]
  return heard.kind === 'form' ? [heard.draft] : [heard.text, heard.why]
}
