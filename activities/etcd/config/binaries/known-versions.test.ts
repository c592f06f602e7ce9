import { expect, test } from '@jest/globals'
import { faultsOf } from './known-versions.ts'

/** The last release with each bug and the first without it, according to etcd's changelogs. */
test.each([
  ['3.5.22', '3.5.23', /defragmenting/],
  ['3.5.23', '3.5.24', /promoted learner/],
  ['3.5.25', '3.5.26', /removed long ago/],
  ['3.5.31', '3.5.32', /only administrators/],
  ['3.6.4', '3.6.5', /defragmenting/],
  ['3.6.11', '3.6.12', /only administrators/],
])('%s has a fault that %s has not', (last, first, fault) => {
  const has = (version: string): boolean => faultsOf(version).some(({ why }) => fault.test(why))
  expect([has(last), has(first)]).toEqual([true, false])
})

test.each(['3.5.27', '3.5.35', '3.6.8', '3.6.16', '3.7.3'])('%s has no known fault', (version) => {
  expect(faultsOf(version)).toEqual([])
})
