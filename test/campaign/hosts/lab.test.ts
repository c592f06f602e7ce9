import { spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { createEtcdClient } from '../../../lab/etcd-client.ts'
import { packageRoot } from '../../../lab/layout.ts'
import { runCommand } from '../../../lab/programs/run-command.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { runningLabs, endLab, sweepDeadLabs } from '../../../lab/hosts/registry.ts'
import { traces } from '../../hosts/traces.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import { until } from '../../support/until.ts'

/** Waits up to 20 s for `holds` to return true. */
const soon = (what: string, holds: () => Promise<boolean> | boolean): Promise<void> =>
  until(what, holds, 20_000, 100)

describeOnHosts('a hosts lab with every kind of host', () => {
  let directory = ''
  let lab: HostsLab
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-hosts-lab-'))
    const extras = ['haproxy', 'docker', 'supervise', 'script'] as const
    lab = await startHostsLab({ directory: join(directory, 'lab'), spares: 1, extras })
  })
  afterEach(() => lab?.heal())
  afterAll(async () => {
    await lab?.stop()
    rmSync(directory, { recursive: true, force: true })
  })

  const output = async (host: string, script: string): Promise<string> => {
    const { stdout, stderr, code } = await lab.run(host, ['sh', '-c', script])
    return code === 0 ? stdout.trim() : `${code}: ${stderr.trim()}`
  }

  const put = async (address: string, tls = lab.tls): Promise<string> => {
    const client = createEtcdClient(`${address}:2379`, tls)
    try {
      return (await client.put('key', 'value', 1500)).kind
    } finally {
      client.close()
    }
  }
  const putOn = (host: string): Promise<string> => put(lab.host(host).address)

  const ssh = (host: string, ...command: readonly string[]): Promise<string> => {
    const file = (name: string): string => join(lab.directory, 'ssh', name)
    const options = [
      `UserKnownHostsFile=${file('known_hosts')}`,
      'GlobalKnownHostsFile=/dev/null',
      'StrictHostKeyChecking=yes',
      'BatchMode=yes',
      'ConnectTimeout=5',
    ].flatMap((option) => ['-o', option])
    const target = `ops@${lab.host(host).address}`
    return runCommand('ssh', ['-F', 'none', '-i', file('id_ed25519'), ...options, target, ...command], {
      timeoutMs: 20_000,
    })
  }

  test('systemd reports no failed unit on any host', async () => {
    for (const { name } of lab.hosts)
      expect([name, await output(name, 'systemctl is-system-running --wait')]).toEqual([name, 'running'])
  })

  test('the SSH key permits a login, and the user may become root', async () => {
    expect((await ssh('h4', 'sudo', '-n', 'id', '-un')).trim()).toBe('root')
    expect((await ssh('h4', 'hostname')).trim()).toBe('h4')
  })

  test('members accept only clients with a certificate of the authority', async () => {
    expect(await putOn('h1')).toBe('acknowledged')
    const { stdout } = await lab.run('h4', [
      'curl',
      '--insecure',
      '--silent',
      '--show-error',
      `https://h1:2379/health`,
    ])
    expect(stdout).toBe('')
    await expect(
      runCommand('curl', ['--silent', '--fail', `http://${lab.host('h1').address}:2379/health`], {
        timeoutMs: 9000,
      }),
    ).rejects.toThrow(/curl exited with/)
  })

  test('the data has a disk of its own, and the network has no route to the outside', async () => {
    expect(await output('h1', 'stat -f -c %T /var/lib/etcd/member')).toBe('ext2/ext3')
    expect(await output('h1', 'ip route get 192.0.2.1')).toMatch(/unreachable/)
  })

  test('a host that is cut off accepts no writes, and the others do', async () => {
    await lab.cutOff('h1')
    expect(await putOn('h1')).not.toBe('acknowledged')
    await soon('h2 and h3 to accept writes', async () => (await putOn('h2')) === 'acknowledged')
    // The host itself must not see why it is cut off.
    expect(await output('h1', 'nft list ruleset')).toBe('')
    await lab.heal('h1')
    await soon('h1 to be back', async () => (await putOn('h1')) === 'acknowledged')
  })

  test('a cut can apply to one direction and to some hosts', async () => {
    const sees = (from: string, to: string) =>
      output(from, `ping -c 1 -W 1 ${to} >/dev/null && echo yes || echo no`)
    await lab.cutOff('h4', { from: ['h1'], direction: 'out' })
    expect([await sees('h4', 'h1'), await sees('h4', 'h2')]).toEqual(['no', 'yes'])
    // UDP needs no reply, so it shows which direction is blocked.
    const listen = (on: string) => output(on, 'timeout 3 socat -u UDP-RECV:7777 STDOUT | head -c 4')
    const say = (from: string, to: string) =>
      output(from, `sleep 0.5; printf word | socat -u STDIN UDP-SENDTO:${to}:7777`)
    expect((await Promise.all([listen('h4'), say('h1', 'h4')]))[0]).toBe('word')
    expect((await Promise.all([listen('h1'), say('h4', 'h1')]))[0]).toBe('')
  })

  test('a cut can apply to one port', async () => {
    await lab.cutOff('h2', { ports: [2380] })
    expect(await output('h1', 'timeout 2 bash -c "echo >/dev/tcp/h2/2379" && echo open')).toBe('open')
    expect(await output('h1', 'timeout 2 bash -c "echo >/dev/tcp/h2/2380" || echo lost')).toBe('lost')
  })

  test('a killed host stops at once, and boots again with its disk', async () => {
    await output('h3', 'echo kept >/var/lib/kept; sync')
    await lab.kill('h3')
    expect(lab.state('h3')).toBe('off')
    expect(await putOn('h3')).not.toBe('acknowledged')
    await lab.boot('h3')
    expect(await output('h3', 'cat /var/lib/kept')).toBe('kept')
    await soon('its member to accept writes', async () => (await putOn('h3')) === 'acknowledged')
    expect(await output('h3', 'systemctl restart ssh.service && echo restarted')).toBe('restarted')
  })

  test('a frozen host does not answer', async () => {
    lab.freeze('h2')
    expect(lab.state('h2')).toBe('frozen')
    expect(await putOn('h2')).not.toBe('acknowledged')
    lab.thaw('h2')
    await soon('it to answer', async () => (await putOn('h2')) === 'acknowledged')
  })

  test('a full disk accepts no data, not even from root', async () => {
    await lab.fillDisk('h4')
    expect(await output('h4', 'head -c 8192 /dev/zero >/var/lib/etcd/more')).not.toBe('')
    await lab.freeDisk('h4')
    expect(await output('h4', 'rm -f /var/lib/etcd/more; head -c 8192 /dev/zero >/var/lib/etcd/more')).toBe(
      '',
    )
  })

  test.each(['db', 'wal'] as const)('etcd does not start from a corrupt %s', async (part) => {
    await lab.stopEtcd('h1')
    await output('h1', 'cp -a /var/lib/etcd /var/lib/etcd.good')
    await lab.corruptData('h1', part)
    await expect(lab.startEtcd('h1')).rejects.toThrow(/systemctl start etcd.service exited with code 1/)
    await lab.stopEtcd('h1')
    await output(
      'h1',
      'rm -rf /var/lib/etcd && mv /var/lib/etcd.good /var/lib/etcd; systemctl reset-failed etcd',
    )
    await lab.startEtcd('h1')
    await soon('it to be back', async () => (await putOn('h1')) === 'acknowledged')
  })

  test('etcd can be suspended, continued and killed, and systemd starts it again', async () => {
    await lab.signalEtcd('h2', 'STOP')
    expect(await putOn('h2')).not.toBe('acknowledged')
    await lab.signalEtcd('h2', 'CONT')
    await soon('it to answer', async () => (await putOn('h2')) === 'acknowledged')
    const before = await output('h2', 'pidof etcd')
    await lab.signalEtcd('h2', 'KILL')
    await soon('it to be back', async () => (await putOn('h2')) === 'acknowledged')
    expect(await output('h2', 'pidof etcd')).not.toBe(before)
  })

  test('SSH refuses a host after its key changed', async () => {
    await lab.changeHostKey('h4')
    await expect(ssh('h4', 'true')).rejects.toThrow(/Host key verification failed/)
  })

  test('the load balancer passes TLS connections through, also without h1', async () => {
    expect(await putOn('lb')).toBe('acknowledged')
    await lab.stopEtcd('h1')
    await soon('a write without h1', async () => (await putOn('lb')) === 'acknowledged')
    await lab.startEtcd('h1')
  })

  test('etcd runs in Docker, and its data directory can be renamed', async () => {
    await lab.writeFile('dk', '/etc/etcd/etcd.yaml', 'name: alone\ndata-dir: /var/lib/etcd\n')
    await lab.startEtcd('dk')
    const health = 'curl --silent http://127.0.0.1:2379/health'
    await soon('it to serve', async () => /"true"/.test(await output('dk', health)))
    await lab.stopEtcd('dk')
    expect(await output('dk', `${health}; echo $?`)).toBe('7')
    expect(await output('dk', 'mv /var/lib/etcd /var/lib/etcd.aside && ls /var/lib/etcd.aside')).toBe(
      'member',
    )
  })

  test.each([
    ['daemontools', 'sv', '/etc/service/etcd/run', 'svstat /etc/service/etcd | grep -c ": up"'],
    ['scripts', 'sc', '/usr/local/sbin/etcd-start', 'etcd-status && echo 1'],
  ])('etcd runs under %s', async (_what, host, file, running) => {
    const before = await lab.readFile(host, file)
    await lab.writeFile(host, file, before.replace(/ {2}--data-dir/, '  --name=alone \\\n$&'))
    await lab.startEtcd(host)
    await soon(
      'it to serve',
      async () =>
        /"true"/.test(await output(host, 'curl --silent http://127.0.0.1:2379/health')) ||
        (await output(host, 'ss -ltn')).includes(':2379'),
    )
    expect(await output(host, running)).toBe('1')
    expect(await output(host, 'stat -c %U /var/lib/etcd/member')).toBe('etcd')
    await lab.stopEtcd(host)
    await soon('it to be gone', async () => (await output(host, 'pidof etcd || echo none')) === 'none')
  })
})

describeOnHosts('starting and ending hosts labs', () => {
  let directory = ''
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-hosts-lab-'))
  })
  afterAll(async () => {
    for (const lab of runningLabs().filter((each) => each.directory.startsWith(directory)))
      await endLab(lab.number)
    rmSync(directory, { recursive: true, force: true })
  })

  const small = { members: 1, spares: 0 }

  test('two labs run at once, and nothing of them remains on this machine', async () => {
    const [one, two] = await Promise.all(
      [true, false].map((tls) => startHostsLab({ ...small, tls, directory: join(directory, `tls-${tls}`) })),
    )
    if (one === undefined || two === undefined) throw new Error('impossible')
    expect(one.number).not.toBe(two.number)
    expect(await traces(one.number)).not.toEqual([])
    await Promise.all([one.stop(), two.stop()])
    expect([...(await traces(one.number)), ...(await traces(two.number))]).toEqual([])
    expect(existsSync(join(one.directory, 'hosts/h1/disk.img'))).toBe(false)
    await one.stop()
  })

  test('a bare lab has hosts but no cluster', async () => {
    const lab = await startHostsLab({
      ...small,
      directory: join(directory, 'bare'),
      start: false,
      tls: false,
    })
    try {
      expect(lab.members).toEqual({})
      expect(lab.spares).toEqual(['h1'])
      const { stdout } = await lab.run('h1', [
        'sh',
        '-c',
        'ls /etc/etcd; systemctl is-enabled etcd; ls /var/lib/etcd',
      ])
      expect(stdout.trim()).toBe('disabled')
    } finally {
      await lab.stop()
    }
  })

  test('the hosts of a lab end when its process is killed, and the next lab removes the rest', async () => {
    const place = join(directory, 'orphan')
    const script = `const { startHostsLab } = await import(${JSON.stringify(join(packageRoot(), 'dist/lab/hosts/lab.js'))})
const lab = await startHostsLab({ members: 1, spares: 0, directory: ${JSON.stringify(place)} })
console.log(lab.number)
setInterval(() => undefined, 1000)`
    const child = spawn(process.execPath, ['--input-type=module', '--eval', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const number = await new Promise<number>((resolve, reject) => {
      child.stdout.once('data', (chunk: Buffer) => resolve(Number(chunk.toString())))
      child.once('exit', (code) => reject(new Error(`It ended with ${code}.`)))
    })
    child.kill('SIGKILL')
    const group = join(
      '/sys/fs/cgroup',
      existsSync('/sys/fs/cgroup/unified') ? 'unified' : '',
      `quorate-${number}`,
    )
    await soon(
      'its hosts to end',
      () => !/populated 1/.test(readFileSync(join(group, 'cgroup.events'), 'utf8')),
    )
    // Labs often start together. A lab of another test file may have swept first.
    const swept = await Promise.all([sweepDeadLabs(), sweepDeadLabs(), sweepDeadLabs()])
    expect(swept.flat().filter((each) => each === number).length).toBeLessThan(2)
    expect(await traces(number)).toEqual([])
  })

  test('a directory with other files is refused and not changed', async () => {
    const place = join(directory, 'precious')
    mkdirSync(place)
    writeFileSync(join(place, 'thesis.txt'), 'all of it')
    const before = runningLabs().length
    await expect(startHostsLab({ ...small, directory: place })).rejects.toThrow(
      /precious contains files that do not belong to a lab \(thesis.txt\)\. Choose another directory\./,
    )
    expect(readFileSync(join(place, 'thesis.txt'), 'utf8')).toBe('all of it')
    expect(runningLabs().filter((lab) => lab.directory === place)).toEqual([])
    expect(runningLabs().length).toBeLessThanOrEqual(before + 1)
  })

  test('an unknown version of etcd is refused', async () => {
    await expect(
      startHostsLab({ ...small, directory: join(directory, 'old'), version: '3.3' }),
    ).rejects.toThrow('A hosts lab cannot run etcd 3.3. Supported versions: 3.4, 3.5, 3.6, 3.7.')
  })
})
