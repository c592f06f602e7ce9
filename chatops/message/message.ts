import { answerNames } from '../../dsl/policy/decision-names.ts'
import { code, type Line, lineText, type Span, spanText, strong, text } from '../../views/run/lines.ts'
import { withCopyableCode } from './copyable.ts'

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
  /** The command that shows everything, in case the message is too long for the platform. */
  readonly whole?: string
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

/** Formats a command for the bot, ready to be pasted. */
export const botCommand = (...words: readonly (string | undefined | false)[]): Span =>
  code(['@quorate', ...words.filter(Boolean)].join(' '))

/** The size limit of a platform's messages. `sizeOf` measures a span with its markup, and a line costs an empty span. */
export interface Capacity {
  readonly most: number
  readonly sizeOf: (span: Span) => number
}

/** Slack allows 3,000 characters in one element. */
const longestSpan = 2999

/** Splits a long message into several, so that the platform truncates none. */
export function pagesOf({ lines }: Message, capacity: Capacity): readonly Message[] {
  const pages: Line[][] = []
  let left = 0
  for (const line of lines.flatMap((one) => inPieces(one, capacity))) {
    const size = sizeOfLine(line, capacity)
    if (size > left) {
      pages.push([])
      left = capacity.most
    }
    pages.at(-1)?.push(line)
    left -= size
  }
  return pages.map((page) => ({ lines: page }))
}

const sizeOfLine = (line: Line, { sizeOf }: Capacity): number =>
  displayed(line).spans.reduce((sum, span) => sum + sizeOf(span), sizeOf(''))

/** Halves a line until its pieces fit, at a line break or a space if there is one. */
function inPieces(line: Line, capacity: Capacity): readonly Line[] {
  const written = line.spans.map(spanText).join('')
  if (written.length < 4 || (written.length <= longestSpan && sizeOfLine(line, capacity) <= capacity.most))
    return [line]
  const half = written.slice(0, Math.ceil(written.length / 2)).replace(/\p{Cs}$/u, '')
  const at =
    ['\n', ' '].map((sign) => half.lastIndexOf(sign) + 1).find((end) => end > half.length / 2) ?? half.length
  return [written.slice(0, at), written.slice(at)].flatMap((piece) =>
    inPieces({ ...line, spans: [piece] }, capacity),
  )
}

/** Returns the lines as a platform shows them. If they exceed its capacity, the last line says so. */
export function displayedLines({ lines, whole }: Message, { most, sizeOf }: Capacity): readonly Line[] {
  const rest = whole === undefined ? [] : [' The rest: ', code(whole)]
  const notice = text('This message is cut, because it is too long.', ...rest)
  const kept: Line[] = []
  let left = most
  for (const line of lines) {
    const { kind, spans } = displayed(line)
    const fitting: Span[] = []
    left -= sizeOf('')
    if (left < 0) return [...kept, notice]
    for (const span of spans) {
      const { length } = spanText(span)
      const fits = Math.min(longestSpan, length, length + left - sizeOf(span))
      if (fits < length) {
        const start = spanText(span)
          .slice(0, Math.max(0, fits))
          .replace(/\p{Cs}$/u, '')
        return [
          ...kept,
          { kind, spans: [...fitting, start === '' ? '…' : withText(span, `${start}…`)] },
          notice,
        ]
      }
      left -= sizeOf(span)
      fitting.push(span)
    }
    kept.push({ kind, spans: fitting })
  }
  return kept
}

/** Chat has no colours on every platform, so a line about a loss or a failure gets a sign and bold type. */
function displayed({ kind, spans, tone }: Line): Line {
  const clean = spans.map((span) =>
    withText(
      span,
      typeof span !== 'string' && span.kind === 'code' ? spelledOut(span.text) : legible(spanText(span)),
    ),
  )
  const isBad = tone === 'bad' && kind !== 'block'
  const marked = isBad
    ? ['🔴 ', ...clean.map((span) => (typeof span === 'string' ? strong(span) : span))]
    : clean
  return withCopyableCode({ kind, spans: marked.filter((span) => spanText(span) !== '') })
}

const invisible = /(?!\n)[\p{Cc}\p{Cf}\p{Co}\p{Cs}]/gu

/** Removes control characters and characters that change the text direction. */
export const legible = (text: string): string => text.replace(/\t/g, ' ').replace(invisible, '')

/** Code is copied, so it must not look complete without a character. */
const spelledOut = (text: string): string =>
  text.replace(invisible, (sign) => `\\u{${sign.codePointAt(0)?.toString(16)}}`)

/** U+2060, the zero-width word joiner. It breaks up mentions in plain text, which has no code to put them in. */
export const joiner = '\u2060'
