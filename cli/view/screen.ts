import { type Terminal, widthOf } from './terminal.ts'

/** Opens an area of lines that are redrawn in place. */
export function openScreen(terminal: Pick<Terminal, 'write'>) {
  let shown: readonly string[] = []
  let last = ''
  let open = true
  terminal.write(HIDE_CURSOR)
  return {
    /** `columns` is the current width. If the terminal was narrowed, the old lines have wrapped. */
    draw(lines: readonly string[], columns = Infinity): void {
      const text = lines.map((line) => `${line}${CLEAR_LINE_END}\n`).join('')
      if (text === last) return
      last = text
      const above = rowsOf(shown, columns)
      terminal.write(`${above === 0 ? '' : `\u001b[${above}A`}\r${text}${CLEAR_BELOW}`)
      shown = lines
    },
    /** Leaves the last lines on screen and shows the cursor again. Idempotent. */
    end(): void {
      if (open) terminal.write(SHOW_CURSOR)
      open = false
      shown = []
      last = ''
    },
  }
}

const rowsOf = (lines: readonly string[], columns: number): number =>
  lines.reduce((rows, line) => rows + Math.max(1, Math.ceil(widthOf(line) / Math.max(1, columns))), 0)

const HIDE_CURSOR = '\u001b[?25l'
const SHOW_CURSOR = '\u001b[?25h'
const CLEAR_LINE_END = '\u001b[K'
const CLEAR_BELOW = '\u001b[J'
