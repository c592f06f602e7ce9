import { expect, test } from '@jest/globals'
import { readChanges } from './changes.ts'

test('settings have dashes or not, and an empty value removes one', () => {
  expect(
    readChanges(['quota-backend-bytes=8589934592', '--auto-compaction-mode = periodic', '-enable-v2=']),
  ).toEqual({
    settings: { 'quota-backend-bytes': '8589934592', 'auto-compaction-mode': 'periodic', 'enable-v2': '' },
    problems: [],
  })
})

test('a value can contain equals signs', () => {
  expect(readChanges(['feature-gates=InitialCorruptCheck=true']).settings).toEqual({
    'feature-gates': 'InitialCorruptCheck=true',
  })
})

test.each([
  ['no equals sign', ['quota-backend-bytes'], /Invalid setting "quota-backend-bytes"/],
  ['nothing', [''], /Invalid setting ""/],
  ['a variable', ['ETCD_NAME=a'], /Invalid setting/],
  ['the same twice', ['max-wals=1', '--max-wals=2'], /max-wals is specified more than once/],
  ['the name', ['name=b'], /name cannot be changed here/],
  ['an address', ['listen-peer-urls=http://a:1'], /addresses are managed through the member list/],
  ['force-new-cluster', ['force-new-cluster=true'], /removes all other members/],
])('%s is refused', (_what, texts, problem) => {
  expect(readChanges(texts).problems.join('\n')).toMatch(problem)
})

test('a value keeps the commas at which a command line has split it', () => {
  expect(readChanges(['cipher-suites=A', 'B', 'feature-gates=One=true', 'Two=false', 'proxy='])).toEqual({
    settings: { 'cipher-suites': 'A,B', 'feature-gates': 'One=true,Two=false', proxy: '' },
    problems: [],
  })
})
