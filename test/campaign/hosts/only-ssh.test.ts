import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from '@jest/globals'
import { clusterNamed } from '../../../activities/common/look-up.ts'
import { compareWithInventory } from '../../../activities/etcd/diagnosis/report/check-inventory.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { startHostsLab } from '../../../lab/hosts/lab.ts'
import { sealHosts } from '../../../lab/hosts/seal.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { editInventory } from '../../hosts/bare.ts'
import { describeOnHosts, shell } from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { eventually } from '../../support/until.ts'

describeOnHosts('a worker that reaches only the SSH server of a bastion', () => {
  let lab: HostsLab
  let acting: Acting
  let root: string
  const inner = ['h1', 'h2', 'h3', 'h4']
  const sh = (host: string, script: string) => shell(lab, host, script)
  const endpoint = async (host: string) =>
    acting.environment.etcd.cluster(clusterNamed(await acting.environment.inventory(), 'demo')).endpoint(host)
  const status = async (host: string) => (await endpoint(host)).status()
  const check = () => quorate(['inventory', 'check', '--inventory', lab.inventory])
  const untilHealthy = () =>
    eventually(async () => expect(await acting.act('etcd.inspect')).toMatchObject({ healthy: true }), 60_000)

  beforeAll(async () => {
    root = mkdtempSync(join(tmpdir(), 'quorate-only-ssh-'))
    lab = await startHostsLab({ directory: join(root, 'lab'), spares: 2 })
    await sealHosts(lab)
    for (const host of inner) {
      await lab.cutOff(host, { from: ['worker'] })
      await sh(host, `sed -i '1i echo Welcome; echo no terminal >&2' /home/ops/.bashrc`)
    }
    editInventory({ lab }, ({ hosts, clusters }) => {
      for (const host of inner) hosts[host] = { ...hosts[host], ssh: { via: 'h5' } }
      clusters['demo'] = { ...clusters['demo'], spares: ['h4'] }
    })
  })
  beforeEach(() => void (acting = actingOn(lab.inventory)))
  afterEach(() => acting.environment.close())
  afterAll(async () => {
    await lab?.stop()
    rmSync(root, { recursive: true, force: true })
  })

  test('finds no difference, and says that it forwards', async () => {
    expect(await check()).toMatchObject({
      code: 0,
      out: expect.stringMatching(/etcd-1, etcd-2, etcd-3 are reached through SSH \(TCP forwarding\)/),
    })
  })

  test('copies from host to host with a key that OpenSSH accepts, and removes it', async () => {
    const keys = () => sh('h4', 'cat /home/ops/.ssh/authorized_keys')
    const before = await keys()
    expect(await acting.act('dir.copy', { from: 'h1', to: 'h4', exact: false })).toMatchObject({
      via: 'direct',
      path: '/var/lib/etcd/.quorate-run',
    })
    expect(await keys()).toBe(before)
  })

  test('refuses a copy to a read-only disk before it changes anything', async () => {
    await sh('h4', 'mount -o remount,bind,ro /var/lib/etcd')
    const copying = acting.act('dir.copy', { from: 'h1', to: 'h4', exact: false }, 'refused')
    try {
      await expect(copying).rejects.toThrow(/\/var\/lib\/etcd\S* on h4 is not writable/)
    } finally {
      await sh('h4', 'mount -o remount,bind,rw /var/lib/etcd')
    }
  })

  test("takes the refusal of a host's own firewall for unknown, and asks on loopback where it can", async () => {
    const reject = (rule: string) =>
      sh('h2', `nft 'table inet own { chain input { type filter hook input priority 0; ${rule}; }; }'`)
    try {
      await reject(`ip daddr ${lab.host('h2').address} tcp dport 2379 reject with tcp reset`)
      await sh(
        'h2',
        `sed -i 's|^ETCD_LISTEN_CLIENT_URLS=.*|ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379|' /etc/etcd/etcd.env`,
      )
      await sh('h2', 'systemctl restart etcd')
      expect(await eventually(() => status('h2'))).toMatchObject({ isLearner: false })
      await reject('tcp dport 2379 reject with tcp reset')
      await expect(status('h2')).rejects.toMatchObject({
        silence: 'unknown',
        message: expect.stringContaining('A process is listening on port 2379'),
      })
    } finally {
      await sh('h2', 'nft delete table inet own')
    }
  })

  describeOnHosts('where no sshd forwards, and the hosts do not reach each other by SSH', () => {
    beforeAll(async () => {
      const forbid =
        'echo AllowTcpForwarding no >/etc/ssh/sshd_config.d/forwarding.conf; systemctl restart ssh'
      for (const host of [...inner, 'h5']) await sh(host, forbid)
      await lab.cutOff('h4', { from: ['h1'], ports: [22] })
    })

    test('says that it relays', async () => {
      expect((await check()).out).toMatch(
        /etcd-1, etcd-2, etcd-3 are reached through SSH \(using\s+a\s+relay\s+command/,
      )
    })

    test('tells a frozen member from a stopped one and from a host without power', async () => {
      await status('h3')
      await lab.signalEtcd('h3', 'STOP')
      await expect(status('h3')).rejects.toMatchObject({ silence: 'frozen' })
      await lab.signalEtcd('h3', 'CONT')
      await lab.stopEtcd('h3')
      await expect(status('h3')).rejects.toMatchObject({ silence: 'refused' })
      await lab.startEtcd('h3')
      await eventually(() => status('h3'))
      await lab.flush('h3')
      await lab.kill('h3')
      await expect(status('h3')).rejects.toMatchObject({ silence: 'unknown' })
      // The lab itself waits for the host's SSH server.
      await lab.heal('h3')
      await lab.boot('h3')
      await lab.cutOff('h3', { from: ['worker'] })
      await untilHealthy()
    })

    test('takes a backup and moves a member, and leaves no relay behind', async () => {
      expect(await acting.act('etcd.backup')).toMatchObject({ revision: expect.any(Number) })
      expect(await acting.act('dir.copy', { from: 'h1', to: 'h4', exact: false }, 'to-h4')).toMatchObject({
        via: 'relay',
        viaBecause: expect.stringContaining('cannot log in'),
      })
      await acting.move('etcd-1', 'h1', 'h4')
      await eventually(async () => (await endpoint('h4')).readThroughQuorum())
      await acting.environment.close()
      for (const host of [...inner, 'h5'])
        await eventually(async () => expect(await sh(host, 'pidof perl python3 | wc -w')).toBe('0'))
    })
  })

  test('discovers three members on the bastion, which listen on loopback only', async () => {
    await sh('h5', threeMembers)
    const file = join(root, 'found.yaml')
    const trust = [
      '--identity',
      join(lab.directory, 'ssh/id_ed25519'),
      '--known-hosts',
      join(lab.directory, 'ssh/known_hosts'),
    ]
    const found = await quorate([
      'inventory',
      'discover',
      `ops@${lab.host('h5').address}`,
      '--inventory',
      file,
      '--cluster',
      'demo',
      '--yes',
      ...trust,
    ])
    expect(found).toMatchObject({ code: 0, out: expect.stringMatching(/was\s+written/) })
    const own = actingOn(file)
    try {
      expect((await compareWithInventory(own.environment, 'demo')).differences).toEqual([])
      await own.act('service.restart', { host: 'h5-m3' })
      await eventually(async () =>
        expect(await own.act('etcd.inspect')).toMatchObject({ healthy: true, voters: 3 }),
      )
    } finally {
      await own.environment.close()
    }
  })
})

const threeMembers = `set -e
for n in 1 2 3; do
  cat >/etc/etcd/m$n.env <<SETTINGS
ETCD_NAME=m$n
ETCD_DATA_DIR=/var/lib/m$n
ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:$((n * 10000 + 2479))
ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:$((n * 10000 + 2479))
ETCD_LISTEN_PEER_URLS=http://127.0.0.1:$((n * 10000 + 2480))
ETCD_INITIAL_ADVERTISE_PEER_URLS=http://127.0.0.1:$((n * 10000 + 2480))
ETCD_INITIAL_CLUSTER=m1=http://127.0.0.1:12480,m2=http://127.0.0.1:22480,m3=http://127.0.0.1:32480
SETTINGS
  printf '[Service]\\nType=notify\\nEnvironmentFile=/etc/etcd/m%s.env\\nExecStart=/opt/etcd/current/etcd\\n[Install]\\nWantedBy=multi-user.target\\n' $n >/etc/systemd/system/m$n.service
done
systemctl --quiet enable --now m1 m2 m3
`
