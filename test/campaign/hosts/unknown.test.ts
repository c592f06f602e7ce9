import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { approve, failureMessage } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'

/** Unresponsive members on real hosts with TLS. etcd 3.5 does not respond to clients until it has quorum. */
describeOnHosts('silent members', () => {
  const members = ['h1', 'h2', 'h3']
  let world: HostsWorld
  let acting: Acting
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.5', spares: 2 })
    acting = actingOn(world.lab.inventory)
  })
  afterAll(async () => {
    await acting?.environment.close()
    await world?.close()
  })

  const recover = (inputs: object = {}) =>
    world.start('etcd-recover', { cluster: 'demo', stable: '1s', ...inputs })
  const onAll = (script: string) => Promise.all(members.map((host) => shell(world.lab, host, script)))

  test('a firewall that drops the packets of the worker hides no quorum', async () => {
    for (const host of members) await world.lab.cutOff(host, { from: ['worker'], ports: [2379] })
    try {
      expect(await acting.act('etcd.quorum.check')).toMatchObject({ lost: false, verdict: 'no' })
      expect(await failureMessage(await recover())).toMatch(/has not lost (its )?quorum/)
    } finally {
      await world.lab.heal()
    }
  })

  test.each(['drop', 'reject with tcp reset'])(
    'a firewall with "%s" for every client, its own host included, leaves the quorum unknown',
    async (verdict) => {
      await onAll(
        `nft add table inet test && nft add chain inet test in '{ type filter hook input priority 0; }' &&
         nft add rule inet test in tcp dport 2379 ${verdict}`,
      )
      try {
        expect(await acting.act('etcd.quorum.check')).toMatchObject({
          lost: false,
          verdict: 'unknown',
          unseen: members,
        })
      } finally {
        await onAll('nft delete table inet test')
      }
      await untilSound(world, 3)
    },
  )

  test('frozen hosts beside a member that waits for them are recovered with one yes', async () => {
    expect((await world.lab.etcdctl('h3', 'put', 'kept', 'yes')).code).toBe(0)
    await world.lab.stopEtcd('h3')
    for (const host of ['h1', 'h2']) world.lab.freeze(host)
    await shell(world.lab, 'h3', 'systemctl --no-block start etcd.service')
    await until('h3 to listen', async () => (await shell(world.lab, 'h3', 'ss -Hltn sport = 2379')) !== '')
    expect(await acting.act('etcd.quorum.check')).toMatchObject({
      lost: true,
      verdict: 'unknown',
      unseen: ['h1', 'h2'],
    })
    const run = await recover({ acknowledgeUnreachable: ['h1', 'h2'] })
    expect(await approve(run)).toMatch(/h1/)
    expect((await run.result()).outputs).toMatchObject({ way: 'survivor' })
    expect((await world.lab.etcdctl('h3', 'get', 'kept', '--print-value-only')).stdout.trim()).toBe('yes')
  })
})
