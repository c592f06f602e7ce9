import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { editInventory } from '../../hosts/bare.ts'
import { eventually } from '../../support/until.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld, versionOf } from '../../hosts/world.ts'

const places = [1, 2, 3, 4]
const unit = `[Service]
Type=notify
User=etcd
EnvironmentFile=/etc/etcd/%i.env
ExecStart=/opt/etcd/current/etcd
[Install]
WantedBy=multi-user.target
`

/** Three members and a spare are instances of one systemd template. They share the binaries and the work directory. */
describeOnHosts('members on one machine', () => {
  let world: HostsWorld
  const sh = (script: string) => shell(world.lab, 'h1', script)
  const url = (place: number, port: 79 | 80) => `http://${world.lab.host('h1').address}:${place}23${port}`
  const etcdctl = (words: string) => sh(`/opt/etcd/current/etcdctl --endpoints=${url(3, 79)} ${words}`)

  beforeAll(async () => {
    world = await startHostsWorld({
      version: '3.5',
      versions: ['3.6'],
      members: 1,
      spares: 0,
      tls: false,
      start: false,
      prepare: (lab) =>
        editInventory({ lab }, (source) => {
          const entry = (place: number) => ({
            address: lab.host('h1').address,
            etcd: {
              clientPort: Number(`${place}2379`),
              peerPort: Number(`${place}2380`),
              dataDir: `/var/lib/etcds/p${place}`,
              service: { unit: `etcd@p${place}.service` },
              config: { path: `/etc/etcd/p${place}.env` },
            },
          })
          source.hosts = Object.fromEntries(places.map((place) => [`p${place}`, entry(place)]))
          source.clusters['demo'] = { members: { m1: 'p1', m2: 'p2', m3: 'p3' }, spares: ['p4'] }
        }),
    })
    await world.lab.writeFile('h1', '/etc/systemd/system/etcd@.service', unit)
    await sh('mkdir -p /etc/etcd')
    const members = places.slice(0, 3)
    for (const place of members) {
      const settings = {
        NAME: `m${place}`,
        DATA_DIR: `/var/lib/etcds/p${place}`,
        LISTEN_CLIENT_URLS: url(place, 79),
        ADVERTISE_CLIENT_URLS: url(place, 79),
        LISTEN_PEER_URLS: url(place, 80),
        INITIAL_ADVERTISE_PEER_URLS: url(place, 80),
        INITIAL_CLUSTER: members.map((each) => `m${each}=${url(each, 80)}`).join(','),
      }
      const lines = Object.entries(settings).map(([name, value]) => `ETCD_${name}=${value}\n`)
      await world.lab.writeFile('h1', `/etc/etcd/p${place}.env`, lines.join(''))
    }
    await sh(
      'install -d -o etcd /var/lib/etcds && systemctl daemon-reload && systemctl enable --now etcd@p1 etcd@p2 etcd@p3',
    )
    await eventually(() => etcdctl('put kept yes'))
  })
  afterAll(() => world?.close())

  test.each<[string, () => Readonly<Record<string, unknown>>, readonly number[]]>([
    ['etcd-rolling-restart', () => ({ soak: '500ms' }), [1, 2, 3]],
    ['etcd-migrate-node', () => ({ member: 'm1', to: 'p4', stable: '500ms' }), [2, 3, 4]],
    ['etcd-replace-member', () => ({ member: 'm2', to: 'p1', stable: '500ms' }), [1, 3, 4]],
    [
      'etcd-rolling-upgrade',
      () => ({ version: versionOf(world.lab, '3.6'), ask: false, soak: '500ms' }),
      [1, 3, 4],
    ],
    ['etcd-downgrade', () => ({ version: versionOf(world.lab, '3.5'), soak: '500ms' }), [1, 3, 4]],
  ])('%s works', async (runbook, inputs, after) => {
    await (await world.start(runbook, { cluster: 'demo', ...inputs() })).result()
    const healthy = (await etcdctl('endpoint health --cluster 2>&1')).match(/\S+(?= is healthy)/g)
    expect(healthy?.toSorted()).toEqual(after.map((place) => url(place, 79)))
    expect(await etcdctl('get kept --print-value-only')).toBe('yes')
  })
})
