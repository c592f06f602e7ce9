import { LogLevel, type webApi } from '@slack/bolt'
import { messageOf } from '../../dsl/util/text.ts'

/** Writes a line for the administrator of the bot. */
export type Log = (line: string) => void

/** Removes tokens from the lines, and skips a line that repeats the last one. */
export function safeLog(log: Log): Log {
  let last = ''
  return (line) => {
    const clean = withoutTokens(line)
    if (clean !== last) log(clean)
    last = clean
  }
}

export const withoutTokens = (text: string): string => text.replace(/\bx(?:ox[a-z]|app)-[\w-]+/g, '(token)')

/** A logger for Bolt that passes on only warnings and errors. */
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
