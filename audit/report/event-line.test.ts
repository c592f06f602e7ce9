import { expect, test } from '@jest/globals'
import { eventNames } from '../record/events-page.ts'
import { describe as line } from './event-line.ts'
import type { AuditEvent } from '../record/event.ts'

const nothing = { bytes: 0, sha256: '', head: '', tail: '' }
const command = { kind: 'exec', argv: ['systemctl', 'restart', 'etcd'], ms: 412, stdout: nothing }
const ended = { outputs: {}, startedMs: 0, endedMs: 200_000 }

const rows: readonly (readonly [AuditEvent['name'], unknown, string])[] = [
  [
    'run.began',
    { by: 'anna', runbook: 'etcd-recover', cluster: 'prod', reason: 'two\nmembers lost' },
    'anna (unverified) started etcd-recover on prod: two members lost',
  ],
  [
    'run.refused',
    { by: 'anna', runbook: 'etcd-recovr', inputs: {}, reason: 'disk full' },
    'anna (unverified) could not start etcd-recovr (reason given: disk full)',
  ],
  [
    'action.done',
    { ms: 412, output: { skippedBecause: 'It is compact.' } },
    'etcd.remove: skipped (412 ms): It is compact.',
  ],
  ['run.ended', { ...ended, outcome: 'done', message: '' }, 'the run finished: done (3 min 20 s)'],
  [
    'run.ended',
    { ...ended, outcome: 'rolledBack', message: 'No quorum' },
    'the run finished: rolled back (3 min 20 s): No quorum',
  ],
  [
    'run.requested',
    { by: 'anna' },
    'the start request is not signed, so the run is waiting for confirmation',
  ],
  [
    'run.admitted',
    { by: 'anna', signer: 'chat', rule: 'all' },
    'a worker admitted the run requested by anna (verified), under the rule "all"',
  ],
  [
    'run.admitted',
    { by: 'anna', adoptedBy: 'ben' },
    'ben (unverified) adopted the run requested by anna (unverified)',
  ],
  [
    'decision.checked',
    {
      decision: 'approve',
      by: 'ben',
      signer: 'ben',
      harm: { cluster: 'prod', kind: 'outage' },
      emergency: true,
    },
    'the policy permits "approve" by ben (verified), for an outage of prod, with EMERGENCY ACCESS',
  ],
  ['run.cancelAsked', { entry: {} }, 'an unknown user cancelled the run'],
  [
    'run.reloaded',
    { ask: 2, by: 'ada', hash: 'cd'.repeat(32), program: '', inputs: {}, difference: [] },
    'ada (unverified) reloaded the runbook, and the run goes on with program cdcdcdcdcdcd',
  ],
  ['run.rechecked', { ask: 1, changes: [] }, 'nothing has changed, so the scheduled run starts'],
  [
    'run.rechecked',
    { ask: 1, changes: ['It is late.'] },
    'the earlier approvals no longer count: It is late.',
  ],
  ['run.planned', { plan: 'ab'.repeat(32), fingerprint: {} }, 'the run is executing plan abababababab'],
  ['run.measured', { availability: {} }, `the cluster's availability was measured`],
  ['recovery.decided', { decision: {} }, 'the source and the loss of the recovery were determined'],
  ['action.begun', { effect: 'disrupt', with: {}, undo: false }, 'etcd.remove: started (disrupt)'],
  [
    'action.begun',
    { effect: 'read', with: {}, undo: true, gate: 'healthy' },
    'etcd.remove: rollback started (read), polling until healthy',
  ],
  ['action.found', { output: {}, ms: 30 }, 'etcd.remove: already in place (30 ms)'],
  ['action.done', { output: {}, ms: 12_400, polls: 3 }, 'etcd.remove: done (12.4 s, 3 polls)'],
  ['action.failed', { message: 'no', ms: 900 }, 'etcd.remove: failed (900 ms): no'],
  ['action.unknown', { message: 'link lost', ms: 900 }, 'etcd.remove: outcome unknown (900 ms): link lost'],
  [
    'action.refused',
    { message: 'no quorum', ms: 9, guard: 'quorum' },
    'etcd.remove: refused by quorum: no quorum',
  ],
  ['action.cancelled', { message: 'stopped', ms: 900 }, 'etcd.remove: cancelled (900 ms): stopped'],
  ['guard.passed', { asked: {} }, 'guard check passed'],
  [
    'guard.overridden',
    { guard: 'quorum', refusal: 'two are down', by: 'ben', comment: 'I know', reason: 'r' },
    'ben overrode the guard "quorum": I know; the guard reported: two are down',
  ],
  [
    'output.printed',
    { execution: 'a', stream: 'stdout', from: 0, lines: ['a', 'b'], sizes: [2, 2] },
    'printed 2 lines to stdout: b',
  ],
  ['command.begun', { ...command, kind: 'job' }, 'running job systemctl restart etcd'],
  [
    'command.begun',
    { ...command, argv: ['sh', '-c', 'set -e\nexit 0', 'stop', 'it is'] },
    "running stop (script, 2 lines) 'it is'",
  ],
  [
    'command.done',
    { ...command, code: 0, stderr: { ...nothing, head: 'warn' } },
    'systemctl restart etcd: exit code 0 (412 ms)',
  ],
  [
    'command.failed',
    { ...command, code: 1, stderr: { ...nothing, head: 'a\n', tail: 'b\nUnit not found.\n' } },
    'systemctl restart etcd: exit code 1 (412 ms): Unit not found.',
  ],
  [
    'command.failed',
    { ...command, signal: 'KILL', stderr: nothing },
    'systemctl restart etcd: terminated by KILL (412 ms)',
  ],
  [
    'command.failed',
    { ...command, error: 'no such host', stderr: nothing },
    'systemctl restart etcd: not run (412 ms): no such host',
  ],
  [
    'command.unknown',
    { ...command, error: 'link lost', stderr: nothing },
    'systemctl restart etcd: outcome unknown (412 ms): link lost',
  ],
  ['etcd.begun', { call: 'MemberRemove', request: {} }, 'calling etcd: MemberRemove'],
  ['etcd.done', { call: 'MemberRemove', ms: 20 }, 'etcd MemberRemove: done (20 ms)'],
  [
    'etcd.failed',
    { call: 'MemberRemove', ms: 20, message: 'not found' },
    'etcd MemberRemove: failed (20 ms): not found',
  ],
  [
    'etcd.unknown',
    { call: 'MemberRemove', ms: 20, message: 'no answer' },
    'etcd MemberRemove: outcome unknown (20 ms): no answer',
  ],
  [
    'person.asked',
    { entry: { summary: 'Remove etcd-3', message: 'It is down' } },
    'asked: Remove etcd-3: It is down',
  ],
  [
    'person.decided',
    { entry: { by: 'ben', decision: 'approve', comment: 'go' } },
    'ben (unverified) decided approve: go',
  ],
  [
    'person.refused',
    { entry: { by: 'ben', decision: 'approve', why: 'not yours' } },
    'refused: ben (unverified) tried to decide approve: not yours',
  ],
  ['person.unanswered', { entry: { message: 'after 1 h' } }, 'no decision before the timeout: after 1 h'],
  ['person.decided', { entry: null }, 'an unknown user decided'],
  [
    'history.copied',
    {
      status: 'FAILED',
      executions: [
        { runId: 'x', events: 40, blob: 'y' },
        { runId: 'z', events: 2, blob: 'y' },
      ],
    },
    `Temporal's history was copied: FAILED, 42 events in 2 executions`,
  ],
  ['record.incomplete', { missing: 2 }, "the audit log lacks 2 steps that Temporal's history has"],
  ['record.interrupted', { failure: 'It is down.' }, 'etcd.remove: waited for the audit log: It is down.'],
  [
    'record.bypassed',
    { reason: 'the fire first', failure: 'the disk is full', held: 1 },
    'continued without the audit log (the fire first), because the disk is full; 1 event buffered in memory',
  ],
]

test.each(rows)('%s %j', (name, data, expected) => {
  const event = { v: 1, seq: 1, run: 'r', workflow: 'w', id: 'i', at: '', name, action: 'etcd.remove', data }
  expect(line(event as unknown as AuditEvent)).toBe(expected)
})

test('every event has a line', () => {
  expect(new Set(rows.map(([name]) => name))).toEqual(new Set(eventNames))
})

test('the line names the step, the host and a repeated attempt', () => {
  const event = {
    v: 1,
    seq: 1,
    run: 'r',
    workflow: 'w',
    id: 'i',
    at: '',
    name: 'guard.passed',
    data: { asked: {} },
  }
  expect(line({ ...event, step: 'stop[2]', host: 'etcd-2', attempt: 3 } as unknown as AuditEvent)).toBe(
    'stop[2] etcd-2: guard check passed [attempt 3]',
  )
})
