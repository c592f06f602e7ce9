import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { EtcdMinor } from '../../../lab/programs/binaries.ts'

import { whileWriting } from '../../support/world.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { quorateProcess } from '../../support/cli-process.ts'

/** Runs etcd-inspect on real hosts with TLS while a client writes, against healthy and faulty clusters. */

let world: HostsWorld

/** The outputs as text, with one list item per line. */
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
    })
    afterAll(() => world?.close())

    test('finds no problem in a sound cluster and changes nothing', async () => {
      const before = await hostsFootprint(world)
      const { result, lost, figures } = await whileWriting(world, inspect)
      expect(lost).toEqual([])
      expect(figures.longestGapMs).toBeLessThan(2000)
      expect(result.advice).toBe('demo is healthy. No action is needed.')
      expect([result.problems, result.unknown]).toEqual(['', ''])
      expect(result.summary).toMatch(
        new RegExp(
          `^demo: 3 of 3 members healthy, leader etcd-[123] \\(term \\d+\\), failure tolerance 1, etcd ${version}\\.`,
        ),
      )
      expect(result.summary).toMatch(/data matches \(hash [0-9a-f]{8}\)$/)
      expect(result.members).toMatch(/^etcd-1 +h1 +(leader|follower) +3\.\d+\.\d+ +\d+ +\d.* of 2 GiB$/m)
      expect(result.hosts).toMatch(
        /^h3 +etcd-3 +yes +running +3\.\d+\.\d+ +[\d.]+ GiB of [\d.]+ GiB +.+ +36[45] days$/m,
      )
      expect(result.hosts).toMatch(/^h4 +spare +yes +stopped /m)
      expect(result.network).toBe('h1, h2, h3, h4: each can reach the peer port on h1, h2, h3.')
      expect(await hostsFootprint(world)).toEqual(before)
    })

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
    expect(out).toMatch(/^ *demo is healthy: 3 members, .*\n *h1, h2, h3 serve the same data, /m)
  })

  test('advises to start a stopped etcd, and to replace the member of a dead host', async () => {
    await world.lab.stopEtcd('h2')
    const { result: stopped, lost } = await whileWriting(world, inspect)
    expect(lost).toEqual([])
    expect(stopped.summary).toMatch(/^demo: 2 of 3 members healthy, .* failure tolerance 0/)
    expect(stopped.members).toMatch(/^etcd-2 +h2 +DOWN /m)
    expect(stopped.hosts).toMatch(/^h2 +etcd-2 +yes +STOPPED /m)
    expect(stopped.advice).toMatch(
      /^etcd-2 is down: etcd is stopped on h2\. etcd was stopped intentionally\. .*etcd-start-members -c demo -i members=etcd-2/,
    )
    expect(stopped.advice).not.toMatch(/peer port/)

    await world.lab.kill('h2')
    const gone = await inspect()
    expect(gone.hosts).toMatch(/^h2 +etcd-2 +NO +\? .*\n(.*\n)*h2 over SSH: .*h2/m)
    expect(gone.advice).toMatch(
      /^etcd-2 is not responding, and h2 is unreachable over SSH\. .*etcd-replace-member -c demo -i member=etcd-2 -i to=h4/,
    )
    expect(gone.network).toMatch(/^h1 +yes +NO +yes$/m)

    await world.lab.boot('h2')
    await untilSound(world, 3)
  })

  test('distinguishes a hanging host from a dead one', async () => {
    world.lab.freeze('h2')
    try {
      const hung = await inspect()
      expect(hung.hosts).toMatch(/^h2 +etcd-2 +NO /m)
      expect(hung.advice).toMatch(
        /^Neither etcd-2 nor h2 responds to the worker, but h1, h3, h4 are able to reach its peer port\. .* or the host may be hung/,
      )
    } finally {
      world.lab.thaw('h2')
    }
    await untilSound(world, 3)
  })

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
      'h2 is unable to reach the peer port of h1, although h3, h4 are able to. Check the firewalls and routes between them.',
    )
    await world.lab.run('h1', ['nft', 'delete', 'table', 'inet', 'cut'])
    await untilSound(world, 3)
  })

  test('does not advise to replace a member that only the worker cannot reach', async () => {
    await world.lab.cutOff('h3', { from: ['worker'] })
    try {
      const cut = await inspect()
      expect(cut.advice).toMatch(
        /^Neither etcd-3 nor h3 responds to the worker, but h1, h2, h4 are able to reach its peer port\. The worker may be cut off/,
      )
      expect(cut.advice).not.toMatch(/etcd-replace-member/)
    } finally {
      await world.lab.heal()
    }
    await untilSound(world, 3)
  })
}
