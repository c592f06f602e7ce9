import { expect, test } from '@jest/globals'
import MarkdownIt from 'markdown-it'
import { reportBuilder } from './build.ts'
import { hostileRun, hostileTexts, mark } from '../../test/support/samples/hostile-record.ts'
import { jsonReport } from './formats.ts'
import { htmlReport } from './html.ts'
import { markdownReport } from './markdown.ts'
import { html, markupText } from './markup.ts'
import type { Report } from './model.ts'
import { visibleLine, truncatedWithCount, visible } from './visible.ts'

/** test/audit-pages.full.test.ts checks the same report in a real browser. */
function hostileReport(): Report {
  const builder = reportBuilder()
  for (const event of hostileRun()) builder.add(event)
  const finding = { message: `${mark}<b>**x**` }
  const report = builder.report({
    ok: false,
    events: 1,
    checkpoints: 1,
    anchored: 0,
    wrong: [finding],
    notes: [finding],
    signers: [{ fingerprint: `${mark}\`<b>`, trusted: false }],
  })
  if (report === undefined) throw new Error('no event')
  return report
}

test('Markdown shows foreign text only as code', () => {
  const text = markdownReport(hostileReport(), 0)
  const nodes = new MarkdownIt({ html: true, linkify: true })
    .parse(text, {})
    .flatMap((token) => token.children ?? [token])
  const types = new Set(nodes.map(({ type }) => type.replace(/_(open|close)$/, '')))
  expect([...types].toSorted()).toEqual([
    'bullet_list',
    'code_inline',
    'fence',
    'heading',
    'hr',
    'list_item',
    'paragraph',
    'strong',
    'text',
  ])
  const prose = nodes.filter(({ type }) => type === 'text').map(({ content }) => content)
  expect(
    prose.filter((value) => /M4RK|evil|hacked|[<>`|[\]{}]|not a heading|no quote|no list/.test(value)),
  ).toEqual([])
  expect(nodes.filter(({ content }) => content.includes(mark)).length).toBeGreaterThan(100)
  expect(text).not.toMatch(hidden)
})

test('HTML has foreign text in no tag, except in labels', () => {
  const text = htmlReport(hostileReport(), 0)
  const body = text.slice(text.indexOf('<body>'))
  const tags = [...body.matchAll(/<[^>]*>/g)].map(([tag]) => tag)
  const marked = tags.filter((tag) => tag.includes(mark)).map((tag) => tag.replace(/ aria-label="[^"]*"/, ''))
  expect(marked.filter((tag) => tag.includes(mark))).toEqual([])
  expect(body.split(mark).length).toBeGreaterThan(200)
  expect(text).not.toMatch(hidden)
})

test.each([markdownReport, htmlReport])('a question keeps its asterisks in %p', (write) => {
  const report = hostileReport()
  const decisions = report.decisions.map((one) => ({ ...one, message: 'rm -r **a**' }))
  expect(write({ ...report, decisions }, 0)).toContain('rm -r **a**')
})

test('JSON contains everything and can be parsed again', () => {
  const report = hostileReport()
  expect(JSON.parse(Buffer.from(jsonReport(report), 'utf8').toString('utf8'))).toEqual(
    JSON.parse(jsonReport(report)),
  )
  expect(jsonReport(report)).toContain('\\ud800')
})

/** Invisible characters. A report must not contain any. */
const hidden = /(?!\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}\p{Co}]/u

test.each(hostileTexts.map((text) => [JSON.stringify(text.slice(0, 40)), text]))(
  '%s becomes visible and harmless',
  (_, text) => {
    expect(visible(text)).not.toMatch(/(?![\n\t])[\p{Cc}\p{Cf}\p{Cs}]/u)
    expect(visibleLine(text)).not.toMatch(/[\n\t\r]/)
    expect(markupText(html`<i title="${text}">${text}</i>`)).toMatch(/^<i title="[^"<>]*">[^<>]*<\/i>$/s)
    expect(truncatedWithCount(text, 1)).not.toMatch(/[\u{d800}-\u{dbff}] …/u)
  },
)

test('control characters appear as their code', () => {
  expect(visible('a\u001B[1m\u202E\uD800\u0000b')).toBe('a‹1B›[1m‹202E›‹D800›‹00›b')
  expect(visible('a\r\nb\tc 😀 é Ω')).toBe('a\nb\tc 😀 é Ω')
})

test('a value of the wrong type is not markup', () => {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- a tampered audit log could contain this
  const strange = [null, true, [false, 1]] as unknown as string
  expect(markupText(html`<p>${strange}</p>`)).toBe('<p>nulltrue1</p>')
})
