import { afterAll, afterEach, beforeAll, expect, test } from '@jest/globals'
import { until } from '../../support/until.ts'
import { type Inputs, leaderNow, restartOrder, whileWriting } from '../../support/world.ts'
import { begun, decide, failureMessage, failureOf, waitingOf } from '../../hosts/decisions.ts'
import { holdNextStop } from '../../hosts/held-stop.ts'
import {
  describeOnHosts,
  hostsFootprint,
  type HostsWorld,
  shell,
  startHostsWorld,
  versionOf,
} from '../../hosts/world.ts'
import { clusterNow, untilSound } from '../../support/membership.ts'

/** etcd-rolling-upgrade and etcd-downgrade with obstacles before the run and faults during it. */
describeOnHosts('an upgrade or a downgrade', () => {
  let world: HostsWorld
  beforeAll(async () => {
    const environment = { ETCD_ENABLE_V2: 'true', ETCD_V2_DEPRECATION: 'not-yet' }
    world = await startHostsWorld({ version: '3.5', versions: ['3.6', '3.7'], spares: 0, environment })
  })
  afterAll(() => world?.close())
  afterEach(() => untilSound(world, 3, 60_000))

  const start = (runbook: string, minor: string, inputs: Inputs = {}) =>
    world.start(runbook, { cluster: 'demo', version: versionOf(world.lab, minor), soak: '500ms', ...inputs })
  const upgrade = (minor: string) => start('etcd-rolling-upgrade', minor, { ask: false })
  const hostOf = (member: string) => world.lab.members[member] ?? ''

  /** Returns the versions that the `current` symlinks on the hosts point to. */
  const versionsNow = async () => {
    const links = await Promise.all(
      world.lab.hosts.map(({ name }) => world.lab.run(name, ['readlink', '/opt/etcd/current'])),
    )
    return [...new Set(links.map(({ stdout }) => stdout.trim().split('/').at(-1)))]
  }

  test.each([
    ['of two minor versions', '3.7', /one minor version at a time\. demo is running 3\.5/],
    [
      'with a setting that etcd 3.6 does not accept',
      '3.6',
      /does not accept --v2-deprecation=not-yet: invalid/,
    ],
    ['with keys in the v2 store', '3.6', /v2 store keys in its log, which would crash etcd 3\.6/],
  ])('%s is refused before anything changes', async (what, minor, message) => {
    if (what.includes('v2 store')) await writeV2Key()
    const before = await hostsFootprint(world)
    expect(await failureMessage(await upgrade(minor))).toMatch(message)
    expect(await hostsFootprint(world)).toEqual(before)
  })

  test('is prepared with etcd-reconfigure, as the refusals advise', async () => {
    const skip = 'v2-deprecation=write-only-skip-check'
    const { lost } = await whileWriting(world, async () => {
      const settings = ['enable-v2=', 'snapshot-count=100', skip]
      const run = await world.start('etcd-reconfigure', { cluster: 'demo', settings, soak: '500ms' })
      return run.result()
    })
    expect(lost).toEqual([])
  })

  test('can be rolled back on all members if the new program does not start', async () => {
    const { result, lost } = await whileWriting(world, async () => {
      const [, second = ''] = await restartOrder(world)
      const host = hostOf(second)
      const whileStopped = await holdNextStop(world, host)
      const run = await upgrade('3.6')
      // etcd 3.5 accepts this flag, and 3.6 does not. It is added after the run has checked the flags.
      const drop = '/etc/systemd/system/etcd.service.d'
      const start = '/opt/etcd/current/etcd --enable-v2=false'
      const text = `[Service]\\nExecStart=\\nExecStart=${start}\\n`
      await whileStopped(() =>
        shell(
          world.lab,
          host,
          `mkdir ${drop} && printf '${text}' >${drop}/flag.conf && systemctl daemon-reload`,
        ),
      )
      const { failure, offers } = await waitingOf(run)
      expect(failure.step).toMatch(/start$/)
      expect(failure.message).toMatch(/enable-v2/)
      expect(offers).toEqual(['retry', 'rollback', 'abort'])
      await decide(run, 'rollback', 'a flag was forgotten')
      const failed = await failureOf(run)
      await shell(
        world.lab,
        host,
        `rm -r ${drop} && systemctl daemon-reload && systemctl restart etcd.service`,
      )
      return failed
    })
    expect(result.type).toBe('RunRolledBack')
    expect(lost).toEqual([])
    expect(await versionsNow()).toEqual([versionOf(world.lab, '3.5')])
  })

  test('waits if another member dies, and continues after that member is back', async () => {
    const { lost } = await whileWriting(world, async (writer) => {
      const [, second = '', third = ''] = await restartOrder(world)
      const run = await upgrade('3.6')
      await begun(run, `members[${second}]/now`)
      await world.lab.kill(hostOf(third))
      const { failure, offers } = await waitingOf(run)
      expect(failure.message).toMatch(new RegExp(`${third} is not responding`))
      expect(offers).toContain('rollback')
      const written = writer.figures().acknowledged
      await until('writes to go on without it', () => writer.figures().acknowledged > written + 20)
      await world.lab.boot(hostOf(third))
      await untilSound(world, 3)
      await decide(run, 'retry', 'it is back')
      return run.result()
    })
    expect(lost).toEqual([])
    expect(await versionsNow()).toEqual([versionOf(world.lab, '3.6')])
  })

  test('continues after a change of the leader and after a full disk', async () => {
    const { lost } = await whileWriting(world, async () => {
      const [first = '', second = ''] = await restartOrder(world)
      const host = hostOf(second)
      const whileStopped = await holdNextStop(world, host)
      const run = await start('etcd-downgrade', '3.5')
      await begun(run, `members[${first}]/start`)
      await moveLeaderTo(second)
      await whileStopped(() => world.lab.fillDisk(host))
      const { failure, offers } = await waitingOf(run)
      expect(failure.message).toMatch(/no space left on device/i)
      expect(offers).toEqual(expect.arrayContaining(['retry', 'rollback']))
      await world.lab.freeDisk(host)
      await decide(run, 'retry', 'there is room again')
      return run.result()
    })
    expect(lost).toEqual([])
    expect(await versionsNow()).toEqual([versionOf(world.lab, '3.5')])
  })

  async function writeV2Key(): Promise<void> {
    const pki = ['--cacert', '/etc/etcd/pki/ca.crt', '--cert', '/etc/etcd/pki/server.crt']
    const url = `https://${world.lab.host('h1').address}:2379/v2/keys/old`
    const put = ['curl', '-fsS', ...pki, '--key', '/etc/etcd/pki/server.key', url, '-XPUT', '-d', 'value=x']
    expect(await world.lab.run('h1', put)).toMatchObject({ code: 0 })
  }

  async function moveLeaderTo(member: string): Promise<void> {
    const { listed } = await clusterNow(world)
    const id = listed.find(({ name }) => name === member)?.id ?? ''
    expect(await world.lab.etcdctl(hostOf(await leaderNow(world)), 'move-leader', id)).toMatchObject({
      code: 0,
    })
  }
})
