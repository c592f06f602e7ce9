import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import { parseDocument } from 'yaml'
import { startWriter, type Writer } from '../../../lab/writer.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { describeCluster } from '../../hosts/bare.ts'
import { approve } from '../../hosts/decisions.ts'
import {
  describeOnHosts,
  describeOnKubeadm,
  type HostsWorld,
  type HostsWorldOptions,
  shell,
  startHostsWorld,
} from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { moreWrites, untilLeaderless } from '../../support/recovery.ts'
import { eventually } from '../../support/until.ts'
import { leaderNow, verified } from '../../support/world.ts'
import { createBinaryFinder } from '../../../lab/programs/binaries.ts'

/**
 * Runs `discover` and every main procedure on etcd as set up by four installers, with one client writing throughout.
 */

jest.setTimeout(1_200_000)

interface Layout {
  readonly lab: HostsWorldOptions
  /** A script that installs etcd on a host. `$SETTINGS` holds the member's variables and is empty on a spare. */
  readonly install?: string
  /** The configuration file, with its mode and owner. */
  readonly config: readonly [path: string, rights: string]
  readonly upgrades: readonly ('3.5' | '3.6')[]
}

const plain = {
  version: '3.5',
  uploads: ['3.6'],
  start: false,
  unitDirectory: '/etc/systemd/system',
} as const
const unit = (lines: string) =>
  `printf '%s\\n' '[Service]' Type=notify Restart=always ${lines} '[Install]' WantedBy=multi-user.target >/etc/systemd/system/etcd.service`
const tls = (ca: string, cert: string, key: string) =>
  ['', 'PEER_']
    .map(
      (side) =>
        `ETCD_${side}TRUSTED_CA_FILE=${ca} ETCD_${side}CERT_FILE=${cert} ETCD_${side}KEY_FILE=${key} ETCD_${side}CLIENT_CERT_AUTH=true`,
    )
    .join(' ')
const labTls = tls('/etc/etcd/pki/ca.crt', '/etc/etcd/pki/peer.crt', '/etc/etcd/pki/peer.key')
const ssl = '/etc/ssl/etcd/ssl'

const layouts: Readonly<Record<string, Layout>> = {
  // The paths and variables come from kubespray's roles/etcd.
  kubespray: {
    lab: plain,
    config: ['/etc/etcd.env', '640 root:root'],
    upgrades: ['3.6'],
    install: `cp /opt/etcd/current/* /usr/local/bin; mkdir -p ${ssl}; cp /etc/etcd/pki/ca.crt ${ssl}/ca.pem
      for use in member admin; do cp /etc/etcd/pki/peer.crt ${ssl}/$use-$HOST.pem; cp /etc/etcd/pki/peer.key ${ssl}/$use-$HOST-key.pem; done
      rm -r /etc/etcd/pki
      ${unit('User=root EnvironmentFile=/etc/etcd.env ExecStart=/usr/local/bin/etcd')}
      [ -z "$SETTINGS" ] || (umask 027; printf '%s\\n' ETCD_NAME=etcd\${HOST#h} ETCD_DATA_DIR=/var/lib/etcd $SETTINGS \\
        ETCD_INITIAL_CLUSTER=$(echo "$PEERS" | sed 's/\\bh\\([1-3]\\)=/etcd\\1=/g') ETCD_PROXY=off ETCD_ENABLE_V2=false \\
        ${tls(`${ssl}/ca.pem`, `${ssl}/member-$HOST.pem`, `${ssl}/member-$HOST-key.pem`)} ETCDCTL_ENDPOINTS=https://$ADDRESS:2379 \\
        ETCDCTL_CERT=${ssl}/admin-$HOST.pem ETCDCTL_KEY=${ssl}/admin-$HOST-key.pem >/etc/etcd.env)`,
  },
  "Debian's package": {
    lab: { ...plain, packages: ['etcd-server', 'etcd-client'] },
    config: ['/etc/default/etcd', '644 root:root'],
    upgrades: ['3.5', '3.6'],
    // The package enables the lab's unconfigured unit, whose failures at boot count toward systemd's start limit.
    install: `systemctl reset-failed
      rm /etc/systemd/system/etcd.service; rm -rf /var/lib/etcd/*; systemctl daemon-reload; systemctl disable etcd
      [ -z "$SETTINGS" ] || printf '%s\\n' $SETTINGS ETCD_INITIAL_CLUSTER=$PEERS ${labTls} >>/etc/default/etcd`,
  },
  'a tarball in /usr/local/bin': {
    lab: plain,
    config: ['/etc/etcd/etcd.yaml', '640 root:etcd'],
    upgrades: ['3.6'],
    install: `cp /opt/etcd/current/* /usr/local/bin
      ${unit("User=etcd 'ExecStart=/usr/local/bin/etcd --config-file /etc/etcd/etcd.yaml'")}
      [ -n "$SETTINGS" ] || exit 0
      printf '%s\\n' ETCD_NAME=m\${HOST#h} ETCD_DATA_DIR=/var/lib/etcd $SETTINGS ETCD_INITIAL_CLUSTER=$(echo "$PEERS" | sed 's/\\bh\\([1-3]\\)=/m\\1=/g') |
        sed 's/^ETCD_\\([^=]*\\)=/\\L\\1: /; s/_/-/g' >/etc/etcd/etcd.yaml
      for side in client peer; do
        echo "$side-transport-security: { client-cert-auth: true, trusted-ca-file: /etc/etcd/pki/ca.crt, cert-file: /etc/etcd/pki/peer.crt, key-file: /etc/etcd/pki/peer.key }"
      done >>/etc/etcd/etcd.yaml
      chgrp etcd /etc/etcd/etcd.yaml; chmod 640 /etc/etcd/etcd.yaml`,
  },
  kubeadm: {
    lab: { kubeadm: true },
    config: ['/etc/kubernetes/manifests/etcd.yaml', '600 root:root'],
    upgrades: ['3.6'],
  },
}

for (const [
  name,
  {
    lab,
    install,
    config: [config, rights],
    upgrades,
  },
] of Object.entries(layouts))
  (install ? describeOnHosts : describeOnKubeadm)(`etcd as ${name} installs it`, () => {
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
    const discover = (host: string) =>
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
      ])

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
      writer = startWriter({
        endpoints: world.endpoints,
        prefix: 'witness/',
        workers: 1,
        pauseMs: 50,
        ...(world.tls && { tls: world.tls }),
      })
      await moreWrites(writer)
    })
    afterAll(async () => {
      await writer?.stop()
      await world?.close()
    })

    test('discovery of a member, then of a spare, gives an inventory without a difference', async () => {
      rmSync(world.lab.inventory)
      for (const host of ['h2', 'h4'])
        expect(await discover(host)).toMatchObject({ code: 0, out: expect.stringMatching(/was\s+written/) })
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
      const { [await leaderNow(world)]: _survivor, ...others } = await members()
      await Promise.all(Object.values(others).map((host) => world.lab.kill(host)))
      await untilLeaderless(world)
      const recovering = await start('etcd-recover', {
        acknowledgeUnreachable: Object.values(others),
        stable: '1s',
      })
      await approve(recovering)
      await recovering.result()
      await moreWrites(writer)
      expect((await verified(world, writer)).lost).toEqual([])
    })

    test('its leftovers are removed, and it goes on', async () => {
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
