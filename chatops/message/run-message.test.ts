import { expect, test } from '@jest/globals'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { lineText, text as textLine } from '../../views/run/lines.ts'
import { inChatWords } from './copyable.ts'
import { plainText } from './message.ts'
import { endMessage, runDetailsMessage, runMessage } from './run-message.ts'

const member = (name: string): MemberStatus => ({
  name,
  host: `host-of-${name}`,
  reachable: true,
  serves: 'no',
  healthy: false,
  why: 'It names no leader.',
  isLeader: false,
  isLearner: false,
  version: '3.6.16',
  lag: 0,
})

const run = { id: 'r', runbook: 'r', open: true, phase: 'running', startedMs: 0, progress: [] } as const

test('an old state of the members is shown with its time', () => {
  const standing = (atMs: number) =>
    plainText(runMessage({ ...run, sight: { atMs, members: [member('etcd-1'), member('etcd-2')] } }))
  expect(standing(Date.now())).toContain('Members: 0 of 2 healthy, no leader (not healthy: etcd-1, etcd-2)\n')
  expect(standing(1_000)).toContain('(not healthy: etcd-1, etcd-2), as of 00:00:01 UTC')
})

test('an inspection that found problems has no tick, and its advice is in the words of the chat', () => {
  const outputs = {
    problems: ['etcd-1 is down.'],
    next: { command: 'quorate run etcd-replace-member -c demo -i member=etcd-1' },
  }
  const ending = { phase: 'done', result: { outputs } } as never
  const text = plainText(
    endMessage({ ...run, open: false, phase: 'done', endedMs: 1000, ending }, undefined, []),
  )
  expect(text).toMatch(/^⚠️ r: done after 1.0 s, with 1 problem\n/)
  expect(text).toContain('next: @quorate run etcd-replace-member on demo member=etcd-1')
})

test('a skipped step is named with its reason, during the run and after it', () => {
  const [summary, reason] = ['defragment', 'It is compact.']
  const done = ['a', 'b', 'c'].map((step) => ({ step, summary: step, status: 'done', depth: 0 }))
  const steps = [{ step: 'd', summary, status: 'skipped', depth: 0, note: reason }, ...done]
  const status = { title: 'r', view: { phase: 'running', steps } } as never
  expect(plainText(runMessage({ ...run, status }))).toContain(
    '✔ 1 earlier step\n· defragment  (skipped, It is compact.)',
  )
  const ending = {
    phase: 'done',
    result: { outputs: {}, skipped: [{ step: 'd', summary, reason }] },
  } as never
  expect(plainText(endMessage({ ...run, open: false, phase: 'done', ending }, undefined, []))).toContain(
    'Skipped: defragment (It is compact.)',
  )
})

const ended = (outputs: object, more: object = {}) =>
  ({ ...run, open: false, phase: 'done', ending: { phase: 'done', result: { outputs } }, ...more }) as never

test('a result has the summary and what is left to do, and the details have the other outputs', () => {
  const done = ended({ summary: 'demo is serving.', clusterId: 'abc', todo: ['Restart the clients.'] })
  const text = plainText(endMessage(done, undefined, []))
  expect(text).toMatch(/demo is serving\.\nLeft to do:\n• Restart the clients\.\nMore: @quorate details r\n/)
  expect(text).not.toContain('abc')
  expect(plainText(runDetailsMessage(done))).toContain('cluster ID: abc')
})

test('a member that is down comes first, even after a run that is done', () => {
  const down = [{ cluster: 'demo', member: 'etcd-3', host: 'h3', state: 'stopped', changedMs: 0 }]
  expect(plainText(endMessage(ended({}, { down }), undefined, []))).toMatch(
    /^etcd-3 was down.*@quorate run cluster-diagnose on demo\n⚠️ r: done/s,
  )
})

test('a run that is starting does not call its requester unverified', () => {
  expect(plainText(runMessage({ ...run, phase: 'starting', by: 'ada' }))).not.toContain('unverified')
  expect(plainText(runMessage({ ...run, by: 'ada' }))).toContain('ada (unverified)')
})

test.each([
  ["quorate run a -c demo -i b=1 -i 'c=two words'", '@quorate run a on demo b=1 c="two words"'],
  ['quorate run a -c demo --override quorum', 'quorate run a -c demo --override quorum'],
  ['quorate doctor -i b=1', 'quorate doctor -i b=1'],
])('%s is offered as %s', (command, offered) => {
  expect(inChatWords([textLine(`Run \`${command}\`.`)]).map(lineText)).toEqual([`Run ${offered}.`])
})

test('the progress names the current phase once, and neither control flow nor steps that are not needed', () => {
  const steps = [
    ['restore', 'group', 'running', 0],
    ['stop etcd', undefined, 'running', 1],
    ['resume Patroni', undefined, 'notNeeded', 1],
    ['stage', 'group', 'pending', 1],
    ['copy', undefined, 'pending', 2],
    ['start etcd', undefined, 'pending', 1],
  ].map(([summary, role, status, depth]) => ({ step: summary, summary, role, status, depth }))
  const status = { title: 'r', view: { phase: 'running', steps } } as never
  expect(plainText(runMessage({ ...run, status }))).toContain('UTC\n● restore\n● stop etcd\n○ 2 to go\n')
})
