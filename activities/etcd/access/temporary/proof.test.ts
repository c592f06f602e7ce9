import { expect, test } from '@jest/globals'
import type { LoggedRequest } from './added-log.ts'
import { type ExpectedLog, foreignRequests, whyUnproven } from './proof.ts'

type Entry = Omit<LoggedRequest, 'index' | 'hasUser'> & { readonly hasUser?: boolean }

const logOf = (entries: readonly Entry[]) =>
  entries.map((one, at) => ({ index: at + 1, hasUser: true, ...one }))
const sent = (counts: Record<string, number>) => ({ sent: new Map(Object.entries(counts)) })

const txn = { kind: 'Txn', tag: 'run' } as const
const [first, second] = [
  { ...txn, digest: 'a' },
  { ...txn, digest: 'b' },
]
const repeated = sent({ Txn: 2, 'Txn again': 1 })
const grant = { kind: 'LeaseGrant', lease: '7', seconds: 60 } as const
const revoke = { kind: 'LeaseRevoke', lease: '7' } as const
const expiry = { ...revoke, hasUser: false }
const earlier = { index: 2, kinds: ['LeaseGrant'], tag: 'run' } as const

test.each<[string, readonly Entry[], Partial<ExpectedLog>, readonly number[]]>([
  ['only bookkeeping', [{ kind: 'none' }], {}, []],
  ['own transactions', [txn, txn], sent({ Txn: 2 }), []],
  ['one more, even with the tag', [txn, txn], sent({ Txn: 1 }), [2]],
  ['a copy of a repeated transaction', [first, first, second], repeated, []],
  ['a repeated transaction that was applied once', [first, second], repeated, []],
  ['a stranger in place of its copy', [first, txn, second], repeated, [3]],
  ['a copy after a later transaction', [first, second, first], repeated, [3]],
  ['a copy of one that was not repeated', [first, first], sent({ Txn: 1 }), [2]],
  ['a grant of another lease', [grant], sent({ 'LeaseGrant 8': 2 }), [1]],
  ['another kind', [{ kind: 'Put' }], sent({ Txn: 1 }), [1]],
  ['changes without a revision', [{ kind: 'auth' }, grant, { kind: 'membership' }], {}, [1, 2, 3]],
  ['a write through the peer port', [{ kind: 'Put', hasUser: false }], {}, [1]],
  ['an expiry', [expiry], {}, []],
  ['a revocation', [revoke], {}, [1]],
  ['a revocation of another lease', [revoke], sent({ 'LeaseRevoke 8': 1 }), [1]],
  ['an expiry, then our revocation', [expiry, revoke], sent({ 'LeaseRevoke 7': 1 }), []],
  ['an expiry with authentication', [revoke], { mayUseAuth: true }, []],
  ['a new lease that is due', [grant, expiry], { ...sent({ 'LeaseGrant 7': 1 }), seconds: 61 }, []],
  ['one that is not', [grant, revoke], { ...sent({ 'LeaseGrant 7': 1 }), seconds: 5, mayUseAuth: true }, [2]],
  [
    'a lease that we granted again, and somebody revoked',
    [revoke, grant, revoke],
    { ...sent({ 'LeaseGrant 7': 1, 'LeaseRevoke 7': 1 }), seconds: 5, mayUseAuth: true },
    [3],
  ],
  ['an earlier attempt', [txn, grant], { earlier }, []],
  ['a stranger during it', [{ kind: 'Txn', tag: '' }, { kind: 'Put' }], { earlier }, [1, 2]],
  ['a stranger after it', [txn, grant, grant], { earlier }, [3]],
])('%s', (_what, entries, expected, foreign) => {
  const found = foreignRequests(logOf(entries), { through: 0, mayUseAuth: false, ...expected })
  expect(found.map(({ index }) => index)).toEqual(foreign)
})

test.each([
  [[4, 5, 6], true],
  [[4, 5, 5, 6, 7], true],
  [[4, 5], false],
  [[4, 6], false],
  [[], false],
])('a log with the indexes %j proves the data up to 6: %s', (indexes, proves) => {
  const log = indexes.map((index) => ({ index, kind: 'none', hasUser: false }) as const)
  expect(whyUnproven(log, { through: 6, mayUseAuth: false }, 'h1') === '').toBe(proves)
})
