import { code, type Line, type Span, spanText } from '../../views/run/lines.ts'

/**
 * Turns into code whatever a person might copy, and whatever a client might take for a link or a mention. Clients
 * detect neither in code, so the text needs no invisible characters and pastes exactly.
 */
export function withCopyableCode(line: Line): Line {
  if (line.kind === 'block') return line
  const spans = line.spans.flatMap((span) => {
    if (typeof span === 'string') return spansOf(span)
    if (span.kind !== 'strong') return [span]
    return spansOf(span.text).map((part) => (typeof part === 'string' ? { ...span, text: part } : part))
  })
  return { ...line, spans }
}

/** Other backticks stay as they are, because they may be a user's. */
const command = /`(@?quorate [^`\n]+)`/

function spansOf(written: string): readonly Span[] {
  const parts = written.split(command).flatMap((part, at) => (at % 2 === 1 ? [code(part)] : inWords(part)))
  return parts.filter((part) => spanText(part) !== '')
}

function inWords(written: string): readonly Span[] {
  const spans: Span[] = []
  let from = 0
  for (const { 0: word, index } of written.matchAll(/\S+/g)) {
    const start = word.search(/[^(["'“‘`]/)
    let end = word.length
    while (end > start && isPunctuation(word, start, end - 1)) end--
    const core = word.slice(start, end)
    if (start === -1 || !copyable.some((pattern) => pattern.test(core))) continue
    spans.push(written.slice(from, index + start), code(core))
    from = index + end
  }
  return [...spans, written.slice(from)]
}

/** A closing bracket belongs to the word if the word has opened it, as in `/pods[0]`. */
function isPunctuation(word: string, start: number, at: number): boolean {
  const sign = word.charAt(at)
  if (sign === ')' || sign === ']') return word.lastIndexOf(sign === ')' ? '(' : '[', at) < start
  return `.,;:!?"'”’\``.includes(sign)
}

const copyable: readonly RegExp[] = [
  // A path or a key.
  /(^|=)(~|\.\.?)?\/[^\s/]/,
  // A URL, `HOST:PATH`, `HOST:PORT` or a Matrix room.
  /:\/|\p{L}:\S/u,
  // A mention or an address.
  /@\S/,
  // A host name or a file name.
  /[\p{L}\d]\.\p{L}{2}/u,
  /\d\.\d{1,3}\.\d{1,3}\.\d/,
  // A run ID.
  /\w-[bcdfghjkmnpqrstvwxz]{5,8}$/,
]

/** A terminal's command that the bot can run too: it has a cluster and inputs, and no other flags. */
const runCommand =
  /^quorate run (\S+) (?:-c|--cluster) (\S+)((?: (?:-i|--input) (?:\w+=[^\s'"]*|'\w+=[^'"“”„«»]*'))*)$/

/** Rewrites the terminal's commands that start a run as commands for the bot. */
export const inChatWords = (lines: readonly Line[]): readonly Line[] =>
  lines.map(withCopyableCode).map((line) => ({ ...line, spans: line.spans.map(asBotCommand) }))

function asBotCommand(span: Span): Span {
  const [, runbook, cluster, inputs = ''] = (typeof span !== 'string' && runCommand.exec(span.text)) || []
  if (runbook === undefined) return span
  const words = [...inputs.matchAll(/ \S+ (?:'(\w+)=([^']*)'|(\S+))/g)].map(
    ([, name, value, plain]) => ` ${plain ?? `${name}="${value}"`}`,
  )
  return code(`@quorate run ${runbook} on ${cluster}${words.join('')}`)
}
