import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { RunEvidence, RunStatus } from '../../workflows/contract/run-api.ts'
import { type Exited, quorateProcess } from '../support/cli-process.ts'
import { patienceMs, until } from '../support/until.ts'
import {
  jobsOf,
  leaderNow,
  restartOrder,
  runWithId,
  type Started,
  startWorld,
  whileWriting,
  whoIsWhere,
  type World,
} from '../support/world.ts'
import { connect, type CurrentRun } from '../../client/index.ts'
import { decide } from '../../client/decide.ts'
import { decisionStatement } from '../../dsl/policy/signed.ts'
import { openSigningKey } from '../../client/signing.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { campaignTest } from '../support/breadth.ts'
import { failureOf } from '../hosts/decisions.ts'

/** CLI decisions about runs on a cluster that is receiving writes: who can decide, and what is recorded. */

const runbook = `runbook: 1
name: swap-disk
title: Swap the disk of a member
inputs:
  cluster: { type: cluster }
  member: { type: member }
  host: { type: host }
cluster: \${{ inputs.cluster }}
steps:
  - id: stop
    uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
    undo:
      - uses: service.enable
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
      - id: settle
        wait: 3s
      - uses: service.start
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
  - id: consent
    name: leave it down
    approve:
      message: 'Leave **\${{ inputs.member }}** down for an hour?'
      by: operator
      people: 2
      notRequester: true
      expires: 1h
  - id: swap
    name: swap the disk
    manual:
      message: 'Swap the disk of \${{ inputs.host }}.'
      by: operator
      confirm: \${{ inputs.host }}
  - uses: service.start
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
  - gate: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}', hash: false }
    until: gate.healthy
outputs:
  by: \${{ steps.consent.by }}
  swapped: \${{ steps.swap.by }}
`

const stopOne = `runbook: 1
name: stop-one
title: Stop a member
inputs:
  cluster: { type: cluster }
  host: { type: host }
cluster: \${{ inputs.cluster }}
steps:
  - uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
`

const askOnce = `runbook: 1
name: ask-once
title: Ask once
steps:
  - id: go
    approve: { message: 'Go on?' }
`

const policy = `roles: { operator: [ada, grace, linus], lead: [grace] }
decisions: { rollback: operator, abort: lead }
`

const directory = mkdtempSync(join(tmpdir(), 'quorate-decisions-'))
let world: World
beforeAll(async () => {
  writeRunbook('swap-disk', runbook)
  writeFileSync(join(directory, 'policy.txt'), policy)
  writeRunbook('asks-boss', runbook.replace('swap-disk', 'asks-boss').replace('by: operator', 'by: boss'))
  writeRunbook('stop-one', stopOne)
  writeRunbook('ask-once', askOnce)
  const settings = { QUORATE_RUNBOOKS: directory, QUORATE_POLICY: join(directory, 'policy.txt') }
  world = await startWorld({ spares: 0, settings })
})
afterAll(async () => {
  await world?.close()
  rmSync(directory, { recursive: true, force: true })
})

const writeRunbook = (name: string, text: string): void =>
  writeFileSync(join(directory, `${name}.yaml`), text)

const command = (settings: Readonly<Record<string, string>>, words: readonly string[]): Promise<Exited> =>
  quorateProcess(words, { ...world.environment, ...settings })

/** Runs a command as a user. */
const quorate = (who: string, ...words: readonly string[]): Promise<Exited> =>
  command({ QUORATE_BY: who }, words)

/** Runs a command as a user who signs with a key. */
const signing = (who: string, ...words: readonly string[]): Promise<Exited> =>
  command({ QUORATE_BY: who, QUORATE_KEY: keyOf(who) }, words)

const keyOf = (who: string): string => join(directory, `${who}.pem`)

/** Starts a run from the CLI for a member that is not the leader. */
async function started(who: string, name = 'swap-disk') {
  const leader = await leaderNow(world)
  const { hosts } = whoIsWhere(world)
  const [member = '', host = ''] = Object.entries(hosts).find(([one]) => one !== leader) ?? []
  const inputs = ['--cluster', 'demo', '--input', `member=${member}`, '--input', `host=${host}`]
  const { code, out, err } = await quorate(who, 'run', name, ...inputs, '--detach', '--json')
  expect([code, err]).toEqual([0, ''])
  return { id: (JSON.parse(out) as { id: string }).id, member, host }
}

const runOf = (id: string): Started => runWithId(world.connection, id)
const statusOf = (id: string): Promise<RunStatus> => runOf(id).status()

/** Waits until a run is waiting for a decision at a step. */
const untilAsked = (id: string, step: string): Promise<void> =>
  until(
    `a question of the step ${step}`,
    async () => (await statusOf(id)).view.waiting?.failure.step === step,
    patienceMs,
    100,
  )

/** Waits until a run asks its question number `ask`. */
const untilQuestion = (id: string, ask: number): Promise<void> =>
  until(`question ${ask}`, async () => (await statusOf(id)).view.waiting?.ask === ask, patienceMs, 100)

test('a run records all decisions about it, the refused ones too', async () => {
  const { result, lost } = await whileWriting(world, async () => {
    const { id, host, member } = await started('ada@laptop')
    await untilAsked(id, 'consent')
    const refused = async (who: string, words: readonly string[], sentence: RegExp): Promise<void> => {
      const { code, err } = await quorate(who, ...words)
      expect(code).toBe(2)
      expect(err).toMatch(sentence)
    }
    const shown = await quorate('bob', 'show', id)
    expect(shown.out).toMatch(/Leave etcd-\d down for an hour\?/)
    expect(shown.out).toContain('Only the role operator (ada, grace, linus) can answer.')
    expect(shown.out).toContain('2 different users must approve.')
    await refused(
      'bob',
      ['approve', id],
      /"approve" requires the role operator \(ada, grace, linus\), which bob does not have/,
    )
    await refused('ada', ['approve', id], /ada started this run, so another user must approve it/)
    await refused('grace', ['approve', id, '--ask', '7'], /the run is now asking question 1/)
    await refused('bob', ['abort', id], /"abort" requires the role lead \(grace\)/)
    await refused('bob', ['resume', id], /The run is not paused/)
    const first = await quorate('grace', 'approve', id, '--comment', 'fine by me')
    expect(first.out).toBe(
      `Accepted: approve "leave it down"; 1 more approval is required. The question was: Leave ${member} down for an hour?\n`,
    )
    expect(await quorate('grace@phone', 'approve', id)).toMatchObject({
      code: 0,
      out: expect.stringMatching(/already answered: approve, by grace at .* It needs 1 more approval/),
    })
    return { id, host }
  })
  expect(lost).toEqual([])
  // The user who started the run can reject the step. After a rejection, the step can be retried.
  const { id, host } = result
  expect((await quorate('ada', 'reject', id, '-m', 'not today after all')).code).toBe(0)
  await untilQuestion(id, 2)
  expect((await quorate('ada', 'retry', id)).code).toBe(0)
  await untilQuestion(id, 3)
  expect((await quorate('ada', 'rollback', id, '--reason', 'not today')).out).toMatch(
    /Accepted: rollback "leave it down"/,
  )
  await failureOf(runOf(id))

  const json = JSON.parse((await quorate('bob', 'show', id, '--json')).out) as {
    evidence: RunEvidence
    phase: string
  }
  expect(json.phase).toBe('rolledBack')
  const { entries } = json.evidence
  const summaries = entries.map((entry) =>
    entry.kind === 'decision' ? `${entry.by} ${entry.decision} ${entry.outcome}` : entry.kind,
  )
  expect(summaries).toEqual([
    'asked',
    'bob approve refused',
    'ada approve refused',
    'grace approve refused',
    'bob abort refused',
    'bob resume refused',
    'grace approve accepted',
    'ada reject accepted',
    'asked',
    'ada retry accepted',
    'asked',
    'ada rollback accepted',
  ])
  const { hash } = json.evidence.run
  expect(entries[6]).toMatchObject({
    door: 'cli',
    comment: 'fine by me',
    step: 'consent',
    ask: 1,
    named: { step: 'consent', ask: 1, hash },
    identity: `${process.env['SUDO_USER'] ?? userInfo().username}@${hostname()}`,
  })
  const recorded = (await recordedEvents(recordOf(world), id)).flatMap((event) =>
    'entry' in event.data ? [event.data.entry] : [],
  )
  expect(recorded).toEqual(entries)
  const text = (await quorate('bob', 'show', id)).out
  expect(text).toMatch(/Decisions\n.*refused: approve "leave it down" by bob \(unverified\),\s+via\s+cli/)
  expect(text.replace(/\s+/g, ' ')).toMatch(
    /rollback "leave it down" by ada \(unverified\), via cli, sent by \S+: not today/,
  )
  expect(host).toMatch(/^h\d$/)
})

campaignTest('a manual step is confirmed by typing the name of its host', async () => {
  const { result, lost } = await whileWriting(world, async () => {
    const { id, host } = await started('eve')
    await untilAsked(id, 'consent')
    for (const who of ['ada', 'grace']) expect((await quorate(who, 'approve', id)).code).toBe(0)
    await untilAsked(id, 'swap')
    expect((await quorate('ada', 'show', id)).out).toMatch(/quorate confirm \w+ .*with --type h\d/)
    expect((await quorate('ada', 'confirm', id)).err).toMatch(/To confirm this, add --type/)
    expect((await quorate('eve', 'confirm', id, '--type', host)).err).toMatch(/requires the role operator/)
    expect((await quorate('ada', 'confirm', id, '--type', host)).code).toBe(0)
    return runOf(id).result()
  })
  expect(result.outputs).toEqual({ by: 'ada, grace', swapped: 'ada' })
  expect(lost).toEqual([])
})

test('a program starts a run once, follows it, and answers the question that it saw', async () => {
  const client = await connect({ by: 'ada', settings: world.environment })
  try {
    const plan = await client.plan('ask-once')
    const id = await client.startPlan(plan, { key: 'once' })
    expect(await client.start('ask-once', {}, { key: 'once' })).toBe(id)
    const seen: CurrentRun[] = []
    for await (const run of client.follow(id)) {
      const { waiting } = run
      const isAnswered = seen.some((one) => one.waiting !== undefined)
      seen.push(run)
      if (waiting === undefined || isAnswered) continue
      const earlier = { ...run, waiting: { ...waiting, ask: 7 } }
      await expect(client.decide(earlier, 'approve')).rejects.toMatchObject({ name: 'Rejected' })
      expect(await client.decide(run, 'approve')).toMatch(/Accepted/)
    }
    expect(seen.find(({ waiting }) => waiting)?.waiting).toMatchObject({ step: 'go', message: 'Go on?' })
    expect(seen.at(-1)).toMatchObject({ open: false, phase: 'done', outputs: {} })
  } finally {
    await client.close()
  }
})

test('a run fails at once if nobody has the role that a step asks for', async () => {
  const inputs = ['--cluster', 'demo', '--input', 'member=etcd-1', '--input', 'host=h1']
  const { code, err } = await quorate('eve', 'run', 'asks-boss', ...inputs, '--detach')
  expect(code).toBe(2)
  expect(err).toMatch(
    /Only the role boss can answer step "consent", but the worker's policy only defines operator and lead.*Nothing was changed/s,
  )
})

campaignTest('a rollback continues after a kill -9 of the worker', async () => {
  const { result, lost } = await whileWriting(world, async () => {
    const { id, host } = await started('eve')
    await untilAsked(id, 'consent')
    expect((await quorate('ada', 'rollback', id)).code).toBe(0)
    const settling = async () =>
      (await statusOf(id)).view.steps.some(
        ({ step, status }) => step === 'stop/undo/settle' && status === 'running',
      )
    await until('the middle of the rollback', settling, patienceMs, 50)
    await world.worker.kill()
    await world.worker.start()
    const { type } = await failureOf(runOf(id))
    return { type, host, key: (await statusOf(id)).run.key }
  })
  expect(result.type).toBe('RunRolledBack')
  expect(lost).toEqual([])
  const jobs = jobsOf(world, result.key)
  expect(jobs.map(({ starts, codes }) => [starts, codes.join()])).toEqual(jobs.map(() => [1, '0']))
  expect(jobs.length).toBeGreaterThanOrEqual(2)
  expect(jobs.every((job) => job.host === result.host)).toBe(true)
})

campaignTest(
  'an override of a guard needs a reason and another person, and is shown and recorded',
  async () => {
    const turns = await restartOrder(world)
    const [host = '', broken = ''] = turns.map((member) => whoIsWhere(world).hosts[member] ?? '')
    await world.lab.kill(broken)
    const run = ['run', 'stop-one', '--cluster', 'demo', '--input', `host=${host}`, '--detach', '--json']
    const overriding = [...run, '--override', 'health,quorum']
    expect(await quorate('ada', ...overriding)).toMatchObject({
      code: 2,
      err: expect.stringMatching(/requires a reason.*Nothing\s+was\s+started/s),
    })
    const { out } = await quorate('ada', ...overriding, '--reason', 'h1 burns')
    const { id } = JSON.parse(out) as { id: string }
    await untilQuestion(id, 1)
    const question = await quorate('bob', 'show', id)
    expect(question.out).toMatch(/OVERRIDE GUARD health\?/)
    expect(question.out).toMatch(/ada, who started the run, cannot approve it\./)
    expect((await quorate('ada@phone', 'approve', id)).err).toMatch(
      /started this run, so another user must approve it/,
    )
    expect((await quorate('grace', 'approve', id, '--comment', 'I see smoke')).code).toBe(0)
    await untilQuestion(id, 2)
    expect((await quorate('bob', 'show', id)).out).toMatch(
      /OVERRIDDEN: guard "health".*grace\s+\(I\s+see\s+smoke\)/s,
    )
    expect((await quorate('grace', 'approve', id)).code).toBe(0)
    const watched = await quorate('bob', 'watch', id)
    expect(watched.code).toBe(0)
    for (const guard of ['health', 'quorum']) expect(watched.out).toContain(`OVERRIDDEN: guard "${guard}"`)
    // Without an ID, the command uses the run that just finished.
    await until('the end to be listed', async () =>
      (await quorate('bob', 'watch')).out.includes('OVERRIDDEN'),
    )
    const overridden = ofName(await recordedEvents(recordOf(world), id), 'guard.overridden')
    expect(overridden.map(({ data }) => data)).toMatchObject([
      { guard: 'health', by: 'grace', comment: 'I see smoke', reason: 'h1 burns' },
      { guard: 'quorum', by: 'grace', comment: '', reason: 'h1 burns' },
    ])
    const shown = await quorate('bob', 'show', id)
    expect(shown.out.replaceAll(/\s+/g, ' ')).toMatch(
      /refused: approve .* by ada@phone .*another user must approve it/,
    )
  },
)

test('a run whose policy has signers accepts only signed decisions', async () => {
  const keys = await Promise.all(
    ['ada', 'grace'].map(
      async (who) => JSON.parse((await signing(who, 'key', '--json')).out) as { key: string },
    ),
  )
  const signers = ['ada', 'grace'].map((who, i) => `  ${who}: { key: '${keys[i]?.key}', people: [${who}] }\n`)
  writeFileSync(join(directory, 'policy.txt'), `${policy}signers:\n${signers.join('')}`)
  const { out } = await quorate('ada', 'run', 'ask-once', '--detach', '--json')
  const { id } = JSON.parse(out) as { id: string }
  await untilAsked(id, 'go')

  // The Temporal UI sends decisions without a signature.
  const handle = world.connection.client.workflow.getHandle(id)
  await expect(handle.executeUpdate('approve', { args: [{ by: 'grace' }] })).rejects.toMatchObject({
    cause: { message: expect.stringMatching(/^This run accepts only signed decisions/) },
  })
  expect(await quorate('grace', 'approve', id)).toMatchObject({
    code: 2,
    err: expect.stringMatching(/only signed decisions\. .*QUORATE_KEY/),
  })
  expect((await signing('ada', 'approve', id)).err).toMatch(
    /ada started this run, so another user must approve it/,
  )
  const borrowed = { QUORATE_BY: 'linus', QUORATE_KEY: keyOf('grace'), QUORATE_SIGNER: 'grace' }
  expect((await command(borrowed, ['approve', id])).err).toMatch(/"grace" can sign for grace, not for linus/)

  const sign = openSigningKey(keyOf('ada'), 'ada')
  const send = () =>
    decide(world.connection, id, 'pause', { by: 'ada' }, { keys: { key: sign }, updateId: 'once' })
  const paused = await send()
  const { run } = await statusOf(id)
  const argument = { by: 'ada' }
  const resume = { run, decision: 'resume', update: 'first', argument } as const
  const signed = { ...argument, signature: sign.sign(decisionStatement(resume)) }
  const replay = (updateId: string) => handle.executeUpdate('resume', { args: [signed], updateId })
  await replay('first')
  expect(await send()).toEqual(paused)
  expect((await statusOf(id)).paused).toBeUndefined()
  await expect(replay('second')).rejects.toMatchObject({
    cause: { message: expect.stringMatching(/^The signature of "ada" does not match this decision/) },
  })

  expect((await signing('grace', 'approve', id)).out).toMatch(/^Accepted: approve/)
  await handle.result()
  const shown = (await quorate('bob', 'show', id)).out.replaceAll(/\s+/g, ' ')
  expect(shown).toMatch(/ approve "[^"]+" by grace \(verified\), via cli, sent by \S+, signed by grace/)
  expect(shown).toMatch(/refused: approve "[^"]+" by grace \(unverified\), via temporal, sent by \S+\. /)
  const decided = ofName(await recordedEvents(recordOf(world), id), 'person.decided')
  expect(decided.map(({ data }) => data.entry)).toMatchObject([
    { decision: 'pause', signer: 'ada' },
    { decision: 'resume', signer: 'ada' },
    { decision: 'approve', signer: 'grace' },
  ])
})
