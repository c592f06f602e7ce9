import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { findChangedSinceStart } from '../../../activities/etcd/quorum/status/process-state.ts'
import { type Acting, actingOn } from '../../hosts/acting.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'

const hosts = ['h1', 'h2', 'h3']
const pki = '/etc/etcd/pki'

/** Faults that are visible only in the running process, or that are masked while it runs. */
describeOnHosts('an etcd that runs', () => {
  let world: HostsWorld
  let acting: Acting
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', spares: 1 })
    acting = actingOn(world.lab.inventory)
  })
  afterAll(async () => {
    await acting?.environment.close()
    await world?.close()
  })

  const advice = async () => JSON.stringify(await acting.act('etcd.survey'))

  async function without(host: string, file: string, look: () => Promise<void>): Promise<void> {
    await shell(world.lab, host, `mv ${file} ${file}.away`)
    try {
      await look()
    } finally {
      await shell(world.lab, host, `mv ${file}.away ${file}`)
    }
  }

  test('has not read an authority that was changed after its start', async () => {
    const host = acting.environment.hosts(await acting.environment.inventory()).host('h1')
    const changed = () => findChangedSinceStart(host, '/var/lib/etcd', [`${pki}/ca.crt`, `${pki}/server.crt`])
    expect(await changed()).toEqual([])
    await until('the change to count', async () => {
      await shell(world.lab, 'h1', `touch ${pki}/ca.crt`)
      return (await changed()).length > 0
    })
    expect(await changed()).toEqual([`${pki}/ca.crt`])
  })

  test('answers on an open connection without its key, and on no new one', async () => {
    expect(await advice()).toMatch(/3 of 3 members healthy/)
    await without('h2', `${pki}/server.key`, async () => {
      expect(await advice()).toMatch(/etcd-2 responds on an existing connection but not on a new one/)
    })
  })

  test('is not given allowed names while its peer certificate cannot be read', async () => {
    const certificate = await shell(world.lab, 'h2', '. /etc/etcd/etcd.env; printf %s "$ETCD_PEER_CERT_FILE"')
    await without('h2', certificate, async () => {
      expect(
        await acting.act('etcd.reconfigure.check', { settings: ['peer-cert-allowed-cn=etcd'] }),
      ).toMatchObject({
        problems: expect.arrayContaining([
          expect.stringMatching(/^Could not determine whether the other members would accept h2/),
        ]),
      })
    })
  })

  test('calls its peers through a proxy, whose password stays hidden', async () => {
    await untilSound(world, 3)
    const proxy = 'HTTPS_PROXY=http://ops:Hidden-4711@127.0.0.1:9'
    const restart = `echo ${proxy} >>/etc/etcd/etcd.env; systemctl --no-block restart etcd.service`
    await Promise.all(hosts.map((host) => shell(world.lab, host, restart)))
    await until('the hint', async () => (await advice()).includes('etcd on h3 has HTTPS_PROXY set'), 90_000)
    expect(await advice()).not.toMatch(/Hidden-4711/)
  })

  test('without a quorum, is not taken for stopped while systemd waits to start it again', async () => {
    const unit = '[Service]\\nTimeoutStartSec=8\\nRestart=always\\nRestartSec=8'
    for (const host of hosts) {
      await world.lab.stopEtcd(host)
      await world.lab.cutOff(host, { from: hosts.filter((other) => other !== host), ports: [2380] })
    }
    const dropIn = '/etc/systemd/system/etcd.service.d'
    const script = `mkdir -p ${dropIn} && printf '${unit}\\n' >${dropIn}/soon.conf && systemctl daemon-reload`
    await Promise.all(
      hosts.map((host) => shell(world.lab, host, `${script} && systemctl --no-block start etcd`)),
    )
    const state = () => shell(world.lab, 'h3', 'systemctl show --value --property=SubState etcd')
    await until('systemd to end the start', async () => (await state()).includes('auto-restart'))
    const patient = `sed -i /Timeout/d ${dropIn}/soon.conf && systemctl daemon-reload`
    await Promise.all(hosts.map((host) => shell(world.lab, host, patient)))
    expect(await acting.act('etcd.survey')).toMatchObject({
      next: { kind: 'person', text: expect.stringMatching(/whether they can reach each other/) },
    })
  })
})
