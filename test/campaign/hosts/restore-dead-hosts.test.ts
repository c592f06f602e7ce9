import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { fill } from '../../../lab/writer.ts'
import {
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../../support/recovery.ts'
import { until } from '../../support/until.ts'
import { liveEndpoints, textOf } from '../../support/world.ts'
import { approve, begun, decide, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'
import { untilFenced } from '../../support/returned-hosts.ts'

/** etcd-restore-snapshot on real hosts with TLS after the loss of two hosts, while a client writes. */

const sh = async (world: HostsWorld, host: string, script: string): Promise<string> =>
  (await world.lab.run(host, ['sh', '-c', script])).stdout.trim()

describeOnHosts('etcd 3.5 loses two of three hosts', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.5', spares: 2 })
    await fill(await liveEndpoints(world), 500, 'fill/', world.tls)
  })
  afterAll(() => world?.close())

  test('the cluster is restored on the spares, although one of them dies, and a returning old member is fenced', async () => {
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    const { host, path } = backup
    const revision = Number(backup['revision'])
    // The host with the backup survives.
    const [dead1, dead2] = ['h1', 'h2', 'h3'].filter((each) => each !== host)
    let acknowledged = new Map<string, number>()
    let outputs: Readonly<Record<string, unknown>> = {}
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      await world.lab.kill(dead1 ?? '')
      await world.lab.kill(dead2 ?? '')
      await untilLeaderless(world)
      acknowledged = new Map(client.acknowledged())
      const run = await world.start('etcd-restore-snapshot', {
        cluster: 'demo',
        stable: '1s',
        acknowledgeUnreachable: [dead1, dead2],
      })
      const question = await approve(run)
      expect(question).toContain(`revision ${revision}, taken at ${textOf(backup['takenAt'])}`)
      expect(question).toContain(`Hosts that you confirm are off: ${dead1}, ${dead2}`)
      await begun(run, 'fence')
      await world.lab.kill('h5')
      const { failure, offers } = await waitingOf(run)
      expect(failure.message).toMatch(/h5/)
      expect(offers).toEqual(expect.arrayContaining(['retry', 'rollback']))
      await world.lab.boot('h5')
      await decide(run, 'retry')
      ;({ outputs } = await run.result())
    })
    expect(await lostRevisions(world, writer)).toEqual(revisionsAbove(acknowledged, revision))
    expect(outputs).toMatchObject({
      snapshot: `${textOf(host)}:${textOf(path)}`,
      lostAfterRevision: revision,
      agree: true,
    })
    expect(Number(outputs['revision'])).toBeGreaterThan(1e9)
    const now = await untilSound(world, 3)
    expect(now.members.map(({ endpoint }) => endpoint.split(':')[0]).toSorted()).toEqual(
      [textOf(host), 'h4', 'h5'].map((name) => world.lab.host(name).address).toSorted(),
    )

    // The dead host could not be fenced, so its etcd starts with the old data.
    await world.worker.stop()
    await world.lab.boot(dead1 ?? '')
    await until('the cluster to refuse the old member', async () =>
      (await sh(world, dead1 ?? '', 'journalctl -b -u etcd --no-pager')).includes('cluster ID mismatch'),
    )
    const again = await clusterNow(world)
    expect(again.listed.map(({ id }) => id).toSorted()).toEqual(now.listed.map(({ id }) => id).toSorted())
    expect(again.members.filter(({ leader }) => leader !== '0')).toHaveLength(3)
    await world.worker.start()
    await untilFenced(world, [dead1 ?? ''])
    // The restored cluster has a new ID. etcd-fence-returned identifies the host by the old ID in the inventory.
    const fencing = await world.start('etcd-fence-returned', { cluster: 'demo' })
    expect((await fencing.result()).outputs).toEqual({
      summary: `etcd is stopped and fenced on ${dead1}.`,
      highlights: ['written', 'rewritten', 'unchecked', 'away'],
      fenced: [dead1],
      away: [dead2],
      written: [],
      rewritten: [],
      unchecked: [],
    })
    expect(
      await sh(world, dead1 ?? '', 'systemctl is-active etcd; ls -d /var/lib/etcd /var/lib/etcd.quorate-*'),
    ).toMatch(/^(inactive|failed)\n\/var\/lib\/etcd\.quorate-\S+$/)
    expect(await sh(world, textOf(host), 'ls -d /var/lib/etcd.quorate-*')).toMatch(/quorate-/)
    expect(await sh(world, textOf(host), 'stat -c "%U %a" /var/lib/etcd')).toBe('etcd 700')
    expect(await sh(world, 'h4', 'stat -c "%U %a" /var/lib/etcd')).toBe('etcd 700')
  })
})
