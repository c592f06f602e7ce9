import stringWidth from 'string-width'

/** The output of a command, and the keyboard if there is one. */
export interface Terminal {
  /** Writes the command's result to stdout, with a newline. */
  out(text: string): void
  /** Writes progress and errors to stderr, with a newline. */
  err(text: string): void
  /** Writes to stdout without a newline, for drawing. */
  write(text: string): void
  /** True if stdout is a terminal that can be redrawn. */
  readonly live: boolean
  readonly colour: boolean
  size(): { readonly columns: number; readonly rows: number }
  /** The keyboard, if stdin is a terminal. */
  readonly keys?: Keys
}

export interface Keys {
  /** Passes all raw input to `receive`, including Ctrl-C. Returns a function that stops listening. */
  listen(receive: (chunk: string) => void): () => void
}

export function processTerminal(environment: NodeJS.ProcessEnv): Terminal {
  const { stdout, stderr } = process
  const live = stdout.isTTY && environment['TERM'] !== 'dumb'
  return {
    out: (text) => void stdout.write(`${text}\n`),
    err: (text) => void stderr.write(`${text}\n`),
    write: (text) => void stdout.write(text),
    live,
    colour: coloured(environment, live),
    size: () => ({ columns: stdout.columns || 80, rows: stdout.rows || 24 }),
    ...(live && process.stdin.isTTY ? { keys: keysOf(process.stdin) } : {}),
  }
}

function keysOf(stdin: NodeJS.ReadStream): Keys {
  return {
    listen(receive) {
      stdin.setRawMode(true).setEncoding('utf8').resume().on('data', receive)
      return () => void stdin.off('data', receive).pause().setRawMode(false)
    },
  }
}

/** NO_COLOR (https://no-color.org) disables colours; FORCE_COLOR enables them. */
function coloured({ NO_COLOR: none, FORCE_COLOR: force }: NodeJS.ProcessEnv, live: boolean): boolean {
  if (none !== undefined && none !== '') return false
  if (force !== undefined && force !== '' && force !== '0') return true
  return live
}

export type Style = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan'

const codes: Readonly<Record<Style, readonly [on: number, off: number]>> = {
  bold: [1, 22],
  dim: [2, 22],
  red: [31, 39],
  green: [32, 39],
  yellow: [33, 39],
  cyan: [36, 39],
}

export function styled(text: string, style: Style, colour: boolean): string {
  const [on, off] = codes[style]
  return colour ? `\u001b[${on}m${text}\u001b[${off}m` : text
}

/**
 * Flattens text to one line and strips control characters, so that text from hosts and runbooks cannot move the cursor.
 */
export function plainLine(text: string): string {
  return text.replace(/[\s\p{C}]+/gu, ' ').trim()
}

/** Like `plainLine`, but keeps the spaces that align a table or a chart. */
export const alignedLine = (text: string): string => text.replace(/\p{C}+/gu, ' ').trimEnd()

/** Returns the display width in columns. East Asian characters and emoji take two; style codes take none. */
export const widthOf = (text: string): number => stringWidth(text)

export const padded = (text: string, columns: number): string =>
  text + ' '.repeat(Math.max(0, columns - widthOf(text)))

const characters = new Intl.Segmenter()

/** Returns the longest prefix that fits in `columns`. */
function startOf(text: string, columns: number): string {
  if (/^[ -~]*$/.test(text)) return text.slice(0, columns)
  let [used, end] = [0, 0]
  for (const { segment: character } of characters.segment(text)) {
    if ((used += widthOf(character)) > columns) return text.slice(0, end)
    end += character.length
  }
  return text
}

/** Truncates text to `columns`, ending it with `…`. */
export function fitted(text: string, columns: number): string {
  if (columns <= 0) return ''
  return widthOf(text) <= columns ? text : `${startOf(text, columns - 1)}…`
}

/** Truncates a styled line to `columns`. Keeps all style codes, so that no style is left switched on. */
export function fittedStyled(line: string, columns: number): string {
  // oxlint-disable-next-line no-control-regex -- the styles are what is kept
  const parts = line.split(/(\u001b\[[0-9;]*m)/)
  if (widthOf(line) <= columns) return line
  let left = columns
  return parts
    .map((part, at) => {
      if (at % 2 === 1 || left === 0) return at % 2 === 1 ? part : ''
      const shown = widthOf(part) < left ? part : fitted(`${part} `, left)
      left = shown === part ? left - widthOf(part) : 0
      return shown
    })
    .join('')
}

/** Wraps text into lines of at most `columns` characters, at spaces if possible. */
export function wrapped(text: string, columns: number): readonly string[] {
  const width = Math.max(columns, 10)
  const lines: string[] = []
  // A command stays on one line if it fits, so that it can be copied.
  const words = [...`${plainLine(text)} `.matchAll(/(`quorate [^`]{1,300}`[^ ]*|[^ ]*) /g)].flatMap(
    ([, word = '']) => (widthOf(word) <= width ? word : word.split(' ')),
  )
  for (const word of words) {
    const line = lines.at(-1)
    if (line !== undefined && widthOf(line) + 1 + widthOf(word) <= width)
      lines[lines.length - 1] = `${line} ${word}`
    else lines.push(...pieces(word, width))
  }
  return lines
}

export function pieces(word: string, columns: number): readonly string[] {
  if (widthOf(word) <= columns) return [word]
  const found: string[] = []
  for (let from = 0; from < word.length; from += found.at(-1)?.length ?? 1)
    found.push(startOf(word.slice(from, from + 4 * columns), columns))
  return found
}

/** Wraps text with a hanging indent: the first line starts with `head`, the others with `indent` spaces. */
export const hanging = (text: string, columns: number, head: string, indent: number): readonly string[] =>
  wrapped(text, columns - indent).map((line, index) => `${index === 0 ? head : ' '.repeat(indent)}${line}`)

/** The width and colours of lines. */
export interface LineOptions {
  readonly columns: number
  readonly colour: boolean
}

export interface ViewOptions extends LineOptions {
  /** The terminal height. Steps are omitted if the lines do not fit. By default, all steps are shown. */
  readonly rows?: number
  /** Shows a question's evidence. */
  readonly details?: boolean
  /** Shows all members on one line. By default, that depends on `rows`. */
  readonly brief?: boolean
  /** Shows every step and every output. */
  readonly verbose?: boolean | undefined
  /** Milliseconds since the epoch. */
  readonly now: number
  /** Set while Temporal is unreachable. */
  readonly unreachableSinceMs?: number | undefined
}

/** Formats text as one styled line, truncated to the width. */
export const styledLine = (text: string, style: Style, { columns, colour }: LineOptions): string =>
  styled(fitted(plainLine(text), columns), style, colour)

/** Formats text as styled lines, wrapped to the width. */
export const styledLines = (
  text: string,
  style: Style,
  { columns, colour }: LineOptions,
): readonly string[] => wrapped(text, columns).map((line) => styled(line, style, colour))
