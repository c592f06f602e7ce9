import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals'
import type { Inventory, SshSettings } from '../../../dsl/inventory/inventory.ts'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { proxyTo } from '../../../test/support/link-proxy.ts'
import { hostNamed } from '../../common/look-up.ts'
import {
  type CommandObserver,
  type CommandOutcome,
  createHosts,
  type Hosts,
  type HostScope,
  type HostsOptions,
  SshHost,
} from './hosts.ts'
import { connectSettingsOf } from './login.ts'
import type { RemoteCommand, RemoteHost } from './remote-host.ts'
import { logInWithSsh2 } from './ssh2-login.ts'

let lab: HostsFixture
const opened: Hosts[] = []

beforeAll(async () => {
  lab = await launchHosts(['a', 'b'])
})
afterEach(async () => {
  await Promise.all(opened.splice(0).map((hosts) => hosts.close()))
})
afterAll(() => lab.stop())

/** The lab's inventory with host `a` changed. */
function changed(ssh: Partial<SshSettings>, address = '127.0.0.1'): Inventory {
  const { a, b } = lab.inventory.hosts
  if (a === undefined || b === undefined) throw new Error('the lab has no hosts a and b')
  return { ...lab.inventory, hosts: { a: { ...a, address, ssh: { ...a.ssh, ...ssh } }, b } }
}

function open(inventory: Inventory = lab.inventory, options: HostsOptions = {}): Hosts {
  const hosts = createHosts(inventory, options)
  opened.push(hosts)
  return hosts
}

const failure = async (promise: Promise<unknown>): Promise<Error> => {
  const outcome: unknown = await promise.catch((error: unknown) => error)
  if (outcome instanceof Error) return outcome
  throw new Error(`expected a failure, got ${JSON.stringify(outcome)}`)
}

test('stdin, both outputs and the exit code pass through', async () => {
  const result = await open()
    .host('a')
    .exec({ argv: ['sh', '-c', 'cat; echo "$1" >&2; exit 7', 'sh', 'é "$'], stdin: 'in\n' })
  expect(result).toMatchObject({ code: 7, stdout: 'in\n', stderr: 'é "$\n' })
})

test('a command killed by signal N has the exit code 128 + N', async () => {
  expect(
    (
      await open()
        .host('a')
        .exec({ argv: ['sh', '-c', 'kill -TERM $$'] })
    ).code,
  ).toBe(128 + 15)
})

describe.each([
  ['a session', {}],
  ['an open shell', { reads: true }],
] as const)('a long output in %s', (_name, flags) => {
  const argv = ['sh', '-c', 'seq 1 1000000; echo last']

  test('is whole, and the observer gets its last MiB', async () => {
    const seen: CommandOutcome[] = []
    const host = open().host('a', { onCommand: async () => async (outcome) => void seen.push(outcome) })
    const { stdout } = await host.exec({ argv, ...flags })
    expect([stdout.length, stdout.slice(0, 4), stdout.slice(-5)]).toEqual([6_888_901, '1\n2\n', 'last\n'])
    expect([seen[0]?.stdout.length, seen[0]?.lost?.stdout]).toEqual([2 ** 20, 6_888_901 - 2 ** 20])
  })

  test('is whole at 64 MiB, and beyond that an error that ends the command', async () => {
    const host = open().host('a')
    const most = await host.exec({ argv: ['head', '-c', String(64 * 2 ** 20), '/dev/zero'], ...flags })
    expect(most.stdout.length).toBe(64 * 2 ** 20)
    const endless = ['sh', '-c', 'echo $$ >"$1/endless"; trap "" PIPE; yes; sleep 60', 'sh', host.workDir]
    await host.exec({ argv: ['mkdir', '-p', host.workDir] })
    expect(await failure(host.exec({ argv: endless, ...flags }))).toMatchObject({
      name: 'ActionError',
      message: expect.stringContaining('on a printed more than 64 MiB'),
    })
    const gone = 'while grep -qs "^State:.[^Z]" "/proc/$(cat "$1/endless")/status"; do sleep 0.1; done'
    await host.exec({ argv: ['sh', '-c', gone, 'sh', host.workDir], timeoutMs: 10_000 })
  })

  test('of which only the end is kept cannot be read as stdout', async () => {
    const exited = await open()
      .host('a')
      .exec({ argv, keepsEnd: true, ...flags })
    expect([exited.cutStdout?.length, exited.cutStdout?.slice(-5)]).toEqual([2 ** 20, 'last\n'])
    expect(() => exited.stdout).toThrow('only the end of that was kept')
  })
})

test('commands wait when a host allows no more sessions', async () => {
  const host = open().host('a')
  const all = await Promise.all(Array.from({ length: 40 }, (_, i) => host.exec({ argv: ['echo', `${i}`] })))
  expect(all.map(({ stdout }) => stdout)).toEqual(all.map((_, i) => `${i}\n`))
})

test.each([1, 2])(
  'a host that allows %i sessions per login runs many commands at once',
  async (maxSessions) => {
    const few = await launchHosts(['a'], { maxSessions })
    try {
      const host = open(few.inventory).host('a')
      // Each command waits for all others, so the test passes only if they run at the same time.
      const script =
        'touch "together-$1"; while [ $(ls together-* | wc -l) -lt 6 ]; do sleep 0.1; done; echo "$1"'
      const each = Array.from({ length: 6 }, (_, i) =>
        host.exec({ argv: ['sh', '-c', script, 'sh', `${i}`] }),
      )
      expect((await Promise.all(each)).map(({ stdout }) => stdout.trim())).toEqual([
        '0',
        '1',
        '2',
        '3',
        '4',
        '5',
      ])
    } finally {
      await few.stop()
    }
  },
)

test('the error for a host that allows no session names the setting to change', async () => {
  const none = await launchHosts(['a'], { maxSessions: 0 })
  try {
    const error = await failure(
      open(none.inventory)
        .host('a')
        .exec({ argv: ['true'] }),
    )
    expect(error).toMatchObject({
      name: 'ActionError',
      message: expect.stringContaining('check MaxSessions'),
    })
  } finally {
    await none.stop()
  }
})

describe('a command that only reads', () => {
  const script = 'printf "%s" "$1"; echo "$2" >&2; exit 7'
  const reading = (host: RemoteHost, argv: readonly string[], more: Partial<RemoteCommand> = {}) =>
    host.exec({ argv, reads: true, ...more })

  test('has its own outputs and exit code, also after others in the same shell', async () => {
    const host = open().host('a')
    for (const [one = '', other = ''] of [
      ["it's \n $HOME\n", 'é'],
      ['', 'b'],
    ]) {
      const ran = await reading(host, ['sh', '-c', script, 'sh', one, other])
      expect(ran).toEqual({ code: 7, stdout: one, stderr: `${other}\n` })
    }
    expect((await reading(host, ['no-such-program'])).code).toBe(127)
    expect((await reading(host, ['sh', '-c', 'kill -TERM $$'])).code).toBe(128 + 15)
    expect((await reading(host, ['sh', '-c', 'cd /; umask 000; exit 3'])).code).toBe(3)
    expect((await reading(host, ['pwd'])).stdout.trim()).toBe(lab.home('a'))
  })

  test('shares one process with the next ones', async () => {
    const host = open().host('a')
    const parent = async () => (await reading(host, ['sh', '-c', 'echo $PPID'])).stdout
    const shell = await parent()
    expect([await parent(), await parent()]).toEqual([shell, shell])
  })

  test.each(["it's \\n %s $HOME\n\n", '-n', 'a\0b', 'é'.repeat(70_000)])(
    'gets its input unchanged: %#',
    async (stdin) => {
      const host = open().host('a')
      expect((await reading(host, ['cat'], { stdin })).stdout).toBe(stdin)
      expect(await reading(host, ['true'], { stdin })).toMatchObject({ code: 0, stderr: '' })
    },
  )

  test('runs beside many others', async () => {
    const host = open().host('a')
    const all = Array.from({ length: 20 }, (_, i) =>
      reading(host, ['sh', '-c', 'sleep 0.05; echo $1', 'sh', `${i}`]),
    )
    expect((await Promise.all(all)).map(({ stdout }) => stdout)).toEqual(all.map((_, i) => `${i}\n`))
  })

  test('is killed after its timeout, and the next one has another shell', async () => {
    const host = open().host('a')
    const argv = ['sh', '-c', 'trap "" HUP TERM; echo $$ >asleep; exec sleep 60']
    expect(await failure(reading(host, argv, { timeoutMs: 1000 }))).toMatchObject({
      name: 'ActionError',
      message: expect.stringContaining('did not finish within 1 s'),
    })
    const pid = read(join(lab.home('a'), 'asleep')).trim()
    await until(`process ${pid} is gone`, () => !runs(pid))
    expect((await reading(host, ['echo', 'next'])).stdout).toBe('next\n')
  })

  test('runs again after the connection broke', async () => {
    const host = open().host('a')
    const running = reading(host, [
      'sh',
      '-c',
      'echo x >>again; [ "$(wc -l <again)" -gt 1 ] || sleep 20; echo done',
    ])
    await until('the command runs', () => read(join(lab.home('a'), 'again')) !== '')
    await lab.processes['a']?.dropConnections()
    expect((await running).stdout).toBe('done\n')
  })

  test('runs on a host that allows one session per login', async () => {
    const few = await launchHosts(['a'], { maxSessions: 1 })
    try {
      const host = open(few.inventory).host('a')
      const all = Array.from({ length: 6 }, (_, i) => reading(host, ['echo', `${i}`]))
      expect((await Promise.all(all)).map(({ stdout }) => stdout)).toEqual(all.map((_, i) => `${i}\n`))
    } finally {
      await few.stop()
    }
  })
})

test('a command is killed after its timeout', async () => {
  const host = open().host('a')
  const marker = join(lab.home('a'), 'alive')
  const error = await failure(
    host.exec({ argv: ['sh', '-c', 'trap "" HUP TERM; echo $$ >alive; exec sleep 60'], timeoutMs: 2000 }),
  )
  expect(error).toMatchObject({
    name: 'ActionError',
    message: expect.stringContaining('did not finish within 2 s'),
  })
  const pid = readFileSync(marker, 'utf8').trim()
  await until(`process ${pid} is gone`, () => !runs(pid))
})

test('with sudo, jobs and privileged commands run as root', async () => {
  const rooted = await launchHosts(['a'], { path: pathWithSudo() })
  const { a } = rooted.inventory.hosts
  if (a === undefined) throw new Error('the lab has no host a')
  const host = open({ ...rooted.inventory, hosts: { a: { ...a, ssh: { ...a.ssh, sudo: true } } } }).host('a')
  const argv = ['sh', '-c', 'echo "rights: $SUDO"']
  try {
    expect((await host.exec({ argv })).stdout).toBe('rights: \n')
    expect((await host.exec({ argv, privileged: true })).stdout).toBe('rights: root\n')
    expect((await host.job('rooted', { argv })).stdout).toBe('rights: root\n')
  } finally {
    await rooted.stop()
  }
})

/** Returns a PATH with a fake sudo that allows any user and, like the real one, clears the environment. */
function pathWithSudo(): string {
  const directory = join(lab.dir, 'with-sudo')
  mkdirSync(directory)
  const script =
    '#!/bin/sh\n[ "$1 $2" = "-n --" ] || exit 1\nshift 2\nexec env -i SUDO=root PATH="$PATH" "$@"\n'
  writeFileSync(join(directory, 'sudo'), script, { mode: 0o755 })
  return `${directory}:${process.env['PATH']}`
}

test('a connection that broke while idle is opened again', async () => {
  const host = open().host('a')
  await host.exec({ argv: ['true'] })
  await lab.processes['a']?.dropConnections()
  expect((await host.exec({ argv: ['echo', 'again'] })).stdout).toBe('again\n')
})

test('without an exit code the outcome is unknown, and the command is not sent again', async () => {
  const host = open().host('a')
  const running = failure(host.exec({ argv: ['sh', '-c', 'echo once >>cut-log; sleep 20'] }))
  await until('the command runs', () => read(join(lab.home('a'), 'cut-log')) !== '')
  await lab.processes['a']?.dropConnections()
  expect(await running).toMatchObject({
    name: 'UnknownOutcomeError',
    message: expect.stringContaining('its exit code is unknown'),
  })
  expect(read(join(lab.home('a'), 'cut-log'))).toBe('once\n')
})

test('a dead link is detected in time', async () => {
  const proxy = await proxyTo(lab.processes['a']?.port ?? 0)
  try {
    const inventory = changed({ port: proxy.port })
    writeFileSync(
      inventory.hosts['a']?.ssh.knownHosts ?? '',
      `[127.0.0.1]:${proxy.port} ${lab.processes['a']?.publicKey}\n`,
      { flag: 'a' },
    )
    const host = open(inventory, {
      keepaliveIntervalMs: 200,
      keepaliveCount: 2,
      connectTimeoutMs: 3000,
    }).host('a')
    await host.exec({ argv: ['true'] })
    const startMs = Date.now()
    const running = failure(host.exec({ argv: ['sleep', '20'] }))
    proxy.freeze()
    expect((await running).name).toMatch(/UnknownOutcomeError|ActionError/)
    expect(Date.now() - startMs).toBeLessThan(10_000)
  } finally {
    await proxy.close()
  }
})

test('a host that stopped answering does not delay closing', async () => {
  const proxy = await proxyTo(lab.processes['a']?.port ?? 0)
  try {
    const inventory = changed({ port: proxy.port })
    const key = `[127.0.0.1]:${proxy.port} ${lab.processes['a']?.publicKey}\n`
    writeFileSync(inventory.hosts['a']?.ssh.knownHosts ?? '', key, { flag: 'a' })
    const hosts = open(inventory, { keepaliveIntervalMs: 60_000 })
    await hosts.host('a').exec({ argv: ['true'] })
    proxy.freeze()
    const startMs = Date.now()
    await hosts.close()
    expect(Date.now() - startMs).toBeLessThan(5_000)
  } finally {
    await proxy.close()
  }
})

test('a host may be reached through another', async () => {
  const hosts = open(changed({ via: 'b' }))
  const { stdout } = await hosts.host('a').exec({ argv: ['sh', '-c', 'echo $HOME'] })
  expect(stdout.trim()).toBe(lab.home('a'))
})

test.each<[string, () => Inventory, string, RegExp]>([
  [
    'nobody listens',
    () => changed({ port: 1 }),
    'ActionError',
    /Host a \(.*@127\.0\.0\.1:1\): the connection was refused\. Start/,
  ],
  [
    'a name that does not resolve',
    () => changed({}, 'no.such.host.invalid'),
    'ActionError',
    /address cannot be resolved/,
  ],
  [
    'another user',
    () => changed({ user: 'nobody-here' }),
    'ActionError',
    /Host a \(nobody-here@.*login failed with the key .*authorized_keys/,
  ],
  [
    'a key that is not there',
    () => changed({ identity: '/no/such/key' }),
    'InputError',
    /ssh\.identity of host a/,
  ],
  [
    'a file that is not a key',
    () => changed({ identity: lab.inventory.hosts['a']?.ssh.knownHosts ?? '' }),
    'ActionError',
    /is not a usable private key/,
  ],
  [
    'no known_hosts file',
    () => changed({ knownHosts: '/no/such/file' }),
    'InputError',
    /ssh\.knownHosts of host a/,
  ],
  [
    'an unknown host key',
    () => changed({ knownHosts: '/dev/null' }),
    'RefusedError',
    /SHA256:.*has no key for \[127\.0\.0\.1\]:\d+\. Compare/,
  ],
  [
    'a changed host key',
    () => changed({ knownHosts: otherKeyFile() }),
    'RefusedError',
    /presented the key SHA256:.* expects ssh-ed25519 SHA256:.*\(line 1\)/,
  ],
  ['hosts that go through each other', () => loop(), 'InputError', /form a loop: a -> b -> a/],
])('%s: the error names the problem and the host', async (_name, inventory, kind, message) => {
  const error = await failure(
    open(inventory())
      .host('a')
      .exec({ argv: ['true'] }),
  )
  expect(error).toMatchObject({ name: kind, message: expect.stringMatching(message) })
})

test('over OpenSSH, a job, a stream and a forwarded port work, also after the connection broke', async () => {
  const { a, b } = lab.inventory.hosts
  if (a === undefined || b === undefined) throw new Error('the lab has no hosts a and b')
  const { user, port, identity, knownHosts } = b.ssh
  const openssh = { config: '/dev/null', user, port, identity, knownHosts }
  const hosts = open({
    ...lab.inventory,
    hosts: { ...changed({ via: 'b' }).hosts, b: { ...b, ssh: { ...b.ssh, openssh } } },
  })
  const stdin = 'x'.repeat(5_000_000)
  for (const key of ['first', 'second']) {
    expect((await hosts.host('b').job(key, { argv: ['wc', '-c'], stdin })).stdout.trim()).toBe('5000000')
    expect((await hosts.host('b').exec({ argv: ['sh', '-c', 'cat; exit 255'], stdin })).code).toBe(255)
    expect((await hosts.host('a').exec({ argv: ['pwd'], reads: true })).stdout.trim()).toBe(lab.home('a'))
    await lab.processes['b']?.dropConnections()
  }
})

test('connecting to a host that never answers times out', async () => {
  const proxy = await proxyTo(lab.processes['a']?.port ?? 0)
  proxy.freeze()
  const error = await failure(
    open(changed({ port: proxy.port }), { connectTimeoutMs: 300 })
      .host('a')
      .exec({ argv: ['true'] }),
  )
  expect(error).toMatchObject({
    name: 'ActionError',
    message: expect.stringContaining('the connection failed'),
  })
  await proxy.close()
})

test('a login that times out while this process is stalled is tried again', async () => {
  let greetings = 0
  const onGreeting = () =>
    greetings++ === 0 && Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4500)
  const host = hostNamed(lab.inventory, 'a')
  const settings = { ...connectSettingsOf(host), connectTimeoutMs: 3000, onGreeting }
  const login = await logInWithSsh2(host, undefined, settings)
  await login.close()
  expect(greetings).toBe(2)
})

test('the error for an unknown host lists the known ones', () => {
  expect(() => open().host('c')).toThrow('inventory.yaml has no host c. Known hosts: a, b.')
})

test('the observer is called before each command is sent and after it ended', async () => {
  const events: object[] = []
  const host = open().host('a', {
    onCommand: async (sent) => {
      events.push(sent)
      return async (outcome) => void events.push(outcome)
    },
  })
  await host.exec({ argv: ['echo', 'hi'] })
  await failure(host.job('told', { argv: ['false'] }))
  expect(events).toMatchObject([
    { kind: 'exec', host: 'a', argv: ['echo', 'hi'] },
    { code: 0, stdout: 'hi\n', ms: expect.any(Number) },
    { kind: 'job', key: 'told', argv: ['false'] },
    { code: 1, error: expect.stringContaining('exited with code 1') },
  ])
})

const refuse = (): Promise<never> => Promise.reject(new Error('disk full'))

test('a command is not sent if the observer throws', async () => {
  await failure(
    open()
      .host('a', { onCommand: refuse })
      .exec({ argv: ['touch', 'sent'] }),
  )
  expect(read(join(lab.home('a'), 'sent'), 'absent')).toBe('absent')
})

test('the observer is also called for a stream', async () => {
  const argv = ['sh', '-c', 'cat >streamed']
  const stream = () => ({ stdin: Readable.from([Buffer.from('all of it')]) })
  await failure(sshHost({ onCommand: refuse }).send(argv, stream()))
  expect(read(join(lab.home('a'), 'streamed'), 'absent')).toBe('absent')
  const events: object[] = []
  const onCommand: CommandObserver = async (sent) => {
    events.push(sent)
    return async (outcome) => void events.push(outcome)
  }
  await sshHost({ onCommand }).send(argv, stream())
  expect(read(join(lab.home('a'), 'streamed'))).toBe('all of it')
  expect(events).toMatchObject([{ kind: 'exec', host: 'a', argv }, { code: 0 }])
})

function sshHost(scope: HostScope): SshHost {
  const host = open().host('a', scope)
  if (host instanceof SshHost) return host
  throw new Error('Host a is not an SshHost.')
}

const otherKeyFile = (): string => {
  const path = join(lab.dir, 'other_known_hosts')
  writeFileSync(path, `[127.0.0.1]:${lab.processes['a']?.port} ${lab.processes['b']?.publicKey}\n`)
  return path
}

function loop(): Inventory {
  const inventory = changed({ via: 'b' })
  const { a, b } = inventory.hosts
  return a === undefined || b === undefined
    ? inventory
    : { ...inventory, hosts: { a, b: { ...b, ssh: { ...b.ssh, via: 'a' } } } }
}

function read(path: string, otherwise = ''): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return otherwise
  }
}

/** Returns true if the process is running. A zombie does not count, because it has exited. */
function runs(pid: string): boolean {
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', pid], { encoding: 'utf8' })
  return stdout.trim() !== '' && !stdout.startsWith('Z')
}

async function until(what: string, holds: () => boolean, timeoutMs = 10_000): Promise<void> {
  const deadline = Date.now() + timeoutMs
  while (!holds()) {
    if (Date.now() > deadline) throw new Error(`waited ${timeoutMs} ms until ${what}`)
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}
