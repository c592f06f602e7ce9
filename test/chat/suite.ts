import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import type { People } from '../../chatops/core/people.ts'
import { openChatStore } from '../../chatops/core/store.ts'
import { readEvidence } from '../../client/query.ts'
import { describeRun, listRuns } from '../../client/run.ts'
import { campaignTest } from '../support/breadth.ts'
import { eventually, until } from '../support/until.ts'
import { membersNow, startRun, whileWriting, whoIsWhere } from '../support/world.ts'
import { firing, startReceiver } from '../support/alerts.ts'
import type { BotMessage, Person, Stage } from './stage.ts'
import { askOnly, type Bot, botOf, type ChatWorld, heardFrom, idsOf } from './world.ts'
import { quorateProcess } from '../support/cli-process.ts'

interface LongTests {
  readonly procedureTest: typeof campaignTest
  readonly waitTest: typeof campaignTest
}

/** Registers the tests that every chat platform must pass. Users in a room talk to the bot, which starts runs. */
export function chatSuite(
  name: string,
  worldOf: () => ChatWorld,
  startStage: () => Promise<Stage>,
  here: (name: string, tests: () => void) => void = describe,
  /** The functions that register long tests: complete procedures, and tests that wait for a timeout. */
  { procedureTest, waitTest }: LongTests = { procedureTest: test, waitTest: campaignTest },
  /** Registers tests for this platform only. They run after ada has been enrolled. */
  more?: (stageNow: () => Stage) => void,
): void {
  // oxlint-disable-next-line jest/valid-title -- the title is a parameter
  here(name, () => {
    let stage: Stage
    let bot: Bot
    let [ada, grace, bob, eve]: Person[] = []
    beforeAll(async () => {
      stage = await startStage()
      bot = botOf(worldOf(), stage)
      await bot.start()
    })
    afterAll(async () => {
      await bot?.stop()
      await stage?.stop()
    })

    // Otherwise the next test would mistake an active run left by a failed test for its own.
    afterEach(async () => {
      for (const id of await openRuns())
        await worldOf()
          .connection.client.workflow.getHandle(id)
          .terminate('its test is over')
          .catch(() => undefined)
    })

    const quorate = (who: string, ...words: readonly string[]) => {
      const { environment, keyOf } = worldOf()
      return quorateProcess(words, { ...environment, QUORATE_BY: who, QUORATE_KEY: keyOf(who) })
    }

    const enrolled = async (operator: string, account = operator): Promise<Person> => {
      const person = await stage.person(account)
      const code = peopleOf(worldOf(), (people) => people.offer(operator, Date.now() + 60_000))
      const after = await idsOf(stage)
      await person.say(`enrol ${code}`)
      await heardFrom(stage, new RegExp(`This account is now enrolled as ${operator}`), { after })
      return person
    }

    /** Sends a message to the bot and returns its first reply that matches `pattern`. */
    const answerTo = async (
      person: Person | undefined,
      text: string,
      pattern: RegExp,
    ): Promise<BotMessage> => {
      const after = await idsOf(stage)
      await person?.say(text)
      return heardFrom(stage, pattern, { after })
    }

    /**
     * Waits until a refusal that matches `pattern` is recorded. The bot replies to a user's refused messages only
     * once a minute, but records all of them.
     */
    const refusalRecorded = (pattern: RegExp, whose = ''): Promise<void> =>
      until(
        `a record of the refusal ${String(pattern)}`,
        async () => {
          const attempts = peopleOf(worldOf(), (people) => people.attempts(100))
          return attempts.some(
            ({ account, text, why }) => account.endsWith(whose) && pattern.test(`${text} ${why}`),
          )
        },
        30_000,
        100,
      )
    const refusedTo = (person: Person | undefined, pattern: RegExp): Promise<void> =>
      refusalRecorded(pattern, `${stage.platform}:${person?.account}`)

    const openRuns = async (): Promise<readonly string[]> =>
      (await listRuns(worldOf().connection, { open: true })).map(({ id }) => id)

    /** Starts a run as ada. Returns its question and its ID. */
    const startAsking = async (
      note: string,
    ): Promise<{ readonly question: BotMessage; readonly run: string }> => {
      const plan = await answerTo(ada, `run ask-only on demo note="${note}"`, /Run this plan\?/)
      const after = await idsOf(stage)
      await ada?.choose(plan.id, 'yes')
      const question = await heardFrom(stage, new RegExp(`About ${note}: go on\\?`), { after })
      const [run = ''] = await openRuns()
      return { question, run }
    }

    const resultOrError = async (run: string): Promise<unknown> =>
      worldOf()
        .connection.client.workflow.getHandle(run)
        .result()
        .catch((error: unknown) => error)

    test('the bot refuses everybody who is not enrolled', async () => {
      eve = await stage.person('eve')
      await answerTo(eve, 'runs', /is not enrolled.*quorate chatops enrol/s)
      await answerTo(eve, 'help', /run RUNBOOK/)
      await eve.say('enrol bcdf-ghjk-mnpq-rstv')
      await refusedTo(eve, /This code is invalid/)
      ;[ada, grace, bob] = [await enrolled('ada'), await enrolled('grace'), await enrolled('bob')]
      const { text } = await answerTo(bob, 'runs', /Found no runs|Runs/)
      expect(text).not.toContain('is not enrolled')
    })

    campaignTest('a run is scheduled, listed with its time and cancelled', async () => {
      const day = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10)
      await answerTo(ada, 'run ask-only on demo note=later at tonight', /is not a date and time/)
      const words = `run ask-only on demo note=later at ${day} 12:00 Asia/Tokyo`
      const plan = await answerTo(ada, words, /Run this plan at .* Asia\/Tokyo\?/)
      const after = await idsOf(stage)
      await ada?.choose(plan.id, 'yes')
      await heardFrom(stage, /holds no lock until then.*may still ask about “agree”/s, { after })
      const [run = ''] = await openRuns()
      await answerTo(ada, 'runs on demo', new RegExp(`scheduled for ${day} 03:00Z`))
      await answerTo(ada, `cancel ${run}`, /before it started/)
    })

    test('an invalid command starts no run, and the answer suggests a correction', async () => {
      await answerTo(ada, 'rnu etcd-backup on demo', /Did you mean "run"\?/)
      await answerTo(
        ada,
        'run etcd-bakcup on demo',
        /Unknown runbook "etcd-bakcup"\. Did you mean "etcd-backup"\?/,
      )
      await answerTo(
        ada,
        'move etcd-1 to h4',
        /Nothing was started.*run etcd-migrate-node on demo member=etcd-1 to=h4/s,
      )
      await answerTo(ada, 'run ask-only on dmeo', /no cluster named "dmeo"; did you mean "demo"\?/)
      await answerTo(
        ada,
        'run ask-only on demo not=x',
        /not is not an input of this runbook; did you mean "note"\?/,
      )
      expect(await openRuns()).toEqual([])
    })

    test('`status` and `plan` start no run that changes something', async () => {
      await answerTo(bob, 'status demo', /Inspect a cluster.*done after.*demo is healthy: 3 members/is)
      const plan = await answerTo(
        ada,
        'plan ask-only on demo',
        /Ask, and do little.*operator input: agree \(role operator\)/s,
      )
      expect(plan.choices).toEqual([])
      await answerTo(bob, 'run ask-only on demo', /bob is not allowed to start runs from a chat room/)
      expect(await openRuns()).toEqual([])
    })

    campaignTest(
      'a member moves after a plan and an approval by a second person, although the worker is killed',
      async () => {
        const world = worldOf()
        const { free, hosts } = whoIsWhere(world)
        const [member = ''] = Object.keys(hosts)
        const { lost } = await whileWriting(world, async () => {
          const before = await idsOf(stage)
          await ada?.say('run move-with-consent on demo because its disk is dying')
          const plan = await answerQuestions(stage, ada, { member, host: free.name }, before)
          expect(plan.text).toMatch(/disrupts/)
          expect(plan.text).toContain(member)
          await ada?.choose(plan.id, 'yes')
          const question = await heardFrom(stage, /^✋ agree to the move/, {
            after: before,
            offers: 'approve',
          })
          expect(question.text).toContain(`to ${free.name}?`)
          expect(question.choices).toEqual(expect.arrayContaining(['approve', 'reject']))
          await ada?.choose(question.id, 'approve')
          await heardFrom(stage, /ada started this run, so another user must approve it/, {
            after: before,
          })
          await grace?.choose(question.id, 'approve')
          await heardFrom(stage, /approved by grace/, { after: before })
          await untilCopying(world)
          await world.worker.kill()
          await world.worker.start()
          const end = await heardFrom(stage, /Move a member once somebody else agrees.*: done after/, {
            after: before,
            timeoutMs: 120_000,
          })
          expect(end.text).toContain(`${member} to ${free.name}`)
          expect(end.text).toMatch(/audit report|Report/)
          expect(end.thread).toBe(question.thread)
          // The bot posts one message each for the run, the question and the result. Everything else is an edit.
          const ofRun = (await stage.said()).filter(
            ({ id, text }) => !before.has(id) && !/started this run/.test(text),
          )
          expect(ofRun.filter(({ thread }) => thread === question.thread).length).toBeLessThanOrEqual(6)
        })
        expect(lost).toEqual([])
        expect(whoIsWhere(world).hosts[member]).toBe(free.name)
      },
    )

    test('neither the display name of an operator nor a second account permits an approval', async () => {
      const { question, run } = await startAsking('names')
      await eve?.rename('grace')
      await eve?.choose(question.id, 'approve')
      await refusedTo(eve, /approve.*is not enrolled/)
      const second = await enrolled('ada', 'ada2')
      const later = await idsOf(stage)
      await second.choose(question.id, 'approve')
      await heardFrom(stage, /ada started this run/, { after: later })
      await answerTo(bob, `approve ${run}`, /bob is not allowed to decide on runs/)
      await grace?.choose(question.id, 'approve')
      expect(await resultOrError(run)).toMatchObject({ outputs: { by: 'grace' } })
      // A busy worker may not respond to the first query about a finished run.
      const evidence = await eventually(async () => {
        const answer = await readEvidence(worldOf().connection, run)
        if (!answer) throw new Error('no answer')
        return answer
      })
      expect(evidence.entries.filter(({ kind }) => kind === 'decision')).toMatchObject([
        {
          by: `${stage.platform}:${eve?.account}`,
          outcome: 'refused',
          why: expect.stringContaining('not enrolled'),
        },
        { by: 'ada', outcome: 'refused', door: `chat:${stage.platform}`, signer: 'gateway' },
        { by: 'bob', outcome: 'refused', identity: `${stage.platform}:${bob?.account}` },
        {
          by: 'grace',
          outcome: 'accepted',
          identity: `${stage.platform}:${grace?.account}`,
          signer: 'gateway',
        },
      ])
      await heardFrom(stage, /Ask, and do little.*: done after/)
      // The room still shows what was planned and what was approved.
      await heardFrom(stage, /About names: go on\?\n→ approved by grace/)
      await answerTo(ada, `reject ${run}`, /Question 1 \("agree"\) was already answered: approve, by grace/)
      await answerTo(bob, 'runs ask-only', new RegExp(`^Runs of ask-only\n• ${run} done`))
      await answerTo(bob, 'recoveries', /^The audit log has no recoveries/)
      await heardFrom(stage, /^📋.*note=names.*→ Confirmed by ada/s)
    })

    campaignTest(
      'typed words are understood or get a hint, and decide nothing without a mention',
      async () => {
        const typed = async (person: Person | undefined, text: string, pattern: RegExp, thread?: string) => {
          const after = await idsOf(stage)
          await person?.type(text, thread)
          return heardFrom(stage, pattern, { after })
        }
        await typed(ada, '@quorate help', /run RUNBOOK/)
        await typed(ada, '@quorate runbooks', /^Main runbooks.*etcd-recover.*@quorate runbooks all/s)
        await typed(ada, '@quorate run migrate', /Did you mean "etcd-migrate-cluster" or "etcd-migrate-node"/)
        await typed(ada, '@quorate run ask-only on demo note=typed', /Run this plan\?/)
        await typed(ada, 'yes', /start with my name: @quorate yes/)
        expect(await openRuns()).toEqual([])
        const question = await typed(ada, '@quorate yes', /About typed: go on\?/)
        await typed(grace, 'approve', /start with my name: @quorate approve/, question.thread)
        const [run = ''] = await openRuns()
        await typed(grace, '@quorate yes', /A run is waiting for a decision here/, question.thread)
        await typed(grace, '@quorate take a backup of demo', /closest matching.*run etcd-backup on demo/s)
        await typed(grace, '@quorate is demo ok?', /Did you mean @quorate status demo/)
        await typed(grace, '@quorate cancel', /The only active run is .*, started by ada/)
        await typed(grace, '@quorate run move-with-consent on demo', /which member/)
        await typed(grace, '@quorate cancel', /^Nothing was started/)
        await typed(grace, '@quorate approve', /Accepted: approve "agree"/, question.thread)
        expect(await resultOrError(run)).toMatchObject({ outputs: { by: 'grace' } })
      },
    )

    test('a run from elsewhere is announced, and its question mentions those who may answer', async () => {
      const after = await idsOf(stage)
      const run = await startRun(
        worldOf().connection,
        'ask-only',
        { cluster: 'demo', note: 'elsewhere' },
        { by: 'ada' },
      )
      const status = await heardFrom(stage, /Ask, and do little.*requested by ada/, { after })
      const { id, thread } = await heardFrom(stage, /About elsewhere: go on\?/, { after, offers: 'approve' })
      expect(thread).toBe(status.id)
      const pinged = async () => (await stage.said()).find((message) => message.id === id)?.pinged ?? []
      await until('a mention', async () => (await pinged()).length > 0)
      expect(await pinged()).toEqual([grace?.account])
      await grace?.choose(id, 'approve')
      expect(await resultOrError(run.id)).toMatchObject({ outputs: { by: 'grace' } })
      await startRun(
        worldOf().connection,
        'etcd-backup',
        { cluster: 'gone' },
        { by: 'schedule nightly, made by ada' },
      )
      await heardFrom(stage, /^❌ etcd-backup: failed.*no cluster named "gone"/s, { after })
    })

    waitTest('a value is asked for, reminded of, refused if it is wrong, and signed', async () => {
      const after = await idsOf(stage)
      const run = await startRun(worldOf().connection, 'ask-value', {}, { by: 'ada' })
      await heardFrom(stage, /How many\?.*an integer, at most 5.*answer \S+ ask=1 VALUE/s, { after })
      await heardFrom(stage, /Still waiting after/, { after })
      await answerTo(grace, `answer ${run.id} 7`, /"7" is not a valid answer.*remains open/s)
      await answerTo(grace, `answer ${run.id}`, /No value was given.*remains open/s)
      await answerTo(grace, `answer ${run.id} 3 4`, /Quote the value if it contains spaces/)
      await answerTo(grace, `answer ${run.id} 3 because it is enough`, /Accepted: answer “3”/)
      expect(await resultOrError(run.id)).toMatchObject({ outputs: { count: 3 } })
      await heardFrom(stage, /answered “3” by grace \(verified\): it is enough/, { after })
      const evidence = await readEvidence(worldOf().connection, run.id)
      expect(evidence?.entries.at(-1)).toMatchObject({ value: '3', by: 'grace', signer: 'gateway' })
    })

    procedureTest(
      'an alert brings its diagnosis and its plan, and one click brings the member back',
      async () => {
        const world = worldOf()
        const receiver = await startReceiver(world)
        try {
          const after = await idsOf(stage)
          await world.lab.kill(Object.values(whoIsWhere(world).hosts)[2] ?? '')
          const down = firing({ alertname: 'etcdMembersDown', cluster: 'demo' }, '**@room** <b>down</b>')
          await Promise.all([receiver.send(down), receiver.send(down)])
          const proposal = await heardFrom(stage, /^✋ etcdMembersDown on demo: run etcd-start-members\?/, {
            after,
            offers: 'approve',
          })
          expect(proposal.text).toMatch(/\?\netcd-3 is down.*Proposed: /s)
          await ada?.say('details', proposal.thread ?? proposal.id)
          await heardFrom(
            stage,
            /\*\*@.?room\*\* <b>down<\/b>.*Diagnosis.*etcd-3 is down.*h1, h2 serve.*Plan: Start stopped members.*start etcd on/s,
            { after },
          )
          await grace?.choose(proposal.id, 'approve')
          await heardFrom(stage, /^✅ Alert etcdMembersDown: demo is healthy/, { after })
          const ofAlert = (await stage.said()).filter(
            ({ id, text }) => !after.has(id) && /etcdMembersDown|Start stopped members/.test(text),
          )
          const root = proposal.thread ?? proposal.id
          expect(ofAlert.filter(({ id, thread = id }) => thread !== root)).toEqual([])
          const showsOutcome = ({ thread, text }: BotMessage) =>
            thread === undefined && text.startsWith('✅ Alert etcdMembersDown')
          await until('the outcome in the root', async () => (await stage.said()).some(showsOutcome))
          expect(await membersNow(world)).toHaveLength(3)
        } finally {
          await receiver.stop()
        }
      },
    )

    test('forged commands start no run and are recorded', async () => {
      for (const { what, why, play } of stage.tricks) {
        await play('ada', `run ask-only on demo note="${what}"`)
        if (why !== undefined) await refusalRecorded(new RegExp(`${what}.*${why.source}`))
      }
      // The bot handles messages in order, so this reply shows that it has handled the forged ones.
      await answerTo(ada, 'runs', /^Runs/)
      expect(
        (await stage.said()).filter(({ text }) => /📋.*note=/s.test(text) && /edit|guest|another/.test(text)),
      ).toEqual([])
      expect(await openRuns()).toEqual([])
    })

    campaignTest('a confirmed run is refused if its runbook changed after the plan', async () => {
      const file = join(worldOf().runbooks, 'ask-only.yaml')
      const plan = await answerTo(ada, 'run ask-only on demo note=changed', /Run this plan\?/)
      writeFileSync(file, readFileSync(file, 'utf8').replace('keep: 100000', 'keep: 0'))
      const after = await idsOf(stage)
      await ada?.choose(plan.id, 'yes')
      await heardFrom(stage, /has changed since this run was requested.*Nothing was changed/s, { after })
      writeFileSync(file, askOnly)
      expect(await openRuns()).toEqual([])
    })

    campaignTest('a click on an expired question decides nothing, and the bot asks again', async () => {
      const { question, run } = await startAsking('expiry')
      const shownMs = Date.now()
      await bot.stop()
      await bot.start({ QUORATE_CHATOPS_WITHIN: '10s' })
      await until('the question to expire', () => Date.now() - shownMs > 10_500)
      const after = await idsOf(stage)
      await grace?.choose(question.id, 'approve')
      await heardFrom(stage, /shown too long ago/, { after })
      const repeated = await heardFrom(stage, /About expiry: go on\?/, { after })
      expect(await openRuns()).toEqual([run])
      await grace?.choose(repeated.id, 'approve')
      expect(await resultOrError(run)).toMatchObject({ outputs: { by: 'grace' } })
      await bot.stop()
      await bot.start()
    })

    campaignTest('messages to a dead bot are handled once after its restart', async () => {
      const plan = await answerTo(ada, 'run ask-only on demo note=death', /Run this plan\?/)
      await bot.kill()
      const after = await idsOf(stage)
      expect(plan.choices).toContain('yes')
      await ada?.say('yes')
      await ada?.say('runs')
      await bot.start()
      await heardFrom(stage, /About death: go on\?/, { after })
      const [run = '', ...others] = await openRuns()
      expect(others).toEqual([])
      await bot.kill()
      await bot.start()
      const question = await heardFrom(stage, /About death: go on\?/, { after })
      await grace?.choose(question.id, 'reject')
      await heardFrom(stage, /rejected by grace/, { after })
      await quorate('grace', 'abort', run)
      await heardFrom(stage, /aborted after/, { after })
      const said = (await stage.said()).filter(({ id }) => !after.has(id))
      const times = (pattern: RegExp): number => said.filter(({ text }) => pattern.test(text)).length
      expect([times(/^Runs/m), times(/^✋ agree/), times(/aborted after/)]).toEqual([1, 1, 1])
    })

    more?.(() => stage)

    campaignTest(
      'without the chat server a run continues and the command line decides, and the room is informed later',
      async () => {
        const { run } = await startAsking('absence')
        const after = await idsOf(stage)
        const away = await stage.away()
        expect((await quorate('grace', 'approve', run)).out).toMatch(/Accepted: approve "agree"/)
        expect(await resultOrError(run)).toMatchObject({ outputs: { by: 'grace' } })
        await away.back()
        await heardFrom(stage, /Ask, and do little.*: done after/s, { after })
        await heardFrom(stage, /approved by grace \(verified\) via cli/)
      },
    )
  })
}

/** Opens the chat store's user records, as `quorate chatops enrol` and `quorate chatops refused` do. */
export function peopleOf<Answer>(world: ChatWorld, use: (people: People) => Answer): Answer {
  const store = openChatStore(join(world.environment['QUORATE_STATE'] ?? '', 'chatops.db'))
  try {
    return use(store.people)
  } finally {
    store.close()
  }
}

/** Waits until a run is copying data. Messages in the room are too infrequent to show this. */
async function untilCopying({ connection }: ChatWorld): Promise<void> {
  const [run] = await listRuns(connection, { open: true })
  await until(
    'the member to be copied',
    async () => {
      const { status } = await describeRun(connection, run?.id ?? '')
      const steps = status?.view.steps ?? []
      return steps.some(({ summary, status: state }) => /copy the data/.test(summary) && state === 'running')
    },
    60_000,
    50,
  )
}

/** Answers the bot's prompts for missing inputs and returns the plan. */
async function answerQuestions(
  stage: Stage,
  person: Person | undefined,
  answers: Readonly<Record<string, string>>,
  after: ReadonlySet<string>,
): Promise<BotMessage> {
  for (const [what, answer] of Object.entries(answers)) {
    const question = await heardFrom(stage, new RegExp(`which ${what}\\?`), { after })
    await person?.say(answer, question.thread ?? question.id)
  }
  return heardFrom(stage, /Run this plan\?/, { after, timeoutMs: 60_000 })
}
