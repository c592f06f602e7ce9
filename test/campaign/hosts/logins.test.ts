import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import { parse, stringify } from 'yaml'
import { createHosts, type Hosts, type HostsOptions } from '../../../activities/host/ssh/hosts.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { actingOn } from '../../hosts/acting.ts'
import { editInventory } from '../../hosts/bare.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { eventually } from '../../support/until.ts'

type Settings = Readonly<Record<string, unknown>>

/** Typical corporate setups of keys, certificates and sudo, using OpenSSH's sshd, ssh-agent and ssh-keygen. */
describeOnHosts('logins', () => {
  let lab: HostsLab
  let root: string
  let agent: ChildProcess | undefined
  const opened: Hosts[] = []
  const [passphrase, password] = ['a pass phrase of $ome length', `it's a "sudo" $ecret \\n`]
  const transports = ['ssh2', 'openssh']
  const at = (name: string): string => join(root, name)
  const read = (name: string): string => readFileSync(at(name), 'utf8')
  const sh = (host: string, script: string) => shell(lab, host, script)
  const keygen = (...words: readonly string[]) => execFileSync('ssh-keygen', ['-q', ...words], { cwd: root })
  const onAll = (work: (host: string) => Promise<unknown>) =>
    Promise.all(lab.hosts.map(({ name }) => work(name)))

  beforeAll(async () => {
    delete process.env['SSH_AUTH_SOCK']
    root = mkdtempSync(join(tmpdir(), 'quorate-logins-'))
    lab = await startHostsLab({ directory: at('lab'), spares: 1 })
    const others = ['1', '2', '3', '4', '5', '6', '7'].map((number) => `other-${number}`)
    for (const name of ['authority', 'signed', 'in-agent', ...others])
      keygen('-t', 'ed25519', '-N', '', '-f', name)
    keygen('-t', 'ed25519', '-N', passphrase, '-f', 'locked')
    keygen('-t', 'ecdsa', '-m', 'PKCS8', '-N', '', '-f', 'pkcs8')
    keygen('-s', 'authority', '-I', 'ops', '-n', 'ops', 'signed.pub')
    writeFileSync(at('authorities'), `@cert-authority * ${read('authority.pub')}`)
    writeFileSync(at('passphrase'), `${passphrase}\n`)
    writeFileSync(at('password'), `${password}\n`)
    writeFileSync(at('wrong'), 'not the right one\n')
    await onAll(async (host) => {
      writeFileSync(at(`${host}.pub`), await sh(host, 'ssh-keygen -y -f /etc/ssh/ssh_host_ed25519_key'))
      keygen('-s', 'authority', '-I', host, '-h', '-n', lab.host(host).address, `${host}.pub`)
      const keys = ['in-agent', 'locked', 'pkcs8'].map((name) => read(`${name}.pub`)).join('')
      const files = [read(`${host}.pub`), read(`${host}-cert.pub`), read('authority.pub'), keys, password]
      expect(await lab.run(host, ['sh', '-c', setUp, 'set-up', ...files])).toMatchObject({ code: 0 })
    })
    agent = spawn('ssh-agent', ['-D', '-a', at('agent')], { stdio: 'ignore' })
    await eventually(async () => expect(existsSync(at('agent'))).toBe(true))
    const env = { ...process.env, SSH_AUTH_SOCK: at('agent') }
    execFileSync('ssh-add', ['-q', ...others.slice(0, 2), 'in-agent', ...others.slice(2)], { cwd: root, env })
    execFileSync('ssh-add', ['-q', 'lab/ssh/id_ed25519'], { cwd: root, env })
    writeFileSync(at('last.pub'), execFileSync('ssh-keygen', ['-y', '-f', at('lab/ssh/id_ed25519')]))
    rmSync(at('in-agent'))
  })
  afterEach(async () => {
    delete process.env['SSH_AUTH_SOCK']
    await Promise.all(opened.splice(0).map((hosts) => hosts.close()))
  })
  afterAll(async () => {
    agent?.kill()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  let files = 0
  async function hostWith(ssh: Settings, name = 'h4', options: HostsOptions = {}) {
    const own = { user: 'ops', identity: 'lab/ssh/id_ed25519', knownHosts: 'lab/ssh/known_hosts', ...ssh }
    const config = ssh['transport'] === 'openssh' && { config: '/dev/null' }
    const file = at(`inventory-${++files}.yaml`)
    const hosts = { [name]: { address: lab.host(name).address }, h1: { address: lab.host('h1').address } }
    writeFileSync(file, stringify({ inventory: 1, defaults: { ssh: { ...config, ...own } }, hosts }))
    const all = createHosts(await loadInventory(file), options)
    opened.push(all)
    return all.host(name)
  }
  const whoAmI = async (ssh: Settings) =>
    (await (await hostWith(ssh)).exec({ argv: ['id', '-un'], privileged: true })).stdout.trim()

  describe.each(transports)('over %s', (transport) => {
    test.each<[string, Settings]>([
      ['a key with a passphrase', { identity: 'locked', passphrase: 'file:passphrase' }],
      ['an authority in known_hosts', { knownHosts: 'authorities' }],
      ['an authority and a bastion', { knownHosts: 'authorities', via: 'h1' }],
      ['a key in the agent', { identity: undefined }],
      ['the ninth key of the agent, named by its public half', { identity: 'last.pub' }],
    ])('%s', async (what, ssh) => {
      if (what.includes('agent')) process.env['SSH_AUTH_SOCK'] = at('agent')
      expect(await whoAmI({ transport, ...ssh })).toBe('ops')
    })

    test.each<[string, Settings, RegExp]>([
      ['no passphrase', { identity: 'locked' }, /ssh\.passphrase/],
      ['a wrong passphrase', { identity: 'locked', passphrase: 'file:wrong' }, /ssh\.passphrase/],
      ['a passphrase that is not set', { passphrase: 'env:NOT_SET' }, /NOT_SET .* is not set/],
      ['a key that the host lacks', { identity: 'other-1' }, /login failed/],
      ['an unknown host key', { knownHosts: '/dev/null' }, /ompare the fingerprint/],
      ['a port without a server', { port: 23 }, /refused/],
    ])('%s: the error names the way out', async (_what, ssh, message) => {
      await expect(whoAmI({ transport, ...ssh })).rejects.toThrow(message)
    })

    test('a certificate of another authority does not count', async () => {
      writeFileSync(at('strangers'), `@cert-authority * ${read('other-1.pub')}`)
      await expect(whoAmI({ transport, knownHosts: 'strangers' })).rejects.toMatchObject({
        name: 'RefusedError',
      })
    })

    test('a copy goes from host to host with an authority in known_hosts', async () => {
      editInventory({ lab }, (source) => {
        const ssh = { transport, knownHosts: '../authorities' }
        for (const host of ['h1', 'h4']) source.hosts[host] = { ...source.hosts[host], ssh: { ...ssh } }
      })
      const acting = actingOn(lab.inventory)
      const copying = acting.act('dir.copy', { from: 'h1', to: 'h4', exact: false }, transport)
      try {
        expect(await copying).toMatchObject({ via: 'direct' })
      } finally {
        await acting.environment.close()
      }
    })
  })

  test('ssh ends when its worker is killed', async () => {
    await hostWith({ transport: 'openssh' }, 'h3')
    const program = `
      import { createHosts } from './dist/activities/host/ssh/hosts.js'
      import { loadInventory } from './dist/worker/inventory/inventory.js'
      await createHosts(await loadInventory(process.argv[1])).host('h3').exec({ argv: ['sleep', '20'] })`
    const worker = spawn(process.execPath, [
      '--input-type=module',
      '-e',
      program,
      at(`inventory-${files}.yaml`),
    ])
    const logins = () => sh('h3', 'ss -Htn state established sport = :22 | wc -l')
    await eventually(() => sh('h3', 'pgrep -u ops -x sleep'))
    expect(await logins()).toBe('1')
    worker.kill('SIGKILL')
    await eventually(async () => expect(await logins()).toBe('0'), 10_000)
  })

  describe('discovery', () => {
    const usual = (): string =>
      `IdentityFile ${at('lab/ssh/id_ed25519')}\nUserKnownHostsFile ${at('lab/ssh/known_hosts')}`
    const withKey = (name: string): string => usual().replace('lab/ssh/id_ed25519', name)

    async function discover(config: string, ...flags: readonly string[]) {
      const file = at(`found-${++files}.yaml`)
      writeFileSync(at('config'), `Host db\nHostName ${lab.host('h1').address}\nUser ops\n${config}\n`)
      const words = ['db', '--ssh-config', at('config'), '--inventory', file, '--cluster', 'demo', '--yes']
      const { code, out } = await quorate(['inventory', 'discover', ...words, ...flags])
      expect(code === 0 || out).toBe(true)
      expect(await quorate(['inventory', 'check', '--inventory', file])).toMatchObject({ code: 0 })
      const { defaults, hosts } = parse(readFileSync(file, 'utf8')) as Record<
        string,
        Record<string, Settings>
      >
      expect(Object.keys(hosts ?? {})).toEqual(expect.arrayContaining(['h1', 'h2', 'h3']))
      return { out: out.replace(/\s+/g, ' '), ssh: defaults?.['ssh'], hosts }
    }

    const proxy = (): string =>
      `ProxyCommand ssh -F /dev/null -i ${at('lab/ssh/id_ed25519')} -o UserKnownHostsFile=${at('authorities')} ops@${lab.host('h4').address} socat - TCP:%h:%p`

    test.each<[string, () => string, string | undefined, RegExp]>([
      ['a plain key', () => `${usual()}\nForwardAgent yes`, undefined, /ignores forwardagent/],
      ['an authority', () => usual().replace('lab/ssh/known_hosts', 'authorities'), undefined, /was written/],
      ['the agent', () => withKey('in-agent'), undefined, /requires a key from your SSH agent/],
      ['a certificate', () => withKey('signed'), 'openssh', /your key has a certificate/],
      ['a key in PKCS#8', () => withKey('pkcs8'), 'openssh', /only ssh can log in/],
      ['a ProxyCommand', () => `${usual()}\n${proxy()}`, 'openssh', /sets proxycommand/],
      [
        'a second known_hosts',
        () => `UserKnownHostsFile /dev/null ${at('authorities')}\n${usual()}`,
        'openssh',
        /sets userknown/,
      ],
      [
        'a global known_hosts',
        () => `UserKnownHostsFile /dev/null\nGlobalKnownHostsFile ${at('authorities')}\n${usual()}`,
        'openssh',
        /sets globalknown/,
      ],
    ])('with %s', async (what, config, transport, remark) => {
      if (what === 'the agent') process.env['SSH_AUTH_SOCK'] = at('agent')
      const { out, ssh } = await discover(config())
      expect([ssh?.['transport'], ssh?.['sudo'], out]).toEqual([
        transport,
        true,
        expect.stringMatching(remark),
      ])
    })

    test('with a passphrase and a password for sudo, which it writes as references', async () => {
      await onAll((host) => sudoers(host, 'ops ALL=(ALL) ALL'))
      const flags = ['--passphrase', `file:${at('passphrase')}`, '--sudo-password', `file:${at('password')}`]
      expect((await discover(withKey('locked'), ...flags)).ssh).toMatchObject({
        passphrase: 'file:passphrase',
        sudo: true,
        sudoPassword: 'file:password',
      })
      const refused = await quorate(['inventory', 'discover', 'db', '--sudo-password', password])
      expect([refused.code, refused.out.includes('$ecret')]).toEqual([2, false])
    })
  })

  /** Replaces the lab's sudo rules, so that sudo uses Debian's defaults and PAM. */
  const sudoers = (host: string, rules: string) => lab.writeFile(host, '/etc/sudoers.d/ops', `${rules}\n`)
  const [asks, tty, free] = [
    'Defaults timestamp_timeout=0\nops ALL=(ALL) ALL',
    'Defaults requiretty\n',
    'ops ALL=(ALL) NOPASSWD:ALL',
  ]
  const sudoPassword = 'file:password'

  describe.each(transports)('sudo over %s', (transport) => {
    test.each<[string, string, Settings]>([
      ['a password', asks, { sudoPassword }],
      ['requiretty', `${tty}${free}`, {}],
      ['both, and a log of all input', `Defaults log_input,log_output\n${tty}${asks}`, { sudoPassword }],
      ['requiretty on a host without Python', `${tty}${free}`, {}],
      ['a password that it does not ask for', free, { sudoPassword }],
      ['neither, after jobs have run as root', free, {}],
    ])('with %s', async (what, rules, ssh) => {
      await sudoers('h4', rules)
      if (what.includes('Python')) await sh('h4', 'mv /usr/bin/python3 /usr/bin/python3.away')
      try {
        const host = await hostWith({ transport, sudo: true, ...ssh })
        const argv = ['sh', '-c', 'id -un; cat; echo said >&2; exit $0']
        const stdin = `first\r\n\x03\x04${'x'.repeat(300_000)}`
        const expected = { stdout: `root\n${stdin}`, stderr: 'said\n' }
        expect(await host.exec({ argv: [...argv, '7'], stdin, privileged: true })).toEqual({
          code: 7,
          ...expected,
        })
        expect(await host.job(`${transport} ${what}`, { argv: [...argv, '0'], stdin })).toEqual({
          code: 0,
          ...expected,
        })
        const reading = Array.from({ length: 8 }, () =>
          host.exec({ argv: ['id', '-un'], privileged: true, reads: true }),
        )
        expect((await Promise.all(reading)).map(({ stdout }) => stdout).join('')).toBe('root\n'.repeat(8))

        const late = host.exec({
          argv: ['sh', '-c', 'trap "" HUP; sleep 77'],
          privileged: true,
          timeoutMs: 3000,
        })
        await expect(late).rejects.toThrow(/did not finish/)
        await eventually(async () => expect(await sh('h4', 'pgrep -fc "^sleep 77" || true')).toBe('0'))

        const waits =
          'echo once >>/run/starts; until [ -e /run/go ]; do sleep 0.1; done; cat /run/starts; rm /run/go /run/starts'
        const job = host.job(`cut ${transport} ${what}`, { argv: ['sh', '-c', waits] })
        await eventually(() => sh('h4', 'cat /run/starts'))
        const processes = await sh('h4', 'cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ 2>/dev/null; true')
        await sh('h4', 'kill $(pgrep -u ops -x sshd-session); touch /run/go')
        expect((await job).stdout).toBe('once\n')
        expect(processes).not.toContain('$ecret')
        expect(
          await sh('h4', `grep -rlF '$ecret' /var/lib/quorate; journalctl | grep -F '$ecret'; true`),
        ).toBe('')
      } finally {
        if (what.includes('Python')) await sh('h4', 'mv /usr/bin/python3.away /usr/bin/python3')
      }
    })

    test('without the password, the error names the setting', async () => {
      await sudoers('h4', asks)
      const host = await hostWith({ transport, sudo: true })
      await expect(host.exec({ argv: ['true'], privileged: true })).rejects.toThrow(/ssh\.sudoPassword/)
      await expect(host.job(`none ${transport}`, { argv: ['true'] })).rejects.toThrow(/ssh\.sudoPassword/)
    })

    test('a wrong password is sent once, and a corrected one at once', async () => {
      await sudoers('h4', asks)
      writeFileSync(at('changing'), 'not the right one\n')
      const failures = async () =>
        Number(await sh('h4', `journalctl | grep -c 'sudo:auth): authentication failure' || true`))
      const before = await failures()
      const host = await hostWith({ transport, sudo: true, sudoPassword: 'file:changing' })
      const asRoot = () => host.exec({ argv: ['id', '-un'], privileged: true })
      for (const all of [[1, 2, 3], [4]])
        await Promise.all(all.map(() => expect(asRoot()).rejects.toThrow(/rejected the password/)))
      await eventually(async () => expect(await failures()).toBe(before + 1))
      writeFileSync(at('changing'), `${password}\n`)
      expect((await asRoot()).stdout).toBe('root\n')
    })

    test('a member moves where sudo needs a password and a terminal', async () => {
      await onAll((host) => sudoers(host, `${tty}${asks}`))
      editInventory({ lab }, ({ hosts }) => {
        const ssh = { transport, sudoPassword: 'file:../password' }
        for (const host of Object.keys(hosts)) hosts[host] = { ...hosts[host], ssh: { ...ssh } }
      })
      const [from, to] = transport === 'ssh2' ? ['h1', 'h4'] : ['h4', 'h1']
      const acting = actingOn(lab.inventory)
      try {
        expect(await acting.act('dir.copy', { from, to, exact: false }, `to-${to}`)).toMatchObject({
          via: 'relay',
          viaBecause: `sudo on ${to} needs a password or a terminal`,
        })
        await acting.move('etcd-1', from, to)
        await acting.act('inventory.move', { member: 'etcd-1', host: to })
        await eventually(
          async () => expect(await acting.act('etcd.inspect')).toMatchObject({ healthy: true }),
          60_000,
        )
      } finally {
        await acting.environment.close()
      }
    })
  })
})

/** Disables PerSourcePenalties on h4, because the tests cause more failed logins than sshd allows from one address. */
const setUp = String.raw`set -e
cd /etc/ssh
printf '%s\n' "$1" >ssh_host_ed25519_key.pub
printf %s "$2" >ssh_host_ed25519_key-cert.pub
printf %s "$3" >authority.pub
printf %s "$4" >>/home/ops/.ssh/authorized_keys
printf 'ops:%s\n' "$5" | chpasswd
printf 'HostCertificate /etc/ssh/ssh_host_ed25519_key-cert.pub\nTrustedUserCAKeys /etc/ssh/authority.pub\n' >sshd_config.d/logins.conf
[ "$(uname -n)" != h4 ] || echo PerSourcePenalties no >>sshd_config.d/logins.conf
systemctl restart ssh
`
