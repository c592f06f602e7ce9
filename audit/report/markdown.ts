import { type Block, type Blocks, isBlank, isList, isPart, type Section, type Text } from './content.ts'
import type { Report } from './model.ts'
import { renderSections, reportTitle } from './sections.ts'
import { moment } from './times.ts'
import { visibleLine, truncatedWithCount, visible } from './visible.ts'

/**
 * Renders the report as Markdown. All external text is shown as inline code or in a fenced block, so any markup, links
 * or tables in it have no effect. The first section is a one-page summary for a ticket. The commands of successful
 * steps are shown only with `full`.
 */
export function markdownReport(report: Report, writtenMs: number, { full = false } = {}): string {
  const generated = `Generated at ${moment(writtenMs)} UTC from Quorate’s audit log. All times are UTC.`
  const body = (sections: readonly Section[]) =>
    sections
      .filter(({ drawn }) => !drawn)
      .flatMap(({ title, blocks }, at) => [
        `## ${title}`,
        ...blocksMarkdown(blocks, 3),
        ...(at === 0 ? ['---', generated] : []),
      ])
  const parts = [`# Report: ${span(reportTitle(report))}`, ...renderSections(report, body, { brief: !full })]
  return `${parts.filter((part) => part !== '').join('\n\n')}\n`
}

/** `level` is the level of the next heading. */
const blocksMarkdown = (blocks: Blocks, level: number): readonly string[] =>
  blocks.flatMap((block) => (block ? blockMarkdown(block, level) : []))

function blockMarkdown(block: Block, level: number): readonly string[] {
  switch (block.kind) {
    case 'paragraph':
      return [line(block.text)]
    case 'heading':
      return [`${'#'.repeat(level)} ${line(block.text)}`]
    case 'list':
      return [block.items.map((item) => `- ${line(item)}`).join('\n')]
    case 'terms':
      return [
        block.terms
          .filter(([, value]) => !isBlank(value))
          .map(([name, value]) => `- **${name}**: ${line(value)}`)
          .join('\n'),
      ]
    case 'quote':
      return [fenced(block.text)]
    case 'table':
      return [
        block.rows
          .map((cells) => cells.map((cell, at) => `${block.columns[at]?.[0] ?? ''}: ${line(cell)}`))
          .map((cells) => `- ${cells.join(', ')}`)
          .join('\n'),
      ]
    case 'box':
      return blocksMarkdown(block.blocks, level)
    case 'details':
      return [
        block.style === 'step' ? `${'#'.repeat(level)} ${line(block.summary)}` : line(block.summary),
        ...blocksMarkdown(block.blocks, level + 1),
      ]
    case 'drawing':
      return []
  }
}

function line(text: Text): string {
  if (isBlank(text)) return ''
  if (isList(text)) return text.map(line).join('')
  if (typeof text === 'number') return String(text)
  if (!isPart(text)) return span(String(text))
  switch (text.kind) {
    case 'own':
      return text.text
    case 'code':
      return span(text.text)
    case 'label':
      return text.label.word
    case 'aside':
      return ` (${line(text.text)})`
    case 'items':
      return text.items.map(line).join('; ')
    case 'blob':
      return ''
  }
}

/** Formats text as inline code. */
function span(text: string): string {
  const content = visibleLine(truncatedWithCount(text, 2000)).trim()
  if (content === '') return '(empty)'
  const fence = '`'.repeat(longestTicks(content) + 1)
  return fence.length === 1 ? `\`${content}\`` : `${fence} ${content} ${fence}`
}

/** Formats text as a fenced code block. */
function fenced(text: string): string {
  const fence = '`'.repeat(Math.max(3, longestTicks(text) + 1))
  return `${fence}text\n${visible(text).replace(/\n+$/, '')}\n${fence}`
}

const longestTicks = (text: string): number =>
  [...text.matchAll(/`+/g)].reduce((most, [ticks]) => Math.max(most, ticks.length), 0)
