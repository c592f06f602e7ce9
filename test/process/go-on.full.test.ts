import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { readPastRun } from '../../cli/past-run.ts'
import { describeRun, listRuns } from '../../client/run.ts'
import { failureMessage, waitingOf } from '../hosts/decisions.ts'
import { campaignTest } from '../support/breadth.ts'
import { quorate as inProcess } from '../support/command.ts'
import { untilSound } from '../support/membership.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { until } from '../support/until.ts'
import {
  membersNow,
  runWithId,
  type Started,
  startRun,
  startWorld,
  statusOf,
  whileWriting,
  type World,
} from '../support/world.ts'

/** A waiting run goes on with a corrected runbook, or lends its lock to a remedy. Files on a host are the witness. */

const directory = mkdtempSync(join(tmpdir(), 'quorate-go-on-'))
const [trace, gate] = [join(directory, 'trace'), join(directory, 'gate')]
const demo = { cluster: 'demo' }
let world: World

const shell = (script: string, host = 'h1') =>
  `uses: host.run.change, with: { host: ${host}, run: ${JSON.stringify(script)} }`
const says = (word: string, host = 'h1') =>
  `{ name: ${word}, ${shell(`echo ${word} >> ${trace}`, host)}, undo: [{ ${shell(`echo un-${word} >> ${trace}`, host)} }] }`
const fails = `{ name: typo, ${shell('exit 7')} }`
const untilOpen = `{ name: slow, ${shell(`until [ -e ${gate} ]; do sleep 0.1; done`, 'h4')} }`

function write(
  name: string,
  steps: readonly string[],
  head = 'inputs: { cluster: { type: cluster } }\n',
): void {
  const lines = steps.map((step) => `  - ${step}\n`).join('')
  writeFileSync(
    join(directory, `${name}.yaml`),
    `runbook: 1\nname: ${name}\ntitle: ${name}\n${head}steps:\n${lines}`,
  )
}

const traced = () => (existsSync(trace) ? readFileSync(trace, 'utf8').trim().split('\n') : [])
const quorate = (...words: readonly string[]) => inProcess(words, { ...world.environment, QUORATE_BY: 'ada' })
const flat = ({ out }: { readonly out: string }) => out.replace(/\s+/g, ' ')

async function waitingRun(runbook: string, inputs: object = demo): Promise<Started> {
  const run = await startRun(world.connection, runbook, { ...inputs })
  await waitingOf(run)
  return run
}

async function detached(...words: readonly string[]): Promise<Started> {
  const { out } = await quorate('run', ...words, '--detach', '--json')
  return runWithId(world.connection, (JSON.parse(out) as { id: string }).id)
}

beforeAll(async () => {
  world = await startWorld({ owned: true, settings: { QUORATE_RUNBOOKS: directory } })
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
  for (const file of [trace, gate]) rmSync(file, { force: true })
})

test('a corrected runbook goes on from the failed step, and the earlier steps keep their undo', async () => {
  write('deploy', [says('one', 'h4'), fails.replace('h1', 'h4')])
  const run = await waitingRun('deploy')
  expect(flat(await quorate('retry', run.id, '--reload'))).toMatch(/does not differ/)
  write('deploy', [says('uno', 'h4'), says('two', 'h4')])
  expect(flat(await quorate('retry', run.id, '--reload'))).toMatch(
    /"one" \(deploy.yaml:6\), which has finished/,
  )
  write('deploy', [says('one', 'h4'), says('two', 'h4'), fails.replace('h1', 'h4')])
  expect(flat(await quorate('retry', run.id))).toMatch(/has been edited/)
  await until('the second question', async () => (await statusOf(run)).view.waiting?.ask === 2)
  const shown = await quorate('retry', run.id, '--reload')
  expect(shown).toMatchObject({ code: 3, out: expect.stringMatching(/^\+ {5}run: echo two >> /m) })
  expect(traced()).toEqual(['one'])
  await quorate('reject', run.id)
  await until('the failure again', async () => (await statusOf(run)).view.waiting?.ask === 4)
  expect(await quorate('retry', run.id, '--reload', '--yes')).toMatchObject({ code: 0 })
  await until('the next failure', async () => (await statusOf(run)).view.waiting?.failure.step === 'uses-3')
  await quorate('rollback', run.id)
  expect(await quorate('watch', run.id)).toMatchObject({ code: 1 })
  expect(traced()).toEqual(['one', 'two', 'un-two', 'un-one'])
  expect((await describeRun(world.connection, run.id)).startedMs).toBe((await statusOf(run)).startedMs)
  expect((await readPastRun(run.id, world.connection, world)).program?.steps).toHaveLength(3)
  const events = await recordedEvents(recordOf(world), run.id)
  const hashes = [...ofName(events, 'run.began'), ...ofName(events, 'run.reloaded')].map(
    ({ data }) => data.hash,
  )
  expect(new Set(hashes).size).toBe(2)
  expect(flat(await quorate('audit', 'report', run.id, '--format', 'md'))).toMatch(
    /Corrections to the runbook.* echo two/,
  )
})

test('a waiting run lets a backup pass and lends its lock, and only one of the two acts', async () => {
  write('stuck', [
    says('one', 'h4'),
    `{ name: needs repair, ${shell(`[ -e ${gate} ]`, 'h4')} }`,
    says('two', 'h4'),
  ])
  write('repair', [untilOpen, says('repaired', 'h4')])
  const run = await waitingRun('stuck')
  const backup = await (await startRun(world.connection, 'etcd-backup', demo)).result()
  expect(backup.skipped).toMatchObject([
    { step: 'pruning/retention', reason: expect.stringContaining(run.id) },
  ])
  const locked = await quorate('run', 'repair', '-c', 'demo')
  expect([locked.code, flat(locked)]).toEqual([5, expect.stringContaining(`--under ${run.id}`)])

  const remedy = await detached('repair', '-c', 'demo', '--under', run.id)
  await until('the loan', async () => (await statusOf(run)).lentTo?.run === remedy.id)
  expect(flat(await quorate('retry', run.id))).toContain(`The remedy ${remedy.id} holds this run's lock`)
  expect((await quorate('run', 'repair', '-c', 'demo', '--under', run.id)).code).toBe(5)
  writeFileSync(gate, '')
  await remedy.result()
  expect(await waitingOf(run)).toMatchObject({ ask: 2, note: expect.stringContaining('3 of 3 healthy') })
  expect(flat(await quorate('run', 'repair', '-c', 'demo'))).toContain(`locked by run ${run.id}`)
  await quorate('retry', run.id)
  expect(await quorate('watch', run.id)).toMatchObject({ code: 0 })
  expect(traced()).toEqual(['one', 'repaired', 'two'])
})

const stops = (host: string) =>
  `{ name: stop ${host}, uses: service.stop, with: { host: ${host} }, undo: [{ uses: service.enable, with: { host: ${host} } }, { uses: service.start, with: { host: ${host} } }] }`

const nextOf = async () => {
  const { outputs } = await (await startRun(world.connection, 'etcd-inspect', demo)).result()
  return outputs['next'] as { command: string }
}

campaignTest('the diagnosis recommends the rollback of a run that has stopped a member', async () => {
  write('half', [stops('h2'), fails])
  const run = await waitingRun('half')
  expect((await nextOf()).command).toBe(`quorate rollback ${run.id}`)
  await quorate('rollback', run.id)
  await quorate('watch', run.id)
  await untilSound(world, 3)
})

campaignTest('the recommended remedy starts under the lock, and guards apply to it', async () => {
  write('roll', [
    says('one', 'h4'),
    `{ id: go, approve: { message: Go on } }`,
    '{ uses: service.restart, with: { host: h1 } }',
  ])
  write('reckless', ['{ uses: service.restart, with: { host: h3 }, onFailure: fail }'])
  const run = await waitingRun('roll')
  await world.lab.kill('h2')
  await quorate('approve', run.id)
  await until('the refusal', async () => (await statusOf(run)).view.waiting?.failure.guard !== undefined)
  const reckless = await quorate('run', 'reckless', '-c', 'demo', '--under', run.id)
  expect([reckless.code, flat(reckless)]).toEqual([
    1,
    expect.stringContaining('was not taken out of service'),
  ])
  const [, ...words] = (await nextOf()).command.split(' ')
  expect(words.slice(-2)).toEqual(['--under', run.id])
  expect(await quorate(...words)).toMatchObject({ code: 0 })
  await quorate('retry', run.id)
  expect(await quorate('watch', run.id)).toMatchObject({ code: 0 })
  await untilSound(world, 3)
})

campaignTest('a remedy that is terminated gives the lock back, also across a worker’s death', async () => {
  write('stuck', [says('one', 'h4'), fails])
  write('repair', [untilOpen])
  const run = await waitingRun('stuck')
  const remedy = await detached('repair', '-c', 'demo', '--under', run.id)
  await until('the step', async () => (await statusOf(remedy)).view.steps[0]?.status === 'running')
  await world.worker.kill()
  await remedy.handle.terminate()
  await world.worker.start()
  await until('the return', async () => (await statusOf(run)).view.waiting?.ask === 2)
  expect(flat(await quorate('run', 'repair', '-c', 'demo'))).toContain(`locked by run ${run.id}`)
  writeFileSync(gate, '')
})

campaignTest(
  'a remedy keeps the lock if the waiting run is terminated, and holds back its cancellation',
  async () => {
    const cleansUp = `{ steps: [${fails}], always: [{ ${shell(`echo clean >> ${trace}`, 'h4')} }] }`
    write('stuck', [cleansUp])
    write('repair', [untilOpen, says('repaired', 'h4')])
    for (const end of ['terminate', 'cancel'] as const) {
      for (const file of [trace, gate]) rmSync(file, { force: true })
      const run = await waitingRun('stuck')
      const remedy = await detached('repair', '-c', 'demo', '--under', run.id)
      await until('the step', async () => (await statusOf(remedy)).view.steps[0]?.status === 'running')
      await run.handle[end]()
      expect(flat(await quorate('run', 'repair', '-c', 'demo'))).toContain(`locked by run ${remedy.id}`)
      writeFileSync(gate, '')
      await remedy.result()
      await run.handle.result().catch(() => undefined)
      expect(traced()).toEqual(end === 'cancel' ? ['repaired', 'clean'] : ['repaired'])
      expect(await quorate('run', 'repair', '-c', 'demo')).toMatchObject({ code: 0 })
    }
  },
)

campaignTest('runs that lock hosts lend and borrow too, and a paused run does', async () => {
  write('hosts', [says('one'), fails], '')
  write('hosts-repair', [says('repaired')], '')
  write('repair', [says('cluster')])
  const run = await waitingRun('hosts', {})
  expect(await quorate('run', 'hosts-repair', '--under', run.id)).toMatchObject({ code: 0 })
  expect(await quorate('run', 'repair', '-c', 'demo', '--under', run.id)).toMatchObject({ code: 0 })
  await quorate('rollback', run.id)
  await quorate('watch', run.id)
  expect(traced()).toEqual(['one', 'repaired', 'cluster', 'un-one'])

  write('slow', [untilOpen, says('last', 'h4')])
  const slow = await detached('slow', '-c', 'demo')
  await until('the step', async () => (await statusOf(slow)).view.steps[0]?.status === 'running')
  expect(flat(await quorate('run', 'repair', '-c', 'demo', '--under', slow.id))).toContain('quorate pause')
  await quorate('pause', slow.id)
  writeFileSync(gate, '')
  await until('the pause', async () => (await statusOf(slow)).view.phase === 'paused')
  expect(await quorate('run', 'hosts-repair', '--under', slow.id)).toMatchObject({ code: 0 })
  await quorate('resume', slow.id)
  await slow.result()
  expect(traced().slice(-2)).toEqual(['repaired', 'last'])
})

campaignTest('a member that the remedy has replaced is not undone, and no write is lost', async () => {
  write('half', [says('one', 'h1'), says('two', 'h3'), stops('h3'), fails])
  const { lost } = await whileWriting(world, async () => {
    const run = await waitingRun('half')
    const replace = [
      'etcd-replace-member',
      '-c',
      'demo',
      '-i',
      'member=etcd-3',
      '-i',
      'to=h4',
      '-i',
      'stable=1s',
    ]
    const remedy = await detached(...replace, '--under', run.id)
    await remedy.result()
    expect(await waitingOf(run)).toMatchObject({ offers: ['rollback', 'abort'], takesBack: ['one'] })
    await quorate('rollback', run.id)
    await quorate('watch', run.id)
    expect(await failureMessage(run)).toMatch(/left in place: two; stop h3.* has replaced h3/)
  })
  expect({ lost, trace: traced() }).toEqual({ lost: [], trace: ['one', 'two', 'un-one'] })
  expect((await membersNow(world)).map(({ endpoint }) => world.endpoints.indexOf(endpoint))).toEqual([
    0, 1, 3,
  ])
})
