import { expect, test } from '@jest/globals'
import { redirectRules } from './redirect-rules.ts'

const v4 = { former: '10.0.0.1', address: '10.1.0.1', port: 2380 }
const v6 = { former: 'fd00::1', address: 'fd01::1', port: 2380 }

test('each family has a table of its own, which is replaced as a whole', () => {
  const rules = redirectRules('my-demo', [v4, v6])
  expect(rules).toContain('table ip quorate_readdress_my_demo\ndelete table ip quorate_readdress_my_demo\n')
  expect(rules.match(/ip daddr 10\.0\.0\.1 tcp dport 2380 dnat to 10\.1\.0\.1\n/g)).toHaveLength(2)
  expect(rules.match(/ip6 daddr fd00::1 tcp dport 2380 dnat to fd01::1\n/g)).toHaveLength(2)
})

test('without redirections both tables are removed', () => {
  expect(redirectRules('demo', [])).toBe(
    'table ip quorate_readdress_demo\ndelete table ip quorate_readdress_demo\n' +
      'table ip6 quorate_readdress_demo\ndelete table ip6 quorate_readdress_demo\n',
  )
})
