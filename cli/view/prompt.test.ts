import { describe, expect, test } from '@jest/globals'
import type { RunSnapshot } from '../../client/run.ts'
import type { Offered } from '../../workflows/contract/run-api.ts'
import type { RunView, Waiting } from '../../workflows/contract/ports.ts'
import {
  type PromptEffect,
  idle,
  keysIn,
  offeredKeys,
  press,
  type Prompt,
  withResponse,
  withRun,
} from './prompt.ts'
import { promptLines } from './view-prompt.ts'

const waiting: Waiting = {
  ask: 3,
  failure: { kind: 'failed', message: 'no space', step: 'stop', summary: 'etcd-2: stop etcd' },
  offers: ['retry', 'rollback', 'abort'],
  withheld: { skip: 'the runbook does not allow it' },
  sinceMs: 0,
  rollingBack: false,
  takesBack: ['start etcd again', 'enable etcd'],
}
const failed: Offered = {
  offers: ['retry', 'rollback', 'abort', 'pause'],
  withheld: {
    skip: 'the runbook does not allow it',
    approve: 'the run asks for no approval now',
    reject: 'the run asks for no approval now',
    resume: 'the run is not paused',
  },
}

function run(decisions: Offered = failed, view: Partial<RunView> = { waiting }): RunSnapshot {
  return {
    id: 'r-kfwtz',
    runbook: 'r',
    open: true,
    startedMs: 0,
    progress: [],
    status: {
      run: { id: 'r-kfwtz', key: 'k', runbook: 'r', hash: 'abc' },
      title: 'T',
      by: 'ann',
      startedMs: 0,
      inputs: {},
      cancelRequested: false,
      view: { phase: 'waiting', steps: [], ...view },
      decisions,
    },
  }
}

const approval = { message: 'Lose it?', markdown: '' }
const asking = (more: Partial<Waiting> = {}, offers: Waiting['offers'] = ['approve', 'reject']) =>
  run({ offers: [...offers, 'pause'], withheld: {} }, { waiting: { ...waiting, approval, offers, ...more } })

/** Types on a prompt whose question appeared at the time 0, and returns the final prompt and the effects. */
function typed(input: string, on: RunSnapshot = run(), nowMs = 1000, start = withRun(idle, on, 0)) {
  const effects: PromptEffect[] = []
  const prompt = keysIn(input).reduce<Prompt>((now, key) => {
    const turn = press(now, key, on, nowMs)
    if (turn.effect) effects.push(turn.effect)
    return turn.prompt
  }, start)
  return { prompt, effects }
}

const options = { columns: 80, colour: false, now: 1000 }
const seen = (input: string, on = run()) => promptLines(typed(input, on).prompt, on, options).slice(1)
const bound = { step: 'stop', ask: 3, hash: 'abc' }

test.each<[string, RunSnapshot, string | undefined, object?]>([
  ['y\r', asking(), 'approve'],
  ['YES disk replaced\r', asking(), 'approve', { comment: 'disk replaced' }],
  ['approve\r', asking(), 'approve'],
  ['y\ry\r', asking(), 'approve'],
  ['no\r', asking(), 'reject'],
  ['y', asking(), undefined],
  ['\r\r', asking(), undefined],
  ['yy\r', asking(), undefined],
  ['why not\r', asking(), undefined],
  ['history\r', asking(), undefined],
  ['y\u001b\r', asking(), undefined],
  ['p\r', asking(), undefined],
  ['r abort q\r', run(), 'retry', { comment: 'abort q' }],
  ['x\u007fab\u0015b why\r', run(), 'rollback', { comment: 'why' }],
  ['bash\r', run(), undefined],
  ['s\ry\r', run(), undefined],
  [
    'c h1\r',
    asking({ approval: { ...approval, manual: true, typed: 'h1' } }, ['confirm']),
    'confirm',
    { typed: 'h1' },
  ],
])('typing %j', (input, on, decision, more = {}) => {
  const expected =
    decision === undefined ? [] : [{ kind: 'decide', decision, argument: { ...bound, ...more } }]
  expect(typed(input, on).effects).toEqual(expected)
})

test.each(['q', '\u0003', 'r x\u0003'])('%j leaves', (input) => {
  expect(typed(input).effects).toEqual([{ kind: 'leave' }])
})

test.each(['pause', 'resume'] as const)(
  'one letter means %s if that is offered, for the whole run',
  (decision) => {
    const on = run({ offers: [decision], withheld: {} }, {})
    expect(typed('p\r', on).effects).toEqual([{ kind: 'decide', decision, argument: {} }])
  },
)

test('a closed run offers nothing, nor one without a worker', () => {
  expect(offeredKeys({ ...run(), open: false })).toEqual([])
  const { status: _none, ...silent } = run()
  expect(offeredKeys(silent)).toEqual([])
  expect(typed('r\r', silent).prompt.said?.text).toContain('No worker')
})

describe('input from before the question', () => {
  const next = asking({ ask: 4 })
  test.each([
    ['for the previous question', asking()],
    ['while the run was working', run({ offers: ['pause'], withheld: {} }, {})],
  ])('a line begun %s is dropped', (_, before) => {
    const prompt = withRun(typed('y', before).prompt, next, 2000)
    expect(prompt.said?.text).toContain('was not sent')
    expect(typed('\r', next, 9000, prompt).effects).toEqual([])
  })

  test('keys count only once the keyboard has been quiet', () => {
    const early = typed('read', next, 400)
    const late = typed('y\r', next, 800, early.prompt)
    expect([early.effects, late.effects]).toEqual([[], []])
    expect(typed('y\r', next, 1400, late.prompt).effects).toHaveLength(1)
  })

  test('a line survives while the question stands', () => {
    expect(withRun(typed('y', next).prompt, next, 2000).text).toBe('y')
  })
})

describe('what is shown', () => {
  test('that no answer has been given, and the answers', () => {
    expect(seen('', asking())).toEqual([
      'NOT ANSWERED YET. Type an answer, and press Enter.',
      'y approve · n reject · q detach (run continues)',
      '> ▏',
    ])
    expect(seen('y', asking())[0]).toBe(
      'NOT ANSWERED YET. Press Enter to approve. A comment can follow a space.',
    )
  })
  test('that it has been given', () => {
    const said = { text: 'Accepted.', bad: false, atMs: 1000 }
    const prompt = withResponse(typed('y\r', asking()).prompt, said, 3)
    expect(promptLines(prompt, asking(), options).join('\n')).not.toContain('NOT ANSWERED')
  })
  test('why a decision is not possible', () => {
    expect(seen('s\r')[0]).toBe('skip is not possible: the runbook does not allow it. Nothing was sent.')
  })
  test('what a rollback will undo', () => {
    expect(seen('b').join(' ')).toContain(
      'Press Enter to roll back (undo, in this order: start etcd again; enable etcd)',
    )
  })
  test('the end of a long line', () => {
    expect(seen(`r ${'x'.repeat(90)}y`).at(-1)).toBe(`> …${'x'.repeat(74)}y▏`)
  })
})

test.each([
  ['r', ['r']],
  ['ab\r', ['a', 'b', 'enter']],
  ['\u001b[A\u001b[1;5C\u001bOPx', ['x']],
  ['\u001b', ['escape']],
  ['é😀', ['é', '😀']],
  ['\u0003', ['ctrl-c']],
  ['\u007f\u0015\u0001', ['backspace', 'ctrl-u']],
])('the terminal’s %j is %j', (chunk, keys) => {
  expect(keysIn(chunk)).toEqual(keys)
})
