import { type Line, type Span, text } from './lines.ts'

/**
 * The lines of an `Approval.markdown`. Only `**bold**` is rendered; other markup stays text. Values that were filled in
 * are escaped there, so no host or person can add markup.
 */
export const markdownLines = (markdown: string): readonly Line[] =>
  markdown
    .trimEnd()
    .split('\n')
    .map((line) => ({ ...text(...spansOf(line.trimEnd())), markdown: line }))

const spansOf = (line: string): readonly Span[] =>
  line.split(/(?<!\\)\*\*/).map((part, at, { length }) => {
    const plain = unescaped(part)
    // Markers come in pairs. A last one alone is text.
    if (at % 2 === 0) return plain
    return at === length - 1 ? `**${plain}` : { kind: 'strong', text: plain }
  })

const unescaped = (written: string): string =>
  written
    .replace(/\\([^\p{L}\d\s])/gu, '$1')
    .replace(/&(amp|lt|gt);/g, (_entity, name: string) => entities[name] ?? '')

const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>' }
