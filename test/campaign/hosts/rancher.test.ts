import { createHash } from 'node:crypto'
import { readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { failureMessage } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { quorate } from '../../support/command.ts'
import { ageSettings } from '../../support/keys.ts'
import { editInventory } from '../../support/managed.ts'
import type { Untyped } from '../../support/untyped.ts'

/** Neither program can run here. This is real etcd with their paths, process names and separate CAs, but no unit of theirs. */
describeOnHosts('etcd in the layouts of k3s and RKE2', () => {
  let world: HostsWorld
  beforeAll(async () => void (world = await startHostsWorld({ members: 1, spares: 2 })))
  afterAll(() => world?.close())

  const password = 'f00dfacef00dfacef00dface'
  const token = `K10${'ab'.repeat(32)}::server:${password}`
  const install = (root: string, program: string, address: string) => `set -e
    server=${root}/server tls=${root}/server/tls/etcd
    mkdir -p $tls $server/db/etcd && chmod 700 $server $server/db/etcd && cd $tls
    make() { out=$1; shift; openssl req -x509 -newkey rsa:2048 -nodes -days 300 -subj /CN=$out -keyout $out.key -out $out.crt "$@" 2>/dev/null; }
    sign() { make $1 -CA $2.crt -CAkey $2.key -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=$3 -addext subjectAltName=IP:${address},IP:127.0.0.1; }
    make server-ca; make peer-ca
    sign client server-ca clientAuth
    sign server-client server-ca serverAuth,clientAuth
    sign peer-server-client peer-ca serverAuth,clientAuth
    echo ${token} >$server/token
    cat >$server/db/etcd/config <<END
advertise-client-urls: https://${address}:2379
client-transport-security:
  cert-file: $tls/server-client.crt
  client-cert-auth: true
  key-file: $tls/server-client.key
  trusted-ca-file: $tls/server-ca.crt
data-dir: $server/db/etcd
initial-advertise-peer-urls: https://${address}:2380
initial-cluster: node-5e1f09ab=https://${address}:2380
listen-client-http-urls: https://127.0.0.1:2382
listen-client-urls: https://127.0.0.1:2379,https://${address}:2379
listen-peer-urls: https://127.0.0.1:2380,https://${address}:2380
name: node-5e1f09ab
peer-transport-security:
  cert-file: $tls/peer-server-client.crt
  client-cert-auth: true
  key-file: $tls/peer-server-client.key
  trusted-ca-file: $tls/peer-ca.crt
END
    cp /opt/etcd/current/etcd $server/${program}
    systemd-run --unit=stand-in -p RemainAfterExit=yes sh -c 'exec "$0" "$1" &' $server/${program} --config-file=$server/db/etcd/config
    /opt/etcd/current/etcdctl --endpoints=https://127.0.0.1:2379 --cacert=server-ca.crt --cert=client.crt --key=client.key \\
      --dial-timeout=60s --command-timeout=60s put /bootstrap/${createHash('sha256').update(password).digest('hex').slice(0, 12)} sealed
    rm -rf /opt/etcd /etc/etcd /usr/local/bin/etcd* /etc/systemd/system/etcd.service; systemctl daemon-reload`

  test.each([
    ['k3s', 'h2', 'k3s-server', '/srv/kube'],
    ['rke2', 'h3', 'etcd', '/var/lib/rancher/rke2'],
  ])('%s is discovered, and its backups have a token that fits', async (cluster, host, program, root) => {
    const { lab, directory } = world
    const run = async (runbook: string, inputs = {}): Promise<Untyped> =>
      (await (await world.start(runbook, { cluster, ...inputs })).result()).outputs
    await shell(lab, host, install(root, program, lab.host(host).address))
    const file = `${lab.inventory}.found`
    const ssh = [
      '--identity',
      join(lab.directory, 'ssh/id_ed25519'),
      '--known-hosts',
      join(lab.directory, 'ssh/known_hosts'),
    ]
    const found = await quorate(
      ['inventory', 'discover', `ops@${lab.host(host).address}`, '--yes', '--inventory', file, ...ssh],
      { QUORATE_HOME: directory },
    )
    expect(found).toEqual({ code: 0, out: expect.stringContaining('match it') })
    editInventory(file, ['clusters', cluster, 'backup'], {
      directory: join(directory, cluster),
      ...(await ageSettings(directory)),
    })
    renameSync(file, lab.inventory)

    const { findings, unknown, hosts } = await run('etcd-inspect')
    expect([findings.filter(({ severity }: Untyped) => severity === 'urgent'), unknown]).toEqual([[], []])
    expect(hosts[1]).toMatch(/ running /)
    const backup = await run('etcd-backup')
    expect(backup).toMatchObject({ host: 'worker', encrypted: true, missed: [] })
    await run('etcd-backup-drill', { host: 'worker' })
    const { tokenPath, instructions } = await run('etcd-export-snapshot')
    expect(readFileSync(tokenPath, 'utf8').trim()).toBe(token)
    expect(instructions.join()).toContain(`${cluster} server --cluster-reset --cluster-reset-restore-path=`)
    const stored = [
      'temporal.db',
      'temporal.db-wal',
      'state/audit/record.db',
      'state/audit/record.db-wal',
      'worker.log',
    ]
    for (const path of [`${backup.path}.json`, ...stored.map((name) => join(directory, name))])
      expect(readFileSync(path).includes(password)).toBe(false)

    await shell(lab, host, `echo other >${root}/server/token`)
    expect((await run('etcd-backup')).missed).toHaveLength(1)
    editInventory(lab.inventory, ['clusters', cluster, 'managed', 'saveToken'], true)
    expect(
      await failureMessage(await world.start('etcd-backup-drill', { cluster, host: 'worker' })),
    ).toContain('server token')
    // The printed command must end the etcd that outlives RKE2's unit.
    const [, endPod] = /; (pkill .*)$/m.exec(instructions.join('\n')) ?? []
    expect(endPod !== undefined).toBe(cluster === 'rke2')
    await shell(lab, host, endPod?.replace('DATA_DIR', root) ?? 'systemctl stop stand-in')
    await shell(lab, host, `while pgrep -x ${program}; do sleep 0.1; done`)
    expect(await run('etcd-inspect')).toMatchObject({
      runbooks: [],
      hosts: [expect.anything(), expect.stringContaining('STOPPED')],
    })
  })
})
