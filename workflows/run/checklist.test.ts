import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { checklist } from './checklist.ts'
import { escaped } from '../interpreter/escaped.ts'
import type { RunView, StepView, Waiting } from '../contract/ports.ts'

const step = (summary: string, rest: Partial<StepView> = {}): StepView => ({
  step: 's',
  summary,
  status: 'pending',
  depth: 0,
  ...rest,
})

const waiting: Waiting = {
  failure: { kind: 'failed', message: 'disk is full', step: 'move/stop', summary: 'h1: stop etcd' },
  offers: ['retry', 'abort'],
  withheld: { skip: 'the runbook does not allow it', rollback: 'the old data is stale' },
  sinceMs: Date.UTC(2026, 10, 21, 8, 0, 0),
  rollingBack: false,
  takesBack: ['h2: a', 'h1: b'],
  note: 'The rollback was withdrawn',
}

test('a waiting run shows the failure and the possible decisions first', () => {
  const view: RunView = {
    phase: 'waiting',
    waiting,
    steps: [
      step('look', { status: 'done', startedMs: 0, endedMs: 1500 }),
      step('count', { status: 'done', role: 'check' }),
      step('move', { status: 'running', role: 'phase' }),
      step('h1: stop etcd', { status: 'waiting', depth: 1, note: 'disk is full' }),
      step('last'),
    ],
  }
  expect(checklist({ title: 'Move a member', view })).toBe(`**Move a member**: awaiting a decision

*If the status above is Terminated, the run has ended here and takes no decisions.*

**h1: stop etcd failed**

disk is full

The rollback was withdrawn

The run cannot be rolled back.

Retry or abort.

To answer here: *More Actions* → *Send an Update*, with \`{"by": "…", "comment": "…"}\`. Or use \`quorate retry\`:

- \`retry\`: retry the step
- \`abort\`: stop the run and leave everything as is

**Details**

Step move/stop, waiting since 2026-11-21T08:00:00Z.

- skip is not possible: the runbook does not allow it
- rollback is not possible: the old data is stale

Steps:

- ✔ look (1.5 s)
- ● move
- \u2003✖ h1: stop etcd (failed, waiting)
`)
})

test('a wait shows its start and end', () => {
  const at = Date.UTC(2026, 10, 21, 8, 0, 0)
  const view: RunView = {
    phase: 'running',
    steps: [
      step('wait 30s', { status: 'done', startedMs: at - 30_000, endedMs: at, untilMs: at }),
      step('wait 1m', { status: 'running', startedMs: at, untilMs: at + 60_000 }),
    ],
  }
  expect(checklist({ title: 'Rest', view })).toContain(`- ✔ wait 30s (30.0 s)
- ● wait 1m (since 2026-11-21T08:00:00Z, until 2026-11-21T08:01:00Z)
`)
})

test('an approval without a brief shows its whole Markdown', () => {
  const asking: Waiting = {
    ...waiting,
    failure: { ...waiting.failure, message: 'nobody had approved it', summary: 'lose data' },
    withheld: {},
    approval: { message: '', markdown: '| host | lost |\n|---|---|\n| h1 | **all** |' },
    offers: ['approve', 'reject', 'rollback', 'abort'],
  }
  const view: RunView = {
    phase: 'waiting',
    waiting: asking,
    steps: [step('lose data', { status: 'asking' })],
  }
  expect(checklist({ title: 'Restore', view })).toContain(`**lose data**

| host | lost |
|---|---|
| h1 | **all** |

The rollback was withdrawn

Approve or reject.
`)
})

test.each([
  [
    'paused',
    { paused: { by: 'ada', reason: '', sinceMs: 0 } },
    'Paused by ada (unverified) at 1970-01-01T00:00:00Z\n\nTo resume it: *More Actions* → *Send an Update* → `resume`.',
  ],
  [
    'queued',
    {
      queuedBehind: {
        run: 'r1',
        key: 'k',
        runbook: 'b',
        by: 'bob',
        sinceMs: 0,
        cluster: 'demo',
        running: true,
      },
    },
    'Waiting for the lock on demo. r1, started by bob, has held it since 1970-01-01T00:00:00Z.',
  ],
  ['failed', { outcome: 'Failed at "x": y.' }, 'Failed at "x": y.'],
] as const)('%s', (phase, rest, line) => {
  expect(checklist({ title: 't', view: { phase, steps: [] }, ...rest })).toContain(line)
})

test('a data loss stands out', () => {
  const brief = 'Proposed: restore.  \nData loss: all writes.  \nNo rollback.'
  const consequences = [
    { kind: 'change', text: 'restore.' },
    { kind: 'loss', text: 'all writes.' },
    { kind: 'undo', text: 'No rollback.' },
  ] as const
  const approval = { message: brief, markdown: '', brief, consequences }
  const view: RunView = { phase: 'waiting', waiting: { ...waiting, approval }, steps: [] }
  expect(checklist({ title: 't', view })).toContain(
    'restore.  \n⚠ **Data loss: all writes.**  \nNo rollback.',
  )
})

test('a run that was reset asks nothing', () => {
  const made = checklist({ title: 't', view: { phase: 'waiting', waiting, steps: [] }, isReset: true })
  expect(made).toMatch(/^\*\*t\*\*: reset\n\nThis run was reset in Temporal and cannot continue\./)
  expect(made).not.toContain('retry')
})

test.each([
  ['Pass "@run": {"by": "ada"}. Then *go*.', 'Pass `"@run": {"by": "ada"}`. Then \\*go\\*.'],
  ['It must be {"inputs": {…}}.', 'It must be `{"inputs": {…}}`.'],
  ['See `quorate runs --all` or `ls`.', 'See `quorate runs --all` or \\`ls\\`.'],
])('text to copy is code: %s', (outcome, line) =>
  expect(checklist({ title: 't', view: { phase: 'failed', steps: [] }, outcome })).toContain(line),
)

test('a long list shows the steps around the current one', () => {
  const steps = Array.from({ length: 500 }, (_, index) =>
    step(`step ${index}`, { status: index < 300 ? 'done' : 'pending' }),
  )
  const text = checklist({ title: 't', view: { phase: 'running', steps } })
  expect(text).toContain('- … 284 earlier steps\n')
  expect(text).toContain('- ○ step 300\n')
  expect(text).toContain('- … 156 more steps\n')
})

test('a single omitted step is counted in the singular', () => {
  const steps = Array.from({ length: 62 }, (_, index) =>
    step(`step ${index}`, { status: index < 17 ? 'done' : 'pending' }),
  )
  const text = checklist({ title: 't', view: { phase: 'running', steps } })
  expect(text).toContain('- … 1 earlier step\n')
  expect(text).toContain('- … 1 more step\n')
})

test.each([
  ['markup', '**bold** `code` _it_', '\\*\\*bold\\*\\* \\`code\\` \\_it\\_'],
  ['a link', '[x](http://evil)', '\\[x\\](http\\://evil)'],
  ['a bare link', 'see https://evil and www.evil', 'see https\\://evil and www\\.evil'],
  ['an image', '![x](y)', '!\\[x\\](y)'],
  ['HTML', '<script>&', '&lt;script&gt;&amp;'],
  ['another line', 'a\n\n# b\r\n- [x] done', 'a # b - \\[x\\] done'],
  ['hidden characters', 'a\u202eb\u0000c', 'a b c'],
  ['a backslash', '\\*', '\\\\\\*'],
])('hostile text: %s', (_what, text, expected) => expect(escaped(text)).toBe(expected))

test('with hostile texts, each step stays one line and the size is limited', () => {
  const text = fc.string({ unit: 'binary', maxLength: 3000 })
  fc.assert(
    fc.property(fc.array(text, { maxLength: 100 }), text, (summaries, message) => {
      const steps = summaries.map((summary) => step(summary, { status: 'failed', note: summary }))
      const view: RunView = {
        phase: 'waiting',
        steps,
        waiting: {
          ...waiting,
          failure: { ...waiting.failure, message, summary: message },
          takesBack: summaries,
        },
      }
      const made = checklist({ title: message, view, outcome: message })
      expect(made.length).toBeLessThan(50_000)
      expect(made.split('\n').filter((line) => /^ *- /.test(line)).length).toBeLessThanOrEqual(62)
      expect(made).not.toMatch(/[<>]/)
    }),
  )
})

test('manual work shows the terms, the text to type and the number of the question', () => {
  const approval = { message: '', markdown: 'Swap the **disk**.', manual: true, typed: 'h_1' } as const
  const view: RunView = {
    phase: 'waiting',
    steps: [],
    waiting: {
      ask: 4,
      offers: ['confirm', 'reject', 'abort'],
      sinceMs: 0,
      rollingBack: false,
      takesBack: [],
      failure: { kind: 'unknown', message: 'nobody had confirmed it', step: 'swap', summary: 'swap it' },
      withheld: { retry: 'nothing has failed', rollback: 'there is nothing to roll back' },
      terms: ['Only the role operator (ada) may answer.', 'To confirm it, "h_1" has to be typed.'],
      approval,
    },
  }
  expect(checklist({ title: 'Swap', view })).toMatch(
    /Swap the \*\*disk\*\*.*type "h\\_1".*\{"ask": 4, "typed": "h_1",.*quorate confirm --ask 4.*Only the role operator \(ada\)/s,
  )
})
