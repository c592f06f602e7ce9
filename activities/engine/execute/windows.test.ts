import { expect, test } from '@jest/globals'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import { catalogue } from '../../catalogue.ts'
import type { Action, ActionContext } from '../action/action.ts'
import { guardWindow } from './windows.ts'

const members = { m1: 'h1', m2: 'h2', m3: 'h3' }
const inventory = { clusters: { demo: { name: 'demo', members, spares: ['h4'], leftOut: ['h5'] } } }
const run = { id: 'r', key: 'k', runbook: 'a-book', hash: '', cluster: 'demo' }

interface Case extends Partial<ActionRequest> {
  readonly action?: string
  readonly ill?: string
  readonly isOpen?: true
  readonly isRepeated?: true
  readonly hasOverridden?: true
}

async function verdict({
  action: name = 'service.stop',
  ill,
  isOpen,
  isRepeated,
  hasOverridden,
  ...more
}: Case) {
  const request = { run, step: 's', undo: false, with: { cluster: 'demo', host: 'h1' }, ...more }
  const action = catalogue.get(name) as Action
  const statuses = Object.entries(members).map(([member, host]) => ({
    name: member,
    host,
    healthy: member !== ill,
  }))
  const context = { run, inventory, isRepeated, members: async () => statuses, rule: () => 'majority' }
  return guardWindow(
    { action, prepared: action.prepare(request.with), request },
    context as unknown as ActionContext,
    async () => (isOpen ? undefined : 'It is closed.'),
    hasOverridden ? [{ guard: 'health', why: '' }] : [],
  ).then(
    (overridden) => (overridden.length > 0 ? 'overridden' : 'goes'),
    (error: { guard?: string }) => (error.guard === 'window' ? 'waits' : Promise.reject(error)),
  )
}

const on = (host: string) => ({ with: { cluster: 'demo', host } })
const all = {
  action: 'service.stopTogether',
  with: { cluster: 'demo', hosts: ['h1', 'h2', 'h3'], outage: true },
}
const defragment = { action: 'etcd.defragment', with: { cluster: 'demo', member: 'm1' } }

test.each<[string, Case, string]>([
  ['a healthy member', {}, 'waits'],
  ['a pause of a member', defragment, 'waits'],
  ['a spare', on('h4'), 'waits'],
  ['all members', all, 'waits'],
  ['a healthy member beside one that has just faltered', { ill: 'm2' }, 'waits'],
  ['the next member', { windows: { continues: ['h2'] } }, 'waits'],
  ['an open window', { isOpen: true }, 'goes'],
  ['a change that disrupts nothing', { action: 'service.start' }, 'goes'],
  ['an unhealthy member', { ill: 'm1' }, 'goes'],
  ['a healthy member of an unhealthy cluster, by an override', { ill: 'm2', hasOverridden: true }, 'goes'],
  ['all members of an unhealthy cluster', { ...all, ill: 'm2' }, 'goes'],
  ['a host that was left out', on('h5'), 'goes'],
  ['a recommended repair', { windows: { isRepair: true } }, 'goes'],
  ['a recovery', { quorum: 'lost' }, 'goes'],
  ['a rollback', { undo: true }, 'goes'],
  ['clean-up', { ignoresCancel: true }, 'goes'],
  ['the same member again', { windows: { continues: ['m1'] } }, 'goes'],
  ['the member on the same host', { ...defragment, windows: { continues: ['h1'] } }, 'goes'],
  ['a step whose worker died', { isRepeated: true }, 'goes'],
  ['an emergency', { overrides: [{ guard: 'window', by: 'ada', comment: '', reason: '' }] }, 'overridden'],
])('the window guard and %s', async (_name, given, expected) => {
  expect(await verdict(given)).toBe(expected)
})
