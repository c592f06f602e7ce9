import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { type Inputs, whoIsWhere } from '../../support/world.ts'
import { harmOfKills, noHarm } from './kills.ts'
import { untilSound } from '../../support/membership.ts'

/** The worker is killed at every step of the runbooks that add and remove members. */
describeOnHosts('kill -9 of the worker at every step of', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.7', spares: 2 })
  })
  afterAll(() => world?.close())

  test.each<[string, number, () => Inputs]>([
    ['etcd-add-member', 4, () => ({ name: 'etcd-4', to: whoIsWhere(world).spares[0] })],
    ['etcd-remove-member', 3, () => ({ member: 'etcd-4' })],
    ['etcd-expand', 5, () => ({ hosts: whoIsWhere(world).spares.slice(0, 2), ask: false })],
    ['etcd-shrink', 3, () => ({ members: Object.keys(whoIsWhere(world).hosts).slice(0, 2), ask: false })],
  ])('%s, to %i members', async (runbook, size, inputs) => {
    expect(await harmOfKills(world, runbook, { stable: '1s', ...inputs() })).toEqual(noHarm)
    await untilSound(world, size)
  })
})
