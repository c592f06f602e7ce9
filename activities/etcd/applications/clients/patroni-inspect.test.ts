import { expect, test } from '@jest/globals'
import { patroniConfigIn } from '../patroni/config-file.ts'
import { switchoverCommand } from './patroni-inspect.ts'

test.each([
  ['/service/shop/', undefined, 'switchover shop'],
  ['/service/shop/1/', undefined, 'switchover shop --group 1'],
  ['/service/shop/0/', 'citus: { group: 0 }', '-c /etc/patroni switchover --group 0'],
  ['/our/pg/15/', 'scope: 15', '-c /etc/patroni switchover'],
])('the switchover of %s with the configuration %j', (prefix, text, words) => {
  const file = text === undefined ? undefined : { path: '/etc/patroni', config: patroniConfigIn(text) }
  expect(switchoverCommand(prefix, 'a', file)).toBe(`patronictl ${words} --leader a`)
})
