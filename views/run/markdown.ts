import { type Line, type Span, text } from './lines.ts'

/**
 * Parses an `Approval.markdown` into lines. Only `**bold**` is rendered; other markup stays as text. Interpolated
 * values are already escaped, so hosts and users cannot inject markup.
 */
export const markdownLines = (markdown: string): readonly Line[] =>
  markdown
    .trimEnd()
    .split('\n')
    .map((line) => ({ ...text(...spansOf(line.trimEnd())), markdown: line }))

const spansOf = (line: string): readonly Span[] =>
  line.split(/(?<!\\)\*\*/).map((part, at, { length }) => {
    const plain = unescaped(part)
    // Markers come in pairs. An unpaired final marker is plain text.
    if (at % 2 === 0) return plain
    return at === length - 1 ? `**${plain}` : { kind: 'strong', text: plain }
  })

const unescaped = (written: string): string =>
  written
    .replace(/\\([^\p{L}\d\s])/gu, '$1')
    .replace(/&(amp|lt|gt);/g, (_entity, name: string) => entities[name] ?? '')

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>' }
