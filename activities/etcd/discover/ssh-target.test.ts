import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { sshRemarks } from './ssh-remarks.ts'
import { parseTarget, findSshRoute, routeLike } from './ssh-target.ts'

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
  const ssh = { user: 'ops', port: 2222, identity: '/srv/key', knownHosts: '/srv/known' }
  // The configuration of this machine may have settings that only `ssh` follows.
  const given = { ...ssh, config: '/dev/null' }
  const { host, identities } = await findSshRoute({ address: '127.0.0.1' }, given)
  expect(host).toMatchObject({ address: '127.0.0.1', ssh: { ...ssh, sudo: false } })
  expect(identities).toEqual(['/srv/key'])
  expect(
    (await findSshRoute({ address: '127.0.0.1', user: 'root', port: 22 }, given)).host.ssh,
  ).toMatchObject({
    user: 'root',
    port: 22,
  })
})

const directory = mkdtempSync(join(tmpdir(), 'quorate-ssh-config-'))
const config = join(directory, 'config')
afterAll(() => rmSync(directory, { recursive: true, force: true }))

/** `ssh -G` reads the configuration, and connects to nothing. */
function routeWith(text: string) {
  writeFileSync(config, `Host db\nHostName 127.0.0.2\n${text}\n`)
  return findSshRoute({ address: 'db' }, { config })
}

test.each([
  ['User ops\nPort 2222', false, []],
  ['ProxyJump 127.0.0.3', false, []],
  ['ForwardAgent yes\nIdentitiesOnly yes', false, [/does not follow identitiesonly and forwardagent/]],
  ['ProxyCommand nc %h %p', true, [/has proxycommand, so the inventory has transport: openssh/]],
  ['ProxyJump 127.0.0.3,127.0.0.4', true, [/has proxyjump/]],
  ['ProxyJump gate\nHost gate\nProxyCommand nc %h %p', true, [/bastion needs ssh/]],
  ['ProxyJump gate\nHost gate\nProxyJump db', true, [/bastion needs ssh/]],
  ['UserKnownHostsFile /a /b', true, [/has userknownhostsfile/]],
  ['GlobalKnownHostsFile /a', true, [/has globalknownhostsfile/]],
  ['IdentityAgent /a\nCiphers aes256-ctr', true, [/has ciphers and identityagent/]],
  [
    'CertificateFile /a\nStrictHostKeyChecking no',
    true,
    [/has certificatefile/, /not follow stricthostkeychecking/],
  ],
])('the configuration %j needs ssh: %s', async (text, isOpenSsh, remarks) => {
  const how = await routeWith(text)
  expect(how.host).toMatchObject({ address: '127.0.0.2' })
  expect(how.host.ssh.openssh).toEqual(isOpenSsh ? { config, alias: 'db' } : undefined)
  const seen = sshRemarks([{ name: 'db', isOpenSsh, how }]).map((remark) => remark.seen)
  expect(seen).toEqual(remarks.map((remark) => expect.stringMatching(remark)))
})

test('a configuration with an error is refused', async () => {
  await expect(routeWith('NoSuchSetting yes')).rejects.toThrow(/ssh cannot use .*nosuchsetting/)
})

test.each([
  ['', { like: 'db' }],
  ['Host 127.0.0.*\nProxyCommand nc %h %p', {}],
  ['Host etcd-2\nHostName 127.0.0.5', { alias: 'etcd-2' }],
])('with the further configuration %j, the host of another member gets %j', async (text, expected) => {
  const model = await routeWith(`ProxyCommand nc %h %p\n${text}`)
  const { host } = await routeLike(model, { name: 'etcd-2', address: '127.0.0.5' }, { config })
  expect([host.address, host.ssh.openssh]).toEqual(['127.0.0.5', { config, ...expected }])
})
