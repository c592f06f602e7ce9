import { expect, test } from '@jest/globals'
import type { Plan, PlannedStep } from '../../workflows/contract/plan.ts'
import { renderPlan } from './plan-view.ts'

const model = {
  leader: 'm1',
  members: ['m1', 'm2', 'm3'].map((name, at) => ({
    name,
    id: name,
    host: `h${at + 1}`,
    learner: false,
    up: true,
    version: '3.6.0',
  })),
}

const step = (summary: string, more: Partial<PlannedStep>): PlannedStep => ({
  step: summary,
  kind: 'uses',
  summary,
  depth: 0,
  happens: 'yes',
  certainty: 'sure',
  ...more,
})

test('durations and sizes of inputs read as people write them', () => {
  const inputs = { cluster: 'demo', soak: 10_000, keep: 10_000, least: 67_108_864 }
  const types = { cluster: 'cluster', soak: 'duration', keep: 'integer', least: 'bytes' } as const
  const lines = renderPlan({ ...plan, inputs, types }, { columns: 100, colour: false })
  expect(lines).toContain('soak=10s keep=10000 least=64 MiB')
})

const plan: Plan = {
  format: 1,
  runbook: 'stop-one',
  title: 'Stop one',
  hash: 'h',
  given: {},
  inputs: { cluster: 'demo', member: 'm2' },
  effect: 'disrupt',
  by: 'ada',
  madeMs: 1,
  verdict: { kind: 'ready' },
  cluster: 'demo',
  steps: [
    step('look', { effect: 'read', expectedMs: 600 }),
    step('m2: stop etcd', {
      effect: 'disrupt',
      standing: { voters: 3, up: 2, margin: 0 },
      undo: ['m2: start etcd'],
      preview: {
        guard: { passes: true },
        changes: [
          { kind: 'command', host: 'h2', argv: ['sh', '-c', 'a\nb\nc', 'stop', "it's"], stdinBytes: 0 },
        ],
        complete: false,
        there: false,
      },
    }),
    step('never', { kind: 'steps', happens: 'no' }),
    step('all are well', {
      kind: 'gate',
      certainty: 'now',
      because: '“m2: stop etcd” is done before',
      gate: { source: 'gate.healthy', holds: true, certainty: 'now', timeoutMs: 60_000, stableMs: 5000 },
    }),
  ],
  membership: {
    before: model,
    after: model,
    differences: [],
    unsure: [],
    standing: { voters: 3, up: 3, margin: 1 },
    lowest: { voters: 3, up: 2, margin: 0, summary: 'm2: stop etcd' },
  },
  approvals: [{ step: 'a', summary: 'consent', message: 'Really?' }],
  noReturn: [],
  open: ['Something.'],
  durations: { runs: 3, byStep: { '': 61_000 } },
}

test('a plan as a person reads it', () => {
  expect(renderPlan(plan, { columns: 90, colour: false }).join('\n')).toBe(`Stop one
stop-one on demo
member=m2

  ✔ look                                                    0.6 s
  ▸ m2: stop etcd                                        disrupts  tolerance 0 (2 of 3 up)
      h2$ stop (script, 3 lines) 'it'\\''s'
      further changes depend on these
      undo: m2: start etcd
  ◷ all are well
      waits up to 1 min 00 s; must be stable for 5.0 s

  ✔ checked now   ▸ would change   ◷ would wait   … checked during the run

  members
    no changes

  failure tolerance
    1 now, 0 at worst (2 of 3 voting members up at “m2: stop etcd”), 1 afterwards

  operator input
    consent: Really?

  not yet known
    Something.

  duration
    1 min 01 s, the median of 3 previous runs; includes time spent waiting for operators

Ready to run.`)
})

test('a question keeps its lines', () => {
  const approvals = [{ step: 'a', summary: 'consent', message: 'Remove these?\n\nh1: /a\nh2: /b\n' }]
  expect(renderPlan({ ...plan, approvals }, { columns: 90, colour: false }).join('\n')).toContain(
    '    consent: Remove these?\n      h1: /a\n      h2: /b\n\n  not yet known',
  )
})

test('one that would be refused says where and why, and a locked cluster by whom', () => {
  const lines = renderPlan(
    {
      ...plan,
      verdict: { kind: 'refused', step: 'look', summary: 'look', why: 'One is down.' },
      lockedBy: {
        cluster: 'demo',
        run: 'r-1',
        key: 'k',
        runbook: 'r',
        by: 'bob',
        sinceMs: 0,
        running: true,
      },
    },
    { columns: 200, colour: false },
  )
  expect(lines).toContain('  ✖ look                                                    0.6 s')
  expect(lines.slice(-2)).toEqual([
    'demo is locked by run r-1 (r), started by bob. The lock has been held since 1970-01-01T00:00:00Z.',
    'The run would be refused at “look”: One is down.',
  ])
})

test('only the verdict says that a step would be refused', () => {
  const stopped = { kind: 'refused', message: 'not here' } as const
  const refused = step('stop', {
    effect: 'disrupt',
    preview: { changes: [], complete: false, there: false, stopped },
  })
  const verdict = { kind: 'refused', step: 'stop', summary: 'stop', why: 'not here' } as const
  const shown = (more: Partial<Plan>) =>
    renderPlan({ ...plan, steps: [refused], ...more }, { columns: 100, colour: false }).join('\n')
  expect(shown({})).not.toContain('not here')
  expect(shown({ verdict }).match(/not here/g)).toHaveLength(1)
})

test('one byte of input is counted in the singular', () => {
  const changes = [{ kind: 'command', host: 'h2', argv: ['cat'], stdinBytes: 1 }] as const
  const steps = [step('write', { effect: 'change', preview: { changes, complete: true, there: false } })]
  expect(renderPlan({ ...plan, steps }, { columns: 100, colour: false })).toContain('      h2$ cat < 1 byte')
})
