import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { listRuns } from '../../client/run.ts'
import type { RunPhase } from '../../workflows/contract/ports.ts'
import { failureMessage } from '../hosts/decisions.ts'
import { quorate as inProcess } from '../support/command.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { until } from '../support/until.ts'
import { runWithId, type Started, startRun, startWorld, statusOf, type World } from '../support/world.ts'

/** `quorate run --at` under the starter policy. A test pauses a run to change something before it starts. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-start-later-'))
const runbooks = mkdtempSync(join(directory, 'runbooks-'))
const [policyFile, notices, trace] = [
  join(directory, 'policy.yaml'),
  join(directory, 'notices'),
  join(directory, 'trace'),
]
let world: World
let starter: string

const says = (word: string) =>
  `{ name: ${word}, uses: host.run.change, with: { host: h1, run: 'echo ${word} >> ${trace}' } }`
const asks = '{ id: go, name: go ahead, approve: { message: Leave a trace?, covers: { harm: change } } }'

function write(name: string, ...steps: readonly string[]): void {
  const head = `runbook: 1\nname: ${name}\ntitle: ${name}\ninputs: { cluster: { type: cluster } }`
  writeFileSync(
    join(runbooks, `${name}.yaml`),
    `${head}\nsteps:\n${steps.map((step) => `  - ${step}\n`).join('')}`,
  )
}

const textOf = (file: string) => (existsSync(file) ? readFileSync(file, 'utf8') : '')
const withOperators = (names: string) => starter.replace(/operator: .*/, `operator: [${names}]`)
const inSeconds = (seconds: number) => new Date(Date.now() + 1000 * seconds).toISOString()

async function quorate(by: string, ...words: readonly string[]) {
  const key = join(directory, 'keys', `${by}.pem`)
  const { code, out } = await inProcess(words, { ...world.environment, QUORATE_BY: by, QUORATE_KEY: key })
  return { code, out: out.replace(/\s+/g, ' ') }
}

async function schedule(runbook: string, at: string, ...more: readonly string[]): Promise<Started> {
  const { out } = await quorate(
    'ada',
    'run',
    runbook,
    '-c',
    'demo',
    '--at',
    at,
    '--detach',
    '--json',
    ...more,
  )
  return runWithId(world.connection, (JSON.parse(out) as { id: string }).id)
}

const untilPhase = (run: Started, phase: RunPhase) =>
  until(`the phase ${phase}`, async () => (await statusOf(run)).view.phase === phase)

async function question(run: Started, ask: number): Promise<string> {
  await until(`question ${ask}`, async () => (await statusOf(run)).view.waiting?.ask === ask)
  return (await quorate('ada', 'show', run.id)).out
}

async function approve(run: Started, ask: number, by = 'grace'): Promise<void> {
  await question(run, ask)
  expect(await quorate(by, 'approve', run.id, '--ask', String(ask))).toMatchObject({ code: 0 })
}

/** Returns a run that is approved and due, and starts after "resume". */
async function heldAtItsTime(runbook: string, ...more: readonly string[]): Promise<Started> {
  const run = await schedule(runbook, inSeconds(0), ...more)
  await question(run, 1)
  await quorate('ada', 'pause', run.id)
  await approve(run, 1)
  await untilPhase(run, 'paused')
  return run
}

async function untilEnded(run: Started): Promise<void> {
  expect(await quorate('ada', 'watch', run.id)).toMatchObject({ code: 0 })
}

beforeAll(async () => {
  await inProcess(['policy', 'init', '--operators', 'ada,grace,linus', '--directory', directory], {})
  starter = readFileSync(policyFile, 'utf8')
  write('touch', asks, says('one'))
  const settings = {
    QUORATE_POLICY: policyFile,
    QUORATE_RUNBOOKS: runbooks,
    QUORATE_NOTIFY: `file:${notices}`,
  }
  world = await startWorld({ spares: 0, settings })
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true, force: true })
})
afterEach(async () => {
  for (const { id } of await listRuns(world.connection, { open: true }))
    await runWithId(world.connection, id)
      .handle.terminate()
      .catch(() => undefined)
  for (const file of [trace, notices]) rmSync(file, { force: true })
  writeFileSync(policyFile, starter)
  write('touch', asks, says('one'))
})

test('a run is approved now, blocks nothing, and starts at its time without asking', async () => {
  const tomorrow = await schedule('touch', inSeconds(86_400))
  const at = inSeconds(5)
  const soon = await schedule('touch', at)
  await approve(tomorrow, 1)
  await untilPhase(tomorrow, 'scheduled')
  await approve(soon, 1)
  await soon.handle.result()
  expect(textOf(trace)).toBe('one\n')
  expect(textOf(notices)).toContain('starts now, as scheduled')
  const [begun] = ofName(await recordedEvents(recordOf(world), soon.id), 'action.begun')
  expect(Date.parse(begun?.at ?? '')).toBeGreaterThanOrEqual(Date.parse(at))
  expect((await quorate('ada', 'audit', 'report', soon.id, '--format', 'md')).out).toMatch(
    /Scheduled for.*checked again and started.*grace.*approve/,
  )
  expect((await quorate('ada', 'runs', '--open')).out).toContain(`${tomorrow.id} scheduled for 2`)
  await quorate('ada', 'cancel', tomorrow.id)
  expect((await quorate('ada', 'watch', tomorrow.id)).out).toContain('before it started')
})

test('an edited runbook is shown, and needs a new approval', async () => {
  const run = await heldAtItsTime('touch')
  write('touch', asks, says('two'))
  await quorate('ada', 'resume', run.id)
  expect(await question(run, 2)).toMatch(/has not started.*has changed.*- run: echo one.*\+ run: echo two/)
  expect(textOf(trace)).toBe('')
  await approve(run, 2)
  await run.handle.result()
  expect(textOf(trace)).toBe('two\n')
})

test('a library runbook gets the approval that the policy requires before it starts', async () => {
  const run = await heldAtItsTime('etcd-rolling-restart')
  expect(await quorate('ada', 'resume', run.id)).toMatchObject({ code: 0 })
  await untilEnded(run)
})

test('the approval of someone who has lost the right no longer counts', async () => {
  const run = await heldAtItsTime('touch')
  writeFileSync(policyFile, withOperators('ada, linus'))
  await quorate('ada', 'resume', run.id)
  expect(await question(run, 2)).toMatch(/has not started.*grace/)
  await approve(run, 2, 'linus')
  await run.handle.result()
})

test('neither does one whose key has been replaced, and a comment is no change', async () => {
  const run = await heldAtItsTime('touch')
  const { key } = parse(starter).signers.grace
  writeFileSync(policyFile, starter.replace(key, `ed25519:${Buffer.alloc(32, 7).toString('base64')}`))
  writeFileSync(join(runbooks, 'touch.yaml'), `# A comment\n${textOf(join(runbooks, 'touch.yaml'))}`)
  await quorate('ada', 'resume', run.id)
  expect(await question(run, 2)).toMatch(
    /has not started\. The policy no longer accepts the approval of grace/,
  )
  expect(textOf(trace)).toBe('')
  await approve(run, 2, 'linus')
  await run.handle.result()
})

test('a run ends if its requester has lost the right to start it', async () => {
  const run = await heldAtItsTime('touch')
  writeFileSync(policyFile, withOperators('grace, linus'))
  await quorate('grace', 'resume', run.id)
  expect(await failureMessage(run)).toMatch(/cannot start.*ada/)
  expect([textOf(trace), textOf(notices)]).toEqual(['', expect.stringContaining('cannot start')])
})

test('a run waits for the lock, and asks again if the cluster has changed', async () => {
  const run = await heldAtItsTime('touch')
  const other = await quorate('ada', 'run', 'touch', '-c', 'demo', '--detach', '--json')
  const holder = runWithId(world.connection, (JSON.parse(other.out) as { id: string }).id)
  await question(holder, 1)
  await quorate('ada', 'resume', run.id)
  await until('the notification', () =>
    textOf(notices).includes(`waits for the lock that ${holder.id} holds`),
  )
  const inventory = readFileSync(world.lab.inventory, 'utf8')
  try {
    writeFileSync(world.lab.inventory, inventory.replace(/^( +)members:/m, '$1labels: { tier: gold }\n$&'))
    await quorate('ada', 'cancel', holder.id)
    expect(await question(run, 2)).toContain('the inventory has changed for this cluster')
    await approve(run, 2)
    await run.handle.result()
  } finally {
    writeFileSync(world.lab.inventory, inventory)
  }
})

test('a data loss and a check of the result are asked when the run reaches them', async () => {
  const loses = '{ name: lose it, approve: { message: Lose?, covers: { harm: data-loss } } }'
  write('touch', asks, says('one'), '{ name: look, approve: { message: Fine? } }', loses)
  const run = await schedule('touch', inSeconds(0))
  expect(await question(run, 1)).toContain('may still ask about “look” and “lose it”')
  await approve(run, 1)
  await approve(run, 3)
  expect(await question(run, 4)).toContain('Lose?')
})

test('an unsigned request from the Temporal UI is confirmed first, and keeps its time', async () => {
  const at = inSeconds(3600)
  const run = await startRun(world.connection, 'touch', { cluster: 'demo', '@run': { at } })
  expect(await question(run, 1)).toContain(`Scheduled for: ${at.slice(0, 19)}Z`)
  await quorate('ada', 'confirm', run.id, '--ask', '1')
  await approve(run, 2)
  await untilPhase(run, 'scheduled')
})

test('freezes are judged at the time of the run, and again at its start', async () => {
  const freeze = (period: string) =>
    writeFileSync(policyFile, `${starter}freezes: [{ name: sale, ${period}, zone: UTC }]\n`)
  const restart = ['run', 'etcd-rolling-restart', '-c', 'demo', '--at']
  freeze(`until: '${inSeconds(7200).slice(0, 16)}'`)
  expect((await quorate('ada', ...restart, inSeconds(3600))).out).toMatch(
    /was not scheduled.*sale.*next opening/,
  )
  expect(await quorate('ada', ...restart, inSeconds(3 * 3600))).toMatchObject({ code: 3 })
  expect(await quorate('ada', ...restart, inSeconds(3600), '--emergency')).toMatchObject({ code: 2 })
  expect(
    await quorate('ada', ...restart, inSeconds(3600), '--emergency', '--reason', 'a leak'),
  ).toMatchObject({ code: 3 })
  writeFileSync(policyFile, starter)
  const run = await heldAtItsTime('etcd-rolling-restart')
  freeze(`until: '${inSeconds(7200).slice(0, 16)}'`)
  await quorate('ada', 'resume', run.id)
  expect(await failureMessage(run)).toContain('sale')
})

test('a run without a cluster keeps its hosts and inputs', async () => {
  const inputs = '{ hosts: { type: hosts }, soak: { type: duration }, size: { type: bytes } }'
  const each = `{ forEach: inputs.hosts, as: one, steps: [${says('one').replace('h1', "'${{ one }}'")}] }`
  const text = `runbook: 1\nname: each\ntitle: each\ninputs: ${inputs}\nsteps: [${asks}, ${each}]\n`
  writeFileSync(join(runbooks, 'each.yaml'), text)
  const given = ['-i', 'hosts=h*', '-i', 'soak=3s', '-i', 'size=2MiB']
  const { out } = await quorate('ada', 'run', 'each', ...given, '--at', inSeconds(0), '--detach', '--json')
  const run = runWithId(world.connection, (JSON.parse(out) as { id: string }).id)
  await approve(run, 1)
  await untilEnded(run)
  expect(textOf(trace)).toBe('one\none\none\n')
})

test('a hook that was added after the approval is a change', async () => {
  const run = await heldAtItsTime('etcd-rolling-restart')
  const inventory = readFileSync(world.lab.inventory, 'utf8')
  write('drain', says('drained'))
  try {
    writeFileSync(
      world.lab.inventory,
      inventory.replace(/^( +)members:/m, '$1hooks: { beforeRun: [drain] }\n$&'),
    )
    await quorate('ada', 'resume', run.id)
    expect(await question(run, 2)).toMatch(/a hook .* has changed.*Hooks: drain before the run/)
    await approve(run, 2)
    await until('the hook', () => textOf(trace) === 'drained\n')
    await untilEnded(run)
  } finally {
    writeFileSync(world.lab.inventory, inventory)
  }
})

test('a run starts once a worker is back', async () => {
  const at = inSeconds(10)
  const run = await schedule('touch', at)
  await approve(run, 1)
  await world.worker.kill()
  await until('its time', () => Date.now() > Date.parse(at))
  await world.worker.start()
  await run.handle.result()
  expect(textOf(trace)).toBe('one\n')
})

test('what cannot start later is refused at once', async () => {
  const refusal = async (...words: readonly string[]) =>
    (await quorate('ada', 'run', ...words, '-c', 'demo')).out
  const at = ['--at', inSeconds(3600)]
  expect(await refusal('touch', '--at', inSeconds(-3600))).toContain('has passed')
  expect(await refusal('touch', ...at, '--under', 'x')).toContain('A remedy cannot start later')
  expect(await refusal('etcd-recover', ...at)).toContain('cannot be scheduled')
  write('touch', '{ assert: [{ that: "false", else: never }] }', says('one'))
  expect(await refusal('touch', ...at)).toMatch(/was not scheduled.*never/)
})

test('a run that needs no approval is scheduled, and the command exits', async () => {
  const at = `${inSeconds(2 * 86_400).slice(0, 10)} 02:00 Asia/Tokyo`
  expect(await quorate('ada', 'run', 'etcd-backup', '-c', 'demo', '--at', at)).toEqual({
    code: 0,
    out: expect.stringMatching(/Scheduled for \S+T17:00:00Z \(.* Asia\/Tokyo\).*quorate cancel/),
  })
})
