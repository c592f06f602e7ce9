import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { portRules } from '../../../activities/etcd/applications/clients/nftables.ts'
import { type Inspection, inspection } from '../../../activities/etcd/quorum/status/inspection.ts'
import { compareWithInventory } from '../../../activities/etcd/diagnosis/report/check-inventory.ts'
import { serviceManager } from '../../../activities/etcd/access/managers/manager.ts'
import type { Inventory, SshSettings } from '../../../dsl/inventory/inventory.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { eventually } from '../../support/until.ts'
import { type Acting, actingOn, withDemo } from '../../hosts/acting.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'
import type { AfterSteps } from '../../../dsl/etcd/layout.ts'

/**
 * Hosts with an unusual configuration. On h4, SSH listens on port 2222 and permits two sessions, and the login shell is
 * fish. On h5, the login shell is csh, and logind kills the processes of a user at logout.
 */
describeOnHosts('hosts with an unusual configuration', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  const changes: Record<string, Partial<SshSettings>> = { h4: { port: 2222 } }
  let after: Partial<AfterSteps> = {}

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-set-up-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), extras: ['docker', 'supervise'] })
    await sh('h4', twoSessions)
    await sh('h5', endsLogins)
    acting = actingOn(lab.inventory, asChanged)
  })
  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  const asChanged = (inventory: Inventory): Inventory => ({
    ...withDemo(inventory, (demo) => ({ after: { ...demo.after, ...after } })),
    hosts: Object.fromEntries(
      Object.entries(inventory.hosts).map(([name, host]) => [
        name,
        { ...host, ssh: { ...host.ssh, ...changes[name] } },
      ]),
    ),
  })

  const sh = (host: string, script: string): Promise<string> => shell(lab, host, script)

  const healthy = (at: string): Promise<Inspection> =>
    eventually(async () => {
      const seen = inspection.parse(await acting.act('etcd.inspect', { at: { 'etcd-1': at }, hash: false }))
      expect(seen.members.map(({ healthy: well, why }) => well || why)).toEqual([true, true, true])
      return seen
    }, 60_000)

  test('a member moves to the host with fish and two SSH sessions, and then to the one with csh', async () => {
    expect(await sh('h4', 'getent passwd ops')).toMatch(/fish$/)
    expect(await sh('h5', 'getent passwd ops')).toMatch(/csh$/)
    await acting.move('etcd-1', 'h1', 'h4')
    await healthy('h4')
    await acting.move('etcd-1', 'h4', 'h5')
    await healthy('h5')
  })

  test('a job continues when logind kills the session that started it', async () => {
    const hosts = acting.environment.hosts(await acting.environment.inventory())
    const script = 'echo ran >>/tmp/job; while [ ! -e /tmp/go-on ]; do sleep 0.1; done; echo done'
    const job = hosts.host('h5').job('outlives', { argv: ['sh', '-c', script] })
    await eventually(() => sh('h5', 'grep -x ran /tmp/job'))
    const logins = await sh(
      'h5',
      'loginctl --no-legend list-sessions | sed -n "/ user /s/^ *\\([^ ]*\\).*/session-\\1.scope/p" | tr "\\n" " "',
    )
    expect(logins).toMatch(/^session-/)
    await sh('h5', 'pkill -KILL -u ops sshd-session')
    await eventually(() => sh('h5', `! systemctl --quiet is-active ${logins}`))
    await sh('h5', 'touch /tmp/go-on')
    expect(await job).toMatchObject({ code: 0, stdout: 'done\n' })
    expect(await sh('h5', 'cat /tmp/job')).toBe('ran')
  })

  test('the inventory check warns about logind if the user may not use sudo', async () => {
    changes['h5'] = { sudo: false }
    const check = actingOn(lab.inventory, asChanged)
    try {
      const { differences: found } = await compareWithInventory(check.environment, 'demo')
      expect(found.filter(({ hint }) => hint.includes('KillExcludeUsers')).map(({ where }) => where)).toEqual(
        ['h5'],
      )
    } finally {
      delete changes['h5']
      await check.environment.close()
    }
  })

  test('without supervise, etcd counts as stopped, and a start says that supervise is missing', async () => {
    await sh('sv', 'systemctl stop svscan.service')
    expect(await acting.act('service.status', { host: 'sv' })).toMatchObject({
      state: 'stopped',
      stopped: true,
    })
    const { start } = serviceManager({ manager: 'supervise', directory: '/etc/service/etcd' })
    expect((await lab.run('sv', start)).stderr).toContain('supervise is not running in /etc/service/etcd')
  })

  test('a file that a container mounts also changes in the container', async () => {
    const path = '/etc/prometheus/etcd.json'
    after = { prometheus: [{ host: 'dk', path }] }
    await sh('dk', `mkdir -p /etc/prometheus && echo '[]' >${path}`)
    const reader =
      'docker create --name reader --network none --volume "$1:/etcd.json:ro" "$2" /etcd --data-dir /data'
    await sh('dk', `set -- ${path} "$(docker images --quiet etcd)"; ${reader} && docker start reader`)
    const seen = () => sh('dk', "cat /proc/$(docker inspect --format '{{.State.Pid}}' reader)/root/etcd.json")
    expect(await seen()).toBe('[]')
    expect(await acting.act('prometheus.targets')).toMatchObject({ changed: true })
    expect(await seen()).toContain(`${lab.host('h2').address}:2379`)
    await sh('dk', 'docker rm --force reader')
  })

  test('`docker compose up` starts neither a fenced container nor a new one in its place', async () => {
    await sh('dk', 'mkdir -p /srv/etcd')
    await lab.writeFile('dk', '/srv/etcd/compose.yaml', composeFile(lab.version))
    const compose = (...words: string[]) =>
      lab.run('dk', ['docker', 'compose', '--project-directory', '/srv/etcd', ...words])
    const up = (...more: string[]) => compose('up', '--detach', ...more)
    const etcd = () => sh('dk', 'pidof etcd || echo none')
    expect(await up()).toMatchObject({ code: 0 })
    expect(await etcd()).toMatch(/^\d+$/)
    const { disable, stop, start, enable, fenced } = serviceManager({
      manager: 'docker',
      container: 'etcd-member-1',
    })
    await succeed('dk', disable)
    expect(await etcd()).toMatch(/^\d+$/)
    await succeed('dk', stop)
    expect(await up()).not.toMatchObject({ code: 0 })
    expect(await up('--force-recreate')).not.toMatchObject({ code: 0 })
    expect(await up()).not.toMatchObject({ code: 0 })
    expect(await etcd()).toBe('none')
    await succeed('dk', fenced ?? [])
    await succeed('dk', enable)
    await succeed('dk', start)
    await succeed('dk', stop)
    expect(await up()).toMatchObject({ code: 0 })
    expect(await etcd()).toMatch(/^\d+$/)
    const containers = () => sh('dk', 'docker ps --all --format "{{.Names}}" --filter name=etcd-member')
    expect(await containers()).toBe('etcd-member-1')

    await succeed('dk', stop)
    await succeed('dk', disable)
    expect(await compose('down', '--remove-orphans')).toMatchObject({ code: 0 })
    expect(await up()).toMatchObject({ code: 1, stderr: expect.stringMatching(/name .*already in use/) })
    expect(await etcd()).toBe('none')
    await succeed('dk', fenced ?? [])
    await succeed('dk', disable)
    expect(await lab.run('dk', start)).toMatchObject({ stderr: expect.stringContaining('is fenced') })
    expect(await lab.run('dk', enable)).toMatchObject({
      stderr: expect.stringContaining('docker compose create, then retry'),
    })
    expect(await containers()).toBe('')
    expect(await compose('create')).toMatchObject({ code: 0 })
    await succeed('dk', enable)
    await succeed('dk', start)
    expect(await containers()).toBe('etcd-member-1')
  })

  /** The lab's dockerd does not change the firewall, so the test adds the NAT rule for the published port. */
  test('the firewall rules apply to a port that a container publishes', async () => {
    await lab.writeFile('sv', '/tmp/publish', publishes)
    await sh('sv', 'sh /tmp/publish')
    const connect = () =>
      lab.run('h2', ['socat', '-T2', '-', `TCP:${lab.host('sv').address}:2379,connect-timeout=3`])
    await eventually(async () => expect(await connect()).toMatchObject({ stdout: 'from the container\n' }))
    const allow = async (clients: readonly string[]) => {
      const rules = { cluster: 'demo', clientPort: 2379, peerPort: 2380, peers: [], clients, serves: true }
      await lab.writeFile('sv', '/tmp/rules', portRules(rules))
      await sh('sv', 'nft -f /tmp/rules')
    }
    await allow([lab.host('h3').address])
    expect(await connect()).toMatchObject({
      stdout: '',
      stderr: expect.stringContaining('Connection refused'),
    })
    await allow([lab.host('h2').address])
    expect(await connect()).toMatchObject({ stdout: 'from the container\n' })
  })

  async function succeed(host: string, argv: readonly string[]): Promise<void> {
    expect(await lab.run(host, argv)).toMatchObject({ code: 0 })
  }
})

const composeFile = (version: string) => `name: etcd
services:
  member:
    image: etcd:${version}
    network_mode: host
    restart: always
    command: [/etcd, --data-dir, /data]
`

const publishes = `set -e
ip netns add container
ip link add outside type veth peer name inside netns container
ip addr add 172.30.0.1/24 dev outside
ip link set outside up
ip -n container addr add 172.30.0.2/24 dev inside
ip -n container link set inside up
ip -n container route add default via 172.30.0.1
sysctl -q -w net.ipv4.ip_forward=1
nft -f - <<RULES
table ip docker {
  chain prerouting {
    type nat hook prerouting priority dstnat;
    fib daddr type local tcp dport 2379 dnat to 172.30.0.2:2379
  }
}
RULES
setsid ip netns exec container socat TCP-LISTEN:2379,fork,reuseaddr SYSTEM:'echo from the container' </dev/null >/dev/null 2>&1 &`

const twoSessions = `set -e
usermod --shell /usr/bin/fish ops
printf 'Port 22\\nPort 2222\\nMaxSessions 2\\n' >/etc/ssh/sshd_config.d/10-own.conf
systemctl restart ssh.service`

const endsLogins = `set -e
usermod --shell /bin/csh ops
echo 'session optional pam_systemd.so' >>/etc/pam.d/sshd
mkdir -p /etc/systemd/logind.conf.d
printf '[Login]\\nKillUserProcesses=yes\\n' >/etc/systemd/logind.conf.d/own.conf
systemctl restart systemd-logind.service`
