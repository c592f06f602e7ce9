import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { systemd } from '../../activities/etcd/access/managers/systemd.ts'
import { quorate } from '../support/command.ts'
import { untilSound } from '../support/membership.ts'
import {
  lostRevisions,
  moreWrites,
  revisionsAbove,
  untilLeaderless,
  writingThroughout,
} from '../support/recovery.ts'
import { leaderNow, membersNow, textOf, whileWriting, whoIsWhere } from '../support/world.ts'
import { bareMembers, describeCluster } from './bare.ts'
import { approve, begun, decide, waitingOf } from './decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld, versionOf } from './world.ts'
import { campaignTest } from '../support/breadth.ts'

/** The longest write outage allowed, as a fraction of the run. It is a ratio because a busy disk slows down both. */
const LONGEST_GAP = 0.25

/**
 * Runs the main procedures in sequence on the same hosts, with systemd, OpenSSH and TLS, while a client writes. The
 * hosts mimic a corporate network: behind a bastion, with certificates, and without SSH to each other. The kubeadm
 * tour covers an open network. The campaign also covers the other procedures, versions, service managers and double
 * faults.
 */
describeOnHosts('a cluster on real hosts', () => {
  let world: HostsWorld
  const names = Object.keys(bareMembers)
  const run = (runbook: string, inputs: object = {}) =>
    world.start(runbook, { cluster: 'demo', stable: '1s', ...inputs })
  const hostOf = (member: string): string => whoIsWhere(world).hosts[member] ?? ''

  beforeAll(async () => {
    world = await startHostsWorld({
      version: '3.5',
      versions: ['3.6'],
      spares: 2,
      start: false,
      company: true,
      prepare: (lab) => describeCluster({ lab }, { spares: ['h4', 'h5'] }),
    })
  })
  afterAll(() => world?.close())

  test('etcd-bootstrap makes it on bare hosts', async () => {
    expect((await (await run('etcd-bootstrap')).result()).outputs).toMatchObject({ voters: 3, agree: true })
    await untilSound(world, names)
  })

  test('inventory check says that each member is reached through SSH', async () => {
    const { code, out } = await quorate(['inventory', 'check', '--json'], world.environment)
    const routes = names.map((member) => expect.objectContaining({ member, route: 'forwarding' }))
    expect([code, JSON.parse(out)]).toEqual([0, expect.objectContaining({ differences: [], routes })])
  })

  test('its leader moves to another host, keeps its ID, and no acknowledged write is lost', async () => {
    const member = await leaderNow(world)
    const from = hostOf(member)
    const { name: to } = whoIsWhere(world).free
    const ids = async () => (await membersNow(world)).map(({ memberId }) => memberId).toSorted()
    const before = await ids()
    const { result, lost, acknowledged, figures } = await whileWriting(world, async () =>
      (await run('etcd-migrate-node', { member, to })).result(),
    )
    expect(lost).toEqual([])
    expect(acknowledged).toBeGreaterThan(50)
    expect(figures.longestGapMs / figures.durationMs).toBeLessThan(LONGEST_GAP)
    expect(result.outputs).toMatchObject({ member, from, to, agree: true })
    await untilSound(world, names)
    expect(await ids()).toEqual(before)
    expect(await shell(world.lab, from, 'ls -A /var/lib/etcd')).toMatch(/^\.quorate-\S+\nlost\+found$/)
    // etcd shut down gracefully, and systemd reports a clean exit.
    const { stdout: log } = await world.lab.run(from, [
      'journalctl',
      '--unit=etcd',
      '--lines=200',
      '--output=cat',
    ])
    expect(log).toMatch(/stopped remote peer.*Deactivated successfully/s)
    expect((await world.lab.run(from, ['systemctl', 'start', 'etcd.service'])).code).not.toBe(0)
    // The fence contains the run ID, which etcd-inspect mentions in its advice.
    const note = await world.lab.run(from, ['cat', '/var/lib/quorate/fenced_var_lib_etcd'])
    expect(note.stdout.trim()).toMatch(/^test-\d+-\d+$/)
  })

  // A real etcd cannot be paused during shutdown, so a shell with the same name and open file stands in for it.
  campaignTest.each([
    ['etcd', 'member/snap/db', 'signal after closing', true],
    ['etcd', '0.wal', 'signal after closing', true],
    ['etcd', 'other', 'no signal', true],
    ['etcd', 'member/snap/db', 'no signal', false],
    ['k3s', 'member/snap/db', 'no signal', true],
  ])('the stop of a program %s that has %s open: %s (sighup: %s)', async (name, file, expected, sighup) => {
    const program = `trap 'echo signal while open >said; exit' HUP
      trap 'stopping=yes' TERM
      exec 3>${file}
      systemd-notify --ready
      until [ "$stopping" ]; do sleep 0.05; done
      sleep 0.5
      trap 'echo signal after closing >said; exit' HUP
      exec 3>&-
      for _ in $(seq ${expected === 'no signal' ? 5 : 300}); do sleep 0.1; done
      echo no signal >said`
    const script = `set -e
      cd "$(mktemp -d -p /var/lib)"
      mkdir -p member/snap
      cp /bin/sh ${name}
      printf '%s' "$0" >program
      systemd-run --unit=stand-in --same-dir -p Type=notify -p NotifyAccess=all -p KillMode=mixed ./${name} program
      "$@"
      cat said`
    const { stop } = systemd({ manager: 'systemd', unit: 'stand-in.service', sighup })
    const ran = await world.lab.run('h5', ['sh', '-c', script, program, ...stop])
    expect(ran).toMatchObject({ code: 0, stdout: `${expected}\n` })
  })

  let dead: string
  test('a dead member is replaced, and the run waits while a second member is dead', async () => {
    const [member = '', other = ''] = names.filter((name) => hostOf(name) !== 'h4')
    dead = hostOf(member)
    await world.lab.kill(dead)
    const { result, lost } = await whileWriting(world, async () => {
      const replacing = await run('etcd-replace-member', {
        member,
        to: 'h5',
        patience: '10s',
        acknowledgeUnreachable: dead,
      })
      await begun(replacing, 'added/start')
      await world.lab.stopEtcd(hostOf(other))
      expect((await waitingOf(replacing)).offers).toContain('retry')
      await world.lab.startEtcd(hostOf(other))
      await decide(replacing, 'retry')
      return replacing.result()
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ member, to: 'h5', margin: 1 })
    await untilSound(world, names)
  })

  campaignTest(
    'the host of the replaced member comes back with its old data, and etcd-fence-returned fences it',
    async () => {
      const advice = async () => {
        const { outputs } = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
        return textOf(JSON.stringify(outputs['advice']))
      }
      expect(await advice()).toMatch(`${dead} is still unreachable, and demo continued without it`)
      await world.lab.boot(dead)
      expect(await advice()).toMatch(
        new RegExp(`${dead} is back.*Fence it and move its data aside with etcd-fence-returned`),
      )
      const { outputs } = await (await world.start('etcd-fence-returned', { cluster: 'demo' })).result()
      expect(outputs).toEqual({
        summary: `etcd is stopped and fenced on ${dead}.`,
        highlights: ['written', 'rewritten', 'unchecked', 'away'],
        fenced: [dead],
        away: [],
        written: [],
        rewritten: [],
        unchecked: [],
      })
      expect((await world.lab.run(dead, ['systemctl', 'start', 'etcd.service'])).code).not.toBe(0)
      expect(await advice()).not.toMatch(dead)
      await untilSound(world, names)
    },
  )

  test('etcd is upgraded from 3.5 to 3.6, one member after another', async () => {
    const version = versionOf(world.lab, '3.6')
    const { result, lost, figures } = await whileWriting(world, async () =>
      (
        await world.start('etcd-rolling-upgrade', { cluster: 'demo', version, soak: '1s', ask: false })
      ).result(),
    )
    expect(lost).toEqual([])
    expect(figures.longestGapMs / figures.durationMs).toBeLessThan(LONGEST_GAP)
    expect(result.outputs).toMatchObject({ to: version, clusterVersion: '3.6.0', agree: true })
    await untilSound(world, names)
  })

  campaignTest(
    'a host reboots once although the worker dies meanwhile, and gets its work directory back',
    async () => {
      const hosts = names.map(hostOf)
      await shell(world.lab, hosts[0] ?? '', 'rm -r /var/lib/quorate/jobs; chown root /var/lib/quorate')
      const { lost } = await whileWriting(world, async () => {
        const inputs = {
          cluster: 'demo',
          // Each boot appends a letter to /boots.
          command: 'touch /run/patched /boots; echo "w+ /boots - - - - x" >/etc/tmpfiles.d/boots.conf',
          spares: false,
        }
        const patching = await world.start('etcd-patch-hosts', { ...inputs, soak: '1s', ask: false })
        await begun(patching, '/reboot')
        await world.worker.kill()
        await world.worker.start()
        await patching.result()
      })
      expect(lost).toEqual([])
      const since = 'test ! -e /run/patched && cat /boots'
      expect(await Promise.all(hosts.map((host) => shell(world.lab, host, since)))).toEqual(['x', 'x', 'x'])
    },
  )

  test('the cluster is restored from its backup, and only the writes after the backup are lost', async () => {
    const { outputs: backup } = await (await world.start('etcd-backup', { cluster: 'demo' })).result()
    const revision = Number(backup['revision'])
    let acknowledged = new Map<string, number>()
    const writer = await writingThroughout(world, async (client) => {
      await moreWrites(client)
      for (const member of names.slice(0, 2)) await world.lab.stopEtcd(hostOf(member))
      await untilLeaderless(world)
      acknowledged = new Map(client.acknowledged())
      const restoring = await run('etcd-restore-snapshot')
      expect(await approve(restoring)).toContain(
        `revision ${revision}, taken at ${textOf(backup['takenAt'])}`,
      )
      expect((await restoring.result()).outputs).toMatchObject({ lostAfterRevision: revision, agree: true })
    })
    const mustBeLost = revisionsAbove(acknowledged, revision)
    expect(mustBeLost.length).toBeGreaterThan(0)
    expect(await lostRevisions(world, writer)).toEqual(mustBeLost)
    await untilSound(world, names)
  })
})
