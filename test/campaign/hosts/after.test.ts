import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { createEtcdClient } from '../../../lab/etcd-client.ts'
import { until } from '../../support/until.ts'
import { type Started, whileWriting } from '../../support/world.ts'
import { editInventory } from '../../hosts/bare.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'
import { decide, waitingOf } from '../../hosts/decisions.ts'

/**
 * etcd-after-change updates the member addresses in HAProxy, nftables, Prometheus, hosts files and API servers.
 * h4 is a spare, h5 runs the API servers, and h6 does not belong to the cluster. test/stand-ins/kube-apiserver replaces
 * the real binary.
 */
describeOnHosts('etcd-after-change', () => {
  let world: HostsWorld
  const rules = '/etc/nftables.d/etcd.nft'
  const manifest = '/etc/kubernetes/manifests/kube-apiserver.yaml'
  const unit = '/etc/systemd/system/kube-apiserver.service'
  const addressOf = (host: string): string => world.lab.host(host).address
  const urlsOf = (...hosts: string[]): string =>
    hosts.map((host) => `https://${addressOf(host)}:2379`).join(',')
  const exec = (host: string, ...argv: string[]) => world.lab.run(host, argv)

  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', spares: 3, extras: ['haproxy'] })
    configure()
    await startApiServers('h5')
  })
  afterAll(() => world?.close())

  /** Writes the `after` settings of the cluster into the inventory. */
  function configure(more: object = {}): void {
    const clients = [...['lb', 'h5'].map(addressOf), addressOf('h1').replace(/\d+$/, '1')]
    editInventory(world, ({ clusters }) => {
      const demo = clusters['demo'] ?? {}
      const { haproxy } = Object(demo['after']) as { haproxy: object }
      demo['spares'] = (demo['spares'] as string[]).filter((host) => !['h5', 'h6'].includes(host))
      demo['after'] = {
        haproxy,
        firewall: { path: rules, reload: ['nft', '-f', rules], clients },
        kubeApiserver: [
          { host: 'h5', kind: 'manifest', path: manifest },
          {
            host: 'h5',
            kind: 'unit',
            path: unit,
            restart: ['systemctl', 'restart', 'kube-apiserver.service'],
          },
        ],
        hostsFile: [{ host: 'lb', path: '/etc/hosts' }],
        prometheus: [{ host: 'lb', path: '/etc/prometheus/etcd.json' }],
        ...more,
      }
    })
  }

  async function startApiServers(host: string): Promise<void> {
    const standIn = (name: string) => readFileSync(join(resolve(__dirname, '../../stand-ins'), name), 'utf8')
    await exec(host, 'mkdir', '-p', '/opt/kubernetes', '/etc/kubernetes/manifests')
    for (const name of ['kubelet', 'kube-apiserver']) {
      await world.lab.writeFile(host, `/opt/kubernetes/${name}`, standIn(name))
      await exec(host, 'chmod', '0755', `/opt/kubernetes/${name}`)
    }
    const servers = urlsOf('h1', 'h2', 'h3')
    const words = ['kube-apiserver', `--etcd-servers=${servers}`, '--secure-port=6443']
    const command = words.map((word) => `    - ${word}\n`).join('')
    await world.lab.writeFile(
      host,
      manifest,
      `kind: Pod # static\nspec:\n  containers:\n  - name: api\n    command:\n${command}`,
    )
    await world.lab.writeFile(
      host,
      unit,
      `[Service]\nExecStart=/opt/kubernetes/kube-apiserver \\\n  --etcd-servers=${servers} \\\n  --secure-port=7443\nRestart=on-failure\n`,
    )
    await exec(host, 'systemctl', 'daemon-reload')
    await exec(host, 'systemctl', 'start', 'kube-apiserver.service')
    const kubelet = [
      '/opt/kubernetes/kubelet',
      '/etc/kubernetes/manifests',
      '/opt/kubernetes',
      '/var/log/kubelet',
    ]
    await exec(host, 'systemd-run', '--unit=kubelet.service', ...kubelet)
    await until('the API servers to serve', async () => (await etcdServers()).length === 2, 30_000, 200)
  }

  /** Returns the `--etcd-servers` value of each running API server, starting with the static pod. */
  async function etcdServers(): Promise<readonly string[]> {
    const look = `for port in 6443 7443; do
      pid=$(pgrep -f -- "^/usr/bin/perl .*--secure-port=$port$") || continue
      timeout 2 bash -c "exec 3<>/dev/tcp/127.0.0.1/$port" 2>/dev/null || continue
      tr '\\0' '\\n' <"/proc/$pid/cmdline" | sed -n 's/^--etcd-servers=//p'
    done`
    return (await exec('h5', 'sh', '-c', look)).stdout.split('\n').filter(Boolean)
  }

  const start = (): Promise<Started> => world.start('etcd-after-change', { cluster: 'demo' })

  /** Returns the modification times of the files and the IDs of the processes that read them. */
  async function footprint(): Promise<readonly string[]> {
    const look = `stat -c '%n %y' ${rules} ${manifest} ${unit} /etc/hosts /etc/haproxy/haproxy.cfg /etc/prometheus/* 2>/dev/null
      systemctl show --property=MainPID haproxy.service kube-apiserver.service; pgrep -f [s]ecure-port; pgrep haproxy`
    const hosts = ['h1', 'h2', 'h3', 'h4', 'h5', 'lb']
    return Promise.all(hosts.map(async (host) => (await exec(host, 'sh', '-c', look)).stdout))
  }

  /** Returns true if one host can connect to a port on another. */
  async function reaches(from: string, to: string, port: number): Promise<boolean> {
    const { code } = await exec(
      from,
      'timeout',
      '3',
      'bash',
      '-c',
      'exec 3<>/dev/tcp/$0/$1',
      addressOf(to),
      String(port),
    )
    return code === 0
  }

  test('the first run configures all programs, and the firewall refuses other hosts', async () => {
    expect(await reaches('h6', 'h1', 2379)).toBe(true)
    await (await start()).result()
    expect(await reaches('h6', 'h1', 2379)).toBe(false)
    expect(await reaches('h6', 'h1', 2380)).toBe(false)
    expect(await reaches('lb', 'h1', 2379)).toBe(true)
    expect(await reaches('lb', 'h1', 2380)).toBe(false)
    expect(await reaches('h4', 'h1', 2380)).toBe(true)
    expect((await exec('h4', 'test', '-e', rules)).code).toBe(1)
    expect(await world.lab.readFile('lb', '/etc/hosts')).toContain(`${addressOf('h2')}\tetcd-2\n`)
    expect(JSON.parse(await world.lab.readFile('lb', '/etc/prometheus/etcd.json'))).toMatchObject([
      { targets: ['h1', 'h2', 'h3'].map((host) => `${addressOf(host)}:2379`) },
    ])
    expect(await etcdServers()).toEqual([urlsOf('h1', 'h2', 'h3'), urlsOf('h1', 'h2', 'h3')])
    await untilSound(world, 3)
  })

  test('a second run writes no file and restarts no program', async () => {
    const before = await footprint()
    await (await start()).result()
    expect(await footprint()).toEqual(before)
  })

  test('after a member moves, all programs use its new address, and no write through HAProxy is lost', async () => {
    const { tls } = world
    const through = { endpoints: [`${addressOf('lb')}:2379`], ...(tls && { tls }) }
    const { acknowledged, lost, figures } = await whileWriting(through, async () => {
      const moving = await world.start('etcd-migrate-node', {
        cluster: 'demo',
        member: 'etcd-2',
        to: 'h4',
        stable: '2s',
      })
      await moving.result()
    })
    expect(lost).toEqual([])
    expect(acknowledged).toBeGreaterThan(100)
    expect(figures.longestGapMs).toBeLessThan(5_000)
    expect((await clusterNow(world)).listed.find(({ name }) => name === 'etcd-2')?.peerUrls).toEqual([
      `https://${addressOf('h4')}:2380`,
    ])

    // HAProxy is cut off from the other members, so a write succeeds only through the new host.
    expect(await world.lab.readFile('lb', '/etc/haproxy/haproxy.cfg')).toContain(
      `  server etcd-2 ${addressOf('h4')}:2379 check\n`,
    )
    await world.lab.cutOff('lb', { from: ['h1', 'h3'], ports: [2379] })
    const writes = async () => {
      const client = createEtcdClient(`${addressOf('lb')}:2379`, tls)
      const { kind } = await client.put('through', 'h4', 2000).finally(() => client.close())
      return kind === 'acknowledged'
    }
    await until('a write through HAProxy to h4', writes, 30_000, 200)
    await world.lab.heal()

    expect(await etcdServers()).toEqual([urlsOf('h1', 'h3', 'h4'), urlsOf('h1', 'h3', 'h4')])
    expect((await exec('h5', 'sh', '-c', 'ls /etc/kubernetes/manifests')).stdout).toBe(
      'kube-apiserver.yaml\n',
    )
    expect(await world.lab.readFile('lb', '/etc/hosts')).toContain(`${addressOf('h4')}\tetcd-2\n`)
    expect(await world.lab.readFile('lb', '/etc/prometheus/etcd.json')).toContain(`${addressOf('h4')}:2379`)
    expect(await reaches('h6', 'h4', 2379)).toBe(false)
    expect(await reaches('lb', 'h4', 2379)).toBe(true)
    // The firewall on the old host still rejects clients.
    await exec(
      'h2',
      'systemd-run',
      '--unit=zombie.service',
      'socat',
      'TCP-LISTEN:2379,fork,reuseaddr',
      'EXEC:true',
    )
    expect(await reaches('lb', 'h2', 2379)).toBe(false)
    await exec('h2', 'systemctl', 'stop', 'zombie.service')
  })

  test('firewall rules that block the worker are reverted, and the run waits', async () => {
    const before = await world.lab.readFile('h1', rules)
    configure({ firewall: { path: rules, reload: ['nft', '-f', rules], clients: [addressOf('lb')] } })
    const run = await start()
    const { failure } = await waitingOf(run)
    expect(failure.message).toMatch(/blocked this worker from client port 2379 on h1.*reverted/)
    expect(await world.lab.readFile('h1', rules)).toBe(before)
    await untilSound(world, 3)
    configure()
    await decide(run, 'retry')
    await run.result()
  })

  test('an invalid configuration of HAProxy is not changed, and after a skip the other programs are', async () => {
    const path = '/etc/haproxy/haproxy.cfg'
    const right = await world.lab.readFile('lb', path)
    const wrong = right.replace(addressOf('h4'), addressOf('h2')).replace('maxconn 2000', 'maxcon 2000')
    await world.lab.writeFile('lb', path, wrong)
    await world.lab.writeFile('lb', '/etc/prometheus/etcd.json', '[]')
    const run = await start()
    const { failure, offers } = await waitingOf(run)
    expect(failure).toMatchObject({
      step: 'balancer',
      message: expect.stringMatching(/maxcon.*nothing was changed/s),
    })
    expect(await world.lab.readFile('lb', path)).toBe(wrong)
    expect((await exec('lb', 'systemctl', 'is-active', 'haproxy.service')).stdout).toBe('active\n')
    expect(offers).toContain('skip')
    await decide(run, 'skip')
    await run.result()
    expect(await world.lab.readFile('lb', '/etc/prometheus/etcd.json')).toContain(`${addressOf('h4')}:2379`)
    await world.lab.writeFile('lb', path, right)
  })
})
