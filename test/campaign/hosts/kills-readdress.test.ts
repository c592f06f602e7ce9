import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { moreWrites } from '../../support/recovery.ts'
import { whileWriting } from '../../support/world.ts'
import { noHarm, repeatedByKills } from './kills.ts'
import { certificatesFor, everywhere, givenIn, leave, type Net, nets, receive } from './new-addresses.ts'

/** The worker is killed at every step of etcd-readdress. */
describeOnHosts('kill -9 of the worker at every step of etcd-readdress', () => {
  let world: HostsWorld
  const { first, second, third } = nets
  beforeAll(async () => {
    world = await startHostsWorld({ spares: 0 })
  })
  afterAll(() => world?.close())

  test.each<[string, Net, Net, boolean]>([
    ['one member after another', first, second, false],
    ['all members together', second, third, true],
  ])('%s', async (_way, from, to, gone) => {
    const certificates = await certificatesFor(world, from, to)
    const inputs = { cluster: 'demo', addresses: givenIn(world, to), soak: '500ms', certificates }
    await receive(world, to)
    const { result, lost } = await whileWriting(everywhere(world), async (writer) => {
      await moreWrites(writer)
      if (gone) await leave(world, from, to)
      return repeatedByKills(world, await world.start('etcd-readdress', inputs))
    })
    expect({ lost, repeated: result }).toEqual(noHarm)
    if (!gone) await leave(world, from, to)
    await untilSound(everywhere(world), 3)
  })
})
