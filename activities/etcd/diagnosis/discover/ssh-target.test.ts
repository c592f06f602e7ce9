import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from '@jest/globals'
import { sshRemarks } from './ssh-remarks.ts'
import { parseTarget, findSshRoute, findRouteLike } from './ssh-target.ts'

test.each([
  ['10.0.0.1', { address: '10.0.0.1' }],
  ['ops@etcd1.example', { address: 'etcd1.example', user: 'ops' }],
  ['ops@10.0.0.1:2222', { address: '10.0.0.1', user: 'ops', port: 2222 }],
  ['fd00::1', { address: 'fd00::1' }],
  ['ops@[fd00:0::1]:22', { address: 'fd00::1', user: 'ops', port: 22 }],
])('%s', (text, target) => expect(parseTarget(text)).toEqual(target))

test.each([
  ['https://10.0.0.1:2379', /is not a valid host.*Use 10\.0\.0\.1/],
  ['10.0.0.1:99999', /is not a valid host/],
  ['-oProxyCommand=x', /is not a valid host/],
  ['ops@', /is not a valid host/],
  ['', /is not a valid host/],
])('"%s" is refused', (text, message) => expect(() => parseTarget(text)).toThrow(message))

test('what a person has given wins over the configuration of SSH', async () => {
  const ssh = { user: 'ops', port: 2222, identity: '/srv/key', knownHosts: '/srv/known' }
  // Ignore this machine's SSH configuration, which may have options that only `ssh` supports.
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

/** Resolves a route with this SSH configuration. `ssh -G` only reads the configuration and does not connect. */
function routeWith(text: string) {
  writeFileSync(config, `Host db\nHostName 127.0.0.2\n${text}\n`)
  return findSshRoute({ address: 'db' }, { config })
}

test.each([
  ['User ops\nPort 2222', false, []],
  ['ProxyJump 127.0.0.3', false, []],
  ['ForwardAgent yes\nIdentitiesOnly yes', false, [/ignores identitiesonly and forwardagent/]],
  ['ProxyCommand nc %h %p', true, [/sets proxycommand, so the inventory uses transport: openssh/]],
  ['ProxyJump 127.0.0.3,127.0.0.4', true, [/sets proxyjump/]],
  ['ProxyJump gate\nHost gate\nProxyCommand nc %h %p', true, [/bastion requires ssh/]],
  ['ProxyJump gate\nHost gate\nProxyJump db', true, [/bastion requires ssh/]],
  ['UserKnownHostsFile /a /b', true, [/sets userknownhostsfile/]],
  ['GlobalKnownHostsFile /a', true, [/sets globalknownhostsfile/]],
  ['IdentityAgent /a\nCiphers aes256-ctr', true, [/sets ciphers and identityagent/]],
  [
    'CertificateFile /a\nStrictHostKeyChecking no',
    true,
    [/sets certificatefile/, /ignores stricthostkeychecking/],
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
  const { host } = await findRouteLike(model, { name: 'etcd-2', address: '127.0.0.5' }, { config })
  expect([host.address, host.ssh.openssh]).toEqual(['127.0.0.5', { config, ...expected }])
})
