/**
 * A chat platform with a room and users, for the suite shared by all platforms. The bot runs in a separate process and
 * knows only the `settings`.
 */
export interface Stage {
  readonly platform: 'matrix' | 'slack'
  /** The environment variables for `quorate chatops PLATFORM`. */
  readonly settings: Readonly<Record<string, string>>
  /** Adds a user to the room, with `name` as the display name. The same name returns the same account. */
  person(name: string): Promise<Person>
  /** Returns all of the bot's messages in the room and its threads, with edits applied, oldest first. */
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
  /** Sends `text` as an operator, or as a user with the operator's name. */
  play(operator: string, text: string): Promise<void>
}

export interface Person {
  /** The ID by which the bot knows the account: `Account.id`. */
  readonly account: string
  /** Sends a message that mentions the bot, to a thread if one is given. Returns the ID of the message. */
  say(text: string, thread?: string): Promise<string>
  /** Sends a message as plain text, without mention markup. */
  type(text: string, thread?: string): Promise<string>
  /** Clicks one of a message's choices. */
  choose(message: string, word: string): Promise<void>
  /** Changes the display name. */
  rename(name: string): Promise<void>
}

export interface BotMessage {
  readonly id: string
  readonly thread?: string
  /** The text without markup. */
  readonly text: string
  /** The choices that can currently be clicked. */
  readonly choices: readonly string[]
  /** The number of edits. */
  readonly edits: number
  /** The accounts that the server notified. */
  readonly pinged: readonly string[]
}
