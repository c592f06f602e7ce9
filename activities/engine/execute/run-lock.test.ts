import { expect, test } from '@jest/globals'
import type { LockAddress, RunLock } from '../../../dsl/program/lock.ts'
import type { Effect } from '../../../dsl/program/program.ts'
import type { RunIdentity } from '../../../workflows/contract/ports.ts'
import { requireLocks, withGuardedCluster } from './run-lock.ts'

const inventory = {
  hosts: { web: {}, lb: {}, db: {} },
  clusters: { demo: { members: { m1: 'db' }, spares: [] } },
}

type Locks = Pick<RunIdentity, 'cluster' | 'lock'>

const call = (effect: Effect, host: string, locks: Locks) => ({
  action: { name: 'x', effect },
  prepared: { run: async () => ({}) },
  request: { run: { id: 'r', key: 'k', runbook: 'b', hash: 'h', ...locks }, with: { host } },
  inventory,
})

const hosts: Locks = { lock: { kind: 'hosts', label: '' } }
const name: Locks = { lock: { kind: 'name', label: 'shop' } }
const all: RunLock = { hosts: ['db', 'web'], clusters: ['demo'] }

test.each<[Effect, string, Locks, RunLock | undefined, string, RegExp | undefined]>([
  ['change', 'web', hosts, all, '', undefined],
  ['disrupt', 'web', hosts, all, '', undefined],
  ['change', 'db', hosts, all, '', undefined],
  ['read', 'lb', hosts, undefined, '', undefined],
  ['disrupt', 'web', name, undefined, '', undefined],
  ['change', 'lb', hosts, all, '', /locks only db and web/],
  ['change', 'web', hosts, undefined, '', /does not hold the lock on its hosts/],
  ['change', 'db', hosts, all, 'demo', /demo was ended/],
  ['change', 'db', hosts, { hosts: ['db'], clusters: [] }, '', /but did not when the run started/],
  ['disrupt', 'db', hosts, all, '', /only checked in runs that lock it/],
  ['change', 'db', name, undefined, '', /belongs to cluster demo/],
  ['change', 'web', name, undefined, 'shop', /shop was ended/],
  ['disrupt', 'web', {}, undefined, '', /holds no lock/],
])('%s on %s with %j, holding %j without %j', async (effect, host, locks, held, ended, why) => {
  const whyUnlocked = async (lock: LockAddress) =>
    Object.values(lock).includes(ended) ? `${ended} was ended` : undefined
  const refusal = await requireLocks(
    call(effect, host, locks),
    { whyUnlocked, lockedHosts: async () => held },
    new AbortController().signal,
  ).catch((error: unknown) => error)
  expect({ refusal }).toMatchObject({
    refusal: why && { guard: 'lock', message: expect.stringMatching(why) },
  })
})

test('a disruption that names no cluster is guarded if its host belongs to one', () => {
  const guarded = (host: string) => withGuardedCluster(call('disrupt', host, { cluster: 'demo' })).disrupts
  expect([guarded('db'), guarded('web')]).toEqual([{ cluster: 'demo', host: 'db' }, undefined])
})
