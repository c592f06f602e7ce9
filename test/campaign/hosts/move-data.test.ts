import { writeFileSync } from 'node:fs'
import { setPlaces } from '../../../activities/etcd/diagnosis/inventory/set-places.ts'
import { commandsIn } from '../../../dsl/program/named-command.ts'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { z } from 'zod'
import { decide, failureMessage, waitingOf } from '../../hosts/decisions.ts'
import {
  describeOnHosts,
  hostsFootprint,
  type HostsWorld,
  shell,
  startHostsWorld,
} from '../../hosts/world.ts'
import { quorateProcess } from '../../support/cli-process.ts'
import { untilSound } from '../../support/membership.ts'
import { type Inputs, inventoryText, restartOrder, whileWriting, whoIsWhere } from '../../support/world.ts'
import { harmOfKills, noHarm } from './kills.ts'

/** On each host, /var/lib is one disk, and /srv is on another. */
describeOnHosts('a move of the data directory', () => {
  let world: HostsWorld
  let ids: readonly string[]
  const hosts = ['h1', 'h2', 'h3']
  const sh = (host: string, script: string) => shell(world.lab, host, script)
  const inputs = (settings: readonly string[], more: Inputs = {}) => ({
    cluster: 'demo',
    settings,
    soak: '1s',
    backup: false,
    ...more,
  })
  const start = (settings: readonly string[], more?: Inputs) =>
    world.start('etcd-reconfigure', inputs(settings, more))
  const dropIn = '/etc/systemd/system/etcd.service.d'
  const setUnit = (host: string, lines: string) =>
    sh(
      host,
      `mkdir -p ${dropIn} && cat >${dropIn}/test.conf <<'END' && systemctl daemon-reload\n[Service]\n${lines}\nEND`,
    )
  const listedIds = async () => (await untilSound(world, 3)).listed.map(({ id }) => id).toSorted()
  /** Returns the directories of the database and the WAL that etcd has open. */
  const openOn = async (host: string) =>
    (
      await sh(
        host,
        `readlink /proc/$(systemctl show -P MainPID etcd)/fd/* | grep -E '/db$|[.]wal$' | xargs -n1 dirname | sort -u`,
      )
    ).split('\n')
  const inside = (path: string) => [`${path}/member/snap`, `${path}/member/wal`]
  function setWalDir(host: string, walDir: string): void {
    const edited = setPlaces(inventoryText(world), { cluster: 'demo', host, places: { walDir } })
    writeFileSync(world.lab.inventory, edited.ok ? edited.text : '')
  }
  async function expectSound(): Promise<void> {
    expect(await listedIds()).toEqual(ids)
    const inspected = await (await world.start('etcd-inspect', { cluster: 'demo' })).result()
    expect(inspected.outputs).toMatchObject({ problems: [], unknown: [] })
  }

  beforeAll(async () => {
    world = await startHostsWorld({ spares: 1 })
    ids = await listedIds()
  })
  afterAll(() => world?.close())

  test.each<[string, string, string, RegExp, string?]>([
    ['not empty', 'mkdir /srv/full && touch /srv/full/file', '/srv/full', /is not empty/],
    ['inside the old one', 'ln -s /var/lib/etcd /srv/link', '/srv/link/new', /one contains the other/],
    ['a file', 'touch /srv/file', '/srv/file/etcd', /is not a directory/],
    ['in memory', 'true', '/run/etcd-data', /a reboot would erase/],
    ['closed to etcd', 'mkdir -m 700 /srv/closed', '/srv/closed/etcd', /cannot traverse/],
    [
      'not mounted at boot',
      'mkdir /srv/a /srv/b && mount --bind /srv/a /srv/b',
      '/srv/b',
      /Add it to \/etc\/fstab/,
    ],
    [
      'not mounted now',
      'echo "/srv/a /srv/c none bind,nofail" >>/etc/fstab',
      '/srv/c/etcd',
      /is not mounted on h1/,
    ],
    [
      'mounted late',
      'mkdir -p /srv/a /srv/d && echo "/srv/a /srv/d none bind,nofail" >>/etc/fstab && mount /srv/d',
      '/srv/d/etcd',
      /Add RequiresMountsFor=\/srv\/d/,
    ],
    [
      'the target of data with a link in it',
      'ln -s db /var/lib/etcd/link',
      '/srv/etcd',
      /would be refused.*link/,
    ],
    [
      'too small',
      'mkdir /srv/small && mount -t tmpfs -o size=8m small /srv/small',
      '/srv/small',
      /Not enough free space/,
    ],
    [
      'read-only for the unit',
      'true',
      '/srv/etcd',
      /add ReadWritePaths=\/srv\/etcd/,
      'ProtectSystem=strict\nReadWritePaths=/var/lib/etcd',
    ],
    [
      'overridden by a drop-in',
      'echo ETCD_DATA_DIR=/var/lib/etcd >/etc/etcd/more.env',
      '/srv/etcd',
      /more\.env on h1 sets data-dir/,
      'EnvironmentFile=/etc/etcd/more.env',
    ],
  ])('the plan refuses a directory that is %s', async (_what, setUp, path, problem, unit = '') => {
    await sh('h1', setUp)
    await setUnit('h1', unit)
    const before = await hostsFootprint(world)
    const words = ['etcd-reconfigure', '-c', 'demo', '-i', 'member=etcd-1', '-i', `settings=data-dir=${path}`]
    const { out, err, code } = await quorateProcess(['plan', ...words], world.environment)
    await setUnit('h1', '')
    await sh('h1', 'rm -f /var/lib/etcd/link')
    expect(`${out}${err}`.replace(/\s+/g, ' ')).toMatch(problem)
    expect(code).not.toBe(0)
    expect(await hostsFootprint(world)).toEqual(before)
  })

  test('a move of a member to its own host is refused with the command for its data', async () => {
    const run = await world.start('etcd-migrate-node', { cluster: 'demo', member: 'etcd-1', to: 'h1' })
    expect(await failureMessage(run)).toContain(
      'etcd-reconfigure -c demo -i member=etcd-1 -i settings=data-dir=',
    )
  })

  test('a rollback brings back what the members wrote in the new directory', async () => {
    const [order, text] = [await restartOrder(world), inventoryText(world)]
    const [first = '', second = '', last = ''] = order.map((member) => whoIsWhere(world).hosts[member])
    const witness = `ExecStartPre=/bin/sh -c 'grep -rqs written-after-the-move $$ETCD_DATA_DIR/member/wal && echo has >/var/log/etcd/start || echo lacks >/var/log/etcd/start'`
    for (const host of [first, second]) {
      await sh(host, 'install -d -o etcd /var/log/etcd')
      await setUnit(host, witness)
    }
    await setUnit(last, `ExecStartPre=/bin/sh -c '! grep -q /srv/etcd /etc/etcd/etcd.env'`)
    const { lost } = await whileWriting(world, async () => {
      const run = await start(['data-dir=/srv/etcd'])
      expect((await waitingOf(run)).failure.step).toMatch(/start$/)
      expect(await openOn(first)).toEqual(inside('/srv/etcd'))
      await world.lab.etcdctl(first, 'put', 'written-after-the-move', '1')
      await decide(run, 'rollback')
      expect(await failureMessage(run)).toMatch(/Rolled back/)
    })
    expect(lost).toEqual([])
    for (const host of [first, second]) expect(await sh(host, 'cat /var/log/etcd/start')).toBe('has')
    for (const host of hosts) {
      expect(await openOn(host)).toEqual(inside('/var/lib/etcd'))
      expect(await sh(host, 'ls /srv/etcd 2>/dev/null; true')).toBe('')
      await setUnit(host, '')
    }
    expect(inventoryText(world)).toBe(text)
    await expectSound()
  })

  test('all members move to another disk: a mount point, a missing path, and from a working directory', async () => {
    await sh(
      'h2',
      // The lab's hosts ignore /etc/fstab at boot.
      `mkdir -p /srv/disk/lost+found && cd /etc/systemd/system &&
      printf '[Mount]\\nWhat=/srv/disk\\nWhere=/srv/ssd/etcd\\nOptions=bind\\n[Install]\\nWantedBy=local-fs.target\\n' >srv-ssd-etcd.mount &&
      systemctl enable --now srv-ssd-etcd.mount`,
    )
    await world.lab.flush('h2')
    await sh('h3', 'mkdir -p /srv/ssd/etcd')
    await setUnit(
      'h3',
      'WorkingDirectory=/var/lib/etcd\nProtectSystem=strict\nReadWritePaths=/var/lib/etcd /srv/ssd/etcd',
    )
    const { lost, figures } = await whileWriting(world, async () =>
      (await start(['data-dir=/srv/ssd/etcd'])).result(),
    )
    expect(lost).toEqual([])
    expect(figures.longestGapMs).toBeLessThan(5_000)
    for (const host of hosts) {
      expect(await openOn(host)).toEqual(inside('/srv/ssd/etcd'))
      expect(await sh(host, 'ls /var/lib/etcd 2>/dev/null; true')).toBe('')
    }
    await expectSound()
    await world.lab.kill('h2')
    await world.lab.boot('h2')
    await expectSound()
  })

  test('etcd-clean-up removes the copies beside every former directory', async () => {
    const find = (host: string) => sh(host, 'find /var/lib /srv -name member -type d')
    expect((await find('h1')).split('\n')).toHaveLength(3)
    await (await world.start('etcd-clean-up', { cluster: 'demo', olderThan: '0s', ask: false })).result()
    for (const host of ['h1', 'h3']) expect(await find(host)).toBe('/srv/ssd/etcd/member')
  })

  test('the data moves back although the worker is killed at every step', async () => {
    const back = inputs(['data-dir=/var/lib/etcd'], { member: 'etcd-3' })
    expect(await harmOfKills(world, 'etcd-reconfigure', back)).toEqual(noHarm)
    expect(await openOn('h3')).toEqual(inside('/var/lib/etcd'))
    await setUnit('h3', '')
    await expectSound()
  })

  test('a separate WAL stays where it is, moves by itself, and comes back in a rollback', async () => {
    const member = { member: 'etcd-3' }
    await world.lab.stopEtcd('h3')
    await sh(
      'h3',
      'mv /var/lib/etcd/member/wal /var/lib/wal && echo ETCD_WAL_DIR=/var/lib/wal >>/etc/etcd/etcd.env',
    )
    await world.lab.startEtcd('h3')
    setWalDir('h3', '/var/lib/wal')
    await expectSound()
    const { lost } = await whileWriting(world, async () => {
      await (await start(['data-dir=/srv/data'], member)).result()
      expect(await openOn('h3')).toEqual(['/srv/data/member/snap', '/var/lib/wal'])
      // etcd runs and writes, but its start fails.
      await setUnit('h3', `ExecStartPost=/bin/sh -c '! grep -q /srv/wal /etc/etcd/etcd.env'`)
      const failing = await start(['wal-dir=/srv/wal'], member)
      await waitingOf(failing)
      await decide(failing, 'rollback')
      expect(await failureMessage(failing)).toMatch(/Rolled back/)
      expect(await openOn('h3')).toEqual(['/srv/data/member/snap', '/var/lib/wal'])
      await setUnit('h3', '')
      const { outputs } = await (await start(['wal-dir=/srv/wal'], member)).result()
      const [, aside] =
        /^h3: wal-dir=\/srv\/wal; the old data of \/srv\/data is now in (\S+)$/.exec(
          z.array(z.string()).parse(outputs['moved']).join(),
        ) ?? []
      await sh('h3', `test -s ${aside}/member/snap/db`)
    })
    expect(lost).toEqual([])
    expect(await openOn('h3')).toEqual(['/srv/data/member/snap', '/srv/wal'])
    await expectSound()
  })

  test('the command in the refusal to separate a WAL gives a member that has one', async () => {
    const refusal = await failureMessage(await start(['wal-dir=/srv/wal'], { member: 'etcd-1' }))
    const { runbook, inputs: given } = commandsIn(refusal, 'demo')[0] ?? { runbook: '' }
    await sh('h4', 'install -d -o etcd /srv/log')
    setWalDir('h4', '/srv/log/wal')
    await (await world.start(runbook, { cluster: 'demo', ...given, stable: '1s' })).result()
    expect(await openOn('h4')).toEqual(['/srv/log/wal', '/var/lib/etcd/member/snap'])
  })
})
