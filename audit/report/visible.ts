import { countOf } from '../../dsl/util/text.ts'

/**
 * Makes untrusted text safe to display. Characters that are invisible, move the cursor, change the writing direction or
 * break lines are shown as their code points. Line feeds and tabs are kept.
 */
export const visible = (text: string): string =>
  text
    .replace(/\r\n/g, '\n')
    .replace(
      unseen,
      (found) => `‹${(found.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(2, '0')}›`,
    )

/** Works like `visible`, but also joins all lines into one. */
export const visibleLine = (text: string): string => visible(text.replace(/[\t\r\n]+/g, ' '))

/**
 * Control and format characters, line and paragraph separators, lone surrogates, private use, noncharacters, and letters that
 * look like blanks.
 */
const unseen =
  /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}\p{Noncharacter_Code_Point}\u{115f}\u{1160}\u{2800}\u{3164}\u{ffa0}](?<![\n\t])/gu

/** Truncates a string to `most` characters and appends the number of characters omitted. */
export function truncatedWithCount(text: string, most: number): string {
  if (text.length <= most) return text
  return `${text.slice(0, most).replace(/[\u{d800}-\u{dbff}]$/u, '')} … (${countOf(text.length - most, 'more character')})`
}
