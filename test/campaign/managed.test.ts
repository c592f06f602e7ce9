import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { basename, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { Etcd3 } from 'etcd3'
import { parse } from 'yaml'
import { planRun } from '../../client/plan-run.ts'
import { approve, waitingOf, failureMessage } from '../hosts/decisions.ts'
import { campaignTest, sampled } from '../support/breadth.ts'
import { untilStored } from '../support/changes.ts'
import { quorate } from '../support/command.ts'
import { ageSettings, otherClient } from '../support/keys.ts'
import { editInventory, restoreAsPrinted, restoreByHand } from '../support/managed.ts'
import { eventually } from '../support/until.ts'
import { putBallast, startRun, startWorld, type World } from '../support/world.ts'
import type { Untyped } from '../support/untyped.ts'

/** The tests build on each other. */
describe.each(
  sampled([
    ['3.6', 'a new', 'another'],
    ['3.5', 'the same', undefined],
  ]),
)('etcd %s without SSH, restored with %s cluster ID', (version, _id, token) => {
  let world: World
  let client: Etcd3
  let exported: Untyped
  const start = (runbook: string, inputs = {}) =>
    startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
  const run = async (runbook: string, inputs = {}): Promise<Untyped> =>
    (await (await start(runbook, inputs)).result()).outputs
  const verdictOf = async (runbook: string, inputs = {}) =>
    (await planRun(world.connection, { runbook, inputs: { cluster: 'demo', ...inputs }, by: 'ada' })).verdict
  const codes = async () => (await run('etcd-inspect')).findings.map(({ code }: Untyped) => code)
  const killAll = () => Promise.all(world.lab.hosts.map(({ name }) => world.lab.kill(name)))
  const discover = async (...words: string[]) => {
    const file = `${world.lab.inventory}.found`
    const { code, out } = await quorate(
      ['inventory', 'discover', ...words, '-c', 'demo', '--yes', '--inventory', file],
      { QUORATE_HOME: world.directory },
    )
    expect([code, out]).toEqual([0, expect.stringContaining('match it')])
    renameSync(file, world.lab.inventory)
  }

  beforeAll(async () => {
    world = await startWorld({ spares: 0, version })
    client = otherClient(world.endpoints[0] ?? '')
    await discover(`http://${world.endpoints[0]}`)
    // What discovery has set up works as it is.
    await untilStored(world, 'worker')
    expect(readdirSync(join(world.directory, 'work/backups')).join()).toContain('.db.json')
    const backup = { host: 'worker', directory: join(world.directory, 'backups'), continuous: true }
    editInventory(world.lab.inventory, ['clusters', 'demo', 'backup'], {
      ...backup,
      ...(await ageSettings(world.directory)),
    })
    await untilStored(world, 'worker')
  })
  afterAll(async () => {
    client?.close()
    await world?.close()
  })

  test('what needs a process or a login is refused at the plan', async () => {
    expect(await verdictOf('etcd-rolling-restart')).toMatchObject({ kind: 'refused', code: 'not-available' })
    expect(await verdictOf('etcd-backup-drill', { host: 'demo-etcd-1' })).toMatchObject({
      code: 'not-available',
    })
  })

  test("keys come back from the continuous backup, but not the supervisor's own", async () => {
    for (const key of ['/app/a', '/bootstrap/0123456789ab']) await client.put(key).value('old')
    const time = await untilStored(world, 'worker')
    const { header } = await client.delete().prefix('/')
    await untilStored(world, 'worker')
    await client.kv.compact({ revision: header.revision })
    const restoring = await start('etcd-restore-keys', { prefix: '/', time })
    await approve(restoring)
    const { undo }: Untyped = (await restoring.result()).outputs
    expect(await client.getAll().strings()).toEqual({ '/app/a': 'old' })
    await run('etcd-undo-keys', { host: 'worker', path: /path=(\S+)/.exec(undo)?.[1] })
    expect(await client.getAll().strings()).toEqual({})
  })

  test('backups need no cache, even with an inventory that points there', async () => {
    const { binDir } = parse(readFileSync(world.lab.inventory, 'utf8')).clusters.demo.etcd
    expect(dirname(binDir)).toBe(join(world.directory, 'work/etcd'))
    const cached = join(world.directory, `etcd-${basename(binDir)}-linux-x64`)
    editInventory(world.lab.inventory, ['clusters', 'demo', 'etcd', 'binDir'], cached)
    renameSync(binDir, `${cached}.cleared`)
    expect(await failureMessage(await start('etcd-backup'))).toContain('quorate inventory discover')
    renameSync(`${cached}.cleared`, cached)
    await run('etcd-inspect')
    rmSync(cached, { recursive: true })
    expect((await run('etcd-backup')).keys).toBe(await client.getAll().count())
  })

  campaignTest(
    'a drill passes, and maintenance asks about the disks before it changes anything',
    async () => {
      await putBallast(world, 4 * 2 ** 20)
      await client.delete().prefix('ballast/')
      await untilStored(world, 'worker')
      expect((await run('etcd-backup-drill', { host: 'worker' })).wholeUntil).not.toBe('')
      const maintaining = await start('etcd-maintenance', { keep: 0, members: 'all', soak: '200ms' })
      expect((await waitingOf(maintaining)).failure.step).toBe('disks')
      await approve(maintaining)
      await maintaining.result()
      expect(Number((await client.maintenance.status()).dbSize)).toBeLessThan(2 ** 20)
    },
  )

  test('an export from a dead cluster restores the keys, ends watches and locks, and starts a timeline', async () => {
    const { ID: lease } = await client.leaseClient.leaseGrant({ TTL: 900 })
    await client.put('lock').value('ada').lease(lease)
    await client.put('kept').value('yes')
    const witness = await client.getAll().strings()
    const time = await untilStored(world, 'worker')
    const { header } = await client.put('kept').value('mistake')
    await untilStored(world, 'worker')
    await killAll()
    exported = await run('etcd-export-snapshot', { time })
    expect(statSync(exported.path).mode & 0o077).toBe(0)
    expect(readdirSync(join(world.directory, 'work/restore'))).toEqual([])

    await (token ? restoreAsPrinted(world, exported) : restoreByHand(world, exported.path))
    if (token) expect(readdirSync(dirname(world.lab.host('h1').layout.dataDir))).toHaveLength(2)
    expect(await eventually(() => client.getAll().strings())).toEqual({
      ...witness,
      'quorate/export': expect.any(String),
    })
    expect((await client.maintenance.status()).header.cluster_id === header.cluster_id).toBe(
      token === undefined,
    )
    expect((await client.leaseClient.leaseTimeToLive({ ID: lease })).TTL).toBe('-1')
    expect((await client.get('lock').exec()).kvs[0]?.lease).not.toBe('0')
    const words = [
      `--endpoints=${world.endpoints[0]}`,
      'watch',
      'kept',
      `--rev=${Number(header.revision) + 1}`,
    ]
    const watch = spawnSync(join(world.lab.host('h1').layout.bin, 'etcdctl'), words, {
      encoding: 'utf8',
      timeout: 60_000,
    })
    expect(watch.stderr).toContain('required revision has been compacted')

    await untilStored(world, 'worker')
    await eventually(async () =>
      expect(await run('etcd-inspect')).toMatchObject({ findings: [], unknown: [] }),
    )
    expect(
      readdirSync(join(world.directory, 'backups')).filter((name) => name.endsWith('-restore.timeline')),
    ).toHaveLength(1)
  })

  campaignTest('a second restore of the same file is a loss, which can be accepted', async () => {
    editInventory(world.lab.inventory, ['clusters', 'demo', 'backup', 'continuous'], false)
    await client.put('later').value('lost')
    await run('etcd-backup')
    await killAll()
    expect((await codes())[0]).toBe('managed-not-serving')
    await restoreByHand(
      world,
      exported.path,
      token && /-cluster-token (\S+)/.exec(exported.instructions.join(' '))?.[1],
    )
    await eventually(async () => expect(await codes()).toEqual(['writes-lost']))
    await run('etcd-backup')
    expect(await verdictOf('etcd-export-snapshot')).toMatchObject({ code: 'assertion' })
    await killAll()
    expect(await failureMessage(await start('etcd-export-snapshot'))).toContain('Set time')
    await Promise.all(world.lab.hosts.map(({ name }) => world.lab.run(name, 'etcd-start')))
    await eventually(() => client.get('kept').string())
    const accepting = await start('etcd-accept-loss')
    await approve(accepting)
    await accepting.result()
    expect(await codes()).toEqual([])
  })

  campaignTest('a restored export is no loss before the next backup either', async () => {
    const { path } = await run('etcd-export-snapshot')
    await client.put('later').value('undone')
    await run('etcd-backup')
    await killAll()
    await restoreByHand(world, path, 'third')
    await eventually(async () => expect(await codes()).toEqual([]))
  })

  campaignTest('a continuous backup that cannot be written is a finding', async () => {
    const backup = { host: 'worker', directory: join(world.directory, 'backup.key/below'), continuous: true }
    editInventory(world.lab.inventory, ['clusters', 'demo', 'backup'], backup)
    expect(await codes()).toEqual(['backup-destination-unreadable'])
  })

  campaignTest('behind a load balancer, backups work and maintenance is refused', async () => {
    let turn = 0
    const balancer = createServer((socket) => {
      const member = connect(world.lab.hosts[turn++ % 3]?.clientPort ?? 0, '127.0.0.1')
      socket
        .on('error', () => member.destroy())
        .pipe(member.on('error', () => socket.destroy()))
        .pipe(socket)
    }).unref()
    await new Promise<void>((resolve) => balancer.listen(0, '127.0.0.1', resolve))
    await discover(`http://127.0.0.1:${(balancer.address() as AddressInfo).port}`, '--load-balanced')
    await untilStored(world, 'worker')
    expect(await codes()).toEqual([])
    expect((await run('etcd-backup')).keys).toBe(await eventually(() => client.getAll().count()))
    await run('etcd-backup-drill', { host: 'worker' })
    expect(await verdictOf('etcd-maintenance')).toMatchObject({ code: 'not-available' })
    balancer.close()
  })
})
