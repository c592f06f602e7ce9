import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { DownMember } from '../../dsl/inventory/down-members.ts'
import type { ObservedMember, ServingState } from '../../dsl/inventory/watched-members.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { Cut, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { DecisionKind, Ports, RunState } from '../contract/ports.ts'
import { StepFailure } from './failure.ts'
import { interpret } from './interpreter.ts'

const all = ['h1', 'h2', 'h3']
const change = (host: string, command: string, more = '') =>
  `{ uses: host.run.change, with: { host: '${host}', run: [${command}] }${more} }`
const each = (command: string, more = '') => change('${{ h }}', command, more)
const loop = (steps: string, more = '') => `{ forEach: [h1, h2, h3], as: h, steps: [${steps}]${more} }`
const request = (what: string) => `{ uses: http.request.change, with: { url: 'http://cloud/${what}' } }`

interface Story {
  readonly before?: Readonly<Record<string, ServingState>>
  /** `repair` starts all members and retries. */
  readonly decide?: readonly (DecisionKind | 'repair')[]
  /** Continues as new after every change. */
  readonly cuts?: boolean
}

/** Runs steps on three simulated members. The commands are `stop`, `start`, `late` (a stop after 3 s) and `fail`. */
async function play(steps: string, { before = {}, decide = [], cuts = false }: Story = {}) {
  const text = `runbook: 1\nname: a-book\ntitle: t\ninputs: { cluster: { type: cluster } }\nsteps: [${steps}]`
  const compiled = compileRunbook({ file: 'a.yaml', text, catalogue })
  if (!compiled.ok) throw new Error(printProblems(compiled.problems, new Map([['a.yaml', text]])))
  const states = new Map(all.map((host) => [host, before[host] ?? 'yes']))
  const stopsAt = new Map<string, number>()
  const changes: string[] = []
  const downs: (readonly DownMember[])[] = []
  let [nowMs, mostDown, cutAfter] = [0, 0, 0]
  let down: readonly DownMember[] = []
  const stateOf = (host: string) => ((stopsAt.get(host) ?? Infinity) <= nowMs ? 'no' : states.get(host))
  const world = new ScriptedWorld({
    at: () => (cuts && changes.length > cutAfter && (cutAfter = changes.length) ? 'cut' : 'go'),
    decide(_, number) {
      downs.push(down)
      const decision = decide[number - 1] ?? 'abort'
      if (decision === 'repair') for (const host of all) states.set(host, 'yes')
      return decision === 'repair' ? 'retry' : decision
    },
  })
  const ports: Ports = {
    tell: (notice) => world.tell(notice),
    sleep: (ms) => world.sleep(ms),
    decide: (waiting) => world.decide(waiting),
    boundary: (state, boundary) => world.boundary(state, boundary),
    report: (view) => world.report(view),
    now: () => nowMs,
    async call({ action, with: given }) {
      const { host: named, run, url } = given as { host?: string; run?: string[]; url?: string }
      const [command = action, host = named ?? ''] = url?.split('/').slice(3) ?? run ?? []
      changes.push(`${command} ${host}`)
      if (['stop', 'fail', 'service.stop'].includes(command)) states.set(host, 'no')
      if (command === 'start') states.set(host, 'yes')
      if (command === 'late') stopsAt.set(host, nowMs + 3000)
      mostDown = Math.max(mostDown, all.filter((one) => stateOf(one) === 'no').length)
      await Promise.resolve()
      if (command === 'fail') throw new StepFailure('failed', 'it failed')
      return {}
    },
    watch: {
      run: 'r-1',
      spec: {
        actions: { 'host.run.change': 'custom', 'http.request.change': 'custom', 'service.stop': 'declared' },
      },
      show: (shown) => (down = shown),
      async observe({ next, delayMs }) {
        nowMs += delayMs
        const members = all.map((host): ObservedMember => {
          const serves = stateOf(host) ?? 'unknown'
          return { cluster: 'demo', member: host.replace('h', 'm'), host, serves, inspection: 'look' }
        })
        const exposed = members.filter(
          ({ host, serves }) => serves !== 'no' && (next?.length === 0 || next?.includes(host)),
        )
        return { members, exposed }
      },
    },
  }
  const given = { inputs: { cluster: 'demo' }, run: { id: 'r-1', runbook: 'a-book', startedAt: '' } }
  const goOn = (state?: RunState): ReturnType<typeof interpret> =>
    interpret(compiled.value, given, ports, state).catch((error: unknown) => {
      if (error instanceof Cut) return goOn(error.state)
      throw error
    })
  const { kind } = await goOn()
  const warnings = world.views.at(-1)?.warnings ?? []
  return { kind, changes: changes.join(', '), waits: world.waits, downs, mostDown, warnings }
}

const sequential: [name: string, steps: string, changes: string][] = [
  ['in a loop', loop(each('stop')), 'stop h1'],
  ['a moment after its command', loop(each('late')), 'late h1'],
  ['with onFailure: continue', loop(each('fail', ', onFailure: continue')), 'fail h1'],
  ['with onFailure: fail', loop(each('stop', ', onFailure: fail')), 'stop h1'],
  ['under a rescue', loop(each('stop', ', rescue: [wait: 1s]'), ', rescue: [wait: 1s]'), 'stop h1'],
  ['before a host outside the cluster', `${change('h1', 'stop')}, ${change('lb', 'touch')}`, 'stop h1'],
  [
    'before a declared stop',
    `${change('h1', 'late')}, { uses: service.stop, with: { host: h2 } }`,
    'late h1',
  ],
  ['in a loop of web requests', loop(request('stop/${{ h }}')), 'stop h1'],
  ['in the last step', change('h1', 'late'), 'late h1'],
  ['before an end step', `${change('h1', 'stop')}, end: enough`, 'stop h1'],
]

test.each([
  ...sequential.flatMap((row) => [[...row, false] as const, [...row, true] as const]),
  ['in parallel items', loop(each('stop'), ', maxParallel: 3'), 'stop h1', false] as const,
  ['in a batch', loop(each('late'), ', batch: 3'), 'late h1', false] as const,
  [
    'in branches',
    `parallel: [${all.map((host) => change(host, 'stop')).join(', ')}]`,
    'stop h1',
    false,
  ] as const,
])('a member that stops %s pauses the run', async (_name, steps, changes, cuts) => {
  const run = await play(steps, { cuts })
  expect(run).toMatchObject({ kind: 'aborted', changes })
  expect(run.waits.map(({ failure }) => failure.code)).toEqual(['member-stopped'])
  expect(run.waits[0]?.failure.message).toMatch(
    /^m1 on h1 stopped serving after ".+"\.[^]*`quorate retry r-1`/,
  )
  expect(run.downs[0]).toMatchObject([{ member: 'm1', host: 'h1', state: 'stopped' }])
  expect(run.warnings).toEqual([expect.stringContaining('m1 on h1 stopped serving')])
})

const restart = `${each('stop')}, wait: 1m, ${each('start')}`
const restarted = 'stop h1, start h1, stop h2, start h2, stop h3, start h3'

test.each<[name: string, steps: string, changes: string, story: Story]>([
  ['a stop and a start on each host', loop(restart), restarted, { cuts: true }],
  ['the same in parallel, one member at a time', loop(restart, ', maxParallel: 3'), restarted, {}],
  [
    'the same by web requests',
    loop(`${request('stop/${{ h }}')}, ${request('start/${{ h }}')}`),
    restarted,
    {},
  ],
  [
    'a member that was down before',
    loop(each('touch')),
    'touch h1, touch h2, touch h3',
    { before: { h1: 'no' } },
  ],
  [
    'a member that stays unhealthy',
    loop(each('touch')),
    'touch h1, touch h2, touch h3',
    { before: { h1: 'unhealthy' } },
  ],
  [
    'a declared stop after a custom change',
    `${change('h1', 'touch')}, { uses: service.stop, with: { host: h1 } }, ${change('lb', 'touch')}`,
    'touch h1, service.stop h1, touch lb',
    {},
  ],
])('the run goes on after %s', async (_name, steps, changes, story) => {
  const run = await play(steps, story)
  expect(run).toMatchObject({ kind: 'done', changes, waits: [], warnings: [] })
  expect(run.mostDown).toBeLessThan(2)
})

test('members that are down are repaired in parallel', async () => {
  const before = { h1: 'no', h2: 'no', h3: 'no' } as const
  const { changes } = await play(loop(`${each('touch')}, ${each('start')}`, ', maxParallel: 3'), { before })
  expect(changes).toBe('touch h1, touch h2, touch h3, start h1, start h2, start h3')
})

test('a member whose state is unknown pauses the run, and is not said to have stopped', async () => {
  const run = await play(loop(each('touch')), { before: { h1: 'unknown' } })
  expect(run).toMatchObject({ changes: 'touch h1', downs: [[{ member: 'm1', state: 'unknown' }]] })
  expect(run.waits[0]?.failure.message).toMatch(/^Could not determine whether m1 on h1 is serving/)
})

test.each(['', ', maxParallel: 3'])('each member needs one decision in a loop%s', async (more) => {
  const run = await play(loop(each('stop'), more), { decide: ['retry', 'repair', 'repair', 'skip'] })
  expect(run).toMatchObject({ kind: 'done', changes: 'stop h1, stop h2, stop h3', mostDown: 1 })
  expect(run.downs.map((down) => down.map(({ member }) => member).join())).toEqual(['m1', 'm1', 'm2', 'm3'])
  expect(run.warnings).toEqual([expect.stringContaining('m3 on h3 stopped serving')])
})

test.each([
  ['the next change', `, ${change('h3', 'touch')}`],
  ['the end', ''],
])('a rollback from the pause before %s is not held back', async (_name, rest) => {
  const first = change('h1', 'stop', `, undo: [${change('h2', 'touch')}, ${change('h1', 'start')}]`)
  const run = await play(first + rest, { decide: ['rollback'], cuts: true })
  expect(run).toMatchObject({ kind: 'rolledBack', changes: 'stop h1, touch h2, start h1', warnings: [] })
})

test('a branch can ask a question while others wait for their turn', async () => {
  const steps = loop(each('fail', `, undo: [${each('start')}]`), ', maxParallel: 3')
  expect(await play(steps, { decide: ['rollback'] })).toMatchObject({
    kind: 'rolledBack',
    changes: 'fail h1, start h1',
  })
})

test('clean-up runs after a member has stopped, but does not stop one member after another', async () => {
  const cleaned = await play(change('h1', 'stop', `, always: [${change('h2', 'touch')}]`))
  expect(cleaned).toMatchObject({ kind: 'aborted', changes: 'stop h1, touch h2' })
  expect(await play(loop(`{ wait: 1s, always: [${each('stop')}] }`))).toMatchObject({
    kind: 'aborted',
    changes: 'stop h1',
  })
})
