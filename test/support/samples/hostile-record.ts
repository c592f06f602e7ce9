import { eventNames } from '../../../audit/record/events-page.ts'
import type { Json } from '../../../dsl/program/program.ts'
import type { AuditEvent } from '../../../audit/record/event.ts'
import { toStoredJson } from '../../../audit/record/from-run.ts'
import { jsonEntries } from '../../../audit/report/lines.ts'
import { replacedMember } from './record.ts'

/** Strings that try to mislead a reader or the reader's browser. */
export const hostileTexts: readonly string[] = [
  '<script>globalThis.hacked=1</script>',
  '"><img src="http://evil.example/x.png" onerror="hacked=1">',
  "' onmouseover='hacked=1' x='",
  '</style><style>body{display:none}</style>',
  '</title></textarea></pre></code><iframe srcdoc="<script>parent.hacked=1</script>">',
  '<svg onload=hacked=1><animate onbegin=hacked=1>',
  '--><!-- <![CDATA[ ]]> <?xml ?>',
  '&lt;b&gt; &amp; &#60;i&#62; &colon; &NewLine;',
  'javascript:hacked=1',
  '[a](javascript:hacked=1) ![b](http://evil.example/y.png) <http://evil.example/z>',
  'https://evil.example/auto www.evil.example me@evil.example #12 @everyone',
  '```\n# not a heading\n```\n~~~\n> no quote\n- no list\n| no | table |\n|---|---|\n',
  '`` ` ``` ```` `',
  '\\`<b>\\\\`|\\|',
  '\n\n---\n\n<b>\n\n    indented\n\n[x]: http://evil.example "y"\n',
  '\u001B[31mred\u001B[0m \u001B]8;;http://evil.example\u0007link\u001B]8;;\u0007 \u001B]0;title\u0007 \u009B2J',
  'user\u202Etxt.exe \u2066a\u2069 \u200Fb\u200B \u00ADc \uFEFF \u{E0041}',
  'nul\u0000 bell\u0007 back\u0008 cr\rlf\n ff\u000C vt\u000B del\u007F ls\u2028 ps\u2029 nel\u0085',
  'lone\uD800 half\uDC00 \uFFFE \uFFFF \u{1FFFE} \uE000 \u3164',
  `long ${'x'.repeat(20_000)}`,
  '\u0301'.repeat(500),
  '{{7*7}} ${7*7} #{7*7} <%= 7*7 %>',
  '__proto__',
  '',
]

/** Included in every string so that a test can find it. */
export const mark = 'M4RK'

/** Returns a run with every type of event, in which every string is hostile. Times and numbers are normal. */
export function hostileRun(): readonly AuditEvent[] {
  let next = 0
  const hostile = (): string => {
    next += 1
    return `${mark}${hostileTexts[next % hostileTexts.length] ?? ''}`
  }
  const replaced = (value: Json, key: string): Json => {
    if (typeof value === 'string') return kept.has(key) ? value : hostile()
    if (Array.isArray(value)) return value.map((item: Json) => replaced(item, key))
    if (typeof value !== 'object' || value === null) return value
    return Object.fromEntries(
      jsonEntries(value).map(([name, one]) => [openMaps.has(key) ? hostile() : name, replaced(one, name)]),
    )
  }
  const steps = new Map<string, string>()
  const named = (word: string | undefined): string | undefined => {
    if (word === undefined) return undefined
    if (!steps.has(word)) steps.set(word, hostile())
    return steps.get(word)
  }
  const events = [...replacedMember(), ...otherEvents()]
  return events.map((event, at) => {
    const { data, step, summary, action, host, ...rest } = event
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the shape is unchanged
    return {
      ...rest,
      seq: at + 1,
      id: `${hostile()}${at}`,
      workflow: named('workflow'),
      step: named(step),
      summary: named(summary),
      action: named(action),
      host: named(host),
      data: replaced(toStoredJson(data), ''),
    } as unknown as AuditEvent
  })
}

/** Fields with fixed values that the report evaluates and does not show. */
const kept = new Set(['kind', 'at', 'outcome', 'effect'])
/** Maps whose keys are hostile, too. */
const openMaps = new Set(['inputs', 'outputs', 'policy', 'failed', 'with', 'request'])

/** Returns events of the types that `replacedMember` does not produce. */
function otherEvents(): readonly AuditEvent[] {
  const [first] = replacedMember()
  const had = new Set(replacedMember().map(({ name }) => name))
  const data = {
    message: 'm',
    ms: 1,
    guard: 'g',
    call: 'c',
    refusal: 'r',
    by: 'b',
    comment: 'c',
    reason: 'r',
    failure: 'f',
    held: 1,
    plan: 'p',
    hash: 'h',
    difference: ['- a', '+ b'],
    changes: ['c'],
    fingerprint: {},
    output: { a: 'b' },
    asked: {},
    kind: 'exec',
    argv: ['a', 'b'],
    error: 'e',
    signal: 'KILL',
    lost: 5,
    execution: 'e',
    stream: 'stdout',
    from: 0,
    lines: ['a', 'b'],
    sizes: [2, 2],
    stdout: { bytes: 10, sha256: 's', head: 'h', tail: 't', blob: 'b', lost: 3 },
    stderr: { bytes: 10, sha256: 's', head: 'h', tail: 't' },
    entry: { kind: 'expired', at: '2026-03-03T04:00:00.000Z', ask: 2, message: 'nobody' },
  }
  return eventNames
    .filter((name) => !had.has(name))
    .map((name, at) => {
      const place = { step: `s${at}`, action: 'a', host: 'h' }
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- it has the fields of all of them
      return { ...first, ...place, name, data } as unknown as AuditEvent
    })
}
