import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { bareMembers, describeCluster, editInventory } from '../../hosts/bare.ts'
import { approve, failureMessage } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import {
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../../support/recovery.ts'
import { textOf, whileWriting, whoIsWhere } from '../../support/world.ts'

/** Members with a separate WAL directory (`walDir`), and a container that mounts the directories at different paths. */

const walDir = '/var/lib/etcd-logs/wal'
const names = Object.keys(bareMembers)

describeOnHosts('a cluster with a separate log directory', () => {
  let world: HostsWorld
  const run = async (runbook: string, inputs: object = {}) =>
    (await world.start(runbook, { cluster: 'demo', stable: '1s', ...inputs })).result()
  const sh = async (host: string, script: string): Promise<string> =>
    (await world.lab.run(host, ['sh', '-c', script])).stdout.trim()
  /** Checks that the WAL is in `walDir` and not in the data directory. */
  const expectSeparate = async (host: string): Promise<void> => {
    const look = `ls ${walDir}/*.wal >/dev/null && [ -d /var/lib/etcd/member/snap ] && [ ! -e /var/lib/etcd/member/wal ]`
    expect(await sh(host, `${look} && echo separate`)).toBe('separate')
  }

  beforeAll(async () => {
    world = await startHostsWorld({
      version: '3.6',
      members: 4,
      spares: 0,
      extras: ['docker'],
      start: false,
      prepare: (lab) => describeCluster({ lab }, { spares: ['h4', 'dk'], etcd: { walDir } }),
    })
  })
  afterAll(() => world?.close())

  test('is made by etcd-bootstrap', async () => {
    expect((await run('etcd-bootstrap')).outputs).toMatchObject({ voters: 3 })
    await untilSound(world, names)
    for (const host of Object.values(bareMembers)) await expectSeparate(host)
  })

  test('renames the old log with the data when a member is replaced on its host', async () => {
    const { result, lost } = await whileWriting(world, () =>
      run('etcd-replace-member', { member: 'etcd-2', to: 'h2', inPlace: true }),
    )
    expect(lost).toEqual([])
    const renamed = textOf(result.outputs['setAside'])
    expect(await sh('h2', `ls ${walDir}${renamed.slice('/var/lib/etcd'.length)}`)).toMatch(/\.wal$/m)
    await expectSeparate('h2')
    await untilSound(world, names)
  })

  test('copies both directories when a member moves', async () => {
    await sh('h4', 'mkdir /var/lib/etcd-logs && chown etcd:etcd /var/lib/etcd-logs')
    const { lost } = await whileWriting(world, () => run('etcd-migrate-node', { member: 'etcd-1', to: 'h4' }))
    expect(lost).toEqual([])
    await expectSeparate('h4')
    expect(await sh('h1', `ls -d ${walDir} /var/lib/etcd`)).toBe('')
    await untilSound(world, names)
  })

  test('writes the paths that a container sees into its configuration', async () => {
    await sh('dk', remadeContainer)
    const { lost } = await whileWriting(world, () => run('etcd-migrate-node', { member: 'etcd-3', to: 'dk' }))
    expect(lost).toEqual([])
    const written = await world.lab.readFile('dk', '/etc/etcd/etcd.yaml')
    expect(written).toMatch(/^data-dir: \/etcd-data$/m)
    expect(written).toMatch(/^wal-dir: \/etcd-logs\/wal$/m)
    expect(written).toMatch(/cert-file: \/conf\/pki\/server\.crt$/m)
    const { outputs } = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
    expect(JSON.stringify(outputs['hosts'])).toMatch(/"dk +etcd-3 [^"]* \d+ days/)
    await expectSeparate('dk')
    await untilSound(world, names)
  })

  test('refuses a host whose configuration has unknown paths', async () => {
    const { name } = whoIsWhere(world).free
    await world.lab.writeFile(name, '/etc/etcd/etcd.env', 'ETCD_DATA_DIR=/etcd-data\n')
    const refused = await world.start('etcd-migrate-node', { cluster: 'demo', member: 'etcd-2', to: name })
    expect(await failureMessage(refused)).toMatch(
      /sets data-dir to \/etcd-data, .*Add that mapping to etcd\.mounts/,
    )
    await sh(name, 'rm /etc/etcd/etcd.env')
  })

  test('is refused if the inventory does not name the log directory', async () => {
    editInventory(world, (source) => delete source.clusters['demo']?.['etcd'])
    const inPlace = { cluster: 'demo', member: 'etcd-2', to: 'h2', inPlace: true }
    expect(await failureMessage(await world.start('etcd-replace-member', inPlace))).toMatch(
      /etcd on h2 stores its WAL in \S+wal.*Set "walDir: /,
    )
    editInventory(world, (source) => Object.assign(source.clusters['demo'] ?? {}, { etcd: { walDir } }))
  })

  test.each(['snapshot', 'survivor'])('is restored from a %s', async (way) => {
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    let acknowledged = new Map<string, number>()
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      const { hosts } = whoIsWhere(world)
      for (const name of ['etcd-1', 'etcd-2']) await world.lab.stopEtcd(hosts[name] ?? '')
      await untilLeaderless(world)
      acknowledged = new Map(client.acknowledged())
      const recovery = await world.start('etcd-recover', { cluster: 'demo', way, stable: '1s' })
      await approve(recovery)
      expect((await recovery.result()).outputs).toMatchObject({ way, problems: [] })
    })
    const lost = await lostRevisions(world, writer)
    if (way === 'snapshot') expect(lost).toEqual(revisionsAbove(acknowledged, Number(backup['revision'])))
    for (const host of Object.values(whoIsWhere(world).hosts)) await expectSeparate(host)
  })
})

const remadeContainer = `
mkdir -p /var/lib/etcd-logs && chown etcd:etcd /var/lib/etcd-logs
image=$(docker inspect --format '{{.Config.Image}}' etcd)
user=$(docker inspect --format '{{.Config.User}}' etcd)
docker rm etcd
docker create --name etcd --network host --user "$user" --restart no \\
  --volume /var/lib/etcd:/etcd-data --volume /var/lib/etcd-logs:/etcd-logs --volume /etc/etcd:/conf:ro \\
  "$image" /etcd --config-file /conf/etcd.yaml
rm -f /etc/etcd/etcd.yaml
`
