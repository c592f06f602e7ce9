import { LogLevel, type webApi } from '@slack/bolt'
import { messageOf } from '../../dsl/util/text.ts'

/** Writes a log line for the bot's administrator. */
export type Log = (line: string) => void

/** Redacts tokens and suppresses consecutive duplicate lines. */
export function safeLog(log: Log): Log {
  let last = ''
  return (line) => {
    const clean = withoutTokens(line)
    if (clean !== last) log(clean)
    last = clean
  }
}

export const withoutTokens = (text: string): string => text.replace(/\bx(?:ox[a-z]|app)-[\w-]+/g, '(token)')

/** Creates a Bolt logger that forwards only warnings and errors. */
export function quietLogger(log: Log): webApi.Logger {
  const write = (...parts: readonly unknown[]): void => log(`Slack: ${parts.map(messageOf).join(' ')}`)
  const drop = (): void => undefined
  return {
    debug: drop,
    info: drop,
    warn: write,
    error: write,
    setLevel: drop,
    getLevel: () => LogLevel.WARN,
    setName: drop,
  }
}
