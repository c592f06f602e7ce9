import { expect, test } from '@jest/globals'
import { withBlanks } from '../../../common/blank.ts'
import { recoveryFigures, recoveryQuestion } from './figures.ts'
import { consequencesForLeases } from './lease-consequences.ts'

const census = { keys: 3, prefixes: [], patroni: ['/service/shop'] }
const backup = { way: 'snapshot', survey: { newestBackup: { leased: census } } }
const survivor = (entries: number, dropped = 0) => ({
  choice: { way: 'survivor', host: 'h1', survey: { lossByHost: { h1: { entries, dropped } } } },
})
const unread = ['leases-end', 'patroni-possible']

test.each([
  ['an uncounted backup', {}, unread],
  ['a counted backup', { choice: backup }, ['patroni-held', 'leases-end']],
  ['prepared data', { replaced: { beganAt: 'now', census } }, ['patroni-held', 'leases-end']],
  ['data without leases', { replaced: { beganAt: 'now' } }, ['no-leases']],
  [
    'a declared Patroni that could not be put on hold',
    { replaced: { beganAt: 'now', unplaced: ['h1'] } },
    ['patroni-absent', 'no-leases'],
  ],
  [
    'a declared Patroni',
    { plan: { patroni: [{ prefix: '/service/shop/' }] } },
    ['patroni-held', 'leases-end'],
  ],
  ['keepLeases', { choice: { ...backup, keepLeases: true } }, ['revived-leases', 'patroni-unprotected']],
  ['a complete survivor', survivor(0), ['leases-kept']],
  ['a survivor that lags', survivor(1), unread],
  ['a survivor that may lag', survivor(-1), unread],
  ['a survivor that drops entries', survivor(0, 1), unread],
])('%s', (_, given, codes) => {
  const filled = withBlanks(recoveryQuestion, { choice: { way: 'snapshot' }, ...given })
  const asked = recoveryQuestion.parse(filled)
  expect(consequencesForLeases(asked, recoveryFigures(asked)).map(({ code }) => code)).toEqual(codes)
})
