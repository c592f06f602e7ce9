import { expect, test } from '@jest/globals'
import { v2Obstacle } from './v2-content.ts'

/** The output of `etcdutl check v2store` in 3.5.32 and later (etcdutl/etcdutl/check_command.go). */
test.each([
  ['No custom content found in both v2store and WAL records.', 0, '', ''],
  ['Error: detected custom content in v2store', 1, 'prevent etcd 3.6 from starting', ''],
  ['Error: detected custom v2 content in WAL records', 1, 'in its log', 'in its log'],
  ['Error: detected custom v2 content in both v2store and WAL records', 1, 'in its log', 'in its log'],
  ['Error: unknown command "check"', 1, 'Could not check', 'Could not check'],
])('%s', (said, code, expected, whenSkipped) => {
  const answer = { name: 'etcd-1', host: 'h1', binDir: '/opt/etcd', code, said }
  const obstacles = [false, true].map((skipsCheck) => v2Obstacle({ ...answer, skipsCheck }))
  expect(obstacles).toEqual([expected, whenSkipped].map((words) => expect.stringContaining(words)))
  expect(obstacles.map((text) => text === '')).toEqual([expected === '', whenSkipped === ''])
})
