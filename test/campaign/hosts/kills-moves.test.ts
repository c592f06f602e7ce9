import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { type Inputs, leaderNow, whoIsWhere } from '../../support/world.ts'
import { harmOfKills, noHarm } from './kills.ts'
import { untilSound } from '../../support/membership.ts'

/** The worker is killed at every step of the runbooks that move and replace members. */
describeOnHosts('kill -9 of the worker at every step of', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', spares: 3 })
  })
  afterAll(() => world?.close())

  const members = () => Object.keys(whoIsWhere(world).hosts)
  const spares = () => whoIsWhere(world).spares
  const inputs: Readonly<Record<string, () => Promise<Inputs> | Inputs>> = {
    'etcd-migrate-node': async () => ({ member: await leaderNow(world), to: spares()[0] }),
    'etcd-migrate-cluster': () => ({ hosts: spares().slice(0, 3), ask: false }),
    'etcd-replace-member': () => ({ member: members()[0], to: spares()[0] }),
    'etcd-replace-members': () => ({
      members: members().slice(0, 2),
      hosts: spares().slice(0, 2),
      ask: false,
    }),
  }
  test.each(Object.entries(inputs))('%s', async (runbook, given) => {
    expect(await harmOfKills(world, runbook, { stable: '1s', ...(await given()) })).toEqual(noHarm)
    await untilSound(world, 3)
  })
})
