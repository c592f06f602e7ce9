import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { compileRunbook } from '../../dsl/compile/compile.ts'
import type { Program } from '../../dsl/program/program.ts'
import { printProblems } from '../../dsl/yaml/print.ts'
import { Cut, ScriptedWorld } from '../../test/replay/scripted-world.ts'
import type { ActionCall, DecisionKind, Ports, RunState } from '../contract/ports.ts'
import { RunCancelled, StepFailure, WindowChanged } from './failure.ts'
import { interpret } from './interpreter.ts'

function compile(body: string, name = 'a-book'): Program {
  const text = `runbook: 1\nname: ${name}\ntitle: t\n${body}`
  const compiled = compileRunbook({ file: 'a.yaml', text, catalogue })
  if (!compiled.ok) throw new Error(printProblems(compiled.problems, new Map([['a.yaml', text]])))
  return compiled.value
}

const command = (words: string, more = '', action = 'change', host = 'lb') =>
  `{ uses: host.run.${action}, with: { host: '${host}', run: [${words}] }${more} }`
const text = "{ type: string, default: '' }"
const hook = (name: string, inputs: readonly string[], more = '') => {
  const words = inputs.map((input) => `'\${{ inputs.${input} }}'`).join(', ')
  const body = `inputs: { ${inputs.map((input) => `${input}: ${text}`).join(', ')} }\nsteps: [${command(`${name}, ${words}`)}, ${command(`${name}-check`)}]\n${more}`
  return [{ name, program: compile(body, name) }]
}
const hooks = {
  beforeRun: hook('open', ['runbook', 'reason'], 'outputs: { ticket: T-1 }'),
  beforeMember: hook('drain', ['member']),
  afterMember: hook('return', ['member', 'host']),
  afterRun: hook('close', ['ticket', 'outcome']),
}

const h = '${{ h }}'
const gate = `{ gate: host.run.read, with: { host: lb, run: [gate] }, until: 'true' }`
const stop = (host = h, more = '') => command('stop', more, 'disrupt', host)
const start = (host = h, more = '') => command('start', more, 'change', host)
const cycle = (more = '') =>
  `${stop(h, `, undo: [${start()}, ${gate}]${more}`)}, ${start(h, `, undo: [${stop()}]`)}, ${gate}`
const loop = (steps: string, more = '') => `{ forEach: [h1, h2], as: h, steps: [${steps}]${more} }`

interface Story {
  readonly down?: readonly string[]
  /** How often each command fails. */
  readonly fails?: Readonly<Record<string, number>>
  readonly decide?: readonly (DecisionKind | 'opens' | 'cancel')[]
  /** Continues as new after every change. */
  readonly cuts?: boolean
  /** The window closes after this command. */
  readonly closesAfter?: string
  /** The run's first observation reached no member, and so does its last. */
  readonly isBlind?: true
}

/** Runs steps on three simulated members. `move` puts m1 on h4, and `remove` takes it out of the inventory. */
async function play(
  steps: string,
  { down = [], fails = {}, decide = [], cuts, closesAfter, isBlind }: Story = {},
) {
  const program = { ...compile(`inputs: { cluster: { type: cluster } }\nsteps: [${steps}]`), hooks }
  const hosts = new Map(['1', '2', '3'].map((n) => [`m${n}`, `h${n}`]))
  const stopped = new Set(down)
  const failing = new Map(Object.entries(fails))
  const calls: ActionCall[] = []
  const log: string[] = []
  let [cutAfter, isClosed, asked] = [0, closesAfter === '', 0]
  const world = new ScriptedWorld({
    at: () => (cuts && log.length > cutAfter && (cutAfter = log.length) ? 'cut' : 'go'),
    decide: () => decide[asked - 1] as DecisionKind,
  })
  const standing = () => ({
    members: [...hosts].map(([name, host]) => {
      const healthy = !stopped.has(host) && stopped.size < 2
      return { name, host, healthy, serves: healthy ? ('yes' as const) : ('no' as const) }
    }),
    isDown: stopped.size >= 2,
    isRecommended: false,
  })
  const guard = ({ action, with: given, undo, windows, overrides }: ActionCall) => {
    if (action !== 'host.run.disrupt') return undefined
    const isHeld = isClosed && !undo && !overrides && !windows?.continues?.includes(given['host'] as string)
    if (isHeld) throw new StepFailure('refused', 'It is closed.', { guard: 'window' })
    if ((given['run'] as string[])[0] === 'refused')
      throw new StepFailure('refused', 'No.', { guard: 'quorum' })
    return [...hosts].find(([, host]) => host === given['host'])?.[0]
  }
  const ports: Ports = {
    tell: (notice) => world.tell(notice),
    sleep: (ms) => world.sleep(ms),
    boundary: (state, boundary) => world.boundary(state, boundary),
    report: (view) => world.report(view),
    now: () => 0,
    policy: { requirements: [], approveInAdvance: async () => undefined },
    async decide(waiting) {
      const decision = decide[asked++]
      log.push(`?${waiting.approval ? 'approval' : waiting.failure.code}`)
      if (decision === undefined) throw new Error(`Unexpected question after ${log.join(', ')}`)
      if (decision === 'cancel') throw new RunCancelled()
      if (decision !== 'opens') return world.decide(waiting)
      isClosed = false
      throw new WindowChanged()
    },
    async call(call) {
      guard(call)
      calls.push(call)
      const { host, run } = call.with as { host: string; run: string[] }
      const [name = ''] = run
      const line = [...run, host === 'lb' ? '' : host].filter(Boolean).join(' ')
      const left = failing.get(line) ?? failing.get(name) ?? 0
      if (left > 0 || !/^gate|-check$/.test(name)) log.push(left > 0 ? `!${line}` : line)
      failing.set(failing.has(line) ? line : name, left - 1)
      if (left > 0) throw new StepFailure('failed', 'it failed')
      if (name === 'stop') stopped.add(host)
      if (name === 'start') stopped.delete(host)
      if (name === 'move' || name === 'remove') stopped.delete('h1')
      if (name === 'move') hosts.set('m1', 'h4')
      if (name === 'remove') hosts.delete('m1')
      if (name === 'add') hosts.set('m4', 'h4')
      isClosed ||= line === closesAfter && asked === 0
      return {}
    },
    process: {
      hasWindows: true,
      waitsAtStart: closesAfter === '',
      reason: 'why',
      assess: async (call) => ({ ...standing(), ...(guard(call) && { target: guard(call) as string }) }),
      observe: async ({ windowsFor }) => ({
        ...standing(),
        ...(windowsFor && isClosed && { whyClosed: 'No.' }),
      }),
      lastSeen: () =>
        isBlind && standing().members.map((member) => ({ ...member, healthy: false, serves: 'unknown' })),
      ...(isBlind && { observe: () => Promise.reject(new StepFailure('refused', 'No answer.')) }),
    },
  }
  const given = { inputs: { cluster: 'demo' }, run: { id: 'r-1', runbook: 'a-book', startedAt: '' } }
  const goOn = (state?: RunState): ReturnType<typeof interpret> =>
    interpret(program, given, ports, state).catch((error: unknown) => {
      if (error instanceof Cut) return goOn(JSON.parse(JSON.stringify(error.state)))
      throw error
    })
  const { kind } = await goOn()
  const { warnings = [], steps: views = [] } = world.views.at(-1) ?? {}
  return { kind, log: log.join(', '), waits: world.waits, warnings, views, calls }
}

const open = 'open a-book why'
const one = 'drain m1, stop h1, start h1, return m1 h1'
const two = 'drain m2, stop h2, start h2, return m2 h2'
const approve = '{ approve: { message: Go? } }'

const stories: [name: string, steps: string, story: Story, log: string][] = [
  ['a rolling procedure', loop(cycle()), {}, `${open}, ${one}, ${two}, close T-1 done`],
  ['one without gates', loop(`${stop()}, ${start()}`), {}, `${open}, ${one}, ${two}, close T-1 done`],
  [
    'an approval',
    `${approve}, ${loop(cycle())}`,
    { decide: ['approve'] },
    `?approval, ${open}, ${one}, ${two}, close T-1 done`,
  ],
  ['a rejection', `${approve}, ${loop(cycle())}`, { decide: ['reject'] }, '?approval'],
  ['a refused first step', command('refused', ', onFailure: fail', 'disrupt', 'h1'), {}, ''],
  [
    'two disruptions of one member',
    `${stop('h1')}, ${stop('h1')}, ${gate}, ${start('h1')}`,
    {},
    `${open}, drain m1, stop h1, stop h1, start h1, return m1 h1, close T-1 done`,
  ],
  [
    'a host without a member',
    command('reboot', '', 'disrupt', 'h9'),
    {},
    `${open}, reboot h9, close T-1 done`,
  ],
  [
    'a move',
    `${stop('h1')}, ${command('move')}`,
    {},
    `${open}, drain m1, stop h1, move, return m1 h4, close T-1 done`,
  ],
  [
    'a replacement',
    `${command('add')}, ${stop('h1')}, ${command('remove')}`,
    {},
    `${open}, add, return m4 h4, drain m1, stop h1, remove, close T-1 done`,
  ],
  [
    'a failed hook before the run',
    loop(cycle()),
    { fails: { open: 1 }, decide: ['abort'] },
    `!${open}, ?hook-failed, close aborted`,
  ],
  [
    'a hook that is retried from its failed step',
    loop(cycle()),
    { fails: { 'open-check': 1 }, decide: ['retry'] },
    `${open}, !open-check, ?hook-failed, ${one}, ${two}, close T-1 done`,
  ],
  [
    'a half-drained member',
    loop(cycle()),
    { fails: { 'drain-check': 1 }, decide: ['abort'] },
    `${open}, drain m1, !drain-check, ?hook-failed, return m1 h1, close T-1 aborted`,
  ],
  [
    'a failed hook under continue and rescue',
    loop(cycle(', onFailure: continue'), ', rescue: [wait: 1s]'),
    { fails: { drain: 1 }, decide: ['retry'] },
    `${open}, !drain m1, ?hook-failed, ${one}, ${two}, close T-1 done`,
  ],
  [
    'a member that is not returned, before the next',
    loop(cycle()),
    { fails: { return: 1 }, decide: ['retry'] },
    `${open}, drain m1, stop h1, start h1, !return m1 h1, ?hook-failed, return m1 h1, ${two}, close T-1 done`,
  ],
  [
    'a last member that is not returned',
    loop(cycle()),
    { fails: { 'return m2 h2': 1 }, decide: ['retry'] },
    `${open}, ${one}, drain m2, stop h2, start h2, !return m2 h2, ?hook-failed, return m2 h2, close T-1 done`,
  ],
  [
    'a rollback',
    loop(cycle()),
    { fails: { 'start h2': 1 }, decide: ['rollback'] },
    `${open}, ${one}, drain m2, stop h2, !start h2, ?undefined, stop h2, start h2, return m2 h2, ${one}, close T-1 rolledBack`,
  ],
  [
    'a rollback whose hooks fail',
    loop(cycle()),
    { fails: { 'drain m2': 9, 'return m2 h2': 9 }, decide: ['rollback'] },
    `${open}, ${one}, !drain m2, ?hook-failed, !return m2 h2, ${one}, close T-1 rolledBack`,
  ],
  [
    'a repair',
    `${stop('h1')}, ${start('h1')}`,
    { down: ['h1'], fails: { open: 9, drain: 9 }, decide: ['skip', 'skip'] },
    `!${open}, ?hook-failed, !drain m1, ?hook-failed, stop h1, start h1, return m1 h1, close done`,
  ],
  [
    'a cluster that is down',
    `${stop('h1')}, ${start('h1')}, ${start('h2')}, ${gate}, ${command('resume')}`,
    { down: ['h1', 'h2'] },
    'stop h1, start h1, start h2, resume, return m1 h1, return m2 h2, return m3 h3, close done',
  ],
  [
    'a cancellation',
    `${stop('h1')}, ${start('h1')}, ${command('fail')}`,
    { fails: { fail: 1 }, decide: ['cancel'] },
    `${open}, drain m1, stop h1, start h1, !fail, ?undefined, return m1 h1, close T-1 cancelled`,
  ],
  [
    'a window that closes',
    loop(`${cycle()}, ${stop()}, ${start()}, ${gate}`),
    { closesAfter: 'stop h1', decide: ['opens'] },
    `${open}, ${one}, ${one}, ?approval, ${two}, ${two}, close T-1 done`,
  ],
  [
    'an emergency, which holds for the rest of the run',
    `${command('prepare')}, ${loop(cycle())}`,
    { closesAfter: 'prepare', decide: ['approve'] },
    `${open}, prepare, ?approval, ${one}, ${two}, close T-1 done`,
  ],
  ...(['approve', 'opens'] as const).map((decision): (typeof stories)[number] => [
    `a run that waits before its first change: ${decision}`,
    `${command('prepare')}, ${loop(cycle())}`,
    { closesAfter: '', decide: [decision] },
    `?approval, ${open}, prepare, ${one}, ${two}, close T-1 done`,
  ]),
  [
    'a pause after a member that no gate has followed',
    loop(`${stop()}, ${start()}`),
    { closesAfter: 'stop h1', decide: ['opens'] },
    `${open}, ${one}, ?approval, ${two}, close T-1 done`,
  ],
  [
    'a window that closes during a drain, with a failed hook after it',
    `${stop('h1')}, ${start('h1')}`,
    { closesAfter: 'drain m1', fails: { return: 1 }, decide: ['retry', 'opens'] },
    `${open}, drain m1, !return m1 h1, ?hook-failed, return m1 h1, ?approval, ${one}, close T-1 done`,
  ],
  [
    'a member that is not returned, before a question',
    `${stop('h1')}, ${start('h1')}, ${approve}`,
    { fails: { return: 1 }, decide: ['skip', 'approve'] },
    `${open}, drain m1, stop h1, start h1, !return m1 h1, ?hook-failed, ?approval, close T-1 done`,
  ],
  [
    'a recovery whose last hooks fail, which one decision skips',
    `${start('h1')}, ${start('h2')}`,
    { down: ['h1', 'h2'], fails: { return: 9 }, decide: ['skip'] },
    'start h1, start h2, !return m1 h1, ?hook-failed, !return m2 h2, !return m3 h3, close done',
  ],
  ['an emergency that is rejected', loop(cycle()), { closesAfter: '', decide: ['reject'] }, '?approval'],
  [
    'a rollback during a pause',
    loop(cycle()),
    { closesAfter: 'stop h1', decide: ['rollback'] },
    `${open}, ${one}, ?approval, ${one}, close T-1 rolledBack`,
  ],
]

test.each(stories.flatMap((row) => [false, true].map((cuts) => [...row, cuts] as const)))(
  'hooks in %s',
  async (_name, steps, story, log, cuts) => {
    expect((await play(steps, { cuts, ...story })).log).toBe(log)
  },
)

test('a hook of a healthy cluster cannot be skipped, even if the step can', async () => {
  const { waits } = await play(loop(cycle(', skippable: true')), { fails: { drain: 1 }, decide: ['abort'] })
  expect(waits).toMatchObject([
    { offers: ['retry', 'abort'], failure: { code: 'hook-failed', summary: 'hook drain before m1' } },
  ])
})

test('members that did not respond earlier are still drained, and a missing observation is reported', async () => {
  const { log, warnings, calls } = await play(`${stop('h1')}, ${start('h1')}`, { isBlind: true })
  expect(log).toBe(`${open}, drain m1, stop h1, start h1, close T-1 done`)
  expect(warnings[0]).toMatch(/could not be checked at the end/)
  expect(calls.filter(({ windows }) => windows?.isRepair)).toEqual([])
})

test('parallel branches share one answer about an emergency', async () => {
  const steps = `{ parallel: [${command('a')}, ${command('a')}] }, ${stop('h9')}`
  const { log } = await play(steps, { closesAfter: '', decide: ['approve'] })
  expect(log).toBe(`?approval, ${open}, a, a, stop h9, close T-1 done`)
  const rejected = await play(steps, { closesAfter: '', decide: ['reject'] })
  expect(rejected).toMatchObject({ kind: 'failed', log: '?approval' })
})

test('parallel branches share one hook before the run, and one decision about it', async () => {
  const steps = `{ parallel: [${command('a')}, ${command('a')}, ${command('a')}] }, ${stop('h9')}`
  const { log } = await play(steps, { fails: { open: 1 }, decide: ['retry'] })
  expect(log).toBe(`!${open}, ?hook-failed, ${open}, a, a, a, stop h9, close T-1 done`)
})

test.each([
  ['a member that stays down', stop('h1'), {}, /afterMember hooks have not run for m1/],
  [
    'a failed last hook',
    stop('h9'),
    { fails: { close: 1 } },
    /hook close after the run failed: [^]*`quorate run close -i ticket=T-1 -i outcome=done`/,
  ],
  ['hooks that were left out', start('h1'), { down: ['h1', 'h2'] }, /beforeRun hooks were left out/],
])('the run warns of %s', async (_name, steps, story, warning) => {
  expect(await play(steps, story)).toMatchObject({ kind: 'done', warnings: [expect.stringMatching(warning)] })
})

test('the last hook has ten seconds if the run leaves its cluster down', async () => {
  const story: Story = { down: ['h1', 'h2'], fails: { start: 1 }, decide: ['abort'] }
  const { calls } = await play(start('h1'), story)
  expect(calls.slice(1).map(({ timeoutMs }) => timeoutMs)).toEqual([10_000, 10_000])
})

test('so does that of a run that has stopped its cluster', async () => {
  const { calls } = await play(`${stop('h1')}, ${stop('h2')}`)
  expect(calls.at(-1)).toMatchObject({ step: 'hook-afterRun-close/uses-2', timeoutMs: 10_000 })
})

test('the question names the hooks, and the steps show each call under a path of its own', async () => {
  const { waits, views } = await play(`${approve}, ${stop('h1')}, ${start('h1')}, ${gate}, ${stop('h1')}`, {
    decide: ['approve'],
  })
  expect(waits[0]?.approval?.message).toBe(
    'Go?\nHooks: open before the run; drain before each member; return after each member; close after the run.',
  )
  expect(views.filter(({ depth }) => depth === 0).map(({ step }) => step)).toEqual([
    'approve-1',
    'hook-beforeRun-open',
    'hook-beforeMember-drain[m1]',
    'uses-2',
    'uses-3',
    'gate-4',
    'hook-afterMember-return[m1]',
    'hook-beforeMember-drain[m1.2]',
    'uses-5',
    'hook-afterRun-close',
  ])
})
