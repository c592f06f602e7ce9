import { answerNames } from '../../dsl/policy/decision-names.ts'
import { type Line, lineText, type Span, spanText, text } from '../../views/run/lines.ts'

/**
 * A platform-independent chat message. All text in it is treated as data: adapters render it so that content from a
 * host, runbook or user cannot inject formatting, links, mentions or commands.
 */
export interface Message {
  readonly lines: readonly Line[]
  /** One-click answers. */
  readonly choices?: readonly Choice[]
  /** Accounts that the platform notifies (`ChatEvent.by.id`). */
  readonly mention?: readonly string[]
}

/** An answer offered as a button or reaction. The user can also type the word. */
export interface Choice {
  readonly word: ChoiceWord
  /** The text on the button. */
  readonly label: string
  /** Marks a choice that is harmful if clicked by mistake. */
  readonly danger?: true
}

/** `answer` has no button, because its value must be typed. */
export const choiceWords = ['yes', 'no', ...answerNames.filter((name) => name !== 'answer')] as const

export type ChoiceWord = (typeof choiceWords)[number]

/** Creates a plain-text message with one line per line of input. */
export const plainMessage = (written: string): Message => ({
  lines: written.split('\n').map((line) => text(line)),
})

/** Returns the message as plain text, for notifications and logs. */
export const plainText = ({ lines }: Message): string => lines.map(lineText).join('\n')

export const withText = (span: Span, text: string): Span =>
  typeof span === 'string' ? text : { ...span, text }

/** Fits the size limit of every platform, with room for escapes. */
const pageCharacters = 2500

/** Splits a long message into several, so that no platform truncates it. */
export function pagesOf({ lines }: Message): readonly Message[] {
  const pages: Line[][] = []
  let left = 0
  for (const line of lines.flatMap(inPieces)) {
    const size = lineText(line).length + 40
    if (size > left) {
      pages.push([])
      left = pageCharacters
    }
    pages.at(-1)?.push(line)
    left -= size
  }
  return pages.map((page) => ({ lines: page }))
}

function inPieces(line: Line): readonly Line[] {
  const pieces = lineText(line).match(new RegExp(`.{1,${pageCharacters}}`, 'gsu')) ?? []
  return pieces.length > 1 ? pieces.map((piece) => text(piece)) : [line]
}

/** Truncates lines to a platform's size limit, ending with "…". `sizeOf` measures a span including its markup. */
export function cutLines(
  lines: readonly Line[],
  most: number,
  sizeOf: (span: Span) => number,
): readonly Line[] {
  const kept: Line[] = []
  let left = most
  for (const { kind, spans } of lines) {
    if (left <= 0) return [...kept, text('…')]
    const fitting: Span[] = []
    for (const span of spans) {
      const excess = sizeOf(span) - left
      if (excess > 0) {
        const start = spanText(span).slice(0, -excess)
        return [...kept, { kind, spans: [...fitting, start === '' ? '…' : withText(span, `${start}…`)] }]
      }
      left -= sizeOf(span)
      fitting.push(span)
    }
    kept.push({ kind, spans: fitting })
    left -= sizeOf('')
  }
  return kept
}

/** Removes control characters and characters that change the text direction. */
export const legible = (text: string): string =>
  text.replace(/\t/g, ' ').replace(/(?!\n)[\p{Cc}\p{Cf}\p{Co}\p{Cs}]/gu, '')

/**
 * Makes text safe for clients that auto-detect links and mentions, by inserting an invisible character into URLs, host
 * names and mentions.
 */
export const inert = (text: string): string =>
  legible(text.replace(/[^\S\n]+/g, ' '))
    .replace(/:\/\//g, `:${joiner}//`)
    .replace(/@(?=\S)/g, `@${joiner}`)
    .replace(/(?<=[\p{L}\d])\.(?=\p{L}{2,})/gu, `.${joiner}`)

/** U+2060, the zero-width word joiner. It never occurs in a name or address. */
export const joiner = '\u2060'
