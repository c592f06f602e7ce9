/* oxlint-disable no-control-regex -- escape sequences start with a control character */

/** Removes colours, including the resets that `tput sgr0` prints. */
export const withoutColours = (text: string): string => text.replace(colours, '')

const colours = /\u001b(?:\[[0-9;:]*[mK]\u000f?|\(B)/g

/** Control sequences (also in JSON), control strings such as links, and other escapes. Source: ECMA-48, 5.3 to 5.6. */
const escapes =
  /(?:\u001b\[|\u009b|\\u001[bB]\[)[0-?]{0,64}[ -/]{0,4}[@-~]\u000f?|\u001b\][^\u0007\u001b\n]{0,2048}(?:\u0007|\u001b\\)|\u001b[ -/]{0,4}[0-~]/g

/**
 * Redacts text as a terminal shows it, because `grep --color` can put escape sequences inside a secret. The text loses
 * them only if they could hide one. `first` redacts what removing them could damage.
 */
export function acrossEscapes(
  given: string,
  redact: (text: string) => string,
  first: (text: string) => string,
): string {
  if (given.search(escapes) < 0) return redact(given)
  const plain = first(given).replace(escapes, '')
  const redacted = redact(plain)
  return redacted === plain ? redact(given) : redacted
}
