/**
 * A chat platform with a room and people, for the suite that all platforms share. The bot is another process and knows only
 * the `settings`.
 */
export interface Stage {
  readonly platform: 'matrix' | 'slack'
  /** The environment variables of `quorate chatops PLATFORM`. */
  readonly settings: Readonly<Record<string, string>>
  /** Brings a person into the room, with `name` as display name. The same name returns the same account. */
  person(name: string): Promise<Person>
  /** Returns all messages of the bot in the room and its threads after all edits, oldest first. */
  said(): Promise<readonly BotMessage[]>
  /** Ways to send a command that the bot must not execute. */
  readonly tricks: readonly Trick[]
  /** Stops the chat server until `back` is called. */
  away(): Promise<{ back(): Promise<void> }>
  stop(): Promise<void>
}

export interface Trick {
  readonly what: string
  /** The reason that the bot records. Missing if the bot does not receive the message. */
  readonly why?: RegExp
  /** Sends `text` as an operator, or as a person with the operator's name. */
  play(operator: string, text: string): Promise<void>
}

export interface Person {
  /** The ID by which the bot knows the account: `Account.id`. */
  readonly account: string
  /** Sends a message that mentions the bot, to a thread if one is given. Returns the ID of the message. */
  say(text: string, thread?: string): Promise<string>
  /** Sends a message as it is typed, without a mention that the client has marked. */
  type(text: string, thread?: string): Promise<string>
  /** Clicks a choice of a message. */
  choose(message: string, word: string): Promise<void>
  /** Changes the display name. */
  rename(name: string): Promise<void>
}

export interface BotMessage {
  readonly id: string
  readonly thread?: string
  /** The text without markup. */
  readonly text: string
  /** The choices that a person can click now. */
  readonly choices: readonly string[]
  /** The number of edits. */
  readonly edits: number
  /** The accounts that the server notified. */
  readonly pinged: readonly string[]
}
