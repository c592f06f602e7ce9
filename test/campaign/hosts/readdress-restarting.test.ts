import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { failureMessage } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { until } from '../../support/until.ts'
import { addressesIn, givenIn, nets } from './new-addresses.ts'

/** The certificates do not cover the old address, so the refusal shows which address the check found. */
describeOnHosts('etcd-readdress, if only the member list has the old address', () => {
  let world: HostsWorld
  let former = ''
  const sh = (script: string) => shell(world.lab, 'h1', script)
  const refusal = async () =>
    failureMessage(
      await world.start('etcd-readdress', {
        cluster: 'demo',
        addresses: givenIn(world, nets.first),
      }),
    )

  beforeAll(async () => {
    world = await startHostsWorld({ members: 1, spares: 0 })
    former = addressesIn(world, nets.second)[0] ?? ''
    const [id = ''] = (await world.lab.etcdctl('h1', 'member', 'list')).stdout.split(',')
    const updated = await world.lab.etcdctl(
      'h1',
      'member',
      'update',
      id,
      `--peer-urls=https://${former}:2380`,
    )
    expect(updated).toMatchObject({ code: 0 })
    await sh(`sed -i 's|^\\(ETCD_INITIAL_ADVERTISE_PEER_URLS=.*//\\)[0-9.]*:|\\1h1:|' /etc/etcd/etcd.env &&
      mkdir -p /etc/systemd/system/etcd.service.d &&
      printf '[Service]\\nRestartSec=8\\n' >/etc/systemd/system/etcd.service.d/pause.conf &&
      systemctl daemon-reload && systemctl restart etcd`)
  })
  afterAll(() => world?.close())

  test('waits for a member that systemd is about to restart', async () => {
    await sh('systemctl kill --signal=KILL --kill-whom=main etcd')
    await until(
      'the pause before the restart',
      async () => (await sh('systemctl show -p SubState --value etcd')) === 'auto-restart',
    )
    expect(await refusal()).toContain(`must be valid for ${former} and`)
  })

  test('does not present the configuration of a stopped member as the member list', async () => {
    await world.lab.stopEtcd('h1')
    expect(await refusal()).toContain(
      'h1 is configured with the name h1, and no member reported its peer URL',
    )
  })
})
