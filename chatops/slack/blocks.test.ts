import { describe, expect, test } from '@jest/globals'
import { called, messageBlocks, readBlocks } from '../../test/chat/slack-blocks.ts'
import { choiceWords, type Message } from '../message/message.ts'
import { renderForSlack } from './blocks.ts'

test('renders all kinds of lines and spans', () => {
  const { blocks, text } = renderForSlack({
    lines: [
      { kind: 'title', spans: ['Move ', { kind: 'code', text: 'etcd-2' }] },
      {
        kind: 'text',
        spans: [{ kind: 'strong', text: 'Now' }, ' ', { kind: 'link', text: 'look', url: 'https://ui/' }],
      },
      { kind: 'item', spans: ['one'] },
      { kind: 'item', spans: ['two'] },
      { kind: 'block', spans: ['a  b'] },
      { kind: 'block', spans: ['c  d'] },
    ],
    choices: [{ word: 'rollback', label: 'Roll back', danger: true }],
    mention: ['T1/U1'],
  })
  expect(text).toBe('Move etcd-2\nNow look\n• one\n• two\na b\nc d')
  expect(readBlocks(messageBlocks.parse(blocks))).toBe(
    'Move etcd-2\nNow look\n• one\n• two\na  b\nc  d\n@U1 ',
  )
  expect(blocks).toMatchObject([
    {
      type: 'rich_text',
      elements: [
        {
          type: 'rich_text_section',
          elements: [
            { text: 'Move ', style: { bold: true } },
            { text: 'etcd-2', style: { bold: true, code: true } },
            { text: '\n' },
            { text: 'Now', style: { bold: true, code: false } },
            { text: ' ' },
            { type: 'link', url: 'https://ui/', text: 'look' },
          ],
        },
        { type: 'rich_text_list' },
        { type: 'rich_text_preformatted' },
        { elements: [{ type: 'user', user_id: 'U1' }, { text: ' ' }] },
      ],
    },
    { type: 'actions', elements: [{ value: 'rollback', style: 'danger' }] },
  ])
})

describe('hostile text', () => {
  const hostile =
    '<!channel> <@U1> <http://x.example|click> *bold* :smile: @here https://evil.example \u202Egpj'

  test.each(['text', 'title', 'item', 'block'] as const)('stays text in a %s', (kind) => {
    const { blocks, text } = renderForSlack({
      lines: [{ kind, spans: [hostile, { kind: 'code', text: hostile }] }],
    })
    const checked = messageBlocks.parse(blocks)
    expect(called(checked, text, true)).toEqual([])
    expect(readBlocks(checked)).toContain('<!channel> <@U1> <http://x.example|click> *bold* :smile:')
    expect(JSON.stringify(blocks)).not.toMatch(/"type":"(?!rich_text|text")|\u202E/)
    expect(text).not.toMatch(/[<>]|:\/\/|@\w/)
  })
})

describe('a message that exceeds the limits', () => {
  const cases: readonly (readonly [string, Message])[] = [
    ['one long text', { lines: [{ kind: 'block', spans: ['x'.repeat(100_000)] }] }],
    ['characters that are long in JSON', { lines: [{ kind: 'text', spans: ['\n"\\🙂é'.repeat(5_000)] }] }],
    [
      'many lines',
      { lines: Array.from({ length: 2_000 }, (_, at) => ({ kind: 'item', spans: [`host ${at}`] })) },
    ],
    [
      'lines of changing kinds',
      {
        lines: Array.from({ length: 500 }, (_, at) => ({
          kind: at % 2 === 0 ? 'item' : 'block',
          spans: ['x'],
        })),
      },
    ],
    ['many spans', { lines: [{ kind: 'text', spans: Array.from({ length: 1_000 }, () => 'ab') }] }],
    [
      'long links',
      {
        lines: Array.from({ length: 20 }, () => ({
          kind: 'text',
          spans: [{ kind: 'link', text: 'x', url: `https://ui/${'a'.repeat(2_000)}` }],
        })),
      },
    ],
  ]
  test.each(cases)('%s is cut, and says so', (_what, message) => {
    const all = {
      ...message,
      whole: '@quorate details r',
      choices: choiceWords.map((word) => ({ word, label: 'l'.repeat(100) })),
      mention: Array.from({ length: 100 }, (_, at) => `T0TEAM/U${at}`),
    }
    const { blocks, text } = renderForSlack(all)
    expect(JSON.stringify(blocks).length).toBeLessThan(13_000)
    expect(readBlocks(messageBlocks.parse(blocks))).toMatch(
      /\nThis message is cut.* The rest: @quorate details r\n(@U\d+ )+$/,
    )
    expect(text.length).toBeLessThanOrEqual(10_000)
  })
})

test('an empty message is valid', () => {
  for (const spans of [[], [''], ['\u0000']])
    expect(messageBlocks.safeParse(renderForSlack({ lines: [{ kind: 'text', spans }] }).blocks).success).toBe(
      true,
    )
})
