import { expect, test } from '@jest/globals'
import { backupAt, decided, outage, related, survivorOn } from '../../../../test/support/samples/recovery.ts'
import { isRestoring, type RecoveryRequest } from './decision.ts'
import { consequencesForLeases } from './lease-consequences.ts'

const census = { keys: 3, prefixes: [], patroni: ['/service/shop'] }
const [backup, counted] = [{ copies: [backupAt(100)] }, { copies: [backupAt(100, { leased: census })] }]
const survivor = (commit = 150) => survivorOn('h1', 100, { log: { term: 2, index: 150, commit } })
const ahead = survivorOn('h2', 100, { log: { term: 2, index: 151, commit: 149 } })
const unread = ['leases-end', 'patroni-possible']

test.each<[string, object, Partial<RecoveryRequest>, object, string[]]>([
  ['an uncounted backup', backup, {}, {}, unread],
  ['a counted backup', counted, {}, {}, ['patroni-held', 'leases-end']],
  ['prepared data', backup, {}, { replaced: { census } }, ['patroni-held', 'leases-end']],
  ['data without leases', backup, {}, { replaced: {} }, ['no-leases']],
  [
    'a declared Patroni that could not be put on hold',
    backup,
    {},
    { replaced: { unplaced: ['h1'] } },
    ['patroni-absent', 'no-leases'],
  ],
  [
    'a declared Patroni',
    backup,
    {},
    { plan: { patroni: [{ prefix: '/service/shop/' }] } },
    ['patroni-held', 'leases-end'],
  ],
  ['keepLeases', counted, { keepLeases: true }, {}, ['revived-leases', 'patroni-unprotected']],
  ['a complete survivor', { copies: [survivor()] }, {}, {}, ['leases-kept']],
  ['a survivor that lags', { copies: related(survivor(), ahead) }, {}, {}, unread],
  ['a survivor that may lag', { copies: [survivor()], voters: 3 }, {}, {}, unread],
  ['a survivor that drops entries', { copies: [survivor(149)] }, {}, {}, unread],
])('%s', (_, survey, request, found, codes) => {
  const decision = decided(outage(survey), request, found)
  expect(isRestoring(decision) && consequencesForLeases(decision).map(({ code }) => code)).toEqual(codes)
})
