/** Typographic characters that word processors, wikis and web pages insert instead of plain ones. */
const kinds: readonly (readonly [RegExp, (character: string) => string])[] = [
  [/[\u00A0\u2000-\u200A\u202F\u205F\u3000]/, () => 'is a non-breaking space: use a regular space'],
  [/[\u00AD\u200B-\u200F\u2060\uFEFF]/, () => 'is an invisible character: delete it'],
  [/[“”„‟«»]/, (quote) => `is a typographic quote (${quote}): use " or remove it`],
  [/[‘’‚‛]/, (quote) => `is a typographic quote (${quote}): use ' or remove it`],
  [/[‐-―−]/, (dash) => `is a typographic dash (${dash}): use -`],
  [/[！-～]/, (wide) => `is a full-width ${wide}: use ${plain(wide)}`],
]

const plain = (wide: string): string => String.fromCharCode(wide.charCodeAt(0) - 0xfee0)

export interface LookAlike {
  readonly at: number
  /** Completes a sentence that starts with the position: "is a non-breaking space: use a regular space". */
  readonly advice: string
}

/** Finds the first typographic character in a string. */
export function lookAlikeIn(text: string): LookAlike | undefined {
  const found = kinds.flatMap(([kind, advice]) => {
    const at = text.search(kind)
    return at < 0 ? [] : [{ at, advice: advice(text.charAt(at)) }]
  })
  return found.toSorted((a, b) => a.at - b.at)[0]
}
