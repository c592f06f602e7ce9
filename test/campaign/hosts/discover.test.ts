import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals'
import { parse } from 'yaml'
import { compareWithInventory } from '../../../activities/etcd/diagnosis/report/check-inventory.ts'
import type { Inventory } from '../../../dsl/inventory/inventory.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { eventually } from '../../support/until.ts'

describeOnHosts('`quorate inventory discover`', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  /** The inventory that each test writes. */
  let file: string

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-discover-'))
    const extras = ['haproxy', 'docker', 'supervise', 'script'] as const
    lab = await startHostsLab({ directory: join(root, 'lab'), spares: 1, extras })
    acting = actingOn(lab.inventory)
  })
  afterAll(async () => {
    await acting?.environment.close()
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  let tests = 0
  beforeEach(() => {
    const directory = join(root, `test-${(tests += 1)}`)
    mkdirSync(directory)
    file = join(directory, 'inventory.yaml')
  })

  const sh = (host: string, script: string) => shell(lab, host, script)
  const at = (host: string) => `ops@${lab.host(host).address}`
  const trust = () => [
    // Otherwise this machine's SSH configuration would determine the transport.
    '--ssh-config',
    '/dev/null',
    '--inventory',
    file,
    '--identity',
    join(lab.directory, 'ssh/id_ed25519'),
    '--known-hosts',
    join(lab.directory, 'ssh/known_hosts'),
  ]
  const discover = (hosts: readonly string[], ...flags: readonly string[]) =>
    quorate(['inventory', 'discover', ...hosts, ...trust(), ...flags])

  /** Runs discovery, writes the inventory and returns the output. */
  async function write(hosts: readonly string[], ...flags: readonly string[]): Promise<string> {
    const printed = await discover(hosts, '--yes', ...flags)
    expect(printed).toMatchObject({ code: 0, out: expect.stringMatching(/was written\. Next:/) })
    return printed.out
  }

  /** Returns the differences that `quorate inventory check` reports. */
  async function differences(cluster: string): Promise<readonly string[]> {
    const { environment } = actingOn(file)
    try {
      const { differences: found } = await compareWithInventory(environment, cluster)
      return found.map(({ where, expected, seen }) => `${where}: ${expected}; ${seen}`)
    } finally {
      await environment.close()
    }
  }

  /** Returns an inventory's description of the cluster, without paths on this machine. */
  const told = ({ hosts, clusters }: Inventory, cluster: string) => ({
    hosts: Object.values(hosts).map(({ name, address, workDir, ssh: { user, port, sudo } }) => ({
      name,
      address,
      workDir,
      user,
      port,
      sudo,
    })),
    members: clusters[cluster]?.members,
    etcd: clusters[cluster]?.etcd,
  })

  test('one host is enough for the whole cluster, and nothing on the hosts changes', async () => {
    const changed =
      'find /etc /opt /usr /home /root /var/lib /tmp -newer /run/mark -not -path "/var/lib/etcd*" -not -path "/var/lib/systemd/*" -type f'
    for (const host of ['h1', 'h2', 'h3']) await sh(host, 'sleep 0.1; touch /run/mark; sleep 0.1')
    await write([at('h2')])
    for (const host of ['h1', 'h2', 'h3']) expect(await sh(host, changed)).toBe('')
    expect(await differences('etcd')).toEqual([])
    const own = await loadInventory(lab.inventory)
    const { hosts, members, etcd } = told(await loadInventory(file), 'etcd')
    const expected = told(own, 'demo')
    expect(members).toEqual(expected.members)
    expect(hosts).toEqual(expected.hosts.filter(({ name }) => /^h[123]$/.test(name)))
    expect(etcd).toEqual(
      Object.fromEntries(Object.entries(expected.etcd ?? {}).filter(([on]) => /^h[123]$/.test(on))),
    )
    expect(statSync(join(file, '../pki/etcd/client.key')).mode & 0o777).toBe(0o600)
  })

  test('the inventory of the lab lacks only backups, and is then up to date', async () => {
    writeFileSync(
      file,
      readFileSync(lab.inventory, 'utf8').replaceAll(/(?<=: )(ssh|pki|binaries)\b/g, `${lab.directory}/$1`),
    )
    const before = readFileSync(file, 'utf8')
    const again = () =>
      quorate(['inventory', 'discover', ...lab.hosts.map(({ name }) => name), '--inventory', file, '--yes'])
    expect((await again()).out).toMatch(/Backups of demo go to/)
    const added = readFileSync(file, 'utf8')
    const { clusters, ...rest } = parse(added)
    const { backup, ...demo } = clusters.demo
    expect({ ...rest, clusters: { demo } }).toEqual(parse(before))
    expect(backup).toMatchObject({
      places: { first: { host: demo.spares[0] }, second: { host: demo.spares[1] } },
      continuous: true,
    })
    const { code, out } = await again()
    expect(out).toMatch(/is already up to date/)
    expect(code).toBe(0)
    expect(readFileSync(file, 'utf8')).toBe(added)
  })

  test('without a terminal nothing is written unless --yes is given', async () => {
    const { out } = await discover([at('h1')])
    expect(out).toMatch(/Nothing was written\. Add --yes/)
    expect(() => statSync(file)).toThrow('ENOENT')
    const printed = await discover([at('h1')], '--json')
    expect(JSON.parse(printed.out.slice(printed.out.indexOf('\n{')))).toMatchObject({
      inventory: file,
      differs: true,
      written: false,
      remarks: [],
      found: { clusters: { etcd: { members: { 'etcd-1': 'h1', 'etcd-2': 'h2', 'etcd-3': 'h3' } } } },
    })
  })

  test('a person confirms the keys of new hosts, the copy of the certificate and the file', async () => {
    const known = join(file, '../known_hosts')
    const answer = (...typed: readonly string[]) =>
      quorate(
        ['inventory', 'discover', at('h1'), ...trust().slice(0, 6), '--known-hosts', known],
        {},
        [],
        typed,
      )
    expect(await answer('n')).toMatchObject({ code: 1, out: expect.stringMatching(/has no key for/) })
    const all = await answer('y', 'y', 'y', 'y', 'n')
    expect(all.out).toMatch(/is not a known host\. Its key fingerprint is SHA256:/)
    expect(all.out).toMatch(/Nothing was written\.$/)
    expect(readFileSync(known, 'utf8').trim().split('\n')).toHaveLength(3)
    expect((await answer('y', 'y')).out).toMatch(/was written\. Next:/)
    expect(await differences('etcd')).toEqual([])
  })

  test('an inventory with only a CA is rejected, until discovery adds the client certificate', async () => {
    await write([at('h1')])
    writeFileSync(file, readFileSync(file, 'utf8').replace(/, cert: [^}]*/, ' '))
    const declined = await quorate(['inventory', 'discover', at('h1'), ...trust()], {}, [], ['n'])
    expect(declined).toMatchObject({ code: 1, out: expect.stringContaining('`tls.cert`') })
    const { code, out } = await discover([at('h1')], '--yes', '--json')
    expect({ code, ...JSON.parse(out.slice(out.indexOf('\n{'))) }).toMatchObject({
      code: 0,
      verified: [{ cluster: 'etcd', access: { is: 'yes' }, differences: [] }],
    })
  })

  test('no program runs as root because a user put it beside a process called etcd', async () => {
    await sh(
      'h4',
      `mkdir /home/ops/bin; cp "$(command -v sleep)" /home/ops/bin/etcd
       printf '#!/bin/sh\\ntouch /run/ran-as-root\\n' >/home/ops/bin/etcdctl; chmod 755 /home/ops/bin/etcdctl
       systemd-run --quiet --unit=theirs --uid=ops --setenv=ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:1 /home/ops/bin/etcd 600`,
    )
    const { out } = await discover([at('h1'), at('h4')])
    expect(out).toMatch(/runs an etcd instance that does not\s+belong\s+to\s+any\s+discovered\s+cluster/)
    expect(
      await sh('h4', 'systemctl stop theirs; rm -r /home/ops/bin; ls /run/ran-as-root || echo none'),
    ).toBe('none')
  })

  test('members under Docker and daemontools are found there, and comments stay', async () => {
    await write([at('h1'), ...['h4', 'dk', 'sv', 'sc', 'lb'].map(at)], '--cluster', 'demo')
    writeFileSync(file, readFileSync(file, 'utf8').replace('clusters:', 'clusters: # ours'))
    const before = await loadInventory(file)
    expect(before.clusters['demo']).toMatchObject({
      spares: ['h4', 'dk', 'sv', 'sc'],
      after: { haproxy: [{ host: 'lb', path: '/etc/haproxy/haproxy.cfg', backend: 'etcd' }] },
    })
    await acting.move('etcd-1', 'h1', 'dk')
    await acting.move('etcd-2', 'h2', 'sv')
    await eventually(async () =>
      expect(await acting.act('etcd.inspect', { at: { 'etcd-1': 'dk', 'etcd-2': 'sv' } })).toMatchObject({
        leader: expect.stringMatching(/./),
        margin: 1,
      }),
    )
    expect(await write(['dk'])).toMatch(/- .*members: \{ etcd-1: h1/)
    const { clusters } = await loadInventory(file)
    expect(clusters['demo']).toMatchObject({ members: { 'etcd-1': 'dk', 'etcd-2': 'sv', 'etcd-3': 'h3' } })
    expect(readFileSync(file, 'utf8')).toMatch(/clusters: # ours/)
    expect((await differences('demo')).filter((line) => /^(dk|sv|h3|demo): /.test(line))).toEqual([])
    await acting.act('service.status', { host: 'dk' })
  })

  test('a unit that sets one half of the settings, and a file the other', async () => {
    const settings = await sh('h3', 'cat /etc/etcd/etcd.env')
    const [inUnit, inFile] = [/^ETCD_(NAME|DATA_DIR)=/, /^ETCD_(?!NAME|DATA_DIR)/].map((wanted) =>
      settings.split('\n').filter((line) => wanted.test(line)),
    )
    await lab.writeFile('h3', '/etc/default/etcd', `${inFile?.join('\n')}\n`)
    await lab.writeFile(
      'h3',
      '/etc/systemd/system/etcd-main.service',
      `[Service]\nUser=etcd\n${inUnit?.map((line) => `Environment=${line}\n`).join('')}EnvironmentFile=-/etc/default/%N\nEnvironmentFile=/etc/default/etcd\nExecStart=/opt/etcd/current/etcd $DAEMON_ARGS\n[Install]\nWantedBy=multi-user.target\n`,
    )
    await sh('h3', 'systemctl disable --now etcd.service; systemctl enable --now etcd-main.service')
    await eventually(async () => expect((await lab.etcdctl('h3', 'endpoint', 'health')).code).toBe(0))
    await write([at('h3')])
    const { clusters } = await loadInventory(file)
    expect(Object.values(clusters)[0]?.etcd['h3']).toMatchObject({
      service: { manager: 'systemd', unit: 'etcd-main.service' },
      config: { format: 'environment', path: '/etc/default/etcd' },
      dataDir: '/var/lib/etcd',
    })
    const [name = ''] = Object.keys(clusters)
    expect((await differences(name)).filter((line) => line.startsWith('h3: '))).toEqual([])
  })

  test('a host that is off stays in the inventory as a member', async () => {
    await lab.flush('h3')
    await lab.kill('h3')
    // One of these hosts runs a member, depending on where the earlier tests moved it.
    expect(await write([at('h1'), at('sv')])).toMatch(
      new RegExp(`${lab.host('h3').address}: .*This\\s+host\\s+runs\\s+a\\s+member`, 's'),
    )
    const [cluster] = Object.values((await loadInventory(file)).clusters)
    expect(Object.keys(cluster?.members ?? {})).toEqual(['etcd-1', 'etcd-2', 'etcd-3'])
    await lab.boot('h3')
  })
})
