import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { editInventory } from '../../hosts/bare.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld, versionOf } from '../../hosts/world.ts'
import { followUntilHealthy, nextStep } from '../../support/follow-advice.ts'
import { untilSound } from '../../support/membership.ts'
import { terminateAtNextChange } from '../../support/terminate.ts'
import { until } from '../../support/until.ts'
import { putBallast, whileWriting } from '../../support/world.ts'

/** etcd-inspect finds out from the systemd journal why members exited, and following its advice brings them back. */
describeOnHosts('the diagnosis', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.5', versions: ['3.6'], spares: 1 })
  })
  afterAll(() => world?.close())

  const startFailing = async (host: string): Promise<void> => {
    await shell(world.lab, host, 'systemctl start etcd.service || true')
  }

  test('data of root: one ssh line gives it back', async () => {
    await world.lab.stopEtcd('h2')
    await shell(world.lab, 'h2', 'chown -R root:root /var/lib/etcd/member')
    await startFailing('h2')
    const [first] = await followUntilHealthy(world)
    expect(first).toMatchObject({
      kind: 'shell',
      host: 'h2',
      command: expect.stringMatching(/^ssh .*chown -R etcd/),
    })
    expect(first?.text).toMatch(
      /does not have permission to access one of its files\. Its log says ".*permission denied"/,
    )
    await untilSound(world, 3)
  })

  test('full disks: the first advice is to make room, and nothing is lost', async () => {
    const hosts = ['h1', 'h2', 'h3']
    for (const host of hosts) await world.lab.fillDisk(host)
    // etcd keeps running until its database has to grow.
    await expect(putBallast(world, 32 * 2 ** 20)).rejects.toThrow(/./)
    try {
      const { outputs } = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
      expect(outputs['next']).toMatchObject({
        kind: 'person',
        text: expect.stringMatching(/Free up disk space first/),
      })
      expect(outputs['advice']).toContainEqual(
        expect.stringMatching(/its database is [1-9].*no space left on device.* Free up disk space first/),
      )
    } finally {
      for (const host of hosts) await world.lab.freeDisk(host)
    }
    await until('etcd-inspect to see the room', async () => (await nextStep(world)).kind !== 'person')
    await followUntilHealthy(world)
    await untilSound(world, 3)
  })

  test('a database that is cut off: the crash loop is named, and the member replaced', async () => {
    await world.lab.stopEtcd('h3')
    await shell(world.lab, 'h3', 'truncate -s 9000 /var/lib/etcd/member/snap/db')
    await startFailing('h3')
    const steps = await followUntilHealthy(world)
    expect(steps.map(({ runbook }) => runbook)).toEqual(['etcd-replace-member'])
    expect(steps[0]?.text).toMatch(/keeps crashing\. etcd exited because its database is corrupted/)
    await untilSound(world, 3)
  })

  test('an upgrade that is terminated at each change is finished', async () => {
    const version = versionOf(world.lab, '3.6')
    const show =
      'cd /var/lib/quorate/jobs && for job in *"$1"*; do for try in "$job"/[0-9]*; do ls "$try/code" || echo "$try runs"; done; done'
    const jobs = async (key: string) => {
      const all = world.lab.hosts.map(({ name }) => world.lab.run(name, ['sh', '-c', show, 'jobs', key]))
      return (await Promise.all(all))
        .flatMap(({ stdout }) => stdout.split('\n'))
        .filter((job) => !job.includes('*'))
    }
    const done = new Set<string>()
    const advised: string[] = []
    const { lost } = await whileWriting(world, async () => {
      while (!advised.includes('etcd-rolling-upgrade')) {
        const inputs = { cluster: 'demo', version, soak: '200ms', ask: false }
        expect(
          await terminateAtNextChange(await world.start('etcd-rolling-upgrade', inputs), done, jobs),
        ).toBe(true)
        advised.push(...(await followUntilHealthy(world)).map(({ runbook }) => runbook))
        await untilSound(world, 3)
      }
    })
    expect(lost).toEqual([])
    const { outputs } = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
    expect(outputs['summary']).toMatch(`, etcd ${version}, `)
  })
})

describeOnHosts('causes outside the data', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ tls: false, spares: 0 })
  })
  afterAll(() => world?.close())

  const sh = (host: string, script: string) => shell(world.lab, host, script)
  const etcdctl = async (...words: string[]) => {
    const exited = await world.lab.etcdctl('h1', ...words)
    expect(exited).toMatchObject({ code: 0 })
    return exited.stdout
  }
  const idOf = async (member: string) =>
    new RegExp(`^(\\w+), \\w+, ${member},`, 'm').exec(await etcdctl('member', 'list'))?.[1] ?? ''
  const findings = async () =>
    (await (await world.start('etcd-inspect', { cluster: 'demo' })).result()).outputs['findings']

  test('the name in a peer URL no longer resolves', async () => {
    await etcdctl('member', 'update', await idOf('etcd-2'), '--peer-urls=http://h2:2380')
    for (const host of ['h1', 'h3']) await sh(host, "cp /etc/hosts /root/ && sed -i '/\\bh2\\b/d' /etc/hosts")
    expect(await findings()).toContainEqual(
      expect.objectContaining({ code: 'peer-name-unresolved', host: 'h2', severity: 'urgent' }),
    )
    for (const host of ['h1', 'h3']) await sh(host, 'cp /root/hosts /etc/')
    const url = `http://${world.lab.host('h2').address}:2380`
    await etcdctl('member', 'update', await idOf('etcd-2'), `--peer-urls=${url}`)
    expect(await followUntilHealthy(world)).toEqual([])
  })

  test('a member was added again, and started with initial-cluster-state=new', async () => {
    const url = `--peer-urls=http://${world.lab.host('h3').address}:2380`
    const id = await idOf('etcd-3')
    await world.lab.stopEtcd('h3')
    // etcd refuses changes until the members have been connected for five seconds.
    for (const change of [
      ['remove', id],
      ['add', 'etcd-3', url],
    ])
      await until('the change', async () => (await world.lab.etcdctl('h1', 'member', ...change)).code === 0)
    await sh('h3', 'rm -r /var/lib/etcd/member && timeout 20 systemctl start etcd || true')
    expect(await findings()).toContainEqual(
      expect.objectContaining({
        code: 'member-never-started',
        evidence: expect.arrayContaining([expect.objectContaining({ fact: 'state', value: 'new' })]),
      }),
    )
    await followUntilHealthy(world, ['etcd-expand'])
    await untilSound(world, 3)
  })

  test('a host has a new address after a reboot', async () => {
    const former = world.lab.host('h3').address
    const address = former.replace(/\d+$/, '213')
    await world.lab.stopEtcd('h3')
    await sh(
      'h3',
      `sysctl -qw net.ipv4.conf.host0.promote_secondaries=1 && ip address add ${address}/24 dev host0
      systemd-run --quiet sh -c 'ip address del ${former}/24 dev host0; systemctl start etcd'`,
    )
    appendFileSync(
      join(world.lab.directory, 'ssh/known_hosts'),
      readFileSync(join(world.lab.directory, 'ssh/known_hosts'), 'utf8').replaceAll(former, address),
    )
    editInventory(world, ({ hosts }) => Object.assign(hosts['h3'] ?? {}, { address }))
    await until('the failed start', async () =>
      JSON.stringify(await findings()).includes('member-address-changed'),
    )
    const [, update = ''] = /`etcdctl (.*?)`/.exec((await nextStep(world)).text) ?? []
    await etcdctl(...update.split(' '))
    await sh('h3', `sed -i s/${former}/${address}/g /etc/etcd/etcd.env`)
    await (await world.start('etcd-start-members', { cluster: 'demo', members: ['etcd-3'] })).result()
    expect(await followUntilHealthy(world)).toEqual([])
    expect(await etcdctl('member', 'list')).toMatch(new RegExp(`started, \\S+, http://${address}:2380`))
  })
})
