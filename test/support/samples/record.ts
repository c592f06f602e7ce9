import { createHash } from 'node:crypto'
import type { Json } from '../../../dsl/program/program.ts'
import { jsonEntries } from '../../../audit/report/lines.ts'
import type { AuditEvent, EventData, EventName, Output, RunOutcome } from '../../../audit/record/event.ts'

/** Realistic events, for tests and for trying out reports without a cluster. */

/** The blobs that the events refer to: a program and a history. */
export const sampleBlobs = ['{"name":"sample"}', '{"events":[]}'] as const

const digestOf = (text: string): string => createHash('sha256').update(text).digest('hex')

type Place = Partial<Pick<AuditEvent, 'step' | 'summary' | 'action' | 'host' | 'attempt'>>

/** Returns a builder for a sequence of events. `pass` advances the clock. */
export function storyOf(run: string, workflow: string, fromMs: number) {
  const events: AuditEvent[] = []
  let now = fromMs
  return {
    events,
    nowMs: () => now,
    pass(ms: number): void {
      now += ms
    },
    tell<Name extends EventName>(name: Name, place: Place, data: EventData[Name]): void {
      const seq = events.length + 1
      const event = {
        v: 1,
        run,
        workflow,
        id: `e${seq}`,
        seq,
        at: new Date(now).toISOString(),
        name,
        ...place,
        data,
      }
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the name and its data belong together
      events.push(event as unknown as AuditEvent)
    },
  }
}

export type Story = ReturnType<typeof storyOf>

export const printed = (text: string): Output => ({
  bytes: Buffer.byteLength(text),
  sha256: digestOf(text),
  head: text,
  tail: '',
})

interface Ran {
  readonly host: string
  readonly argv: readonly string[]
  readonly ms?: number
  readonly code?: number
  readonly stdout?: string
  readonly stderr?: string
}

export function command(
  story: Story,
  place: Place,
  { host, argv, ms = 40, code = 0, stdout = '', stderr = '' }: Ran,
): void {
  const at = { ...place, host }
  story.tell('command.begun', at, { kind: 'job', argv, key: `${place.step ?? ''}-1` })
  story.pass(ms)
  story.tell(code === 0 ? 'command.done' : 'command.failed', at, {
    kind: 'job',
    argv,
    key: `${place.step ?? ''}-1`,
    ms,
    code,
    stdout: printed(stdout),
    stderr: printed(stderr),
  })
}

type Effect = EventData['action.begun']['effect']

export function action(story: Story, place: Place, effect: Effect, body: () => Json, ms = 200): void {
  story.tell('action.begun', place, { effect, with: { cluster: 'demo' }, undo: false })
  const from = story.nowMs()
  const output = body()
  story.pass(ms)
  story.tell('action.done', place, { output, ms: story.nowMs() - from })
}

interface Seen {
  readonly host: string
  readonly leads?: boolean
  readonly learner?: boolean
  readonly down?: string
}

/** An output of `etcd.inspect`, with the fields that reports use. */
export function inspection(members: Readonly<Record<string, Seen>>): Json {
  const all = Object.entries(members)
  const voters = all.filter(([, { learner = false }]) => !learner)
  const quorum = Math.floor(voters.length / 2) + 1
  const up = voters.filter(([, { down }]) => down === undefined).length
  return {
    clusterId: 'cdf818194e3a8c32',
    voters: voters.length,
    quorum,
    margin: up - quorum,
    version: '3.6.16',
    members: all.map(([name, { host, leads = false, learner = false, down = '' }]) => ({
      name,
      host,
      reachable: down === '',
      healthy: down === '',
      why: down,
      isLeader: leads,
      isLearner: learner,
      version: '3.6.16',
      lag: down === '' ? 0 : 2_147_483_647,
    })),
  }
}

const noRoute = 'dial tcp 10.40.0.12:2379: connect: no route to host'

/** Returns a run that replaces a member. A start fails, a worker dies and three users decide, but the run succeeds. */
export function replacedMember(
  run = 'run-0001',
  fromMs = Date.UTC(2026, 2, 3, 3, 12, 5),
): readonly AuditEvent[] {
  const story = storyOf(run, 'etcd-replace-member-demo-0303', fromMs)
  const { tell, pass } = story
  tell('run.began', {}, beganOf('etcd-replace-member', 'Replace a member that is gone', 'demo', 'ada@ops-1'))
  pass(300)
  const [one, three] = [{ host: 'h1', leads: true }, { host: 'h3' }]
  action(story, { step: 'before', action: 'etcd.inspect' }, 'read', () => {
    for (const host of ['h1', 'h3']) etcdCall(story, { step: 'before', host }, 'Status', 4)
    etcdCall(story, { step: 'before', host: 'h2' }, 'Status', 3000, noRoute)
    return inspection({ 'etcd-1': one, 'etcd-2': { host: 'h2', down: noRoute }, 'etcd-3': three })
  })
  approve(story)
  pass(500)
  const remove = { step: 'swap/remove', summary: 'etcd-2: remove it', action: 'etcd.member.remove' }
  tell('guard.passed', remove, { asked: { cluster: 'demo', without: 'etcd-2' } })
  action(story, remove, 'disrupt', () => {
    etcdCall(story, { ...remove, host: 'h1' }, 'MemberRemove', 37)
    return { removed: 'etcd-2', voters: 2, quorum: 2, margin: 0 }
  })
  installAfterCrash(story)
  startAfterFailure(story)
  action(story, { step: 'swap/promote', action: 'etcd.member.promote' }, 'change', () => {
    for (const error of [notInSync, notInSync, notInSync, undefined]) {
      etcdCall(story, { step: 'swap/promote', host: 'h1' }, 'MemberPromote', 12, error)
      pass(1000)
    }
    return { promoted: 'etcd-4' }
  })
  action(story, { step: 'after', action: 'etcd.inspect' }, 'read', () => {
    for (const host of ['h1', 'h3', 'h4']) etcdCall(story, { step: 'after', host }, 'Status', 5)
    return inspection({ 'etcd-1': one, 'etcd-3': three, 'etcd-4': { host: 'h4' } })
  })
  ended(story, fromMs, 'done', '')
  const executions = [{ runId: run, events: 214, blob: digestOf(sampleBlobs[1]) }]
  tell('history.copied', {}, { status: 'COMPLETED', executions })
  return story.events
}

const notInSync = 'learner is not in sync with the leader'

function etcdCall(story: Story, place: Place, call: string, ms: number, error?: string): void {
  story.tell('etcd.begun', place, { call, request: {} })
  story.pass(ms)
  if (error === undefined) story.tell('etcd.done', place, { call, ms })
  else story.tell('etcd.failed', place, { call, message: error, ms })
}

/** The run asks for approval. One user's decision is refused, and another user approves. */
function approve(story: Story): void {
  const question = { ask: 1, step: 'consent' }
  tellEvidence(story, 'person.asked', {
    ...question,
    kind: 'asked',
    summary: 'Replace etcd-2 by a member on h4',
    what: 'approval',
    by: ['operator'],
    message:
      'Replace **etcd-2** (h2, not seen since 02:58) by a new member on h4. The margin is 0 until it is in.',
  })
  story.pass(94_000)
  const eve = { by: 'eve', door: 'temporal', identity: '4711@laptop-eve', comment: '' }
  const refusal = { outcome: 'refused', why: 'eve is not an operator.' }
  tellEvidence(story, 'person.refused', {
    ...question,
    kind: 'decision',
    decision: 'approve',
    ...eve,
    ...refusal,
  })
  story.pass(21_000)
  const grace = { by: 'grace', door: 'cli', identity: '99@ops-1', outcome: 'accepted' }
  const comment = 'h2 burnt its board, it is not coming back'
  tellEvidence(story, 'person.decided', {
    ...question,
    kind: 'decision',
    decision: 'approve',
    ...grace,
    comment,
  })
}

/** The worker dies during the installation, and the next attempt finds the job. */
function installAfterCrash(story: Story): void {
  const argv = ['install', '-m', '0755', '/var/cache/quorate/etcd-3.6.16/etcd', '/usr/local/bin/etcd']
  const place = { step: 'swap/stage', action: 'etcd.binary.install', host: 'h4' }
  const intent = { effect: 'change', with: { host: 'h4', version: '3.6.16' }, undo: false } as const
  story.tell('action.begun', { ...place, attempt: 1 }, intent)
  story.pass(900)
  story.tell('command.begun', { ...place, attempt: 1 }, { kind: 'job', argv, key: 'stage-1' })
  story.pass(14_000)
  const again = { ...place, attempt: 2 }
  story.tell('action.begun', again, intent)
  command(story, again, { host: 'h4', argv, ms: 1800, stdout: 'etcd Version: 3.6.16\n' })
  story.tell('action.done', again, { output: { version: '3.6.16' }, ms: 1900 })
}

/** etcd fails to start at first. An operator frees the port and retries. */
function startAfterFailure(story: Story): void {
  const place = { step: 'swap/start', summary: 'h4: start etcd', action: 'service.start' }
  const start = { host: 'h4', argv: ['systemctl', 'start', 'etcd'] }
  story.tell('action.begun', place, { effect: 'change', with: { host: 'h4' }, undo: false })
  command(story, place, { ...start, ms: 2300, code: 1, stderr: failure })
  const message = 'systemctl start etcd ended with 1 on h4: member 7c2f… could not bind 10.40.0.14:2380.'
  story.tell('action.failed', place, { message, ms: 2340 })
  const question = { ask: 2, step: 'swap/start' }
  tellEvidence(story, 'person.asked', {
    ...question,
    kind: 'asked',
    summary: place.summary,
    what: 'failed',
    message,
  })
  story.pass(1_260_000)
  const answer = { decision: 'retry', outcome: 'accepted', comment: 'an old etcd held the port, stopped it' }
  const ada = { by: 'ada@ops-1', door: 'chat:matrix' }
  tellEvidence(story, 'person.decided', { ...question, kind: 'decision', ...answer, ...ada })
  story.pass(400)
  action(story, place, 'change', () => {
    command(story, place, { ...start, ms: 1100 })
    return { active: true }
  })
}

const failure = [
  '{"level":"fatal","msg":"discovery failed","error":"listen tcp 10.40.0.14:2380: bind: address already in use"}',
  'Job for etcd.service failed because the control process exited with error code.',
  'See "systemctl status etcd.service" and "journalctl -xeu etcd.service" for details.',
  '',
].join('\n')

export const beganOf = (
  runbook: string,
  title: string,
  cluster: string,
  by: string,
): EventData['run.began'] => ({
  runbook,
  title,
  cluster,
  by,
  hash: 'a3f0c1d2'.repeat(8),
  program: digestOf(sampleBlobs[0]),
  inputs: { cluster, member: 'etcd-2', host: 'h4', soak: 10_000 },
  reason: 'h2 does not come back after the power cut',
  policy: { roles: { operator: ['ada', 'grace'] } },
})

export function tellEvidence(
  story: Story,
  name: `person.${'asked' | 'decided' | 'refused' | 'unanswered'}`,
  entry: Json,
): void {
  const at = new Date(story.nowMs()).toISOString()
  story.tell(name, {}, { entry: { ...Object.fromEntries(jsonEntries(entry)), at } })
}

export function ended(story: Story, startedMs: number, outcome: RunOutcome, message: string): void {
  const endedMs = story.nowMs()
  const gap = {
    longestGapMs: 1340,
    longestGapAtMs: startedMs + 119_000,
    longestGapDuring: 'swap/remove',
    unavailableMs: 1340,
  }
  const availability = {
    cluster: 'demo',
    sinceMs: startedMs,
    untilMs: endedMs,
    notMeasuredMs: 900,
    writes: { acknowledged: 11_873, failed: { noAnswerInTime: 2 }, firstMs: startedMs + 240, ...gap },
    reads: { acknowledged: 12_001, failed: {}, firstMs: startedMs + 230, longestGapMs: 88, unavailableMs: 0 },
  }
  const outputs = outcome === 'done' ? { version: '3.6.16', margin: 1 } : {}
  story.tell('run.ended', {}, { outcome, message, startedMs, endedMs, outputs, availability })
}
