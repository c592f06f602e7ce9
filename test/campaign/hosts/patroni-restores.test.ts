import { afterEach, expect, test } from '@jest/globals'
import { approve, failureMessage, waitingOf } from '../../hosts/decisions.ts'
import {
  insertingThroughout,
  type PatroniOptions,
  type PatroniWorld,
  startPatroniWorld,
} from '../../hosts/patroni.ts'
import { describeOnHosts } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { untilFenced } from '../../support/returned-hosts.ts'
import { until } from '../../support/until.ts'
import { type Inputs, whoIsWhere } from '../../support/world.ts'

const separate = { spares: 2, servers: ['h4', 'h5'] } as const
const shared = { spares: 0, servers: ['h1', 'h2'] } as const
const timeoutMs = 900_000

describeOnHosts(
  'Patroni with its default timing and TLS, when etcd is restored from before a switchover',
  () => {
    let world: PatroniWorld
    afterEach(() => world?.close())

    async function start(options: PatroniOptions): Promise<void> {
      world = await startPatroniWorld(options)
      await world.finish('etcd-backup')
      await world.switchOver(...options.servers)
    }
    async function approved(runbook: string, inputs: Inputs) {
      const run = await world.run(runbook, inputs)
      await approve(run)
      return JSON.stringify((await run.result()).outputs['patroni'])
    }
    const untilDemoted = (host: string) => until('a demotion', async () => !(await world.isPrimary(host)))

    test.each([
      { ...separate, failsafe: true, synchronous: false },
      { ...shared, failsafe: true, synchronous: true, declared: true },
      { ...separate, failsafe: false, synchronous: true },
      { ...shared, failsafe: false, synchronous: false, declared: true },
    ])(
      'keeps all rows: failsafe $failsafe, synchronous $synchronous, on $servers',
      async (options) => {
        await start(options)
        const [former, primary] = options.servers
        let chosen: string = primary
        const writers = await insertingThroughout(world, primary, async () => {
          await world.loseEtcd()
          if (!options.failsafe) await untilDemoted(primary)
          const outcome = await approved('etcd-recover', {})
          // A demoted primary has sent all of its WAL to the replica, so either can be promoted.
          if (!options.failsafe && (await world.isPrimary(former))) chosen = former
          expect(outcome).toContain(`primary ${chosen}, timeline ${options.failsafe ? 2 : 3} now`)
          await world.untilStreams(chosen === former ? primary : former)
        })
        expect(writers).toEqual([...new Set([primary, chosen])])
      },
      timeoutMs,
    )

    test(
      'promotes nobody while the host of the primary is down',
      async () => {
        const backup = { host: 'h3', directory: '/var/lib/quorate/backups' }
        await start({ ...shared, failsafe: true, declared: true, backup })
        const writers = await insertingThroughout(world, 'h2', async () => {
          await world.loseEtcd()
          await world.on('h2', 'systemctl mask --now etcd; sync')
          await world.lab.kill('h2')
          expect(await approved('etcd-recover', { acknowledgeUnreachable: ['h2'] })).toContain(
            'Nobody was promoted. h2',
          )
          expect((await world.finish('etcd-inspect'))['findings']).toContainEqual(
            expect.objectContaining({
              code: 'patroni-on-hold',
              remedy: expect.objectContaining({ kind: 'run', runbook: 'etcd-resume-patroni' }),
            }),
          )
          expect(await failureMessage(await world.run('etcd-resume-patroni', { primary: 'h2' }))).toContain(
            'registered: h1',
          )
          await world.lab.boot('h2')
          await world.finish('etcd-resume-patroni')
        })
        expect(writers).toEqual(['h2'])
      },
      timeoutMs,
    )

    test(
      'finishes a restore onto a spare that was terminated before its members started',
      async () => {
        const backup = { host: 'h1', directory: '/var/lib/quorate/backups' }
        await start({ ...shared, spares: 1, failsafe: true, declared: true, backup })
        const onRestored = (script: string) =>
          Promise.all(['h1', 'h2', 'h4'].map((host) => world.on(host, script)))
        const dropIn = '/etc/systemd/system/etcd.service.d/zz-fails.conf'
        const inputs = { acknowledgeUnreachable: ['h3'] }
        const writers = await insertingThroughout(world, 'h2', async () => {
          await world.lab.kill('h3')
          await world.loseEtcd(['h1', 'h2'])
          const run = await world.run('etcd-recover', inputs)
          await waitingOf(run)
          await onRestored(
            `mkdir -p $(dirname ${dropIn}); printf '[Service]\\nExecStartPre=/bin/false\\nRestart=no\\n' >${dropIn}; systemctl daemon-reload`,
          )
          await approve(run)
          expect((await waitingOf(run)).failure.step).toMatch(/start$/)
          await run.handle.terminate()
          // Without its timeline, the restore is as it would be one step earlier.
          await onRestored(
            `rm ${dropIn} /var/lib/quorate/backups/*-restore.timeline; systemctl daemon-reload`,
          )
          expect(await approved('etcd-recover', inputs)).toContain('primary h2, timeline 2 now')
          await world.untilStreams('h1')
        })
        expect(writers).toEqual(['h2'])
        await untilSound(world, 3)
        expect(Object.values(whoIsWhere(world).hosts).toSorted()).toEqual(['h1', 'h2', 'h4'])
        expect(await world.on('h1', 'cat /var/lib/quorate/backups/*-restore.timeline')).toMatch(
          /"replaces":"\w+"/,
        )
        await world.lab.boot('h3')
        await untilFenced(world, ['h3'])
      },
      timeoutMs,
    )

    test(
      'after a survivor keeps its cluster ID, an operator can choose the primary',
      async () => {
        await start({ ...shared, synchronous: true })
        await world.loseEtcd(['h1', 'h2'])
        await world.on('h2', 'systemctl stop patroni')
        expect(await approved('etcd-restore-survivor', { identity: 'same', stable: '1s' })).toContain(
          'Nobody was promoted',
        )
        expect(await world.isPrimary('h1')).toBe(false)
        expect(await approved('etcd-resume-patroni', { primary: 'h1' })).toContain(
          'primary h1, timeline 3 now',
        )
        expect(await world.isPrimary('h1')).toBe(true)
      },
      timeoutMs,
    )
  },
)
