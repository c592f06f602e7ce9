import { expect, test } from '@jest/globals'
import { etcd } from '../../dsl/etcd/plugin.ts'
import type { Values } from '../../dsl/util/json.ts'
import { whyNotPermitted } from './admit.ts'

const planned = (situation: string) => ({ decision: { situation } })

test.each<[string[], string, Values, string | undefined]>([
  [['etcd-recover'], 'recover.plan', planned('replace'), 'etcd-restore-over'],
  [['mine', 'etcd-recover'], 'recover.plan', planned('replace'), 'etcd-restore-over'],
  [['etcd-recover', 'etcd-force-stop'], 'service.stopServing', {}, 'etcd-restore-over'],
  [['etcd-recover'], 'recover.plan', planned('down'), undefined],
  [['etcd-recover'], 'service.stop', {}, undefined],
  [['etcd-force-stop'], 'service.stopServing', {}, undefined],
])('within %j, %s with %j also needs the permission for %s', (runbooks, action, input, runbook) => {
  expect(etcd.permissionFor({ runbooks, action, input })).toBe(runbook)
})

const inventory = {
  hosts: {},
  clusters: { demo: { members: {}, labels: {} }, other: { members: {}, labels: {} } },
}
const policy = {
  roles: { team: ['ada', 'bob'], leads: ['ada'] },
  allow: [
    { name: 'team', roles: ['team'], may: ['run'], runbooks: ['etcd-recover'] },
    { name: 'plans', roles: ['team'], may: ['plan'] },
    { name: 'leads', roles: ['leads'], may: ['run'], clusters: ['demo'] },
  ],
}
const target = { runbook: 'etcd-recover', clusters: ['demo'], hosts: [] }

test.each<[string, object, boolean]>([
  ['a person who may run both', { by: 'ada' }, true],
  ['a person who may only run the first', { by: 'bob' }, false],
  ['a plan by that person', { by: 'bob', kind: 'plan' }, true],
  [
    'a person who may run the second on another cluster',
    { by: 'ada', target: { ...target, clusters: ['other'] } },
    false,
  ],
  ['a schedule that no rule allows, whoever created it', { standing: 'schedule', creator: 'ada' }, false],
])('the permission for a second runbook, given %s', (_, more, isPermitted) => {
  const given = [policy, { kind: 'run', target, ...more }, 'etcd-restore-over', inventory]
  expect(whyNotPermitted(...(given as unknown as Parameters<typeof whyNotPermitted>))).toEqual(
    isPermitted ? undefined : expect.stringContaining('etcd-restore-over'),
  )
})
