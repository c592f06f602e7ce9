import { asPasted } from '../message/grammar.ts'
import type { MessageText } from './events.ts'

/** The bot's own account. */
export interface MatrixIdentity {
  /** `@quorate:example.org` */
  readonly id: string
  /** The display name. */
  readonly name: string | undefined
}

/**
 * Returns a message's text, stripped of any quoted reply and of the bot mention. The message is `addressed` to the bot
 * if it starts with a mention: a pill (Matrix's mention link), the bot's ID, the bot's name after "@" or before ":" or
 * ",", or `!quorate`.
 */
export function messageText(
  self: MatrixIdentity,
  message: MessageText,
  isReply: boolean,
): { readonly text: string; readonly addressed: boolean } {
  const body = isReply ? withoutQuote(message.body) : message.body
  const text = asPasted(body)
  const mention = mentionPatterns(self, message)
    .map((pattern) => pattern.exec(text)?.[0])
    .find((found) => found !== undefined)
  return mention === undefined
    ? { text, addressed: false }
    : { text: text.slice(mention.length).trim(), addressed: true }
}

/** Strips the quoted original that older clients prepend to a reply. */
const withoutQuote = (body: string): string =>
  body.startsWith('> ') ? body.replace(/^(?:>.*(?:\n|$))+\n?/, '') : body

function mentionPatterns(self: MatrixIdentity, message: MessageText): readonly RegExp[] {
  const names = [self.name, pillText(self, message)].filter((name) => name !== undefined && name !== '')
  const isListed = message['m.mentions'].user_ids.includes(self.id)
  return [
    /^!quorate(?:[:,]|(?=\s|$))/i,
    // Some clients write a pill as a Markdown link.
    new RegExp(
      `^\\[[^\\]]*\\]\\(https://matrix\\.to/#/(?:${literal(self.id)}|${literal(encodeURIComponent(self.id))})\\)[:,]?`,
    ),
    new RegExp(`^${literal(self.id)}(?:[:,]|(?=\\s|$))`),
    ...typedNames(self).map((name) => new RegExp(`^@${literal(name)}(?:[:,](?!\\S*\\.)|(?=\\s|$))`, 'i')),
    ...names.map(
      (name = '') => new RegExp(`^@?${literal(name)}(?:[:,]${isListed ? '|(?=\\s|$)' : ''})`, 'i'),
    ),
  ]
}

/** Returns the names that users might type instead of selecting a pill. */
const typedNames = ({ id, name }: MatrixIdentity): readonly string[] => [
  'quorate',
  id.slice(1, id.indexOf(':')),
  ...(name ? [name] : []),
]

/** Returns whether a message mentions the bot anywhere or is a reply to it. */
export const isMentioned = (self: MatrixIdentity, message: MessageText, text: string): boolean =>
  message['m.mentions'].user_ids.includes(self.id) ||
  typedNames(self).some((name) => new RegExp(`(?<!\\w)@${literal(name)}(?![\\w-])`, 'i').test(text))

/** Returns the label of the bot's pill, if the formatted text starts with one. */
function pillText({ id }: MatrixIdentity, { formatted_body: html }: MessageText): string | undefined {
  const [, to = '', text] =
    /^(?:<mx-reply>[\s\S]*?<\/mx-reply>)?\s*(?:<p>)?<a href="https:\/\/matrix\.to\/#\/([^"/?]+)">([^<]*)<\/a>/.exec(
      html,
    ) ?? []
  return to === id || to === encodeURIComponent(id) ? text : undefined
}

const literal = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&')
