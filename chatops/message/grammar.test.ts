import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { type ChatCommand, parse, usages } from './grammar.ts'

test.each<[string, ChatCommand]>([
  ['', { kind: 'help' }],
  ['help', { kind: 'help' }],
  ['help etcd-backup', { kind: 'help', about: 'etcd-backup' }],
  ['RUN etcd-backup on demo', { kind: 'run', runbook: 'etcd-backup', inputs: { cluster: 'demo' } }],
  [
    'run etcd-migrate-node --cluster demo --input member=etcd-2 -i to=h4',
    { kind: 'run', runbook: 'etcd-migrate-node', inputs: { cluster: 'demo', member: 'etcd-2', to: 'h4' } },
  ],
  [
    'plan etcd-reconfigure on demo settings=“a=1 b=2” note="on fire"',
    {
      kind: 'plan',
      runbook: 'etcd-reconfigure',
      inputs: { cluster: 'demo', settings: 'a=1 b=2', note: 'on fire' },
    },
  ],
  [
    'run etcd-backup on demo because the disk of h2 is dying',
    { kind: 'run', runbook: 'etcd-backup', inputs: { cluster: 'demo' }, reason: 'the disk of h2 is dying' },
  ],
  [
    'run x on demo at 2027-03-01 02:00 Europe/Berlin at=home because it is quiet at night',
    {
      kind: 'run',
      runbook: 'x',
      inputs: { cluster: 'demo', at: 'home' },
      at: '2027-03-01 02:00 Europe/Berlin',
      reason: 'it is quiet at night',
    },
  ],
  [
    'run x --at 2027-03-01T02:00Z on at',
    { kind: 'run', runbook: 'x', inputs: { cluster: 'at' }, at: '2027-03-01T02:00Z' },
  ],
  ['run x on at', { kind: 'run', runbook: 'x', inputs: { cluster: 'at' } }],
  ['run etcd-backup cluster=', { kind: 'run', runbook: 'etcd-backup', inputs: { cluster: '' } }],
  ['status', { kind: 'status' }],
  ['status of', { kind: 'status', cluster: 'of' }],
  ['runs on demo', { kind: 'runs', cluster: 'demo' }],
  ['runs demo', { kind: 'runs', of: 'demo' }],
  ['runs page 2', { kind: 'runs', page: 2 }],
  ['runs etcd-recover on demo page 3', { kind: 'runs', of: 'etcd-recover', cluster: 'demo', page: 3 }],
  ['recoveries demo page 2', { kind: 'recoveries', cluster: 'demo', page: 2 }],
  ['summary `etcd-recover-demo-kfwtz`', { kind: 'summary', run: 'etcd-recover-demo-kfwtz' }],
  ['runbooks all', { kind: 'runbooks', all: true }],
  ['show kfwtz', { kind: 'show', run: 'kfwtz' }],
  ['cancel', { kind: 'cancel' }],
  ['approve', { kind: 'decide', decision: 'approve', comment: '' }],
  ['approve looks good', { kind: 'decide', decision: 'approve', comment: 'looks good' }],
  ['approve kfwtz looks good', { kind: 'decide', decision: 'approve', run: 'kfwtz', comment: 'looks good' }],
  [
    'reject etcd-migrate-node-demo-kfwtz not at noon',
    { kind: 'decide', decision: 'reject', run: 'etcd-migrate-node-demo-kfwtz', comment: 'not at noon' },
  ],
  ['approve ask=2 go', { kind: 'decide', decision: 'approve', ask: 2, comment: 'go' }],
  ['answer ask=3 prune', { kind: 'decide', decision: 'answer', ask: 3, value: 'prune', comment: '' }],
  ['confirm type=h2 done', { kind: 'decide', decision: 'confirm', typed: 'h2', comment: 'done' }],
  ['answer etcd-2', { kind: 'decide', decision: 'answer', value: 'etcd-2', comment: '' }],
  [
    'answer kfwtz “a b” because it fits',
    { kind: 'decide', decision: 'answer', run: 'kfwtz', value: 'a b', comment: 'it fits' },
  ],
  ['answer', { kind: 'decide', decision: 'answer', comment: '' }],
  ['yes', { kind: 'answer', yes: true }],
  ['No', { kind: 'answer', yes: false }],
  ['enroll bcdf-ghjk', { kind: 'enrol', code: 'bcdf-ghjk' }],
])('"%s" is parsed', (text, command) => {
  expect(parse(text)).toEqual({ ok: true, command })
})

test.each([
  ['rnu etcd-backup', /Unknown command "rnu"\. Did you mean "run"\? Nothing was changed\./],
  ['aprove', /Did you mean "approve"\?/],
  ['runn etcd-backup', /Did you mean "run" or "runs"\?/],
  ['constructor', /Unknown command/],
  ['hello there', /Say "help" to list commands/],
  ['run', /Missing runbook name\. Usage: run RUNBOOK/],
  ['run cluster=demo', /Missing runbook name/],
  ['run etcd-backup demo', /Unexpected argument "demo"\. Usage: run RUNBOOK \[on CLUSTER\]/],
  ['run etcd-backup on', /Missing cluster name/],
  ['run etcd-backup on a cluster=b', /cluster is specified twice: "a" and "b"/],
  ['run etcd-backup note="x', /Unmatched quotation mark/],
  ['yes please', /say just "yes"/],
  ['runs page 0', /Usage: runs/],
  ['enrol', /Usage: enrol CODE/],
  ['show a b', /Usage: show \[RUN\]/],
])('"%s" is an error', (text, message) => {
  const parsed = parse(text)
  expect(parsed.ok ? '' : parsed.message).toMatch(message)
})

test('a text that is too long is an error', () => {
  expect(parse('x'.repeat(5000))).toMatchObject({
    ok: false,
    message: expect.stringMatching(/longer than 4000 characters/),
  })
})

test('every command of the help exists', () => {
  for (const name of Object.keys(usages)) {
    const parsed = parse(name)
    expect(parsed.ok ? '' : parsed.message).not.toMatch(/Unknown command/)
  }
})

test('no text makes the parser throw, and a run always begins with "run"', () => {
  fc.assert(
    fc.property(fc.string({ unit: 'grapheme' }), (text) => {
      const parsed = parse(text)
      const runs = parsed.ok && parsed.command.kind === 'run'
      expect(!runs || /^\s*run\s/i.test(text)).toBe(true)
    }),
  )
})
