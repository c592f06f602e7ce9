import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, jest, test } from '@jest/globals'
import { z } from 'zod'
import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { Effect, Json } from '../../../dsl/program/program.ts'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { eventually } from '../../../test/support/until.ts'
import { type MemoryRecord, memoryRecord } from '../../../test/support/memory-record.ts'
import { type ActionContext, defineAction } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import { createEnvironment } from '../../environment.ts'
import { awaitAdmission, executeAction } from './execute.ts'
import { hostRunChange, hostRunRead } from '../../custom/host-run.ts'
import { ActionError } from '../../common/failure.ts'
import { secrets } from '../../common/redact/secrets.ts'
import { auditOutageCode } from '../../../dsl/util/outage.ts'
import { type Answer, no, yes } from '../../common/answer.ts'

/** Runs actions on a real host and compares their effects with the audit log, including when writes to it fail. */

let lab: HostsFixture
let inventory: Inventory
let record: MemoryRecord
let environment: Environment
beforeAll(async () => {
  lab = await launchHosts(['a'])
  inventory = { ...lab.inventory, file: 'inventory.yaml', clusters: {} }
})
beforeEach(() => {
  record = memoryRecord()
  environment = createEnvironment({ loadInventory: async () => inventory, record, recordWaitMs: 200 })
})
afterEach(() => environment.close())
afterAll(() => lab.stop())

type Work = (context: ActionContext) => Promise<unknown>

interface How {
  readonly heartbeat?: (progress: Json) => void
  readonly effect?: Effect
  readonly number?: number
  readonly check?: () => Promise<Answer>
  readonly probe?: (context: ActionContext) => Promise<{ said: string } | undefined>
}

const attemptNumber = (number: number) => ({
  id: 'a',
  number,
  signal: new AbortController().signal,
  heartbeat: () => undefined,
})

function perform(
  work: Work,
  { effect = 'change', number = 1, probe, check, heartbeat }: How = {},
): Promise<Json> {
  const action = defineAction({
    name: 'test.act',
    title: 'act',
    doc: 'Acts.',
    effect,
    needs: [],
    subject: [],
    example: {},
    input: z.strictObject({}),
    output: z.strictObject({ said: z.string() }),
    run: async (_input, context) => ({ said: String(await work(context)) }),
    ...(check && { preconditions: [{ name: 'ready', requires: 'It is ready.', inputs: [], check }] }),
    ...(probe && { probe: (_input, context) => probe(context) }),
  })
  return executeAction(
    action,
    { run: { id: 'r', key: 'k', runbook: 'b', hash: 'h' }, step: 's', with: {}, undo: false },
    environment,
    { ...attemptNumber(number), ...(heartbeat && { heartbeat }) },
  )
}

const touch = (file: string, context: ActionContext) => context.host('a').exec({ argv: ['touch', file] })
const isThere = (file: string): boolean => {
  try {
    readFileSync(join(lab.home('a'), file))
    return true
  } catch {
    return false
  }
}
const names = (): readonly string[] => record.events.map(({ name }) => name)

/** Fails the next `times` writes that contain an event matching `hit`. */
function failWhen(hit: (name: string) => boolean, times = Number.POSITIVE_INFINITY): void {
  let left = times
  record.before = (events) => {
    if (events.some(({ name }) => hit(name)) && left-- > 0)
      throw Object.assign(new Error('The disk is full.'), { isOutage: true })
  }
}

describe('the record contains', () => {
  test('a command before and after it runs, with its output', async () => {
    await perform(({ host }) => host('a').job('job-1', { argv: ['sh', '-c', 'echo out; echo err >&2'] }))
    expect(names()).toEqual(['action.begun', 'command.begun', 'command.done', 'action.done'])
    expect(record.events[1]).toMatchObject({
      id: 's/a.1/2/command.begun',
      host: 'a',
      step: 's',
      attempt: 1,
      data: { kind: 'job', key: 'job-1', argv: ['sh', '-c', 'echo out; echo err >&2'] },
    })
    expect(record.events[2]).toMatchObject({
      id: 's/a.1/2/command.done',
      data: { code: 0, stdout: { head: 'out\n', tail: '', bytes: 4 }, stderr: { head: 'err\n' } },
    })
  })

  test('a command that only reads, after it ran', async () => {
    await perform(({ host }) => host('a').exec({ argv: ['echo', 'x'], reads: true }))
    expect(names()).toEqual(['action.begun', 'command.done', 'action.done'])
  })

  test('commands that only read, in one write with the beginning of the next change', async () => {
    const writes: string[][] = []
    record.before = (events) => void writes.push(events.map(({ name }) => name))
    jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask', 'performance', 'Date'] })
    await perform(async ({ host }) => {
      await host('a').exec({ argv: ['true'], reads: true })
      await host('a').exec({ argv: ['false'], reads: true })
      return host('a').exec({ argv: ['true'] })
    }).finally(() => jest.useRealTimers())
    expect(writes).toEqual([
      ['action.begun'],
      ['command.done', 'command.failed', 'command.begun'],
      ['command.done'],
      ['action.done'],
    ])
  })

  test('a command that only reads, also while its action does nothing more', async () => {
    await perform(async ({ host }) => {
      await host('a').exec({ argv: ['true'], reads: true })
      await eventually(async () => expect(names()).toEqual(['action.begun', 'command.done']))
    })
  })

  test('only the digest of data from a cluster', async () => {
    await perform(({ host }) => host('a').exec({ argv: ['echo', 'a key'], reads: true, prints: 'data' }))
    const [{ data } = fail()] = record.named('command.done')
    expect(data.stdout).toMatchObject({ bytes: 6, sha256: expect.any(String), head: '', tail: '' })
    expect(JSON.stringify(record.events)).not.toContain('a key\\n')
  })

  test.each<[string, readonly string[], string, object]>([
    ['a failed command', ['false'], 'command.failed', { code: 1 }],
    [
      'a command that a signal ended',
      ['sh', '-c', 'kill -KILL $$'],
      'command.failed',
      { code: 137, signal: 'KILL' },
    ],
  ])('%s', async (_what, argv, name, data) => {
    await perform(({ host }) => host('a').exec({ argv }))
    expect(record.events[2]).toMatchObject({ name, data })
  })

  test('a command that timed out, without an exit code', async () => {
    await perform(({ host }) => host('a').exec({ argv: ['sleep', '60'], timeoutMs: 300 })).catch(
      () => undefined,
    )
    expect(record.named('command.unknown')).toMatchObject([
      { data: { error: expect.stringMatching(/was killed/) } },
    ])
    expect(record.named('command.unknown')[0]?.data).not.toHaveProperty('code')
  })

  test('both ends of a long output, and the whole output as a blob', async () => {
    await perform(({ host }) => host('a').exec({ argv: ['seq', '1', '5000'] }))
    const [{ data } = fail()] = record.named('command.done')
    const { head, tail, bytes, sha256, blob } = data.stdout
    expect([head.startsWith('1\n2\n'), tail.endsWith('4999\n5000\n'), head.length, tail.length]).toEqual([
      true,
      true,
      2048,
      2048,
    ])
    expect(blob).toBe(sha256)
    expect(Buffer.from(record.blobs.get(sha256) ?? []).length).toBe(bytes)
  })

  test('the number of bytes that are missing of a very long output', async () => {
    await perform(({ host }) => host('a').exec({ argv: ['head', '-c', '2000000', '/dev/zero'] }))
    expect(record.named('command.done')[0]?.data.stdout.lost).toBe(2_000_000 - 1024 ** 2)
  })

  test('no secrets in arguments, outputs, failures or blobs', async () => {
    secrets.add('of this test', 'recorder-canary')
    writeFileSync(join(lab.home('a'), 'conf'), `${'x\n'.repeat(4000)}key=recorder-canary\n`)
    const work: Work = async ({ host }) => {
      await host('a').exec({ argv: ['cat', 'conf'] })
      const { stdout } = await host('a').exec({ argv: ['echo', 'recorder-canary'] })
      throw new ActionError(`It said ${stdout}`)
    }
    await expect(perform(work)).rejects.toThrow(/^It said/)
    const kept = `${JSON.stringify(record.events)}${[...record.blobs.values()].map((blob) => Buffer.from(blob).toString()).join('')}`
    expect(kept).toContain('key=‹redacted of this test›')
    expect(kept).not.toContain('recorder-canary')
    expect(record.named('action.failed')[0]?.data.message).toBe('It said ‹redacted of this test›\n')
  })

  test.each([0, 1])('no short secret of a command that prints it and exits with %i', async (code) => {
    process.env['QUORATE_TEST_SHORT'] = 'zq7x'
    const run = `echo "-p$PIN"; echo "as $PIN" >&2; exit ${code}`
    const change = hostRunChange.prepare({ host: 'a', run, secrets: { PIN: 'env:QUORATE_TEST_SHORT' } })
    const end = await perform(async (context) =>
      JSON.stringify(await change.run({ ...context, step: `short-${code}` })),
    ).catch((error: Error) => error.message)
    expect(JSON.stringify(end)).toContain('‹redacted PIN›')
    expect(JSON.stringify(record.events)).toContain('-p‹redacted PIN›')
    expect(JSON.stringify([end, record.events])).not.toContain('zq7x')
  })
})

describe('while the record cannot be written', () => {
  test('a command goes on, and its lines are recorded afterwards', async () => {
    record.before = (events) => {
      if (isThere('refused') || !events.some(({ name }) => name === 'output.printed')) return
      writeFileSync(join(lab.home('a'), 'refused'), '')
      throw Object.assign(new Error('The disk is full.'), { isOutage: true })
    }
    const run = 'echo one; until [ -e refused ]; do sleep 0.1; done; echo two'
    await perform((context) => hostRunRead.prepare({ host: 'a', run }).run(context), { effect: 'read' })
    expect(record.named('output.printed').flatMap(({ data }) => data.lines)).toEqual(['one', 'two'])
    expect([names()[0], names().at(-1)]).toEqual(['action.begun', 'action.done'])
  })

  test.each<[string, Effect]>([
    ['action.begun', 'change'],
    ['command.begun', 'change'],
  ])('nothing is changed if %s cannot be recorded', async (name, effect) => {
    failWhen((one) => one === name)
    await expect(perform((context) => touch('never', context), { effect })).rejects.toMatchObject({
      type: 'ActionError',
      details: [{ kind: 'failed', code: auditOutageCode }],
      message: expect.stringMatching(/^test\.act did not run\. .*The disk is full\. Restore write access/),
    })
    expect(isThere('never')).toBe(false)
  })

  test('a write that hangs is shown before it fails', async () => {
    const shown: Json[] = []
    record.before = () =>
      eventually(async () =>
        expect(shown).toContainEqual(expect.objectContaining({ auditOutage: expect.any(String) })),
      )
    const done = perform(async () => 'done', { heartbeat: (progress) => void shown.push(progress) })
    await expect(done).resolves.toEqual({ said: 'done' })
  })

  test('an action that ignores the error fails too', async () => {
    failWhen((name) => name === 'command.begun')
    const swallowing: Work = (context) => touch('swallowed', context).catch(() => 'done')
    await expect(perform(swallowing)).rejects.toMatchObject({ details: [{ kind: 'failed' }] })
    expect(isThere('swallowed')).toBe(false)
  })

  test('in the middle of an action, the next command is not sent and the outcome is unknown', async () => {
    const work: Work = async (context) => {
      await touch('first', context)
      failWhen(() => true)
      await touch('second', context)
    }
    await expect(perform(work)).rejects.toMatchObject({
      type: 'UnknownOutcomeError',
      details: [{ kind: 'unknown' }],
      message: expect.stringMatching(/^test\.act was interrupted.*Restore write access to the audit log/),
    })
    expect([isThere('first'), isThere('second')]).toEqual([true, false])
    expect(names()).toEqual(['action.begun', 'command.begun', 'command.done'])
  })

  test('the outcome of a repeated attempt is unknown, because the worker that died may have made changes', async () => {
    failWhen(() => true)
    await expect(perform((context) => touch('again', context), { number: 2 })).rejects.toMatchObject({
      details: [{ kind: 'unknown' }],
    })
    expect(isThere('again')).toBe(false)
  })

  test('an outcome is kept and written with the next event', async () => {
    failWhen((name) => name === 'command.done', 1)
    await perform((context) => touch('kept', context))
    expect(isThere('kept')).toBe(true)
    expect(names()).toEqual(['action.begun', 'command.begun', 'command.done', 'action.done'])
  })

  test('writing is retried until the record works again', async () => {
    failWhen((name) => name === 'action.done', 2)
    await perform((context) => touch('late', context))
    expect(isThere('late')).toBe(true)
    expect(names().at(-1)).toBe('action.done')
  })

  test('a success that cannot be recorded is an unknown outcome, and a retry finds the effect', async () => {
    const probe: How['probe'] = async () => (isThere('done') ? { said: 'it is there' } : undefined)
    failWhen((name) => name === 'action.done')
    await expect(perform((context) => touch('done', context), { probe })).rejects.toMatchObject({
      details: [{ kind: 'unknown' }],
      message: expect.stringMatching(
        /^test\.act succeeded, but this could not be recorded: .* will detect the completed change\.$/,
      ),
    })
    record.before = () => undefined
    expect(await perform((context) => touch('done', context), { probe })).toEqual({ said: 'it is there' })
    expect(names().at(-1)).toBe('action.found')
  })

  test('a read that cannot be recorded fails', async () => {
    failWhen(() => true)
    await expect(perform(async () => 'x', { effect: 'read' })).rejects.toMatchObject({
      details: [{ kind: 'failed' }],
    })
  })

  test('the message of a failure mentions that it could not be recorded', async () => {
    failWhen((name) => name === 'action.failed')
    const work: Work = (context) =>
      touch('broken', context).then(() => Promise.reject(new ActionError('It broke.')))
    await expect(perform(work)).rejects.toMatchObject({
      details: [{ kind: 'failed' }],
      message: 'It broke. This could not be recorded: The disk is full.',
    })
  })

  test('an error that waiting does not clear fails the step at once', async () => {
    let writes = 0
    record.before = () => Promise.reject(new Error(`The run was removed (${++writes}).`))
    const failure: unknown = await perform((context) => touch('removed', context)).catch(
      (error: unknown) => error,
    )
    expect(failure).toMatchObject({ message: expect.stringMatching(/^test\.act did not run\..*\(1\)/) })
    expect(failure).toHaveProperty('details', [{ kind: 'failed' }])
    expect(isThere('removed')).toBe(false)
  })
})

describe('after an outage of the record', () => {
  test('the checks are repeated, so an earlier result does not allow a change', async () => {
    failWhen((name) => name === 'command.begun', 1)
    const answers = [yes, no('Another member has failed.')]
    const check = async () => answers.shift() ?? yes
    await expect(perform((context) => touch('stale', context), { check })).rejects.toMatchObject({
      details: [{ kind: 'refused' }],
    })
    expect(isThere('stale')).toBe(false)
    expect(names()).toEqual(['action.begun', 'record.interrupted', 'action.refused'])
  })

  test('a refusal does not hide the changes from before the outage', async () => {
    let intents = 0
    failWhen((name) => name === 'command.begun' && ++intents === 2)
    const answers = [yes, no('Another member has failed.')]
    const work: Work = (context) => touch('half', context).then(() => touch('whole', context))
    await expect(perform(work, { check: async () => answers.shift() ?? yes })).rejects.toMatchObject({
      details: [{ kind: 'unknown' }],
    })
    expect([isThere('half'), isThere('whole')]).toEqual([true, false])
  })

  test('an interrupted action continues, and each job takes effect once', async () => {
    let intents = 0
    failWhen((name) => name === 'command.begun' && ++intents === 2)
    await perform(async ({ host }) => {
      for (const job of ['one', 'two'])
        await host('a').job(job, { argv: ['sh', '-c', `echo ${job} >>~/jobs.txt`] })
    })
    expect(readFileSync(join(lab.home('a'), 'jobs.txt'), 'utf8')).toBe('one\ntwo\n')
    expect(record.named('record.interrupted')).toHaveLength(1)
  })

  test('a read is repeated, because its result is out of date', async () => {
    failWhen((name) => name === 'action.done', 1)
    let reads = 0
    expect(await perform(async () => ++reads, { effect: 'read' })).toEqual({ said: '2' })
    expect(record.named('action.done')).toMatchObject([{ data: { output: { said: '2' } } }])
  })

  test('a failure that the outage may have caused is not reported', async () => {
    failWhen((name) => name === 'action.failed', 1)
    const results = [() => Promise.reject(new ActionError('It timed out.')), async () => 'fine']
    expect(await perform(async () => results.shift()?.())).toEqual({ said: 'fine' })
  })

  test('the admission check is repeated', async () => {
    const outage = Object.assign(new Error('It is down.'), { isOutage: true })
    const results = [() => Promise.reject(outage), async () => 'admitted']
    const shown: unknown[] = []
    const admitted = awaitAdmission(
      { name: 'test.act', effect: 'change' },
      attemptNumber(1),
      (progress) => shown.push(progress),
      async () => results.shift()?.(),
    )
    expect(await admitted).toBe('admitted')
    expect(shown).toMatchObject([{ auditOutage: 'It is down.' }])
  })
})

function fail(): never {
  throw new Error('There is no such event.')
}
