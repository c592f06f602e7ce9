import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { issueCertificates, configureCertificate } from './certificates.ts'
import { harmOfKills, noHarm } from './kills.ts'
import { untilSound } from '../../support/membership.ts'

/** The worker is killed at every step of etcd-enable-tls. */
describeOnHosts('kill -9 of the worker at every step of', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.5', spares: 0, tls: false })
  })
  afterAll(() => world?.close())

  test('etcd-enable-tls', async () => {
    const { directory, client } = await issueCertificates(world)
    configureCertificate(world)
    expect(
      await harmOfKills(world, 'etcd-enable-tls', {
        certificates: directory,
        soak: '500ms',
        plainClients: true,
      }),
    ).toEqual(noHarm)
    await untilSound({ ...world, tls: client }, 3)
  })
})
