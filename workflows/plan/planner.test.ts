import { describe, expect, test } from '@jest/globals'
import type { ClusterModel } from '../../dsl/inventory/cluster-model.ts'
import type { Json, Program, Step } from '../../dsl/program/program.ts'
import {
  always,
  approve,
  assert,
  call,
  forEach,
  gate,
  group,
  parallel,
  program,
  rescuedBy,
  set,
  undoneBy,
  uses,
} from '../../test/replay/build.ts'
import { StepFailure } from '../interpreter/failure.ts'
import type { PlannedStep, Preview } from '../contract/plan.ts'
import { planDetails } from './plan-details.ts'
import { makePlan } from './planner.ts'

const model: ClusterModel = {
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

interface Played {
  readonly looks?: Readonly<Record<string, Json | StepFailure>>
  readonly previews?: Readonly<Record<string, Partial<Preview>>>
  readonly inputs?: Readonly<Record<string, Json>>
}

/** Makes a plan with scripted answers. `asked` lists all reads and previews, in order. */
async function play(built: Program, { looks = {}, previews = {}, inputs = {} }: Played = {}) {
  const asked: string[] = []
  const run = { id: 'plan-1', runbook: built.name, startedAt: '2026-11-21T00:00:00.000Z' }
  const planned = await makePlan({
    program: built,
    given: { inputs, run },
    model,
    skipsRecovered: true,
    ports: {
      read: async ({ action, with: given }) => {
        asked.push(`${action} ${JSON.stringify(given)}`)
        const answer = looks[action] ?? {}
        if (answer instanceof StepFailure) throw answer
        return answer
      },
      preview: async ({ action, with: given }, _model, unknown, recovery) => {
        if (recovery) asked.push(JSON.stringify(recovery))
        asked.push(
          `preview ${action} ${JSON.stringify(given)}${unknown.length > 0 ? ` ?${unknown.join()}` : ''}`,
        )
        return { changes: [], complete: true, ...previews[action] }
      },
      report: () => undefined,
    },
  })
  const step = (path: string): PlannedStep => {
    const found = planned.steps.find((one) => one.step === path)
    if (found === undefined)
      throw new Error(`no ${path} in ${planned.steps.map((one) => one.step).join(', ')}`)
    return found
  }
  return { ...planned, asked, step }
}

describe('values that are known before the run', () => {
  test('a read is performed, and values that follow from it are sure', async () => {
    const { asked, step, verdict } = await play(
      program('sure', [
        uses('a', 'look', { host: 'h1' }),
        assert('c', 'steps.a.n == 1', 'no'),
        uses('b', 'look.more', { n: '${{ steps.a.n }}' }),
      ]),
      { looks: { look: { n: 1 } } },
    )
    expect(asked).toEqual(['look {"host":"h1"}', 'look.more {"n":1}'])
    expect(step('b')).toMatchObject({ certainty: 'sure', happens: 'yes' })
    expect(verdict).toEqual({ kind: 'ready' })
  })

  test('the same read is performed once', async () => {
    const { asked } = await play(program('once', [uses('a', 'look'), gate('g', 'look', 'gate.ok')]))
    expect(asked).toEqual(['look {}'])
  })

  test('a recovery does not wait for its dead hosts again, and reads nothing of the recovered cluster', async () => {
    const steps = [
      uses('d', 'do'),
      gate('g', 'look', 'gate.ok'),
      uses('a', 'look.more'),
      uses('e', 'do.more'),
    ]
    const built = program('lost', [uses('s', 'recover.survey'), ...steps])
    const survey = {
      ...built.actions['look'],
      effect: 'read',
      recovery: 'survey',
    } as Program['actions'][string]
    const { asked } = await play(
      { ...built, quorum: 'lost', actions: { ...built.actions, 'recover.survey': survey } },
      { looks: { 'recover.survey': { lost: true, unreachable: ['h2'] } } },
    )
    expect(asked).toEqual([
      'recover.survey {}',
      '{"unreachable":["h2"],"isAwaited":false}',
      'preview do {}',
      '{"unreachable":["h2"],"isAwaited":true}',
      'preview do.more {}',
    ])
  })

  test.each([true, false])(
    'queries no member after the gate only if a quorum check found a loss: %s',
    async (lost) => {
      const check = 'etcd.quorum.check'
      const built = program('lost', [
        uses('s', check),
        uses('d', 'do'),
        gate('g', 'look', 'gate.ok'),
        uses('e', 'do.more'),
      ])
      const read = {
        ...built.actions['look'],
        effect: 'read',
        recovery: 'check',
      } as Program['actions'][string]
      const { asked } = await play(
        { ...built, quorum: 'lost', actions: { ...built.actions, [check]: read } },
        { looks: { [check]: { lost } } },
      )
      expect(asked.includes('{"unreachable":[],"isAwaited":true}')).toBe(lost)
    },
  )

  test('a change is previewed, and a later read counts as of now', async () => {
    const { asked, step, open } = await play(
      program('later', [
        uses('d', 'do', { host: 'h1' }, { name: 'stop it' }),
        uses('a', 'look'),
        group('g', [uses('x', 'do.more')], { if: 'steps.a.n == 2' }),
      ]),
      { looks: { look: { n: 1 } } },
    )
    expect(asked).toEqual(['preview do {"host":"h1"}', 'look {}'])
    expect(step('a')).toMatchObject({ certainty: 'now', because: '“stop it” runs first' })
    expect(step('g')).toMatchObject({ happens: 'no', if: { holds: false, certainty: 'now' } })
    expect(open).toEqual([expect.stringContaining('“do more” is not currently needed')])
  })

  test('values that follow from a change are unknown, and its membership is predicted', async () => {
    const { asked, step, open } = await play(
      program('unknown', [
        uses('d', 'do'),
        group('g', [uses('x', 'do.more', { host: 'h1' })], { if: 'steps.d.n == 1' }),
        uses('y', 'look', { n: '${{ steps.d.n }}' }),
        uses('z', 'do.more', { host: 'h1', n: '${{ steps.d.n }}' }),
      ]),
    )
    expect(asked).toEqual([
      'preview do {}',
      'preview do.more {"host":"h1"}',
      'preview do.more {"host":"h1"} ?n',
    ])
    expect(step('g')).toMatchObject({ happens: 'perhaps' })
    expect(step('g').if).not.toHaveProperty('holds')
    expect(step('g/x')).toMatchObject({ happens: 'perhaps' })
    expect(step('y')).toMatchObject({ certainty: 'unknown', because: '“do” runs first' })
    expect(open).toEqual([
      'Whether “h1: do more” is needed: “do” runs first.',
      'The commands for “h1: do more”: “do” runs first.',
    ])
  })

  test.each([
    ['false && steps.d.n == 1', false],
    ['true || steps.d.n == 1', true],
  ])('%s is evaluated, because the unknown value does not matter', async (condition, holds) => {
    const { step } = await play(program('short', [uses('d', 'do'), uses('x', 'look', {}, { if: condition })]))
    expect(step('x').if).toMatchObject({ holds })
  })

  test('`has` of an unknown value is unknown', async () => {
    const { step } = await play(
      program('has', [uses('d', 'do'), uses('x', 'look', {}, { if: 'has(steps.d.n)' })]),
    )
    expect(step('x')).toMatchObject({ happens: 'perhaps' })
  })

  test('a change that is there already gives its output', async () => {
    const { step } = await play(
      program('there', [uses('d', 'do'), uses('a', 'look', { n: '${{ steps.d.n }}' })]),
      { previews: { do: { there: { n: 7 } } } },
    )
    expect(step('d').preview).toMatchObject({ there: true })
    expect(step('a')).toMatchObject({ certainty: 'sure', with: { n: 7 } })
  })

  test('an unknown variable does not keep its value from an earlier iteration', async () => {
    const { asked } = await play(
      program('stale', [
        forEach('each', '[1, 2]', [
          uses('a', 'look', { n: '${{ item }}' }),
          set('s', { v: '${{ item == 1 ? 1 : steps.a.n }}' }),
          uses('b', 'look.more', { v: '${{ vars.v }}' }),
          uses('d', 'do'),
          set('t', { v: '${{ steps.d.n }}' }),
          uses('c', 'look.more', { v: '${{ vars.v }}' }),
        ]),
      ]),
      { looks: { look: { n: 5 } } },
    )
    expect(asked.filter((line) => line.startsWith('look.more'))).toEqual([
      'look.more {"v":1}',
      'look.more {"v":5}',
    ])
  })
})

describe('a plan ends at', () => {
  const after = uses('never', 'do')
  test.each<[string, Program, Played, string]>([
    [
      'a check',
      program('p', [uses('a', 'look'), assert('c', 'steps.a.n == 1', 'it is ${{ steps.a.n }}'), after]),
      { looks: { look: { n: 2 } } },
      'it is 2',
    ],
    [
      'a failed read',
      program('p', [uses('a', 'look'), after]),
      { looks: { look: new StepFailure('refused', 'no such host') } },
      'no such host',
    ],
    [
      'a guard',
      program('p', [uses('a', 'do'), after]),
      { previews: { do: { guard: { passes: false, why: 'one is down' } } } },
      'one is down',
    ],
    [
      'a check of an action',
      program('p', [uses('a', 'do'), after]),
      { previews: { do: { stopped: { kind: 'refused', message: 'not here' } } } },
      'not here',
    ],
    [
      'a condition that cannot be evaluated',
      program('p', [uses('a', 'look', {}, { if: 'inputs.x.y' }), after]),
      {},
      'x',
    ],
  ])('%s before anything is changed', async (_what, built, played, why) => {
    const { verdict, asked } = await play(built, played)
    expect(verdict).toMatchObject({ kind: 'refused', why: expect.stringContaining(why) })
    expect(asked.filter((line) => line.includes('never'))).toEqual([])
  })

  test('a preview that ran out of time is left open, and refuses nothing', async () => {
    const previews = { do: { changes: [], complete: false } }
    const { verdict, open } = await play(program('p', [uses('a', 'do')]), { previews })
    expect(verdict.kind).toBe('ready')
    expect(open).toEqual(['The commands for “do”: it is waiting for a response or a condition.'])
  })

  test('the details of a refused plan do not blame steps above', async () => {
    const stopped = { kind: 'refused', message: 'not here' } as const
    const planned = await play(program('p', [uses('a', 'do')]), { previews: { do: { stopped } } })
    const details = planDetails({
      ...planned,
      format: 1,
      runbook: 'p',
      title: 'P',
      hash: '',
      given: {},
      inputs: {},
      effect: 'change',
      by: 'ada',
      madeMs: 0,
      durations: { runs: 0, byStep: {} },
    })
    expect(details).toContain('The run would be refused at “do”: not here')
    expect(details).not.toContain('depend on earlier steps')
  })

  test('a guard after other changes only if the members stay the same', async () => {
    const moved = { ...model, leader: 'm2' }
    const guarded = { guard: { passes: false, why: 'the members differ' } } as const
    const steps = program('p', [uses('b', 'do'), uses('d', 'do.more')])
    const played = { previews: { 'do.more': guarded } }
    expect((await play(steps, played)).verdict).toMatchObject({ kind: 'refused', why: 'the members differ' })
    const previews = { ...played.previews, do: { model: moved } }
    expect((await play(steps, { ...played, previews })).verdict).toEqual({ kind: 'ready' })
  })

  test('a guard after a change of a user only if no state of the members could satisfy it', async () => {
    const steps = program('p', [uses('b', 'do'), uses('d', 'do.more')])
    const guard = { passes: false, why: 'it is the primary' } as const
    const planned = (first: Partial<Preview>, second: Partial<Preview>) =>
      play(steps, { previews: { do: first, 'do.more': second } })
    expect(await planned({ ofUser: true }, { guard: { ...guard, byState: true } })).toMatchObject({
      verdict: { kind: 'ready' },
      open: [
        expect.stringMatching(/^Whether the guard will allow “do more”, because “do” .*it is the primary/),
      ],
    })
    expect((await planned({ ofUser: true }, { guard })).verdict.kind).toBe('refused')
    const skipped = { ofUser: true, there: {} } as const
    expect((await planned(skipped, { guard: { ...guard, byState: true } })).verdict.kind).toBe('refused')
  })

  test('no check after a change, because that may turn out differently', async () => {
    const { verdict, open } = await play(
      program('p', [
        uses('d', 'do'),
        uses('a', 'look'),
        assert('c', 'steps.a.n == 1', 'no', { name: 'it is one' }),
      ]),
      { looks: { look: { n: 2 } } },
    )
    expect(verdict).toEqual({ kind: 'ready' })
    expect(open).toEqual(['The result of “it is one”: “do” runs first.'])
  })

  test('no step with `onFailure: continue`', async () => {
    const { verdict } = await play(program('p', [uses('a', 'look', {}, { onFailure: 'continue' })]), {
      looks: { look: new StepFailure('failed', 'no') },
    })
    expect(verdict).toEqual({ kind: 'ready' })
  })
})

describe('groups, loops and calls', () => {
  test('a loop over a known list is unrolled, over an unknown one shown once', async () => {
    const { steps } = await play(
      program(
        'loops',
        [
          forEach('known', '["h1", "h2"]', [uses('x', 'do', { host: '${{ item }}' })]),
          forEach('open', 'steps.d.list', [uses('y', 'do.more', { host: '${{ item }}' })]),
        ].toSpliced(0, 0, uses('d', 'do')),
      ),
    )
    expect(steps.map(({ step, happens }) => `${step} ${happens}`)).toEqual([
      'd yes',
      'known yes',
      'known[h1] yes',
      'known[h1]/x yes',
      'known[h2] yes',
      'known[h2]/x yes',
      'open yes',
      'open/y perhaps',
    ])
  })

  test('a called runbook is planned with its known inputs and outputs', async () => {
    const { step } = await play(
      program('calls', [
        uses('d', 'do'),
        call(
          'c',
          { a: 'x', b: '${{ steps.d.n }}' },
          [uses('l', 'look', { a: '${{ inputs.a }}' }), uses('m', 'look', { b: '${{ inputs.b }}' })],
          {
            outputs: { a: '${{ inputs.a }}', b: '${{ inputs.b }}' },
          },
        ),
        uses('e', 'look.more', { a: '${{ steps.c.a }}' }),
        uses('f', 'look.more', { b: '${{ steps.c.b }}' }),
      ]),
    )
    expect(step('c/l')).toMatchObject({ with: { a: 'x' } })
    expect(step('c/m')).toMatchObject({ certainty: 'unknown' })
    expect(step('e')).toMatchObject({ with: { a: 'x' } })
    expect(step('f')).toMatchObject({ certainty: 'unknown' })
  })
})

describe('parallel, rescue and always steps', () => {
  test('each branch is listed', async () => {
    const { steps, step } = await play(
      program('branches', [
        parallel('p', [uses('a', 'look'), group('g', [uses('b', 'do')])]),
        uses('c', 'look.more', { n: '${{ steps.a.n }}' }),
      ]),
      { looks: { look: { n: 1 } } },
    )
    expect(steps.map(({ step: path, kind, depth }) => `${depth} ${path} ${kind}`)).toEqual([
      '0 p parallel',
      '1 p/a uses',
      '1 p/g steps',
      '2 p/g/b uses',
      '0 c uses',
    ])
    expect(step('c')).toMatchObject({ with: { n: 1 } })
  })

  test('rescue steps are only listed, and always steps are planned', async () => {
    const { asked, steps, step } = await play(
      program('around', [
        always(
          rescuedBy(uses('a', 'look'), uses('r', 'do')),
          uses('z', 'look.more', { how: '${{ outcome }}' }),
          uses('y', 'look.last'),
        ),
        uses('c', 'look.then'),
      ]),
    )
    expect(steps.map(({ step: path, summary, happens }) => `${path} ${happens} ${summary}`)).toEqual([
      'a yes look',
      'a/rescue perhaps if it fails',
      'a/rescue/r perhaps do',
      'a/always yes always',
      'a/always/z yes look more',
      'a/always/y yes look last',
      'c yes look then',
    ])
    expect(asked).toEqual(['look {}', 'look.last {}', 'look.then {}'])
    expect(step('a/rescue/r').because).toBe('it runs only if “look” fails')
    expect(step('a/always/z').because).toContain('“look” must finish first')
  })

  test('a failure that would be rescued does not end the plan', async () => {
    const { steps, verdict } = await play(
      program('rescued', [
        rescuedBy(group('g', [assert('no', '1 == 2', 'never')]), uses('r', 'do')),
        uses('c', 'look'),
      ]),
    )
    expect(verdict).toEqual({ kind: 'ready' })
    expect(steps.at(-1)?.step).toBe('c')
  })
})

describe('a plan says', () => {
  test('which questions it asks, how it is undone, and where that ends', async () => {
    const { approvals, noReturn, step } = await play(
      program('person', [
        approve('ok', 'Lose ${{ inputs.what }}?', { name: 'consent' }),
        undoneBy(uses('d', 'do'), uses('u', 'undo', { host: 'h1' })),
        uses('e', 'do.more', {}, { noReturn: 'it is gone', name: 'the end' }),
      ]),
      { inputs: { what: 'all' } },
    )
    expect(approvals).toEqual([{ step: 'ok', summary: 'consent', message: 'Lose all?', text: 'Lose all?' }])
    expect(step('d').undo).toEqual(['h1: undo'])
    expect(noReturn).toEqual([{ step: 'e', summary: 'the end', why: 'it is gone' }])
  })

  test('what a question would warn about, even if nobody is asked', async () => {
    const literal = (value: Json) => ({ kind: 'literal', value }) as const
    const { approvals, warnings } = await play(
      program('warned', [
        (...at) => ({
          ...approve('ok', '')(...at),
          whenRequired: literal('disruption'),
          consequences: [{ value: literal({ kind: 'warning', text: 'writes will stop.' }) }],
        }),
      ]),
    )
    expect([approvals, warnings]).toEqual([[], ['Writes will stop.']])
  })

  test('the forecast of a read, unless that output is something else', async () => {
    const forecast = [
      { kind: 'effect', text: 'About 9s.' },
      { kind: 'warning', text: 'Too long.' },
    ]
    const { open, warnings } = await play(program('forecast', [uses('a', 'look'), uses('b', 'look.more')]), {
      looks: { look: { forecast }, 'look.more': { forecast: 'rain' } },
    })
    expect([open, warnings]).toEqual([['About 9s.'], ['Too long.']])
  })

  test('how the membership changes, and the lowest margin', async () => {
    const down = {
      ...model,
      members: model.members.map((member) => ({ ...member, up: member.name !== 'm2' })),
    }
    const { membership, step } = await play(
      program('margin', [uses('d', 'do', {}, { name: 'stop m2' }), uses('e', 'do.more')]),
      { previews: { do: { model: down }, 'do.more': { model } } },
    )
    expect(step('d').standing).toEqual({ voters: 3, up: 2, margin: 0 })
    expect(step('e').standing).toEqual({ voters: 3, up: 3, margin: 1 })
    expect(membership).toMatchObject({
      lowest: { margin: 0, summary: 'stop m2' },
      differences: [],
      unsure: [],
    })
    const restarted = await play(program('restart', [uses('r', 'do', {}, { name: 'restart m2' })]), {
      previews: { do: { meanwhile: down } },
    })
    expect(restarted.step('r').standing).toBeUndefined()
    expect(restarted.membership).toMatchObject({ after: model, lowest: { margin: 0, summary: 'restart m2' } })
  })

  test('whether a gate would open now', async () => {
    const { step, open } = await play(
      program('gates', [gate('g', 'look', 'gate.ok', { name: 'it is well' })]),
      {
        looks: { look: { ok: false, problems: ['m2 is down.'] } },
      },
    )
    expect(step('g')).toMatchObject({ gate: { source: 'gate.ok', holds: false }, said: 'm2 is down.' })
    expect(open).toEqual(['“it is well” is not currently satisfied; a run would wait for it.'])
  })

  test('that it does not know a kind of step', async () => {
    const odd = {
      kind: 'dance',
      key: 'odd',
      name: { kind: 'literal', value: 'dance' },
      at: { line: 1, column: 1 },
      onFailure: 'pause',
      skippable: false,
    }
    const built = program('odd', [])
    const { steps, open } = await play({ ...built, steps: [odd as unknown as Step] })
    expect(steps).toEqual([expect.objectContaining({ step: 'odd', certainty: 'unknown' })])
    expect(open).toHaveLength(1)
  })
})
