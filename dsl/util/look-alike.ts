/** Typographic characters that word processors, wikis and web pages insert instead of plain ones. */
const kinds: readonly (readonly [RegExp, (character: string) => string])[] = [
  [/[\u00A0\u2000-\u200A\u202F\u205F\u3000]/, () => 'is a no-break space: write a plain one'],
  [/[\u00AD\u200B-\u200F\u2060\uFEFF]/, () => 'is an invisible character: delete it'],
  [/[“”„‟«»]/, (quote) => `is the quote ${quote}: write " or leave it out`],
  [/[‘’‚‛]/, (quote) => `is the quote ${quote}: write ' or leave it out`],
  [/[‐-―−]/, (dash) => `is the dash ${dash}: write -`],
  [/[！-～]/, (wide) => `is a full-width ${wide}: write ${plain(wide)}`],
]

const plain = (wide: string): string => String.fromCharCode(wide.charCodeAt(0) - 0xfee0)

export interface LookAlike {
  readonly at: number
  /** The end of a sentence that starts with the position: "is a no-break space: write a plain one". */
  readonly advice: string
}

/** The first typographic character in a text. */
export function lookAlikeIn(text: string): LookAlike | undefined {
  const found = kinds.flatMap(([kind, advice]) => {
    const at = text.search(kind)
    return at < 0 ? [] : [{ at, advice: advice(text.charAt(at)) }]
  })
  return found.toSorted((a, b) => a.at - b.at)[0]
}
