import { expect, test } from '@jest/globals'
import { parseTarget, findSshRoute } from './ssh-target.ts'

test.each([
  ['10.0.0.1', { address: '10.0.0.1' }],
  ['ops@etcd1.example', { address: 'etcd1.example', user: 'ops' }],
  ['ops@10.0.0.1:2222', { address: '10.0.0.1', user: 'ops', port: 2222 }],
  ['fd00::1', { address: 'fd00::1' }],
  ['ops@[fd00:0::1]:22', { address: 'fd00::1', user: 'ops', port: 22 }],
])('%s', (text, target) => expect(parseTarget(text)).toEqual(target))

test.each([
  ['https://10.0.0.1:2379', /is no host.*Write 10\.0\.0\.1/],
  ['10.0.0.1:99999', /is no host/],
  ['-oProxyCommand=x', /is no host/],
  ['ops@', /is no host/],
  ['', /is no host/],
])('"%s" is refused', (text, message) => expect(() => parseTarget(text)).toThrow(message))

test('what a person has given wins over the configuration of SSH', async () => {
  const given = { user: 'ops', port: 2222, identity: '/srv/key', knownHosts: '/srv/known' }
  const { host, identities } = await findSshRoute({ address: '127.0.0.1' }, given)
  expect(host).toMatchObject({ address: '127.0.0.1', ssh: { ...given, sudo: false } })
  expect(identities).toEqual(['/srv/key'])
  expect(
    (await findSshRoute({ address: '127.0.0.1', user: 'root', port: 22 }, given)).host.ssh,
  ).toMatchObject({
    user: 'root',
    port: 22,
  })
})
