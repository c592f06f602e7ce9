export interface TextRange {
  readonly start: number
  readonly end: number
}

/**
 * A word of a command or an assignment. It may be part of another word, such as the flag in `sh -c "etcd --name a"`.
 */
export interface Word extends TextRange {
  /** The word without quotes and escapes. */
  readonly text: string
  /** The source range of each character of `text`. All characters of an expanded variable share one range. */
  readonly places: readonly TextRange[]
  /** True if the value can only be resolved on the host, like `$(hostname)`. `text` is then the expression itself. */
  readonly open: boolean
  /** Quotes a value that replaces this word. */
  readonly quoted: (value: string) => string
  /** Escapes text that is inserted into this word. */
  readonly encoded: (text: string) => string
}

/** A part of a word with one kind of quoting. */
export interface Piece {
  readonly text: string
  readonly places: readonly TextRange[]
  readonly open: boolean
  readonly end: number
}

/** Creates a piece whose characters all share one source range. */
export function piece(text: string, start: number, end: number, open = false): Piece {
  return { text, places: Array.from({ length: text.length }, () => ({ start, end })), open, end }
}

export function joinPieces(pieces: readonly Piece[], end: number): Piece {
  const text = pieces.map((each) => each.text).join('')
  return { text, places: pieces.flatMap(({ places }) => places), open: pieces.some(({ open }) => open), end }
}

/** Returns a word without its first characters, such as the value in `NAME=value`. */
export function tail(word: Word, from: number): Word {
  const places = word.places.slice(from)
  const start = places[0]?.start ?? word.end
  return { ...word, start, text: word.text.slice(from), places }
}

/** Maps words parsed from the text of `outer` back to the source, adjusting their positions and quoting. */
export function inside(outer: Word, words: readonly Word[]): readonly Word[] {
  const at = ({ start, end }: TextRange): TextRange => ({
    start: outer.places[start]?.start ?? outer.end,
    end: outer.places[Math.max(start, end - 1)]?.end ?? outer.end,
  })
  return words.map((word) => ({
    ...word,
    ...at(word),
    places: word.places.map(at),
    quoted: (value) => outer.encoded(word.quoted(value)),
    encoded: (text) => outer.encoded(word.encoded(text)),
  }))
}

/** Returns the assigned values by variable name. The last assignment wins. */
export function assigned(words: readonly Word[]): ReadonlyMap<string, Word> {
  return new Map(
    words.flatMap((word) => {
      const [head, name] = /^([A-Za-z_]\w*)=/.exec(word.text) ?? []
      return head === undefined || name === undefined ? [] : [[name, tail(word, head.length)] as const]
    }),
  )
}
