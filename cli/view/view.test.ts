import { describe, expect, test } from '@jest/globals'
import type { RunSnapshot } from '../../client/run.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import type { RunView, StepView } from '../../workflows/contract/ports.ts'
import { lineWriter } from './plain-lines.ts'
import { renderView } from './view.ts'
import type { ViewOptions } from './terminal.ts'

const NOW = 100_000
const options: ViewOptions = { columns: 80, colour: false, now: NOW }
const verbose = { ...options, verbose: true }

const step = (summary: string, status: StepView['status'], more: Partial<StepView> = {}): StepView => ({
  step: summary.replaceAll(' ', '-'),
  summary,
  status,
  depth: 0,
  ...more,
})

function snapshot(
  view: RunView,
  status: Partial<RunStatus> = {},
  run: Partial<RunSnapshot> = {},
): RunSnapshot {
  const id = 'etcd-migrate-node-demo-kfwtz'
  return {
    id,
    runbook: 'etcd-migrate-node',
    open: true,
    startedMs: NOW - 12_300,
    phase: view.phase,
    progress: [],
    status: {
      run: { id, key: 'k', runbook: 'etcd-migrate-node', hash: 'h' },
      title: 'Move a member to another host',
      by: 'ann@desk',
      startedMs: NOW - 12_300,
      inputs: {},
      view,
      cancelRequested: false,
      ...status,
    },
    ...run,
  }
}

const running = snapshot(
  {
    phase: 'running',
    steps: [
      step('look at every member', 'done', { startedMs: 0, endedMs: 812 }),
      step('hand leadership over', 'notNeeded'),
      step('a group', 'running', { startedMs: NOW - 2_000 }),
      step('etcd-1: copy the data', 'running', { startedMs: NOW - 1_500, depth: 1 }),
      step('etcd-1: stop etcd', 'pending', { depth: 1 }),
    ],
  },
  {},
  {
    progress: [
      {
        action: 'dir.copy',
        attempt: 2,
        text: 'copying',
        done: 1024 ** 2,
        total: 3 * 1024 ** 2,
        unit: 'bytes',
      },
    ],
  },
)

const waiting = snapshot({
  phase: 'waiting',
  steps: [step('etcd-1: stop etcd', 'waiting', { startedMs: 0, endedMs: 900, note: 'a long story' })],
  waiting: {
    failure: { kind: 'unknown', message: 'the connection broke', step: 'stop', summary: 'etcd-1: stop etcd' },
    offers: ['retry', 'rollback', 'abort'],
    withheld: { skip: 'the runbook does not allow it' },
    sinceMs: NOW - 5_000,
    rollingBack: false,
    takesBack: ['etcd-1: start etcd on h1 again', 'h1: enable etcd'],
  },
})

const asking = snapshot({
  phase: 'waiting',
  steps: [step('lose three writes', 'asking', { startedMs: 0 })],
  waiting: {
    failure: {
      kind: 'refused',
      message: 'nobody had approved it',
      step: 'ask',
      summary: 'lose three writes',
    },
    approval: {
      message: 'The snapshot of a**b is **old**.\n\n- 3 writes are lost\n',
      markdown: 'The snapshot of a\\*\\*b is **old**.\n\n- 3 writes are lost\n',
    },
    offers: ['approve', 'reject', 'abort'],
    withheld: { retry: 'nothing has failed', rollback: 'nothing was done' },
    sinceMs: NOW - 5_000,
    rollingBack: false,
    takesBack: [],
  },
})

describe('a run as lines', () => {
  test('shows what is asked in full, and how to answer', () => {
    expect(renderView(asking, options).slice(2)).toEqual([
      '  ? lose three writes                                         awaiting an answer',
      '',
      'lose three writes',
      'The snapshot of a**b is old.',
      '',
      '- 3 writes are lost',
      'Approve or reject.',
      'Waiting for an approval for 5.0 s:',
      '  quorate approve kfwtz  approve and continue; --comment TEXT adds a comment',
      '  quorate reject kfwtz   decline; the step fails; --comment TEXT adds a comment',
    ])
  })

  test('shows each step with its mark, time and progress', () => {
    expect(renderView(running, verbose)).toEqual([
      'etcd-migrate-node-demo-kfwtz',
      'Move a member to another host  running  12.3 s',
      '  ✔ look at every member                                        0.8 s',
      '  · hand leadership over                                        not needed',
      '  ● a group                                                     2.0 s',
      '    ● etcd-1: copy the data                            1.5 s  copying, attempt 2',
      '      ██████████░░░░░░░░░░░░░░░░░░░░   33 %  1 MiB of 3 MiB',
      '    ○ etcd-1: stop etcd',
    ])
  })

  test('shows all that is under way at the same time, and what each action says', () => {
    const both = snapshot(
      {
        phase: 'running',
        steps: [
          step('at the same time', 'running', { startedMs: NOW - 2_000 }),
          step('h1: stage etcd', 'running', { startedMs: NOW - 2_000, depth: 1 }),
          step('h2: stage etcd', 'running', { startedMs: NOW - 1_000, depth: 1 }),
        ],
      },
      {},
      {
        progress: [
          { action: 'binary.stage', attempt: 1, text: 'copying' },
          { action: 'binary.stage', attempt: 1, done: 1, total: 4 },
          { action: 'etcd.restore.stage', attempt: 1, text: 'restoring on h3', done: 1, total: 2 },
          { action: 'look', attempt: 1 },
        ],
      },
    )
    expect(renderView(both, verbose).slice(2)).toEqual([
      '  ● at the same time                                            2.0 s',
      '    ● h1: stage etcd                                            2.0 s',
      '    ● h2: stage etcd                                            1.0 s',
      '      copying',
      '      binary.stage: ████████░░░░░░░░░░░░░░░░░░░░░░   25 %  1 of 4',
      '      restoring on h3: ███████████████░░░░░░░░░░░░░░░   50 %  1 of 2',
    ])
  })

  test('says what it waits for, what may be decided and with which commands', () => {
    expect(renderView(waiting, options).slice(2)).toEqual([
      '  ✖ etcd-1: stop etcd                                     failed, waiting  0.9 s',
      '',
      'etcd-1: stop etcd may or may not have taken effect',
      'the connection broke',
      'Rollback will undo 2 steps.',
      'Retry, roll back or abort.',
      'Waiting for a decision for 5.0 s:',
      '  quorate retry kfwtz     retry the step',
      '  quorate rollback kfwtz  undo, in this order: etcd-1: start etcd on h1 again;',
      '                          h1: enable etcd',
      '  quorate abort kfwtz     stop the run and leave everything as is',
      '  skip is not possible: the runbook does not allow it',
    ])
  })

  const situations = [
    {
      why: 'paused by somebody',
      run: snapshot(
        { phase: 'paused', steps: [] },
        { paused: { by: 'bob', reason: 'lunch', sinceMs: NOW - 60_000 } },
      ),
      says: 'Paused by bob (unverified) at 1970-01-01T00:00:40Z: lunch',
    },
    {
      why: 'queued behind another run',
      run: snapshot(
        { phase: 'queued', steps: [] },
        {
          queuedBehind: {
            cluster: 'demo',
            run: 'other-run',
            key: 'k',
            runbook: 'r',
            by: 'eve',
            sinceMs: NOW - 3_000,
            running: true,
          },
        },
      ),
      says: 'Waiting for the lock on demo. other-run, started by eve, has held it since\n1970-01-01T00:01:37Z.',
    },
    {
      why: 'no worker',
      run: { ...snapshot({ phase: 'running', steps: [] }), status: undefined },
      says: 'No worker is responding',
    },
    {
      why: 'a busy worker',
      run: { ...snapshot({ phase: 'running', steps: [] }), status: undefined, busy: true as const },
      says: 'too busy',
    },
    {
      why: 'asked to cancel',
      run: snapshot({ phase: 'running', steps: [] }, { cancelRequested: true }),
      says: 'Cancelled: the run will stop before its next step.',
    },
    {
      why: 'over and failed',
      run: snapshot(
        { phase: 'aborted', steps: [] },
        {},
        { open: false, ending: { phase: 'aborted', type: 'RunAborted', message: 'Aborted by bob.' } },
      ),
      says: 'Aborted by bob.',
    },
  ]
  test('a run that says it is over, and is not closed yet, lacks no worker', () => {
    const { status: _asked, ...closing } = snapshot({ phase: 'done', steps: [] })
    expect(renderView(closing, options).join('\n')).not.toContain('No worker is responding')
    expect(lineWriter()(closing, options)).toEqual([expect.stringContaining(closing.id)])
  })

  test.each(situations)('$why', ({ run: { status, ...rest }, says }) => {
    const run = status === undefined ? rest : { ...rest, status }
    expect(renderView(run, options).join('\n')).toContain(says)
  })

  test('says that Temporal does not answer, and since when', () => {
    expect(renderView(running, { ...options, unreachableSinceMs: NOW - 4_000 }).at(-1)).toBe(
      'Temporal has not responded for 4.0 s. Retrying …',
    )
  })

  test.each([20, 40, 80, 200])('fits into %i columns', (columns) => {
    for (const run of [running, waiting]) {
      const steps = renderView(run, { ...options, columns }).filter((line) => /[✔●○✖·]/.test(line))
      steps.forEach((line) => expect(line.length).toBeLessThanOrEqual(Math.max(columns, 20)))
    }
  })

  test('keeps what happens now in view when there are more steps than rows', () => {
    const steps = Array.from({ length: 60 }, (_, i) =>
      step(`step ${i}`, i < 30 ? 'done' : i === 30 ? 'running' : 'pending'),
    )
    const lines = renderView(snapshot({ phase: 'running', steps }), { ...options, rows: 20 })
    expect(lines.length).toBeLessThan(20)
    expect(lines.join('\n')).toContain('● step 30')
    expect(lines.join('\n')).toMatch(/… \d+ earlier[^]*… \d+ more/)
  })

  test('colours only when asked to', () => {
    expect(renderView(waiting, options).join('')).not.toContain('\u001b')
    expect(renderView(waiting, { ...options, colour: true }).join('')).toContain('\u001b[31m✖\u001b[39m')
  })

  test('never lets a text from a host move the cursor', () => {
    const hostile = snapshot({
      phase: 'running',
      steps: [step('x\u001b[2J\r\ny', 'running', { note: '\u0007\u001b]0;t' })],
    })
    expect(renderView(hostile, options).join('')).not.toMatch(/\p{C}/u)
  })
})

describe('a run as lines of a log', () => {
  test('has each phase once, above its changes', () => {
    const steps = [
      step('Checks', 'done', { role: 'phase', startedMs: 0, endedMs: 900 }),
      step('look', 'done', { role: 'check', startedMs: 0, endedMs: 900, depth: 1 }),
      step('Stop', 'running', { role: 'phase', startedMs: 900 }),
      step('fence', 'done', { startedMs: 900, endedMs: 950, depth: 1 }),
    ]
    const lines = lineWriter()
    const [, ...first] = lines(snapshot({ phase: 'running', steps }), options)
    expect(first).toEqual(['Stop', expect.stringMatching(/^ {2}✔ fence/)])
    const later = [...steps, step('stop', 'done', { startedMs: 950, endedMs: 990, depth: 1 })]
    expect(lines(snapshot({ phase: 'running', steps: later }), options)).toEqual([
      expect.stringMatching(/^ {2}✔ stop/),
    ])
  })

  test('has undo steps and hooks in the order in which they ended', () => {
    const ended = (summary: string, endedMs: number, depth = 0) =>
      step(summary, 'done', { startedMs: 0, endedMs, depth })
    const steps = [ended('stop', 1), ended('start again', 4, 1), step('later', 'pending'), ended('hook', 2)]
    const [, ...lines] = lineWriter()(snapshot({ phase: 'running', steps }), options)
    expect(lines.map((line) => line.slice(4, 20).trim())).toEqual(['stop', 'hook', 'start again'])
  })

  test.each(['cancelled', 'aborted', 'failed'] as const)(
    'of a run that is %s starts its end with who is down',
    (phase) => {
      const down = [
        {
          cluster: 'demo',
          member: 'etcd-3',
          host: 'h3',
          state: 'stopped',
          changedMs: 0,
          inspection: 'etcd-inspect',
        },
      ] as const
      const ending = {
        phase,
        type: 'RunFailed',
        message: 'etcd-3 was down. Why.',
        details: { cause: 'Why.' },
      } as const
      const run = snapshot({ phase, steps: [] }, {}, { open: false, down, ending })
      const first = [
        expect.stringMatching(/^etcd-3 was down when the run ended/),
        'To see what to do: quorate run etcd-inspect -c demo',
      ]
      const wide = { ...options, columns: 100 }
      expect(lineWriter()(run, wide).slice(2)).toEqual([...first, expect.stringContaining(phase), 'Why.'])
      expect(renderView(run, wide).slice(0, 2)).toEqual(first)
    },
  )

  test('with --verbose has each step below its item, also when items take turns', () => {
    const done = (item: string, id: string, endedMs: number) =>
      step(`${id} ${item}`, 'done', { step: `all[${item}]/${id}`, startedMs: 0, endedMs, depth: 2 })
    const steps = [
      step('for each', 'running', { step: 'all' }),
      step('a', 'done', { step: 'all[a]', depth: 1 }),
      done('a', 'stop', 100),
      done('a', 'start', 300),
      step('b', 'running', { step: 'all[b]', depth: 1 }),
      done('b', 'stop', 200),
    ]
    const [, ...lines] = lineWriter()(snapshot({ phase: 'running', steps }), verbose)
    expect(lines.map((line) => line.replace(/ +0\.\d s$/, ''))).toEqual([
      '  ● for each',
      '    ● a',
      '      ✔ stop a',
      '    ● b',
      '      ✔ stop b',
      '    ● a',
      '      ✔ start a',
    ])
  })

  test('says each thing once', () => {
    const lines = lineWriter()
    expect(lines(running, options)).toEqual([
      'etcd-migrate-node-demo-kfwtz',
      '  ✔ look at every member                                        0.8 s',
    ])
    expect(lines(running, options)).toEqual([])
    expect(lines(running, { ...options, now: NOW + 4_000 })).toEqual([
      '  ● a group                                                     6.0 s',
      '  ● etcd-1: copy the data                                       5.5 s',
    ])
    expect(lines(waiting, options)).toContain('Waiting for a decision for 5.0 s:')
    expect(lines(waiting, options)).toEqual([])
  })
})

test('a wait says how long it has been going on, and of how long', () => {
  const wait = step('wait 5m', 'running', { startedMs: NOW - 12_000, untilMs: NOW + 288_000 })
  const lines = renderView(snapshot({ phase: 'running', steps: [wait] }), options)
  expect(lines.find((line) => line.includes('wait 5m'))).toMatch(/● wait 5m\s+12\.0 s of 5 min 00 s$/)
})

test('outputs that are lists of texts are read line by line, tables as they are', () => {
  const outputs = {
    summary: 'all is  well',
    hosts: [
      'host   member',
      'h1     etcd-1  a table that is wider than the screen, and is not broken for all that: its',
    ],
    advice: [
      'h1 does not answer over SSH, so that no runbook can act on it: nobody listens there, or a firewall is before it.',
      'Another\nthing \u001b[2J.',
    ],
    problems: [],
    moved: { 'etcd-1': 'h4' },
  }
  const view: RunView = { phase: 'done', steps: [] }
  const steps = { done: 1, skipped: 0, notNeeded: 0, failed: 0 }
  const result = { outputs, steps, runbook: 'etcd-inspect', hash: 'h', startedMs: 0, endedMs: 1 }
  const run = snapshot(view, {}, { open: false, ending: { phase: 'done', result } })
  expect(renderView(run, options).slice(2)).toEqual([
    '',
    'all is well',
    'Details: quorate show kfwtz --verbose',
  ])
  expect(renderView(run, verbose).slice(2)).toEqual([
    '',
    'all is well',
    '  hosts',
    '    host   member',
    '    h1     etcd-1  a table that is wider than the screen, and is not broken for all that: its',
    '  advice',
    '    h1 does not answer over SSH, so that no runbook can act on it: nobody',
    '      listens there, or a firewall is before it.',
    '    Another thing  [2J.',
    '  problems  none',
    '  moved     {"etcd-1":"h4"}',
  ])
})

test.each([
  [undefined, ['  copy h1 | one ‹1B›[2J', '  copy h1 ! two']],
  [20, ['  copy h1 | one ‹1B›[2J', '  copy h1 ! two']],
  [12, ['  copy h1 ! two']],
  [10, []],
])('with %s rows, the newest output gets the rows that the steps can spare', (rows, shown) => {
  const place = { kind: 'line', at: '', step: 'copy', host: 'h1' } as const
  const lines = renderView(running, { ...verbose, ...(rows && { rows }) }, [
    { ...place, stream: 'stdout', text: 'one \u001b[2J' },
    { ...place, stream: 'stderr', text: 'two' },
  ])
  expect(lines.filter((line) => line.startsWith('  copy h1'))).toEqual(shown)
  expect(lines.length).toBeLessThan(rows ?? Infinity)
})
