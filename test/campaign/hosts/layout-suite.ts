import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { startWriter, type Writer } from '../../../lab/writer.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { describeCluster } from '../../hosts/bare.ts'
import { approve, failureMessage } from '../../hosts/decisions.ts'
import {
  describeOnHosts,
  describeOnKubeadm,
  type HostsWorld,
  shell,
  startHostsWorld,
} from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { moreWrites } from '../../support/recovery.ts'
import { reasonsToKeep } from '../../../activities/etcd/diagnosis/leftovers/judge.ts'
import { eventually } from '../../support/until.ts'
import { createBinaryFinder } from '../../../lab/programs/binaries.ts'
import { rootFileSystem } from '../../../lab/hosts/root-file-system.ts'
import { etcdctlClient } from './etcdctl-client.ts'
import { layouts } from './layouts.ts'

jest.setTimeout(1_200_000)

/** Runs `discover` and every main procedure on etcd as an installer sets it up, with one client writing throughout. */
export function testLayout(name: string): void {
  const {
    lab,
    install,
    config: [config, rights],
    upgrades,
    password,
    isSpareBare,
  } = layouts[name] ?? unknown(name)
  const describeLayout = install ? describeOnHosts : describeOnKubeadm
  describeLayout(`etcd as ${name} installs it`, () => {
    let world: HostsWorld
    let writer: Writer
    const address = (host: string) => world.lab.host(host).address
    const sh = (host: string, script: string) => shell(world.lab, host, script)
    const members = async () => (await loadInventory(world.lab.inventory)).clusters['demo']?.members ?? {}
    const memberOn = async (host: string) =>
      Object.entries(await members()).find(([, on]) => on === host)?.[0] ?? ''
    const start = (runbook: string, inputs: object = {}) =>
      world.start(runbook, { cluster: 'demo', ...inputs })
    const run = async (runbook: string, inputs: object = {}) =>
      (await (await start(runbook, inputs)).result()).outputs
    const metric = (host: string, name: string) =>
      sh(
        host,
        `cd /root/witness; curl -sSf --cacert ca --cert cert --key key https://${address(host)}:2379/metrics | sed -n 's/^${name} //p'`,
      )
    const passwordFile = () => join(world.lab.directory, 'password')
    const discover = (host: string, ...flags: readonly string[]) =>
      quorate([
        ...[
          'inventory',
          'discover',
          `ops@${address(host)}`,
          '--yes',
          '--cluster',
          'demo',
          '--inventory',
          world.lab.inventory,
        ],
        ...[
          '--identity',
          join(world.lab.directory, 'ssh/id_ed25519'),
          '--known-hosts',
          join(world.lab.directory, 'ssh/known_hosts'),
        ],
        ...flags,
      ]).then(({ code, out }) => ({ code, out: out.replace(/\s+/g, ' ') }))

    beforeAll(async () => {
      world = await startHostsWorld({
        ...lab,
        spares: 1,
        prepare: (hosts) => install && describeCluster({ lab: hosts }),
      })
      const peers = ['h1', 'h2', 'h3'].map((host) => `${host}=https://${address(host)}:2380`).join()
      const installOn = async (host: string) => {
        const [client, peer] = [2379, 2380].map((port) => `https://${address(host)}:${port}`)
        const urls = `ETCD_LISTEN_CLIENT_URLS=${client},https://127.0.0.1:2379 ETCD_ADVERTISE_CLIENT_URLS=${client} ETCD_LISTEN_PEER_URLS=${peer} ETCD_INITIAL_ADVERTISE_PEER_URLS=${peer}`
        await sh(
          host,
          `set -e; HOST=${host} ADDRESS=${address(host)} PEERS=${peers} SETTINGS='${host === 'h4' ? '' : urls}'; systemctl stop etcd; ${install}`,
        )
        await sh(
          host,
          `rm /opt/etcd/current; systemctl daemon-reload; [ ${host} = h4 ] || systemctl enable --now etcd`,
        )
      }
      if (install) await Promise.all(['h1', 'h2', 'h3', 'h4'].map(installOn))
      for (const host of ['h1', 'h2', 'h3']) {
        await sh(host, 'mkdir /root/witness')
        for (const [file, pem] of Object.entries(world.tls ?? {}))
          await world.lab.writeFile(host, `/root/witness/${file}`, String(pem))
      }
      if (password) {
        const etcdctl = 'etcdctl --cacert ca --cert cert --key key --endpoints https://127.0.0.1:2379'
        await sh('h1', `cd /root/witness; ${etcdctl} user add root:${password} && ${etcdctl} auth enable`)
      }
      const { etcdctl } = await createBinaryFinder().etcd('3.5')
      writer = startWriter({
        endpoints: world.endpoints,
        prefix: 'witness/',
        workers: 1,
        pauseMs: password ? 400 : 50,
        ...(password && {
          connect: etcdctlClient(etcdctl, join(world.lab.directory, 'pki'), `root:${password}`),
        }),
        ...(world.tls && { tls: world.tls }),
      })
      await moreWrites(writer, 20)
    })
    afterAll(async () => {
      await writer?.stop()
      await world?.close()
    })

    if (password)
      test('discovery fails until it has the right password, and says so', async () => {
        rmSync(world.lab.inventory)
        expect(await discover('h2')).toEqual({
          code: 1,
          out: expect.stringMatching(/--etcd-password env:NAME.*was written, but cannot be used yet\.$/),
        })
        const withPassword = () => discover('h2', '--etcd-password', `file:${passwordFile()}`)
        expect(await withPassword()).toEqual({
          code: 1,
          out: expect.stringContaining('clusters.demo.auth.password'),
        })
        writeFileSync(passwordFile(), 'a guess', { mode: 0o600 })
        expect(await withPassword()).toEqual({
          code: 1,
          out: expect.stringContaining('password is incorrect'),
        })
        writeFileSync(passwordFile(), `${password}\n`)
        const { code, out } = await withPassword()
        expect({ code, out }).toEqual({
          code: 0,
          out: expect.stringContaining('The hosts and members match it.'),
        })
        expect(out + readFileSync(world.lab.inventory, 'utf8')).not.toContain(password)
      })

    if (name === 'Pigsty')
      test('discovery lists everything that a spare lacks', async () => {
        await sh('h4', 'rmdir /data; mv /etc/etcd/server.key /root; usermod -l other etcd')
        const { code, out } = await discover('h4')
        await sh('h4', 'mkdir -m 755 /data; mv /root/server.key /etc/etcd; usermod -l etcd other')
        const version = await sh('h1', "etcd --version | sed -n 's/^etcd Version: //p'")
        const packaged = join(await rootFileSystem(lab.packages ?? [], () => {}), 'usr/bin')
        for (const binary of ['etcd', 'etcdctl', 'etcdutl'])
          cpSync(join(packaged, binary), join(world.lab.directory, 'binaries', version, binary))
        expect(out).toContain(`binaries/${version} is not on the worker's machine`)
        expect(out).toContain('the parent directory of /data/etcd; it does not exist')
        expect(out).toContain('/etc/etcd/server.key does not exist on h4')
        expect(out).toContain('runs as etcd, but that user does not exist')
        expect(code).toBe(0)
      })

    test('discovery of a member, then of a spare, gives an inventory without a difference', async () => {
      rmSync(world.lab.inventory)
      const flags = password ? ['--etcd-password', `file:${passwordFile()}`] : []
      for (const host of ['h2', 'h4'])
        expect(await discover(host, ...flags)).toMatchObject({
          code: 0,
          out: expect.stringMatching(/connected with this inventory.*was written/),
        })
      const inventory = parseDocument(readFileSync(world.lab.inventory, 'utf8'))
      inventory.setIn(['clusters', 'demo', 'backup'], { host: 'h4', directory: '/var/backups/etcd' })
      writeFileSync(world.lab.inventory, inventory.toString())
      await eventually(async () =>
        expect(await quorate(['inventory', 'check', '--inventory', world.lab.inventory])).toMatchObject({
          code: 0,
          out: expect.stringMatching(/no difference/),
        }),
      )
    })

    test('a move keeps the mode and the owner of the settings, and none of them names the old host', async () => {
      const member = await memberOn('h1')
      if (isSpareBare) expect(await sh('h4', 'command -v etcd || true')).toBe('')
      await run('etcd-migrate-node', { member, to: 'h4', stable: '1s' })
      expect(await sh('h4', `stat -c '%a %U:%G' ${config}`)).toBe(rights)
      // A member keeps its name, which may be that of its first host.
      const text = (await sh('h4', `cat ${config}`)).replaceAll(`${member}=`, '').replace(/name=.*/gi, '')
      expect(text).not.toMatch(new RegExp(`\\bh1\\b|${address('h1')}\\b`))
    })

    test('all members are replaced with one spare', async () => {
      const inputs = {
        members: await Promise.all(['h3', 'h2', 'h4'].map(memberOn)),
        hosts: ['h2', 'h1', 'h3'],
      }
      await run('etcd-replace-members', { ...inputs, ask: false, stable: '1s' })
      expect(Object.values(await members()).toSorted()).toEqual(['h1', 'h2', 'h3'])
    })

    test('it is upgraded, and stays so through a patch with a reboot', async () => {
      if (name === 'Autobase') {
        const [old, next] = await Promise.all([
          createBinaryFinder().etcd('3.5'),
          createBinaryFinder().etcd('3.6'),
        ])
        const refused = await start('etcd-rolling-upgrade', { version: next.version, ask: false })
        expect(await failureMessage(refused)).toContain('Install etcdutl 3.5.32 or later in /usr/local/bin')
        for (const host of ['h1', 'h2', 'h3'])
          await sh(host, `cp /opt/etcd/${old.version}/etcdutl /usr/local/bin`)
      }
      let [version, warnings]: unknown[] = []
      for (const minor of upgrades) {
        ;({ version } = await createBinaryFinder().etcd(minor))
        ;({ warnings } = await run('etcd-rolling-upgrade', { version, soak: '1s', ask: false }))
      }
      expect(/ETCD_PROXY.*ETCD_ENABLE_V2/.test(String(warnings))).toBe(name === 'kubespray')
      expect(await sh('h1', 'dpkg-divert --truename /usr/bin/etcd')).toMatch(
        lab.packages ? /packaged$/ : /etcd$/,
      )
      expect(
        await run('etcd-patch-hosts', { command: 'touch /run/patched /patched', soak: '1s', ask: false }),
      ).toMatchObject({ version })
      expect(await sh('h1', 'ls -d /patched /run/patched 2>/dev/null || true')).toBe('/patched')
    })

    test('it is recovered from its leader, and the client has lost nothing', async () => {
      const hosts = Object.values(await members())
      const survivor = await eventually(async () => {
        const leads = await Promise.all(hosts.map((host) => metric(host, 'etcd_server_is_leader')))
        expect(leads).toContain('1')
        return hosts[leads.indexOf('1')] ?? ''
      })
      const others = hosts.filter((host) => host !== survivor)
      await Promise.all(others.map((host) => world.lab.kill(host)))
      await eventually(async () => expect(await metric(survivor, 'etcd_server_has_leader')).toBe('0'))
      const recovering = await start('etcd-recover', {
        acknowledgeUnreachable: others,
        stable: '1s',
      })
      await approve(recovering)
      await recovering.result()
      await moreWrites(writer, 20)
      expect((await eventually(() => writer.verify(`${address(survivor)}:2379`))).lost).toEqual([])
    })

    if (name === 'Pigsty')
      test('the former spare still starts after the older package is installed there', async () => {
        expect(await memberOn('h4')).not.toBe('')
        await sh('h4', 'dpkg -i /root/etcd-*.deb && systemctl restart etcd')
        expect(await sh('h4', '/usr/bin/etcd.quorate-packaged --version')).toContain('etcd Version: 3.5.')
        expect(await sh('h4', '/proc/$(systemctl show -P MainPID etcd)/exe --version')).toContain(
          'etcd Version: 3.6.',
        )
        await moreWrites(writer, 20)
      })

    test('its leftovers are removed, and it goes on', async () => {
      // The recovery counts as active until the audit log shows that it has finished.
      await eventually(async () => {
        const listed = await run('etcd-clean-up', { olderThan: '0s', remove: false })
        expect(JSON.stringify(listed['leftovers'])).not.toContain(reasonsToKeep['open-run'])
      })
      const { removed, leftovers } = await run('etcd-clean-up', { olderThan: '0s', ask: false })
      expect(removed).toBeGreaterThan(3)
      expect(JSON.stringify(leftovers)).toMatch(/data .* test-\d+-\d+ +remove/)
      const again = await run('etcd-clean-up', { olderThan: '0s', remove: false })
      expect(JSON.stringify(again['leftovers'])).not.toMatch(/(data|programs|config) [^,]* remove /)
      // Every file with a Quorate suffix must be a known leftover or still in use.
      const left = await sh(
        'h4',
        `find /etc /usr/local /usr/bin /var/lib -path /var/lib/quorate -prune -o -name '*.quorate-*-*' -print -prune`,
      )
      expect(left.split('\n').filter((path) => !JSON.stringify(again['leftovers']).includes(path))).toEqual(
        [],
      )
      await run('etcd-backup')
    })
  })
}

function unknown(name: string): never {
  throw new Error(`There is no layout named ${name}.`)
}
