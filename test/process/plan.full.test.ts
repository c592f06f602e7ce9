import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { readCommandLine } from '../../cli/command-line.ts'
import { commands } from '../../cli/commands/all.ts'
import { explainError } from '../../cli/errors.ts'
import { renderPlan } from '../../cli/view/plan-view.ts'
import type { Terminal } from '../../cli/view/terminal.ts'
import { planRun } from '../../client/plan-run.ts'
import { allFunctions } from '../../dsl/expression/functions/all.ts'
import type { Plan, PlannedStep } from '../../workflows/contract/plan.ts'
import type { Exited } from '../support/cli-process.ts'
import { eventually, until } from '../support/until.ts'
import {
  footprint,
  inventoryText,
  leaderNow,
  membersNow,
  startRun,
  startWorld,
  type World,
} from '../support/world.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { failureOf, waitingOf } from '../hosts/decisions.ts'
import { etcdctl } from '../support/wrong-data.ts'
import { campaignTest } from '../support/breadth.ts'

/** Tests that planning the library's runbooks changes nothing, and runs the plans. */

let world: World
const runbooks = mkdtempSync(join(tmpdir(), 'quorate-runbooks-'))
beforeAll(async () => {
  // No worker is killed here, so use the normal heartbeat timeout.
  world = await startWorld({ settings: { QUORATE_RUNBOOKS: runbooks, QUORATE_HEARTBEAT_TIMEOUT: '10s' } })
})
afterAll(async () => {
  await world?.close()
  rmSync(runbooks, { recursive: true })
})

/** Returns everything that a change would affect: data, configuration, membership, inventory and jobs on the hosts. */
async function everything(): Promise<unknown> {
  const jobs = world.lab.hosts.map(({ name, layout }) => {
    const directory = join(layout.workDir, 'jobs')
    return { name, jobs: existsSync(directory) ? readdirSync(directory) : [] }
  })
  return { footprint: await footprint(world), jobs, inventory: inventoryText(world) }
}

/**
 * Creates a plan that observed `up` serving members. Retries, because a member may respond too late on a busy machine.
 */
const plan = (runbook: string, inputs: Readonly<Record<string, string>> = {}, up = 3): Promise<Plan> =>
  eventually(async () => {
    const request = { runbook, inputs: { cluster: 'demo', ...inputs }, cluster: 'demo', by: 'test' }
    const made = await planRun(world.connection, request)
    expect(made.membership?.standing.up).toBe(up)
    return made
  })

function shown(made: Plan): string {
  const text = renderPlan(made, { columns: 110, colour: false }).join('\n')
  if (process.env['SHOW_PLANS'] !== undefined) process.stderr.write(`\n${text}\n`)
  return text
}

const stepOf = ({ steps }: Plan, summary: RegExp): PlannedStep => {
  const found = steps.find((step) => summary.test(step.summary))
  if (found === undefined)
    throw new Error(`No step matches ${summary}: ${steps.map((step) => step.summary).join('; ')}`)
  return found
}

/** Runs a command in this process, because a new process takes seconds to load. */
const quorate = (...words: readonly string[]): Promise<Exited> => quorateWith({}, ...words)

/** Runs a command with additional environment variables. */
async function quorateWith(settings: NodeJS.ProcessEnv, ...words: readonly string[]): Promise<Exited> {
  const output = { out: '', err: '' }
  const terminal: Terminal = {
    out: (text) => void (output.out += `${text}\n`),
    err: (text) => void (output.err += `${text}\n`),
    write: (text) => void (output.out += text),
    live: false,
    colour: false,
    size: () => ({ columns: 100, rows: 40 }),
  }
  const home = { QUORATE_HOME: join(world.directory, 'home') }
  const environment = { ...process.env, ...world.environment, ...home, ...settings }
  try {
    const { command, positionals, flags } = readCommandLine(words, commands)
    const code = await command.run({ positionals, flags, terminal, environment })
    return { code, ...output }
  } catch (error) {
    const { text, code } = explainError(error, environment)
    return { code, out: output.out, err: `${output.err}${text}` }
  }
}

describe('a plan changes nothing, and', () => {
  let before: unknown
  beforeAll(async () => {
    before = await everything()
  })
  afterAll(async () => expect(await everything()).toEqual(before))

  test('for a move it contains the commands, the membership afterwards and the point of no return', async () => {
    const made = await plan('etcd-migrate-node', { member: 'etcd-2', to: 'h4' })
    const text = shown(made)
    expect(made.verdict).toEqual({ kind: 'ready' })
    expect(made.membership).toMatchObject({
      differences: [{ kind: 'changed', member: 'etcd-2', what: ['host h2 → h4'] }],
      standing: { margin: 1 },
      lowest: { margin: 0, summary: 'etcd-2: stop etcd on h2' },
    })
    expect(stepOf(made, /stop etcd on h2/).preview).toMatchObject({
      guard: { passes: true },
      changes: [{ kind: 'command', host: 'h2' }],
    })
    expect(stepOf(made, /update its peer address/).preview?.changes).toEqual([
      expect.objectContaining({ kind: 'call', call: 'Cluster.MemberUpdate' }),
    ])
    expect(made.noReturn).toEqual([expect.objectContaining({ summary: 'etcd-2 rejoins from h4' })])
    expect(text).toContain('~ etcd-2 host h2 → h4')
    expect(text.split('\n').filter((line) => line.length > 110)).toEqual([])
  })

  test('for a rolling restart it stops one member at a time, the leader last', async () => {
    const made = await plan('etcd-rolling-restart')
    shown(made)
    expect(made.verdict).toEqual({ kind: 'ready' })
    const restarts = made.steps.filter(({ action }) => action === 'service.restart')
    expect(restarts).toHaveLength(3)
    expect(restarts.at(-1)?.summary).toContain(made.membership?.before.leader ?? '?')
    expect(made.membership).toMatchObject({ differences: [], lowest: { margin: 0 } })
  })

  campaignTest('for a removal it is refused, unless the input permits a lower margin', async () => {
    const refused = await plan('etcd-remove-member', { member: 'etcd-2' })
    expect(refused.verdict).toMatchObject({
      kind: 'refused',
      why: expect.stringContaining('remaining 2 voting members'),
    })
    const made = await plan('etcd-remove-member', { member: 'etcd-2', margin: '0' })
    shown(made)
    expect(made.verdict).toEqual({ kind: 'ready' })
    expect(made.membership?.differences).toEqual([{ kind: 'removed', member: 'etcd-2', what: ['on h2'] }])
  })

  test('for a restore it is refused while the quorum exists', async () => {
    const made = await plan('etcd-restore-snapshot')
    expect(made.verdict).toMatchObject({
      kind: 'refused',
      why: expect.stringContaining('has not lost its quorum'),
    })
  })

  test('for a cluster with a dead member it is refused and names that member', async () => {
    await world.lab.stopHost('h3')
    try {
      // Without a leader the plan would be refused for another reason.
      await leaderNow(world)
      const made = await plan('etcd-rolling-restart', {}, 2)
      expect(made.membership?.standing).toEqual({ voters: 3, up: 2, margin: 0 })
      expect(made.verdict).toMatchObject({ kind: 'refused', why: expect.stringContaining('etcd-3') })
    } finally {
      await world.lab.startHost('h3')
      await until('all members to answer', async () => (await membersNow(world)).length === 3)
    }
  })

  campaignTest('it can be started in the Temporal UI, which shows it', async () => {
    const start = (id: string, input: unknown) =>
      world.connection.client.workflow.start('quoratePlan', {
        workflowId: `typed-${id}`,
        taskQueue: 'quorate',
        args: [input],
      })
    const move = { cluster: 'demo', member: 'etcd-2', to: 'h4' }
    const handle = await start('move', { runbook: 'etcd-migrate-node', inputs: move })
    const made = (await handle.result()) as Plan
    // The UI shows these details under "User Metadata".
    const { currentDetails } = await handle.query<{ currentDetails: string }>('__temporal_workflow_metadata')
    if (process.env['SHOW_PLANS'] !== undefined) process.stderr.write(`\n${currentDetails}\n`)
    const lines = currentDetails.split('\n')
    expect(lines).toContain('Ready to run.')
    expect(lines).toContain(
      '- \u2003▸ etcd-2: stop etcd on h2 (*disruptive, failure tolerance 0, 2 of 3 serving*)',
    )
    // Scripts would bury the steps, so their text appears only in the result.
    expect(currentDetails).not.toContain('$ sh -c')
    expect(JSON.stringify(made.steps)).toContain('"argv":["sh","-c"')
    expect(lines).toContainEqual(expect.stringMatching(/^- after “etcd-2 rejoins from h4/))
    expect(made.verdict).toEqual({ kind: 'ready' })
    expect(made.by).toBe(world.connection.client.options.identity)
    for (const [id, input, message] of [
      ['nothing', 'etcd-backup', /^The input for a plan must be \{"runbook": "NAME"/],
      ['flat', { runbook: 'etcd-migrate-node', ...move }, /Unknown field "cluster"/],
      ['wrong', { runbook: 'etcd-migrate-node', inputs: { ...move, member: 'etcd-9' } }, /etcd-9.*etcd-1/s],
    ] as const) {
      const failure = await failureOf(await start(id, input))
      expect(failure).toMatchObject({ type: 'InputError', message: expect.stringMatching(message) })
    }
  })

  test('`quorate show` and `quorate watch` print it, and its end is recorded', async () => {
    const id = 'typed-backup'
    const input = { runbook: 'etcd-backup', inputs: { cluster: 'demo' } }
    const started = { workflowId: id, taskQueue: 'quorate', args: [input] }
    await world.connection.client.workflow.execute('quoratePlan', started)
    for (const command of ['show', 'watch'])
      expect(await quorate(command, id)).toMatchObject({
        code: 0,
        out: expect.stringContaining('Ready to run.'),
      })
    const ends = async () => ofName(await recordedEvents(recordOf(world), id), 'run.ended')
    await until('the end of the plan on record', async () => (await ends()).length > 0)
    expect((await ends())[0]?.data).toMatchObject({ outcome: 'planned', message: '' })
  })

  campaignTest(
    'the exit code is 0 if it is ready, 1 if refused, 2 for invalid inputs, 4 without Temporal',
    async () => {
      const file = join(world.directory, 'move.json')
      const move = ['etcd-migrate-node', '-c', 'demo', '-i', 'member=etcd-2', '-i', 'to=h4']
      const ready = await quorate('plan', ...move, '--out', file, '--json')
      expect(ready).toMatchObject({ code: 0 })
      expect(JSON.parse(ready.out)).toEqual(JSON.parse(readFileSync(file, 'utf8')))
      expect(await quorate('plan', 'etcd-remove-member', '-c', 'demo', '-i', 'member=etcd-2')).toMatchObject({
        code: 1,
        out: expect.stringContaining('The run would be refused at “the remaining members maintain quorum”'),
      })
      expect(
        await quorate('plan', 'etcd-migrate-node', '-c', 'demo', '-i', 'member=etcd-9', '-i', 'to=h4'),
      ).toMatchObject({
        code: 2,
        err: expect.stringContaining('etcd-9'),
      })
      const withoutTemporal = await quorateWith({ TEMPORAL_ADDRESS: '127.0.0.1:1' }, 'plan', ...move)
      expect(withoutTemporal).toMatchObject({
        code: 4,
        out: '',
        err: expect.stringContaining('is not responding at 127.0.0.1:1'),
      })
      writeFileSync(file, readFileSync(file, 'utf8').replace('"to": "h4"', '"to": "h1"'))
      expect(await quorate('run', '--plan', file)).toMatchObject({
        code: 2,
        err: expect.stringContaining('was modified after the plan was created'),
      })
    },
  )
})

describe('`quorate run --plan`', () => {
  const backup = ['plan', 'etcd-backup', '-c', 'demo', '--out']
  const planFile = (name: string): string => join(world.directory, name)

  test('runs the plan if the cluster has not changed, and records its SHA-256', async () => {
    const file = planFile('good.json')
    expect(await quorate(...backup, file)).toMatchObject({ code: 0 })
    const ran = await quorate('run', '--plan', file, '--json')
    expect(ran).toMatchObject({ code: 0 })
    const { id } = JSON.parse(ran.out.trim().split('\n').at(-1) ?? '')
    const { sha256 } = JSON.parse(readFileSync(file, 'utf8'))
    const [event] = ofName(await recordedEvents(recordOf(world), id), 'run.planned')
    expect(event?.data).toMatchObject({ plan: sha256, fingerprint: { members: expect.any(Array) } })
    expect(await world.connection.client.workflow.getHandle(id).query('status')).toMatchObject({
      plan: sha256,
    })
    const again = await plan('etcd-backup')
    expect(again.durations.runs).toBe(1)
    expect(again.steps.some(({ expectedMs }) => expectedMs !== undefined)).toBe(true)
  })

  campaignTest('is refused after a member was added, and changes nothing', async () => {
    const file = planFile('grown.json')
    expect(await quorate(...backup, file)).toMatchObject({ code: 0 })
    const add = ['member', 'add', 'etcd-x', '--learner', '--peer-urls=http://127.0.0.1:1']
    const { output } = await etcdctl(world, 'h1', add)
    const [added = ''] = /[0-9a-f]{15,16}/.exec(output) ?? []
    try {
      const before = await everything()
      const ran = await quorate('run', '--plan', file)
      expect(ran).toMatchObject({ code: 2 })
      expect(`${ran.out}${ran.err}`).toMatch(/demo\s+has\s+changed\s+since\s+the\s+plan:\s.*\swas\s+added/s)
      expect(await everything()).toEqual(before)
    } finally {
      await etcdctl(world, 'h1', ['member', 'remove', added])
    }
    expect(
      await world.connection.client.workflow.count(
        'WorkflowType = "quorateLock" AND ExecutionStatus = "Running"',
      ),
    ).toMatchObject({ count: 0 })
  })

  test('is refused after the runbook was edited', async () => {
    const file = planFile('edited.json')
    const made = await plan('etcd-backup')
    const { planText } = await import('../../client/plan-file.ts')
    // A wrong hash simulates a runbook that was edited after the plan was created.
    writeFileSync(file, planText({ ...made, hash: made.hash.replaceAll(/./g, '0') }))
    const ran = await quorate('run', '--plan', file)
    expect(ran).toMatchObject({ code: 2 })
    expect(`${ran.out}${ran.err}`).toMatch(/has\s+changed\s+since\s+this\s+run\s+was\s+requested/)
  })
})

campaignTest(
  'a plan shows the scripts and warnings of an own runbook, and its run has all functions',
  async () => {
    const examples = allFunctions.flatMap((spec) => spec.examples)
    const checks = examples.map(([source, value]) => ({
      that: `toJson(${source}) == ${JSON.stringify(JSON.stringify(value))}`,
      else: source,
    }))
    writeFileSync(
      join(runbooks, 'own.yaml'),
      `runbook: 1
name: own
title: Own
cluster: demo
steps:
  - set: { version: 3.10 }
  - assert: ${JSON.stringify(checks)}
    onFailure: fail
  - forEach: [h1]
    steps:
      - uses: host.run.change
        with: { host: '\${{ item }}', run: "set -e\\necho second line" }
  - set: { rounds: '\${{ range(20000).all(a, range(20000).exists(b, b >= 0)) }}' }
    if: run.by != 'test'
    onFailure: fail
`,
    )
    const planned = await planRun(world.connection, { runbook: 'own', inputs: {}, by: 'test' })
    expect(renderPlan(planned, { columns: 300, colour: false }).join('\n')).toMatch(
      /sh -e -c '\(the text below\)'\n +set -e\n +echo second line\n[^]*own\.yaml:6: YAML reads 3\.10 as 3\.1/,
    )
    const { code, out, err } = await quorate('run', 'own')
    expect(err).toContain('YAML reads 3.10 as 3.1')
    expect(`${out}${err}`).toMatch(/limit\s+of\s+50,000,000\s+evaluation\s+steps/)
    expect(code).toBe(1)
  },
)

test('`quorate plan` for a locked cluster prints the run that holds the lock', async () => {
  const asks = `runbook: 1
name: asks
title: Asks
cluster: demo
steps:
  - approve: { message: Go on? }
  - uses: host.run.change
    with: { host: h4, run: 'true' }
`
  writeFileSync(join(runbooks, 'asks.yaml'), asks)
  const holder = await startRun(world.connection, 'asks', {})
  await waitingOf(holder)
  const { code, out } = await quorate('plan', 'asks')
  await holder.handle.terminate('the test has seen enough')
  expect(out).toContain(`demo is locked by run ${holder.id}`)
  expect(out).toContain(`--under ${holder.id}`)
  expect(code).toBe(5)
})
