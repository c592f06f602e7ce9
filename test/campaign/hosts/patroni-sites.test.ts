import { afterEach, expect, test } from '@jest/globals'
import { z } from 'zod'
import { approve, decide, failureMessage, waitingOf } from '../../hosts/decisions.ts'
import {
  demoteSite,
  expectDemoted,
  expectPromoted,
  patchConfig,
  primaryOfSite,
  promoteSite,
  replicateRow,
} from '../../hosts/patroni-site.ts'
import {
  asPostgres,
  dataDir,
  initdb,
  insertingThroughout,
  otherSite,
  patroniDirectory,
  patroniFile,
  type PatroniOptions,
  type PatroniWorld,
  startPatroniWorld,
} from '../../hosts/patroni.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import { eventually, until } from '../../support/until.ts'
import type { Inputs, Started } from '../../support/world.ts'

const latest = { release: '4.1.6' }
const stable = '500ms'
const timeoutMs = 1_500_000

describeOnHosts('a Patroni site that has changed since the backup of etcd', () => {
  let world: PatroniWorld
  afterEach(() => world?.close())

  async function start(options: Partial<PatroniOptions>): Promise<void> {
    const backup = { host: 'h3', directory: '/var/lib/quorate/backups' }
    world = await startPatroniWorld({ spares: 0, servers: ['h1', 'h2'], quick: true, backup, ...options })
  }
  async function backUp() {
    const { host, path, revision } = z
      .object({ host: z.string(), path: z.string(), revision: z.int() })
      .parse(await world.finish('etcd-backup'))
    return { revision, named: { snapshotHost: host, snapshotPath: path } }
  }
  const outcomeOf = async (run: Started) => JSON.stringify((await run.result()).outputs['patroni'])
  async function approved(runbook: string, inputs: Inputs) {
    const run = await world.run(runbook, inputs)
    await approve(run)
    return outcomeOf(run)
  }
  const restoreUnasked = async (inputs: Inputs = {}) =>
    outcomeOf(await world.run('etcd-restore-snapshot', { approved: true, stable, ...inputs }))
  const onServers = (script: string) => Promise.all(world.servers.map((host) => world.on(host, script)))
  const untilDemoted = (host: string) => until('a demotion', async () => !(await world.isPrimary(host)))

  test.each([{}, latest])(
    'undeclared, %j: a failsafe primary keeps its synchronous standby, and a demoted site stays one',
    async (release) => {
      await start({
        ...release,
        spares: 2,
        servers: ['h4', 'h5'],
        standby: true,
        failsafe: true,
        synchronous: true,
      })
      await backUp()
      const row = await promoteSite(world)
      const sender = "select backend_start::text from pg_stat_replication where sync_state = 'sync'"
      await until('a synchronous standby', async () => (await world.says('h4', sender)) !== undefined)
      const before = await world.sql('h4', sender)
      const writers = await insertingThroughout(world, 'h4', async () => {
        await world.loseEtcd()
        expect(await restoreUnasked()).toContain(
          'standby leader h4, timeline 1 in the restored data; primary h4, timeline 2 now',
        )
      })
      expect(writers).toEqual(['h4'])
      await expectPromoted(world, row)
      // It is the same connection, so no commit has had to wait for the standby.
      expect(await world.sql('h4', sender)).toEqual(before)

      const { named } = await backUp()
      await demoteSite(world)
      const onBothSites = await insertingThroughout(
        world,
        otherSite,
        async () => {
          await world.loseEtcd()
          expect(await restoreUnasked(named)).toMatch(
            /primary h4, timeline 2 in the restored data; standby leader/,
          )
        },
        [otherSite, ...world.servers],
      )
      expect(onBothSites).toEqual([otherSite])
      await expectDemoted(world)
    },
    timeoutMs,
  )

  test(
    'declared: the role changes between the staging and the approval, in both directions',
    async () => {
      await start({ ...latest, declared: true, standby: true })
      const asStandby = await backUp()
      const toTime = await world.run('etcd-restore-to-time', { revision: asStandby.revision, stable })
      await waitingOf(toTime)
      const row = await promoteSite(world)
      await insertingThroughout(world, 'h1', async () => {
        await approve(toTime)
        expect(await outcomeOf(toTime)).toContain('in the restored data; primary')
      })
      await expectPromoted(world, row)

      const over = await world.run('etcd-restore-over', { ...(await backUp()).named, stable })
      await waitingOf(over)
      await demoteSite(world)
      await approve(over)
      expect(await outcomeOf(over)).toContain('in the restored data; standby leader')
      await expectDemoted(world)
    },
    timeoutMs,
  )

  test.each([{ ...latest, identity: 'new' }, { identity: 'same' }])(
    'undeclared, %j: a survivor that missed the demotion, and servers that restart during the hold',
    async ({ identity, ...release }) => {
      await start(release)
      await world.on('h3', 'systemctl stop etcd')
      await demoteSite(world)
      await world.loseEtcd(['h1', 'h2'])
      await onServers('systemctl stop patroni')
      const inputs = { identity, stable, approved: true }
      expect(await outcomeOf(await world.run('etcd-restore-survivor', inputs))).toContain(
        'Nobody was promoted',
      )
      await onServers('systemctl start patroni')
      await world.on('h1', 'systemctl restart patroni')
      expect(await outcomeOf(await world.run('etcd-resume-patroni'))).toContain(
        'in the restored data; standby leader',
      )
      await expectDemoted(world)
    },
    timeoutMs,
  )

  test(
    'declared as a directory, absent from the backup, and the host of the primary is down',
    async () => {
      await start({
        ...{ spares: 2, servers: ['h4', 'h5'], declared: true, directory: true, standby: true },
        beforehand: async (empty) => (await empty.start('etcd-backup', { cluster: 'demo' })).result(),
      })
      const row = await promoteSite(world)
      await world.on('h5', 'systemctl stop patroni')
      const writers = await insertingThroughout(world, 'h4', async () => {
        await world.loseEtcd()
        await untilDemoted('h4')
        await world.on('h4', 'sync')
        await world.lab.kill('h4')
        await world.on('h5', 'systemctl start --no-block patroni')
        const run = await world.run('etcd-restore-snapshot', { approved: true, stable })
        expect(await approve(run)).toContain('Patroni on h4 cannot be put on hold')
        // The endpoints on the dead host cannot be checked.
        expect((await waitingOf(run)).failure.step).toMatch(/patroni$/)
        await decide(run, 'skip')
        expect(await outcomeOf(run)).toContain('Nobody was promoted. the server on h4')
        expect(await world.sql('h5', 'select pg_is_in_recovery()')).toEqual([true])
        await world.lab.boot('h4')
        expect(await outcomeOf(await world.run('etcd-resume-patroni'))).toContain('primary h4')
      })
      expect(writers).toEqual(['h4'])
      await expectPromoted(world, row)

      const [base, etcd] = [`${patroniDirectory}/10-base.yml`, `${patroniDirectory}/20-etcd.yaml`]
      await world.on('h5', `sed -i '/${world.addressOf('h2')}/d' ${etcd}`)
      await world.finish('etcd-after-change')
      expect(await world.on('h5', `grep -lF ${world.addressOf('h2')} ${base} ${etcd}; true`)).toBe(etcd)
    },
    timeoutMs,
  )

  test(
    'undeclared: the system identifier has changed in a pg_upgrade',
    async () => {
      await start({})
      const row = await replicateRow(world, 'h1')
      await backUp()
      const identifier = 'select system_identifier::text from pg_control_system()'
      const before = await world.sql('h1', identifier)
      await world.on('h2', `systemctl stop patroni; rm -rf ${dataDir}`)
      await world.on(
        'h1',
        `set -e; systemctl stop patroni; mv ${dataDir} ${dataDir}.old; ${initdb} ${dataDir}
        sed -i '/_file = /d' ${dataDir}.old/postgresql.conf; bin=$(echo /usr/lib/postgresql/*/bin)
        ${asPostgres} pg_upgrade --no-sync -b $bin -B $bin -d ${dataDir}.old -D ${dataDir}
        cp -p ${dataDir}.old/patroni.dynamic.json ${dataDir}
        printf 'shop\\nYes I am aware\\n' | patronictl -c ${patroniFile} remove shop; systemctl start patroni`,
      )
      await world.untilPrimary('h1')
      await world.on('h2', 'systemctl start patroni')
      await world.untilStreams('h2')
      expect(await world.sql('h1', identifier)).not.toEqual(before)
      await insertingThroughout(world, 'h1', async () => {
        await world.loseEtcd()
        await untilDemoted('h1')
        expect(await approved('etcd-recover', { stable })).toMatch(/; primary h1, timeline \d now/)
      })
      await replicateRow(world, 'h1')
      expect(await world.sql('h2', `select id from orders where id = ${row}`)).toEqual([row])
      expect(await onServers('systemctl is-active patroni')).toEqual(['active', 'active'])
    },
    timeoutMs,
  )

  test(
    'declared: the run asks if the last primary was down when the site was demoted',
    async () => {
      await start({ ...latest, declared: true })
      await backUp()
      await patchConfig(world, 'h1', { pause: true })
      await until('the pause', async () =>
        (await onServers(`cat ${dataDir}/patroni.dynamic.json`)).every((text) => text.includes('pause')),
      )
      await world.on(
        'h1',
        `systemctl stop patroni; ${asPostgres} pg_ctl -D ${dataDir} stop; sed -i 's/"pause": true/"pause": false/' ${dataDir}/patroni.dynamic.json`,
      )
      await patchConfig(world, 'h2', {
        pause: null,
        standby_cluster: { host: world.addressOf(otherSite), port: 5432 },
      })
      await eventually(() => world.on('h2', `grep standby_cluster ${dataDir}/patroni.dynamic.json`))
      await world.loseEtcd()
      await onServers('systemctl restart --no-block patroni')
      expect(await restoreUnasked()).toContain("The site's role is unknown")
      for (const host of world.servers)
        expect(await world.sql(host, 'select pg_is_in_recovery()')).toEqual([true])
      const run = await world.run('etcd-resume-patroni', { primary: 'h2' })
      expect(await approve(run)).toContain('With the configuration of h2, the site is a standby cluster')
      expect(await outcomeOf(run)).toContain('standby leader h2')
      for (const host of world.servers)
        expect(await world.sql(host, 'select pg_is_in_recovery()')).toEqual([true])
    },
    timeoutMs,
  )

  test(
    'undeclared: old keys are not written to a running Patroni, and a pause outlasts a restore',
    async () => {
      await start({ standby: true, synchronous: true })
      const { revision } = await backUp()
      const row = await promoteSite(world)
      const keys = await world.run('etcd-restore-keys', { prefix: '/service/', revision, overwrite: true })
      expect(await failureMessage(keys)).toMatch(/Patroni would act on their old values: .*shop\/config/)

      await patchConfig(world, 'h1', { pause: true })
      const isPaused = (host: string) => world.on(host, `grep pause ${dataDir}/patroni.dynamic.json`)
      await eventually(() => Promise.all(world.servers.map(isPaused)))
      const writers = await insertingThroughout(world, 'h1', async () => {
        await world.loseEtcd()
        expect(await restoreUnasked()).toContain('primary h1, timeline 2 now (paused)')
      })
      expect(writers).toEqual(['h1'])
      await expectPromoted(world, row)

      await world.on('h1', `${asPostgres} pg_ctl -D ${dataDir} stop`)
      await world.loseEtcd()
      expect(await restoreUnasked()).toContain('The cluster is paused')
      expect(await approved('etcd-resume-patroni', { primary: 'h2' })).toContain(
        'primary h2, timeline 3 now (paused)',
      )
      expect(await primaryOfSite(world)).toBe('h2')
    },
    timeoutMs,
  )

  test(
    'a hold that 0.4.0 has left is ended, with its pause',
    async () => {
      await start({})
      await patchConfig(world, 'h1', { pause: true })
      await eventually(() => onServers(`grep pause ${dataDir}/patroni.dynamic.json`))
      const note = JSON.stringify({
        names: world.servers,
        addresses: [],
        wasPaused: false,
        before: 'no primary',
      })
      const put = `/opt/etcd/current/etcdctl --endpoints https://${world.endpoints[0]} --cacert ca --cert cert --key key put`
      await world.on(
        'h1',
        `cd /etc/patroni; ${put} quorate/patroni/service/shop/ '${note}' && ${put} /service/shop/leader quorate-hold`,
      )
      expect((await world.finish('etcd-resume-patroni'))['patroni']).toEqual([
        '/service/shop: no primary in the restored data; primary h1, timeline 1 now',
      ])
      await replicateRow(world, 'h1')
    },
    timeoutMs,
  )
})
