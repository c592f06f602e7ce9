import { execFileSync } from 'node:child_process'
import { afterEach, expect, test } from '@jest/globals'
import { approve, failureMessage, waitingOf } from '../../hosts/decisions.ts'
import {
  databasePassword,
  insertingThroughout,
  patroniFile,
  type PatroniWorld,
  startPatroniWorld,
} from '../../hosts/patroni.ts'
import { describeOnHosts, versionOf } from '../../hosts/world.ts'
import { until } from '../../support/until.ts'
import { statusOf } from '../../support/world.ts'

const timeoutMs = 1_500_000
const servers = ['h1', 'h2'] as const

describeOnHosts('Patroni during planned changes', () => {
  let world: PatroniWorld
  afterEach(() => world?.close())

  test(
    'keeps its primary while all members are replaced, and can restart afterwards',
    async () => {
      world = await startPatroniWorld({ spares: 3, servers, declared: true, quick: true })
      const writers = await insertingThroughout(world, 'h1', async () => {
        const inputs = { members: ['etcd-1', 'etcd-2', 'etcd-3'], hosts: ['h4', 'h5', 'h6'], stable: '1s' }
        const run = await world.run('etcd-replace-members', inputs)
        const question = await approve(run)
        expect(question).toContain('None of the original client endpoints')
        await until(
          'the replacement',
          async () => (await statusOf(run)).view.phase === 'done',
          timeoutMs,
          5000,
        )
        const { outputs } = await run.result()
        expect(outputs).toMatchObject({
          endpoints: world.endpoints.slice(3).map((endpoint) => `https://${endpoint}`),
          patroni: [
            'Before: /service/shop: primary h1, timeline 1',
            'After: /service/shop: primary h1, timeline 1',
          ],
        })
        expect(JSON.stringify(outputs['connected']).replaceAll(/https:\S+/g, '')).toContain(
          world.addressOf('h2'),
        )
        await world.on('h2', 'systemctl restart patroni')
        await world.untilStreams('h2')
      })
      expect(writers).toEqual(['h1'])
      expect(await world.on('h1', 'journalctl -u patroni | grep -c demot; true')).toBe('0')
      expect(await world.on('h1', `cat ${patroniFile}.quorate-*`)).toContain(world.endpoints[0])
      expect(await world.on('h1', `stat -c %U:%a ${patroniFile}`)).toBe('postgres:600')
      const search = [
        '-c',
        'grep -rlF "$0" "$1/state" "$1"/temporal.db*; true',
        databasePassword,
        world.directory,
      ]
      expect(execFileSync('sh', search, { encoding: 'utf8' })).toBe('')
    },
    timeoutMs,
  )

  test(
    'the host of the primary is not rebooted unasked',
    async () => {
      world = await startPatroniWorld({ spares: 1, servers: ['h1', 'h4'], quick: true })
      const bootOf = () => world.on('h1', 'systemctl show -p InvocationID patroni')
      const before = await bootOf()
      const run = await world.run('etcd-patch-hosts', { ask: false, soak: '1s' })
      expect((await waitingOf(run, 600_000)).approval?.message).toContain(
        'patronictl switchover shop --leader h1',
      )
      expect(await bootOf()).toBe(before)
      await world.switchOver('h1', 'h4')
      const writers = await insertingThroughout(world, 'h4', async () => {
        await approve(run)
        expect((await run.result()).outputs['patroni']).toContain(
          'After: /service/shop: primary h4, timeline 2',
        )
      })
      expect(writers).toEqual(['h4'])
    },
    timeoutMs,
  )

  test(
    'an upgrade that removes the v2 API is refused',
    async () => {
      const environment = { ETCD_ENABLE_V2: 'true' }
      world = await startPatroniWorld({
        spares: 0,
        servers,
        declared: true,
        section: 'etcd',
        version: '3.5',
        versions: ['3.6'],
        environment,
      })
      const refusal = await failureMessage(
        await world.run('etcd-rolling-upgrade', { version: versionOf(world.lab, '3.6') }),
      )
      expect(refusal).toContain(`${patroniFile} on h2 and its keys are in the v2 store`)
    },
    timeoutMs,
  )
})
