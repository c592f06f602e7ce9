import { describe, expect, test } from '@jest/globals'
import type { Json } from '../../dsl/program/program.ts'
import { recoveryLines, revivedLeases } from '../../views/recovery.ts'
import type { AuditEvent } from '../record/event.ts'
import { everything, readReport, reportBuilder } from './build.ts'
import { eventDescriber } from './event-line.ts'
import { markdownReport } from './markdown.ts'
import type { Report } from './model.ts'
import {
  action,
  beganOf,
  command,
  ended,
  inspection,
  replacedMember,
  tellEvidence,
  storyOf,
  type Story,
} from '../../test/support/samples/record.ts'

function reportOn(events: readonly AuditEvent[], limits = everything): Report {
  const builder = reportBuilder(limits)
  for (const event of events) builder.add(event)
  const report = builder.report()
  if (report === undefined) throw new Error('no event')
  return report
}

/** Builds the report for a run with these events. */
function reportOf(tell: (story: Story) => void, outcome?: Parameters<typeof ended>[2]): Report {
  const story = storyOf('r', 'w', Date.UTC(2026, 0, 1))
  story.tell('run.began', {}, beganOf('etcd-defrag', 'Defragment', 'demo', 'ada'))
  tell(story)
  if (outcome !== undefined)
    ended(story, Date.UTC(2026, 0, 1), outcome, outcome === 'done' ? '' : 'It ended so.')
  return reportOn(story.events)
}

const failed = (story: Story, step: string, message: string) => {
  story.tell('action.begun', { step, action: 'a' }, { effect: 'change', with: {}, undo: false })
  story.pass(10)
  story.tell('action.failed', { step, action: 'a' }, { message, ms: 10 })
  story.pass(10)
}

describe('the report on a restore', () => {
  const members = [
    {
      name: 'etcd-1',
      host: 'h1',
      reachable: true,
      healthy: true,
      serves: 'yes',
      why: '',
      isLeader: true,
      isLearner: false,
      version: '3.6.16',
      lag: 0,
    },
  ]
  const restore = (story: Story, stop = 'service.stopTogether') => {
    const tell = (name: string, output: Json) =>
      action(story, { step: name, action: name }, 'read', () => output)
    const hosts = [{ host: 'h1', member: 'etcd-1', reachable: true, answers: true }]
    tell('recover.survey', { lost: false, verdict: 'no', hosts, knownRevision: 150 })
    tell('backup.point', { host: 'h9', path: '/b', revision: 100 })
    tell('changes.apply', { path: '?' })
    tell('etcd.backup', { revision: 170 })
    tell(stop, {})
    tell('etcd.restore', {})
    tell('etcd.inspect', { members })
    tell('etcd.inspect', { members: members.map((one) => ({ ...one, healthy: false, serves: 'unknown' })) })
  }
  const { recovery, cluster } = reportOf(restore, 'done')

  test('tells a planned stop from a lost quorum, and counts the loss up to the last backup', () => {
    expect(recovery).toMatchObject({ planned: true, source: { revision: 100, lost: 70 } })
  })

  test('is not called planned, and counts no revisions, if it replaces the wrong data', () => {
    const over = reportOf((story) => restore(story, 'service.stopServing'), 'done').recovery
    expect(over && recoveryLines(over).join()).toMatch(
      /serving the wrong data.*Lost: an unknown number of writes, made before/,
    )
  })

  test('says that revoked leases are back', () => {
    expect(recovery && recoveryLines(recovery).join()).toContain(revivedLeases)
  })

  test('keeps the last state that was seen if no member answers a later check', () => {
    expect(cluster?.after.members).toMatchObject([{ healthy: true }])
  })
})

describe('the report on a recovery that recorded its decision', () => {
  const hosts = [{ host: 'h1', member: 'etcd-1', reachable: true }]
  const decision = (source: Record<string, Json>, loss: Json) => ({
    ...{ quorate: 'recovery/1', situation: 'down', givenUp: [], members: {}, leases: 'replaced', loss },
    source: { host: 'h1', path: '/d', evidence: 'verified', revision: 100, isContinuous: true, ...source },
  })
  function linesOf(...decisions: readonly Json[]) {
    const { recovery } = reportOf((story) => {
      const tell = (name: string, output: Json) =>
        action(story, { step: name, action: name }, 'read', () => output)
      tell('recover.survey', { lost: true, verdict: 'yes', hosts })
      for (const one of decisions) story.tell('recovery.decided', {}, { decision: one })
      tell('etcd.restore', {})
    }, 'done')
    return recovery ? recoveryLines(recovery).join('\n') : ''
  }
  const unknown = { kind: 'unknown', why: 'Nobody knows.' }

  test('names the data that was given up', () => {
    const one = {
      ...decision({ kind: 'survivor', isContinuous: false }, unknown),
      givenUp: ['the data on h2'],
    }
    expect(linesOf(one)).toContain('Given up, but not deleted: the data on h2.')
  })

  test('does not say that a start lost nothing if it finished a restore', () => {
    const { recovery } = reportOf((story) => {
      action(story, { step: 's', action: 'recover.survey' }, 'read', () => ({
        lost: true,
        verdict: 'yes',
        hosts,
      }))
      story.tell('recovery.decided', {}, { decision: decision({ kind: 'start', hosts: ['h1'] }, unknown) })
      action(story, { step: 't', action: 'service.startTogether' }, 'read', () => ({}))
    }, 'done')
    expect(recovery && recoveryLines(recovery)).toContain('Lost: an unknown number of writes. Nobody knows.')
  })

  test.each<[string, Json, RegExp]>([
    [
      'a survivor',
      decision({ kind: 'survivor', member: 'etcd-1' }, { kind: 'exact', count: 3 }),
      /the data of survivor etcd-1 on h1, revision 100.*Lost: 3 log entries, after revision 100/s,
    ],
    [
      'a database without a log',
      decision({ kind: 'database' }, { kind: 'atLeast', count: 5, why: 'A log is gone.' }),
      /the database of h1:\/d, revision 100.*at least 5 revisions, after revision 100.*A log is gone/s,
    ],
    [
      "another cluster's backup, whose revision does not bound the loss",
      decision({ kind: 'backup', cluster: 'prod', isContinuous: false }, unknown),
      /the snapshot h1:\/d of the cluster prod.*Lost: an unknown number of writes(?!, after revision)/s,
    ],
  ])('names %s', (_, decided, expected) => expect(linesOf(decided)).toMatch(expected))

  test('uses the last decision before the restore', () => {
    const lines = linesOf(
      decision({ kind: 'survivor' }, { kind: 'none' }),
      decision({ kind: 'database' }, unknown),
    )
    expect(lines).toMatch(/the database of.*Nobody knows/s)
    expect(lines).not.toContain(revivedLeases)
  })
})

test('without events there is no report', () => {
  expect(reportBuilder().report()).toBeUndefined()
})

describe('the report on a replaced member', () => {
  const report = reportOn(replacedMember())
  const step = (name: string) => report.steps.find((one) => one.step === name)

  test('names the request, the person and the outcome', () => {
    expect(report.answer).toMatchObject({
      runbook: 'etcd-replace-member',
      by: 'ada@ops-1',
      cluster: 'demo',
      outcome: 'done',
      cancelAsked: false,
      lost: [],
      availability: { writes: { longestGapMs: 1340, longestGapDuring: 'swap/remove' } },
    })
  })
  test('has the titles of the steps', () => {
    expect([step('swap/start')?.summary, step('before')?.summary]).toEqual(['h4: start etcd', undefined])
    expect(report.troubles[0]).toMatchObject({ step: 'swap/start', summary: 'h4: start etcd' })
  })
  test('sorts calls with their outcomes under attempts', () => {
    expect(
      step('swap/start')?.tries.map(({ status, calls }) => [
        status,
        calls.map((call) => [call.host, call.code]),
      ]),
    ).toEqual([
      ['failed', [['h4', 1]]],
      ['done', [['h4', 0]]],
    ])
    expect(step('swap/promote')?.tries[0]?.calls.map(({ call, status }) => `${call} ${status}`)).toEqual([
      ...Array.from({ length: 3 }, () => 'MemberPromote failed'),
      'MemberPromote done',
    ])
    expect(report.counts).toEqual({ events: replacedMember().length, commands: 4, etcdCalls: 11 })
  })
  test('shows an attempt after a worker died, and uses its outcome', () => {
    expect(report.repeated).toMatchObject([{ step: 'swap/stage', attempt: 2 }])
    expect(step('swap/stage')?.tries.map(({ attempt, status }) => [attempt, status])).toEqual([
      [1, 'repeated'],
      [2, 'done'],
    ])
    expect(report.unfinished).toEqual([])
  })
  test('combines a failure with the decision about it', () => {
    expect(report.troubles).toMatchObject([
      {
        step: 'swap/start',
        status: 'failed',
        last: false,
        later: 'done',
        decided: 'retry by ada@ops-1 (unverified): an old etcd held the port, stopped it',
      },
    ])
    expect(report.decisions).toMatchObject([
      {
        ask: 1,
        step: 'consent',
        roles: ['operator'],
        answers: [
          { by: 'eve', accepted: false },
          { by: 'grace', accepted: true },
        ],
      },
      { ask: 2, step: 'swap/start', answers: [{ by: 'ada@ops-1', door: 'chat:matrix' }] },
    ])
    const [consent] = report.decisions
    expect((consent?.settledMs ?? 0) - (consent?.askedMs ?? 0)).toBe(115_000)
  })
  test('tracks the margin and the members', () => {
    expect(report.margin.map(({ step: by, margin, voters }) => [by, margin, voters])).toEqual([
      ['before', 0, 3],
      ['swap/remove', 0, 2],
      ['after', 1, 3],
    ])
    expect(report.cluster?.differences).toEqual([
      { kind: 'removed', member: 'etcd-2', what: ['on h2'] },
      { kind: 'added', member: 'etcd-4', what: ['on h4'] },
    ])
    expect(report.guards).toMatchObject([{ verdict: 'passed', step: 'swap/remove' }])
  })
})

describe('the end of a run', () => {
  test('without an end on record, it is open until its last event', () => {
    const { answer } = reportOf((story) => {
      story.pass(5000)
      failed(story, 'one', 'no')
    })
    expect(answer).toMatchObject({ outcome: 'open', endedMs: Date.UTC(2026, 0, 1) + 5010 })
    expect(answer.outputs).toBeUndefined()
  })
  test.each(['failed', 'aborted', 'rolledBack', 'terminated'] as const)(
    '%s: the last unresolved failure comes first',
    (outcome) => {
      const { troubles } = reportOf((story) => {
        failed(story, 'one', 'first')
        failed(story, 'two', 'passes later')
        action(story, { step: 'two', action: 'a' }, 'change', () => ({}))
        failed(story, 'three', 'third')
      }, outcome)
      expect(troubles.map(({ step, last }) => [step, last])).toEqual([
        ['three', true],
        ['one', false],
        ['two', false],
      ])
    },
  )
  test('done: no failure ended the run', () => {
    const { troubles } = reportOf((story) => failed(story, 'one', 'skipped'), 'done')
    expect(troubles).toMatchObject([{ step: 'one', last: false }])
  })
})

describe('losses', () => {
  const lost = (tell: (story: Story) => void) =>
    reportOf((story) => {
      tell(story)
    }).answer.lost
  test('are empty by default', () => {
    expect(lost(() => {})).toEqual([])
  })
  test('come from outputs with such a name', () => {
    const story = storyOf('r', 'w', 0)
    story.tell(
      'run.ended',
      {},
      {
        outcome: 'done',
        message: '',
        startedMs: 0,
        endedMs: 1,
        outputs: {
          lost: 'the last 4 s',
          lostRevisions: 12,
          lostAfterRevision: 0,
          lostObjects: [],
          lossless: 'x',
          lostest: 1,
        },
      },
    )
    expect(reportOn(story.events).answer.lost).toEqual(['the last 4 s', 'lostRevisions: 12'])
  })
  test('include destroyed data and unknown outcomes', () => {
    expect(
      lost((story) => {
        action(story, { step: 'wipe', action: 'dir.purge' }, 'destroy', () => ({}))
        story.tell(
          'action.begun',
          { step: 'move', action: 'dir.move' },
          { effect: 'change', with: {}, undo: false },
        )
        story.tell(
          'action.begun',
          { step: 'see', action: 'dir.list' },
          { effect: 'read', with: {}, undo: false },
        )
      }),
    ).toEqual([
      'wipe (dir.purge) destroyed data, as requested.',
      'move (dir.move) may or may not have taken effect.',
    ])
  })
})

describe('incomplete events', () => {
  test('a command without an outcome is unfinished, even if its step has one', () => {
    const { unfinished } = reportOf((story) => {
      story.tell('command.begun', { step: 'one', host: 'h1' }, { kind: 'exec', argv: ['rm', '-r', 'x'] })
      story.tell('action.unknown', { step: 'one', action: 'a' }, { message: 'the link was cut', ms: 1 })
    })
    expect(unfinished).toMatchObject([{ host: 'h1', what: 'rm -r x' }])
    expect(unfinished).toHaveLength(1)
  })
  test('an outcome without an intent is shown', () => {
    const { steps } = reportOf((story) => {
      story.tell(
        'command.failed',
        { step: 'one', action: 'a', host: 'h1' },
        {
          kind: 'exec',
          argv: ['true'],
          ms: 5,
          stdout: printedNothing,
          stderr: printedNothing,
          error: 'no link',
        },
      )
    })
    expect(steps).toMatchObject([
      { step: 'one', tries: [{ calls: [{ status: 'failed', message: 'no link' }] }] },
    ])
  })
  test('the first outcome belongs to the first of several equal commands', () => {
    const { steps } = reportOf((story) => {
      const at = { step: 'one', action: 'a', host: 'h1' }
      const argv = ['true']
      for (const ms of [0, 5]) {
        story.pass(ms)
        story.tell('command.begun', at, { kind: 'exec', argv })
      }
      story.tell('command.done', at, {
        kind: 'exec',
        argv,
        ms: 5,
        stdout: printedNothing,
        stderr: printedNothing,
      })
    })
    expect(steps[0]?.tries[0]?.calls.map(({ status }) => status)).toEqual(['done', 'unfinished'])
  })
  test('a gap in the record is reported', () => {
    const { bypassed } = reportOf((story) =>
      story.tell(
        'record.bypassed',
        {},
        { reason: 'the disk of the record is full', failure: 'ENOSPC', held: 3 },
      ),
    )
    expect(bypassed).toMatchObject([{ held: 3, failure: 'ENOSPC' }])
  })
})

describe('people', () => {
  test('pausing needs no question, and a timeout settles one', () => {
    const { decisions } = reportOf((story) => {
      tellEvidence(story, 'person.decided', {
        kind: 'decision',
        number: 1,
        decision: 'pause',
        outcome: 'accepted',
        by: 'ada',
        door: 'cli',
        comment: 'lunch',
        update: 'u',
      })
      tellEvidence(story, 'person.asked', {
        kind: 'asked',
        number: 2,
        ask: 1,
        step: 's',
        summary: 'Go on?',
        what: 'approval',
        message: 'm',
        offers: [],
      })
      story.pass(60_000)
      tellEvidence(story, 'person.unanswered', {
        kind: 'expired',
        number: 3,
        ask: 1,
        message: 'Nobody answered.',
      })
    })
    expect(decisions).toMatchObject([
      { answers: [{ decision: 'pause', comment: 'lunch' }] },
      { ask: 1, unanswered: 'Nobody answered.', answers: [] },
    ])
  })
})

describe('a very long run', () => {
  const story = storyOf('r', 'w', 0)
  for (let one = 0; one < 300; one += 1) {
    const at = { step: `each[${one}]`, action: 'a' }
    action(story, at, 'read', () => {
      for (let two = 0; two < 3; two += 1) command(story, at, { host: 'h1', argv: ['id'], code: two })
      return inspection({ a: { host: 'h1', leads: true } })
    })
    if (one === 290) failed(story, at.step, 'no')
  }
  const report = reportOn(story.events, { steps: 10, calls: 40 })
  test('is shortened, but keeps failures and counts everything', () => {
    expect(report.steps.map(({ step }) => step)).toEqual([
      ...Array.from({ length: 10 }, (_, at) => `each[${at}]`),
      'each[290]',
    ])
    expect(report.stepsLeftOut).toBe(289)
    expect(report.steps.at(-1)?.tries.map(({ status, callsLeftOut }) => [status, callsLeftOut])).toEqual([
      ['done', 3],
      ['failed', 0],
    ])
    expect(report.counts.commands).toBe(900)
    expect(report.margin).toHaveLength(300)
  })
})

describe('an action under way', () => {
  const begin = (story: Story) =>
    story.tell('action.begun', { step: 'one', action: 'a' }, { effect: 'change', with: {}, undo: false })
  test('is not a failure while the run is open', () => {
    expect(reportOf(begin)).toMatchObject({ troubles: [], unfinished: [{ step: 'one', what: 'a' }] })
  })
  test('is the final failure of a terminated run', () => {
    expect(reportOf(begin, 'terminated').troubles).toMatchObject([
      { step: 'one', status: 'unfinished', last: true },
    ])
  })
})

const printedNothing = { bytes: 0, sha256: '', head: '', tail: '' }

test('a report opens with its integrity, then a member that may be down, the result and the request', () => {
  const report = reportOf((story) => {
    const input = { effect: 'disrupt', with: { host: 'h3' }, undo: false } as const
    story.tell('action.begun', { step: 'stop', action: 'service.stop' }, input)
  }, 'cancelled')
  const outputs = { todo: ['Start h3.'] }
  expect(
    markdownReport({ ...report, answer: { ...report.answer, summary: 'Nothing else changed.', outputs } }, 0),
  ).toMatch(
    /Summary\s+Audit log: .*`h3` may have been down.*Nothing else changed.*Start h3.*\*\*Request.*\*\*Decisions/s,
  )
})

test('a scheduled run is timed from its start, and its changes are told once', () => {
  const story = storyOf('r', 'w', 0)
  const scheduled = { text: '1970-01-02T00:00Z', atMs: 86_400_000 }
  story.tell('run.began', {}, { ...beganOf('touch', 'Touch', 'demo', 'ada'), scheduled })
  story.pass(scheduled.atMs)
  const [changes, difference] = [['The runbook has changed.'], ['+ echo two']]
  const program = { by: 'ada', hash: '', program: '', inputs: {} }
  story.tell('run.reloaded', {}, { ...program, ask: 1, isFound: true, difference })
  story.tell('run.rechecked', {}, { ask: 1, changes })
  const message = [...changes, ...difference].join('\n')
  story.tell('person.asked', {}, { entry: { kind: 'asked', at: '', ask: 2, message } })
  story.tell('run.rechecked', {}, { ask: 2, changes: [] })
  story.pass(5000)
  ended(story, 0, 'done', '')
  const [lines, text] = [
    story.events.map(eventDescriber()).join('\n'),
    markdownReport(reportOn(story.events), 0),
  ]
  expect([lines.match(/runbook has changed/g)?.length, text.match(/echo two/g)?.length]).toEqual([1, 1])
  expect(lines).toContain('done (5.0 s)')
  expect(text).toContain('finished after 5.0 s')
})

test('readReport adds the verification', async () => {
  const store = {
    async *events() {
      for (const event of replacedMember()) yield { event, text: '', hash: '' }
    },
    blob: async () => undefined,
  }
  const verification = { ok: true, events: 1, checkpoints: 1, signers: [], anchored: 0, wrong: [], notes: [] }
  const report = await readReport(store, 'run-0001', {
    verification,
  })
  expect(report).toEqual({ ...reportOn(replacedMember()), verification, typedInputs: report?.answer.inputs })
})

describe('events as workers write them', () => {
  const idOf = (activity: string, place: number, name: string) => `look/${activity}.1/${place}/${name}`
  /** A read is recorded after it finishes, so its calls come first. */
  function looks(): readonly AuditEvent[] {
    const story = storyOf('r', 'w', 0)
    for (const activity of ['7', '9']) {
      const at = { step: 'look', action: 'a', host: 'h1', attempt: 1 }
      const job = { kind: 'job', argv: ['etcdutl', 'hashkv'], key: 'k' } as const
      story.tell('command.begun', at, job)
      story.pass(20)
      story.tell('command.done', at, {
        ...job,
        ms: 20,
        code: 0,
        stdout: printedNothing,
        stderr: printedNothing,
      })
      story.tell('action.begun', at, { effect: 'read', with: { of: activity }, undo: false })
      story.tell('action.done', at, { output: {}, ms: 21, polls: 2 })
    }
    return story.events.map((event, seq) => ({
      ...event,
      id: idOf(seq < 4 ? '7' : '9', seq < 4 ? (seq < 2 ? 2 : 1) : seq < 6 ? 2 : 1, event.name),
      ...(event.name.startsWith('action.') ? { summary: 'h1: look' } : {}),
    }))
  }
  test('calls belong to a read that is recorded after them', () => {
    const { steps, unfinished, counts } = reportOn(looks())
    expect(steps).toMatchObject([
      {
        step: 'look',
        summary: 'h1: look',
        status: 'done',
        tries: [
          { with: { of: '7' }, polls: 2, calls: [{ status: 'done', argv: ['etcdutl', 'hashkv'] }] },
          { with: { of: '9' }, polls: 2, calls: [{ status: 'done' }] },
        ],
      },
    ])
    expect(unfinished).toEqual([])
    expect(counts.commands).toBe(2)
  })
  test('a delayed outcome belongs to its own attempt', () => {
    const [begun, done, ...rest] = looks()
    if (begun === undefined || done === undefined) throw new Error('no events')
    const late = reportOn([begun, ...rest.slice(0, 2), ...rest.slice(2, 4), done, ...rest.slice(4)])
    expect(late.steps[0]?.tries.map(({ calls }) => calls.map(({ status }) => status))).toEqual([
      ['done'],
      ['done'],
    ])
  })
})
