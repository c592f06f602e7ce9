import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { Writer } from '../../../lab/writer.ts'
import { lostToApi, startApiWriter } from '../../hosts/api-writer.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { announcedDiscards, moreWrites, revisionsAbove, untilLeaderless } from '../../support/recovery.ts'
import { until } from '../../support/until.ts'
import { type Inputs, whoIsWhere } from '../../support/world.ts'
import { untilFenced } from '../../support/returned-hosts.ts'

/** kubeadm control planes that repeatedly lose quorum while a client writes to the API servers. */
describeOnKubeadm('etcd as static pods loses its quorum', () => {
  let world: HostsWorld
  const sh = (host: string, script: string): Promise<string> => shell(world.lab, host, script)
  const run = (runbook: string, inputs: Inputs = {}) => world.start(runbook, { cluster: 'demo', ...inputs })

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, spares: 2 })
  })
  afterAll(() => world?.close())

  /** Lets a client write until `work` has restored quorum, then 20 more times. Returns the lost revisions. */
  async function lostBy(work: (writer: Writer) => Promise<void>): Promise<readonly number[]> {
    const writer = startApiWriter(world.lab)
    try {
      await moreWrites(writer, 20)
      await work(writer)
      await moreWrites(writer, 20)
    } finally {
      await writer.stop()
    }
    const lost = await lostToApi(world.lab, writer)
    return lost.map((key) => writer.acknowledged().get(key) ?? 0).toSorted((a, b) => a - b)
  }

  test('etcd-recover starts members that aborted runs left stopped', async () => {
    const lost = await lostBy(async () => {
      for (const host of ['h1', 'h2']) {
        await sh(host, 'cd /etc/kubernetes; mkdir -p quorate; mv manifests/etcd.yaml quorate/')
        await until(
          `etcd on ${host} to end`,
          async () => (await sh(host, 'pidof etcd || echo none')) === 'none',
        )
      }
      await untilLeaderless(world)
      const recovering = await run('etcd-recover', { stable: '1s' })
      expect(await approve(recovering)).toContain('Chosen: start.')
      expect((await recovering.result()).outputs).toMatchObject({ way: 'start', problems: [] })
    })
    expect(lost).toEqual([])
    await untilSound(world, 3)
  })

  let dead: readonly string[] = []
  test('etcd-restore-snapshot continues on the spares after two of three hosts are lost', async () => {
    const { outputs: backup } = await (await run('etcd-backup')).result()
    const revision = Number(backup['revision'])
    // The host with the backup survives.
    dead = ['h1', 'h2', 'h3'].filter((host) => host !== backup['host'])
    let acknowledged: ReadonlyMap<string, number> = new Map()
    const lost = await lostBy(async (writer) => {
      for (const host of dead) await world.lab.kill(host)
      await untilLeaderless(world)
      acknowledged = new Map(writer.acknowledged())
      const restoring = await run('etcd-restore-snapshot', { stable: '1s', acknowledgeUnreachable: dead })
      expect(await approve(restoring)).toContain(`revision ${revision}`)
      expect((await restoring.result()).outputs).toMatchObject({ lostAfterRevision: revision, agree: true })
    })
    expect(lost).toEqual(revisionsAbove(acknowledged, revision))
    expect(lost.length).toBeGreaterThan(0)
    await untilSound(world, 3)
  })

  test('etcd-fence-returned fences a lost host that is back, and its API server uses the new members', async () => {
    const [back = '', away = ''] = dead
    await world.lab.boot(back)
    await untilFenced(world, [back])
    const { outputs } = await (await run('etcd-fence-returned')).result()
    expect(outputs).toEqual({
      summary: `etcd is stopped and fenced on ${back}.`,
      highlights: ['written', 'rewritten', 'unchecked', 'away'],
      fenced: [back],
      away: [away],
      written: [],
      rewritten: [],
      unchecked: [],
    })
    expect(await sh(back, 'pidof etcd || echo none')).toBe('none')
    const writer = startApiWriter(world.lab, [back])
    await moreWrites(writer, 10)
    await writer.stop()
    await untilSound(world, 3)
  })

  test('etcd-restore-survivor makes a cluster of the data that is left on a host that was started anew', async () => {
    const hosts = Object.values(whoIsWhere(world).hosts)
    dead = hosts.filter((host) => /^h[45]$/.test(host))
    const survivor = hosts.find((host) => !dead.includes(host)) ?? ''
    let [discards, revision] = [0, 0]
    let acknowledged: ReadonlyMap<string, number> = new Map()
    const lost = await lostBy(async (writer) => {
      for (const host of dead) {
        // The survivor's log then has all acknowledged writes.
        await moreWrites(writer, 5)
        await world.lab.kill(host)
      }
      // After a reboot, its kubelet cannot reach any API server until the restore.
      await world.lab.kill(survivor)
      await world.lab.boot(survivor)
      await untilLeaderless(world)
      acknowledged = new Map(writer.acknowledged())
      const restoring = await run('etcd-restore-survivor', { stable: '1s', acknowledgeUnreachable: dead })
      discards = announcedDiscards(await approve(restoring))
      const { outputs } = await restoring.result()
      expect(outputs).toMatchObject({ agree: true, entriesDropped: discards })
      revision = Number(outputs['revisionOfSurvivor'])
    })
    expect(lost).toEqual(revisionsAbove(acknowledged, revision))
    expect(lost.length).toBeLessThanOrEqual(discards)
  })
})
