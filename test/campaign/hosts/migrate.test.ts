import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { until } from '../../support/until.ts'
import { whileWriting } from '../../support/world.ts'
import { begun, decide, failureOf, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'

/**
 * etcd-migrate-node on real hosts with TLS while a client writes, between all service managers. services.test.ts runs all
 * functions of each service manager, and migrate-cluster.test.ts moves members of etcd 3.5.
 */
describeOnHosts('etcd-migrate-node on real hosts', () => {
  describe('etcd 3.7', () => {
    let world: HostsWorld
    beforeAll(async () => {
      world = await startHostsWorld({
        version: '3.7',
        spares: 1,
        extras: ['docker', 'supervise', 'script'],
      })
      // A small machine needs a while for so many hosts.
      await untilSound(world, 3)
    })
    afterAll(() => world?.close())

    test.each([
      ['from systemd to systemd', 'etcd-1', 'h1', 'h4'],
      ['from systemd to Docker', 'etcd-2', 'h2', 'dk'],
      ['from systemd to daemontools', 'etcd-3', 'h3', 'sv'],
      ['from daemontools to scripts', 'etcd-3', 'sv', 'sc'],
      ['from scripts back to its first host', 'etcd-3', 'sc', 'h3'],
    ])('a member moves %s', async (_way, member, from, to) => {
      const before = await clusterNow(world)
      const id = before.listed.find(({ name }) => name === member)?.id
      const { result, acknowledged, lost, figures } = await whileWriting(world, async () => {
        const run = await world.start('etcd-migrate-node', { cluster: 'demo', member, to, stable: '2s' })
        return run.result()
      })
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(50)
      expect(figures.longestGapMs).toBeLessThan(10_000)
      expect(result.outputs).toMatchObject({ member, id, from, to, agree: true })
      const after = await untilSound(world, 3)
      expect(after.listed.map((each) => each.id).toSorted()).toEqual(
        before.listed.map((each) => each.id).toSorted(),
      )
      const { address } = world.lab.host(to)
      expect(after.listed.find(({ name }) => name === member)).toMatchObject({
        peerUrls: [`https://${address}:2380`],
        clientUrls: [`https://${address}:2379`],
      })
      expect((await world.lab.run(from, ['pidof', 'etcd'])).code).toBe(1)
    })
  })

  describe('with faults', () => {
    let world: HostsWorld
    beforeAll(async () => {
      world = await startHostsWorld({ spares: 1, unitDirectory: '/etc/systemd/system' })
    })
    afterAll(() => world?.close())

    const move = (member: string, to: string) =>
      world.start('etcd-migrate-node', { cluster: 'demo', member, to, stable: '1s' })
    const shell = (host: string, script: string) => world.lab.run(host, ['sh', '-c', script])
    const pki = '/etc/etcd/pki'

    test.each([
      [
        "another host's certificate",
        async () =>
          void (await shell('h4', `cp -a ${pki}/peer.crt ${pki}/mine; cat ${pki}/ca.crt >${pki}/peer.crt`)),
        async () => void (await shell('h4', `mv ${pki}/mine ${pki}/peer.crt`)),
        /peer\.crt on h4 is not valid for 10\.87\.\d+\.14 .*peer\.key on h4 does not match/s,
      ],
      [
        'no key',
        async () => void (await shell('h4', `mv ${pki}/server.key ${pki}/mine`)),
        async () => void (await shell('h4', `mv ${pki}/mine ${pki}/server.key`)),
        /\/etc\/etcd\/pki\/server\.key does not exist on h4, but etcd needs it for key-file/,
      ],
      [
        'other data',
        async () => void (await shell('h4', 'touch /var/lib/etcd/stale')),
        async () => void (await shell('h4', 'rm /var/lib/etcd/stale')),
        /h4 already has a data directory at \/var\/lib\/etcd/,
      ],
      [
        'a blocked peer port',
        () => world.lab.cutOff('h4', { from: ['h2'], direction: 'in', ports: [2380] }),
        () => world.lab.heal('h4'),
        /h2 cannot connect to peer port 2380 on h4/,
      ],
      [
        'a full disk',
        () => world.lab.fillDisk('h4'),
        () => world.lab.freeDisk('h4'),
        /h4 has 0 MiB free|No space left/,
      ],
    ])('a host with %s is refused, and nothing is changed', async (_what, harm, mend, message) => {
      await harm()
      const before = await hostsFootprint(world)
      try {
        const failure = await failureOf(await move('etcd-1', 'h4'))
        expect(failure.message).toMatch(message)
        expect(await hostsFootprint(world)).toEqual(before)
      } finally {
        await mend()
        await world.lab.flush('h4')
      }
      await untilSound(world, 3)
    })

    test('if the new host dies during the copy, a rollback leaves the member on its old host', async () => {
      const before = await clusterNow(world)
      const { lost } = await whileWriting(world, async () => {
        const run = await move('etcd-1', 'h4')
        await begun(run, 'copy')
        await world.lab.kill('h4')
        const { offers } = await waitingOf(run)
        expect(offers).toContain('rollback')
        await decide(run, 'rollback', 'h4 will not come back')
        expect((await failureOf(run)).type).toBe('RunRolledBack')
      })
      expect(lost).toEqual([])
      const after = await untilSound(world, 3)
      expect(after.listed).toEqual(before.listed)
      await world.lab.boot('h4')
    })

    test('if the new host dies during the start, the run waits and is retried after the host is back', async () => {
      const { lost } = await whileWriting(world, async () => {
        const run = await move('etcd-1', 'h4')
        await begun(run, 'start')
        await world.lab.kill('h4')
        await waitingOf(run)
        await until('two members to agree on a leader', async () => {
          const { members, leaders } = await clusterNow(world)
          return members.length === 2 && leaders.length === 1 && leaders[0] !== '0'
        })
        await world.lab.boot('h4')
        await decide(run, 'retry')
        expect((await run.result()).outputs).toMatchObject({ to: 'h4', agree: true })
      })
      expect(lost).toEqual([])
      await untilSound(world, 3)
    })

    test('the fence on the old host refuses a start, even with the data back in place and after a reboot', async () => {
      const starts = () => shell('h1', 'systemctl start etcd.service')
      expect((await starts()).code).not.toBe(0)
      expect((await shell('h1', 'mv /var/lib/etcd.quorate-* /var/lib/etcd')).code).toBe(0)
      expect((await starts()).stderr).toMatch(/Assertion failed/)
      await world.lab.flush('h1')
      await world.lab.kill('h1')
      await world.lab.boot('h1')
      expect((await starts()).code).not.toBe(0)
      expect((await shell('h1', 'pidof etcd')).code).toBe(1)
      await untilSound(world, 3)
      expect((await shell('h1', 'mv /var/lib/etcd /var/lib/etcd.old')).code).toBe(0)
    })

    test('if another member stops first, the run waits and does not stop a second one', async () => {
      const { lost } = await whileWriting(world, async () => {
        const run = await move('etcd-2', 'h1')
        await begun(run, 'backup')
        await world.lab.stopEtcd('h3')
        const waiting = await waitingOf(run)
        expect(waiting.failure.message).toMatch(/etcd-3|healthy|h3/)
        await world.lab.startEtcd('h3')
        await untilSound(world, 3)
        await decide(run, 'retry')
        expect((await run.result()).outputs).toMatchObject({ to: 'h1', agree: true })
      })
      expect(lost).toEqual([])
      await untilSound(world, 3)
    })
  })
})
