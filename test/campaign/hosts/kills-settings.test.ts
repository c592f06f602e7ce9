import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts, type HostsWorld, startHostsWorld, versionOf } from '../../hosts/world.ts'
import type { Inputs } from '../../support/world.ts'
import { harmOfKills, noHarm } from './kills.ts'
import { untilSound } from '../../support/membership.ts'

/** The worker is killed at every step of the runbooks that do not change the membership. */
describeOnHosts('kill -9 of the worker at every step of', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.5', versions: ['3.6'], spares: 1, extras: ['haproxy'] })
  })
  afterAll(() => world?.close())

  test.each<[string, () => Inputs | Promise<Inputs>]>([
    ['etcd-rolling-restart', () => ({ soak: '500ms' })],
    ['etcd-reconfigure', () => ({ soak: '500ms', settings: ['quota-backend-bytes=3000000000'] })],
    ['etcd-maintenance', () => ({ soak: '500ms', keep: 5, atLeast: '1KiB' })],
    ['etcd-backup', () => ({})],
    ['etcd-backup-drill', () => ({ host: 'h4' })],
    ['etcd-rolling-upgrade', () => ({ soak: '500ms', version: versionOf(world.lab, '3.6'), ask: false })],
    ['etcd-downgrade', () => ({ soak: '500ms', version: versionOf(world.lab, '3.5') })],
    [
      'etcd-after-change',
      async () => {
        // Without this the run would have nothing to change.
        await world.lab.run('lb', ['sed', '-i', '/server etcd-1 /d', '/etc/haproxy/haproxy.cfg'])
        return {}
      },
    ],
  ])('%s', async (runbook, inputs) => {
    expect(await harmOfKills(world, runbook, await inputs())).toEqual(noHarm)
    await untilSound(world, 3)
  })
})
