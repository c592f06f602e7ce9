import { answerNames } from '../../dsl/policy/decision-names.ts'
import { type Line, lineText, type Span, spanText, text } from '../../views/run/lines.ts'

/**
 * A chat message without the markup of any platform. Every text in it is data: an adapter renders it so that nothing
 * that a host, a runbook or a person wrote can format, link, mention or command anything.
 */
export interface Message {
  readonly lines: readonly Line[]
  /** Answers that take one click. */
  readonly choices?: readonly Choice[]
  /** Accounts that the platform notifies (`ChatEvent.by.id`). */
  readonly mention?: readonly string[]
}

/** An answer on a button or a reaction. The same word can be typed instead. */
export interface Choice {
  readonly word: ChoiceWord
  /** The text on the button. */
  readonly label: string
  /** Marks a choice that does harm when it is clicked by mistake. */
  readonly danger?: true
}

/** The value of an `answer` is typed, so it has no button. */
export const choiceWords = ['yes', 'no', ...answerNames.filter((name) => name !== 'answer')] as const

export type ChoiceWord = (typeof choiceWords)[number]

/** A message of plain text; each line of the text becomes a line of the message. */
export const plainMessage = (written: string): Message => ({
  lines: written.split('\n').map((line) => text(line)),
})

/** The message as plain text, for notifications and logs. */
export const plainText = ({ lines }: Message): string => lines.map(lineText).join('\n')

export const withText = (span: Span, text: string): Span =>
  typeof span === 'string' ? text : { ...span, text }

/** Cuts lines to the size that a platform accepts, and ends them with "…". `sizeOf` counts a span with its markup. */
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

/** Removes control characters and characters that change the reading direction. */
export const legible = (text: string): string =>
  text.replace(/\t/g, ' ').replace(/(?!\n)[\p{Cc}\p{Cf}\p{Co}\p{Cs}]/gu, '')

/**
 * Makes a text safe for clients that look for links and mentions in plain text: an invisible character inside URLs,
 * host names and mentions keeps them from being recognized.
 */
export const inert = (text: string): string =>
  legible(text.replace(/[^\S\n]+/g, ' '))
    .replace(/:\/\//g, `:${joiner}//`)
    .replace(/@(?=\S)/g, `@${joiner}`)
    .replace(/(?<=[\p{L}\d])\.(?=\p{L}{2,})/gu, `.${joiner}`)

/** U+2060, the word joiner: it has no width, and no name or address contains it. */
export const joiner = '\u2060'
