import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { EtcdMinor } from '../../../lab/programs/binaries.ts'
import { until } from '../../support/until.ts'
import { whileWriting } from '../../support/world.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { quorateProcess } from '../../support/cli-process.ts'

/** etcd-inspect on real hosts with TLS while a client writes: a sound cluster, and clusters with faults. */

let world: HostsWorld

/** The outputs as text. Items of a list are on separate lines. */
type Inspected = Readonly<
  Record<'summary' | 'members' | 'hosts' | 'network' | 'problems' | 'unknown' | 'advice', string>
>

async function inspect(): Promise<Inspected> {
  const { outputs } = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
  const text = (name: string): string => {
    const value = outputs[name]
    if (Array.isArray(value)) return value.join('\n')
    return typeof value === 'string' ? value : JSON.stringify(value)
  }
  return {
    problems: text('problems'),
    unknown: text('unknown'),
    advice: text('advice'),
    summary: text('summary'),
    members: text('members'),
    hosts: text('hosts'),
    network: text('network'),
  }
}

describeOnHosts('etcd-inspect', () => {
  describe.each<[EtcdMinor]>([['3.4'], ['3.7']])('with etcd %s', (version) => {
    beforeAll(async () => {
      world = await startHostsWorld({ version, spares: 1 })
    }, 180_000)
    afterAll(() => world?.close(), 60_000)

    test('finds no problem in a sound cluster and changes nothing', async () => {
      const before = await hostsFootprint(world)
      const { result, lost, figures } = await whileWriting(world, inspect)
      expect(lost).toEqual([])
      expect(figures.longestGapMs).toBeLessThan(2000)
      expect(result.advice).toBe('demo is as it should be: there is nothing to do.')
      expect([result.problems, result.unknown]).toEqual(['', ''])
      expect(result.summary).toMatch(
        new RegExp(
          `^demo: 3 of 3 members healthy, etcd-[123] leads \\(term \\d+\\), 1 more may fail, etcd ${version}\\.`,
        ),
      )
      expect(result.summary).toMatch(/data equal \(hash [0-9a-f]{8}\)$/)
      expect(result.members).toMatch(/^etcd-1 +h1 +(leader|follower) +3\.\d+\.\d+ +\d+ +\d.* of 2 GiB$/m)
      expect(result.hosts).toMatch(
        /^h3 +etcd-3 +yes +running +3\.\d+\.\d+ +[\d.]+ GiB of [\d.]+ GiB +.+ +36[45] days$/m,
      )
      expect(result.hosts).toMatch(/^h4 +spare +yes +stopped /m)
      expect(result.network).toBe('h1, h2, h3, h4: each reaches the peer port of h1, h2, h3.')
      expect(await hostsFootprint(world)).toEqual(before)
    }, 120_000)

    if (version === '3.4') testFaults()
  })
})

function testFaults(): void {
  test('is printed as tables by the command line', async () => {
    const { code, out } = await quorateProcess(
      ['run', 'etcd-inspect', '--cluster', 'demo'],
      world.environment,
    )
    expect(code).toBe(0)
    expect(out).toMatch(/^ {2}members\n {4}member +host +state .*\n {4}etcd-1 +h1 /m)
    expect(out).toMatch(/^ {2}problems +none$/m)
    expect(out).toMatch(/^ {2}advice\n {4}demo is as it should be: there is nothing to do\.$/m)
  }, 120_000)

  test('advises to start a stopped etcd, and to replace the member of a dead host', async () => {
    await world.lab.stopEtcd('h2')
    const { result: stopped, lost } = await whileWriting(world, inspect)
    expect(lost).toEqual([])
    expect(stopped.summary).toMatch(/^demo: 2 of 3 members healthy, .* 0 more may fail/)
    expect(stopped.members).toMatch(/^etcd-2 +h2 +DOWN /m)
    expect(stopped.hosts).toMatch(/^h2 +etcd-2 +yes +STOPPED /m)
    expect(stopped.advice).toMatch(
      /^etcd-2 is down: etcd is stopped on h2\. etcd was stopped on purpose\. .*etcd-start-members -c demo -i members=etcd-2/,
    )
    expect(stopped.advice).not.toMatch(/peer port/)

    await world.lab.kill('h2')
    const gone = await inspect()
    expect(gone.hosts).toMatch(/^h2 +etcd-2 +NO +\? .*\n(.*\n)*h2 by SSH: .*h2/m)
    expect(gone.advice).toMatch(
      /^etcd-2 does not answer, and h2 does not answer over SSH\. .*etcd-replace-member -c demo -i member=etcd-2 -i to=h4/,
    )
    expect(gone.network).toMatch(/^h1 +yes +NO +yes$/m)

    await world.lab.boot('h2')
    await untilSound(world, 3)
  }, 240_000)

  test('distinguishes a hanging host from a dead one', async () => {
    world.lab.freeze('h2')
    try {
      const hung = await inspect()
      expect(hung.hosts).toMatch(/^h2 +etcd-2 +NO /m)
      expect(hung.advice).toMatch(
        /^Neither etcd-2 nor h2 answers the worker, but h1, h3, h4 reach its peer port: .* or the host hangs/,
      )
    } finally {
      world.lab.thaw('h2')
    }
    await untilSound(world, 3)
  }, 240_000)

  test('shows that one host cannot connect to another, although all members are healthy', async () => {
    const { address } = world.lab.host('h2')
    const rule = `nft add table inet cut && nft 'add chain inet cut in { type filter hook input priority 0 ; }' &&
      nft add rule inet cut in ip saddr ${address} tcp dport 2380 ct state new drop`
    expect((await world.lab.run('h1', ['sh', '-c', rule])).stderr).toBe('')
    const { result, lost } = await whileWriting(world, inspect)
    expect(lost).toEqual([])
    expect(result.network).toMatch(/^from \\ to +h1 +h2 +h3$/m)
    expect(result.network).toMatch(/^h1 +yes +yes +yes$/m)
    expect(result.network).toMatch(/^h2 +NO +yes +yes$/m)
    expect(result.network).toMatch(/^h3 +yes +yes +yes$/m)
    expect(result.advice).toBe(
      'h2 does not reach the peer port of h1, which h3, h4 reach: check the firewalls and routes between them.',
    )
    await world.lab.run('h1', ['nft', 'delete', 'table', 'inet', 'cut'])
    await untilSound(world, 3)
  }, 240_000)

  test('does not advise to replace a member that only the worker cannot reach', async () => {
    await world.lab.cutOff('h3', { from: ['worker'] })
    try {
      const cut = await inspect()
      expect(cut.advice).toMatch(
        /^Neither etcd-3 nor h3 answers the worker, but h1, h2, h4 reach its peer port: the worker may have no connection/,
      )
      expect(cut.advice).not.toMatch(/etcd-replace-member/)
    } finally {
      await world.lab.heal()
    }
    await untilSound(world, 3)
  }, 240_000)

  test('after the loss of the quorum, advises to start stopped members, or to run etcd-recover', async () => {
    await world.lab.stopEtcd('h2')
    await world.lab.stopEtcd('h3')
    await until(
      'the quorum to be lost',
      async () => (await inspect()).summary.includes('nobody leads'),
      60_000,
      100,
    )
    const stopped = await inspect()
    expect(stopped.summary).toMatch(/^demo: 0 of 3 members healthy, nobody leads, the quorum is lost/)
    expect(stopped.advice).toMatch(
      /^The quorum of demo is lost .* does not run on h2, h3, where its data is in place: etcd-recover starts it/,
    )

    await world.lab.kill('h2')
    await world.lab.kill('h3')
    const lost = await inspect()
    expect(lost.advice).toMatch(
      /^It is unknown whether demo has a quorum\. .*etcd-recover.* -i acknowledgeUnreachable=h2,h3/,
    )
    expect(lost.hosts).toMatch(/^h3 +etcd-3 +NO /m)

    await Promise.all(['h2', 'h3'].map((host) => world.lab.boot(host)))
    await untilSound(world, 3, 60_000)
  }, 300_000)
}
