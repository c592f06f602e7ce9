import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { restartOrder, whileWriting } from '../../support/world.ts'
import { begun, decide, failureOf, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { type Certificates, issueCertificates, configureCertificate } from './certificates.ts'
import { untilSound } from '../../support/membership.ts'

/**
 * Runs etcd-enable-tls on a cluster without TLS, first while a plaintext client writes, then while a TLS client does.
 */

let world: HostsWorld
let secure: HostsWorld
let certificates: Certificates

const enable = (inputs: object = {}) =>
  world.start('etcd-enable-tls', {
    cluster: 'demo',
    certificates: certificates.directory,
    soak: '500ms',
    plainClients: true,
    ...inputs,
  })

describeOnHosts('etcd-enable-tls', () => {
  describe.each<[string, string, () => Promise<void>]>([
    ['3.5', 'although a member does not start with its certificate', enableAfterRollback],
    ['3.7', 'although a member dies in between', enableAfterRetry],
  ])('with etcd %s', (version, fault, enableInSpite) => {
    beforeAll(async () => {
      world = await startHostsWorld({ version, spares: 0, tls: false })
      certificates = await issueCertificates(world)
      secure = { ...world, tls: certificates.client }
    })
    afterAll(() => world?.close())

    test('refuses if Quorate has no certificate, because it would lose its access', async () => {
      const before = await hostsFootprint(world)
      expect((await failureOf(await enable())).message).toMatch(/no certificate for demo/)
      expect(await hostsFootprint(world)).toEqual(before)
      configureCertificate(world)
    })

    test(`makes peers use TLS and lets clients use both, ${fault}`, async () => {
      const { lost, acknowledged, figures } = await whileWriting(world, enableInSpite)
      expect(lost).toEqual([])
      expect(acknowledged).toBeGreaterThan(100)
      expect(figures.longestGapMs).toBeLessThan(5_000)
      const { listed } = await untilSound(world, 3)
      for (const { peerUrls, clientUrls } of listed)
        expect([...peerUrls, ...clientUrls].every((url) => url.startsWith('https://'))).toBe(true)
      await untilSound(secure, 3)
      expect(readFileSync(world.lab.inventory, 'utf8')).toMatch(/scheme: https/)
    })

    if (version === '3.7') testWithoutPlainClients()
  })
})

function testWithoutPlainClients(): void {
  test('refuses clients without TLS after a second run', async () => {
    const { lost } = await whileWriting(secure, async () => {
      const run = await world.start('etcd-enable-tls', { cluster: 'demo', soak: '500ms' })
      expect((await waitingOf(run)).failure.step).toContain('requireTls')
      await run.handle.executeUpdate('answer', { args: [{ by: 'ada', value: 'true' }] })
      return run.result()
    })
    expect(lost).toEqual([])
    await untilSound(secure, 3)
    const { address } = world.lab.host('h1')
    const ask = (scheme: string) => ['curl', '-sS', '-o', '/dev/null', `${scheme}://${address}:2379/health`]
    expect((await world.lab.run('h1', ask('http'))).code).not.toBe(0)
  })
}

/** Gives one host the wrong key. The run is rolled back on all members and then repeated. */
async function enableAfterRollback(): Promise<void> {
  const [first = '', second = ''] = await restartOrder(world)
  const before = await configurations()
  const run = await enable()
  await begun(run, `trustMembers[${first}]/now`)
  const wrong = 'cat /etc/etcd/pki/peer.key.quorate-new-* >"$(ls /etc/etcd/pki/server.key.quorate-new-*)"'
  const host = world.lab.members[second] ?? ''
  expect(await world.lab.run(host, ['sh', '-c', wrong])).toMatchObject({ code: 0 })
  const { failure, offers } = await waitingOf(run)
  expect(failure.message).toMatch(/private key does not match public key|does not match its certificate/)
  expect(offers).toContain('rollback')
  await decide(run, 'rollback', 'the key of another')
  expect(await failureOf(run)).toMatchObject({ type: 'RunRolledBack' })
  await untilSound(world, 3)
  expect(await configurations()).toEqual(before)
  await (await enable()).result()
}

/** Returns the etcd configuration and the certificate file names on each host. */
function configurations(): Promise<unknown> {
  const show = ['sh', '-c', 'cat /etc/etcd/etcd.env; ls -A /etc/etcd/pki 2>/dev/null; true']
  return Promise.all(world.lab.hosts.map(({ name }) => world.lab.run(name, show)))
}

/** Kills a member while another is being checked. The run is retried once the member is back. */
async function enableAfterRetry(): Promise<void> {
  const [, second = '', third = ''] = await restartOrder(world)
  const run = await enable()
  await begun(run, `peersMembers[${second}]/now`)
  const host = world.lab.members[third] ?? ''
  await world.lab.kill(host)
  const { failure, offers } = await waitingOf(run)
  expect(failure.message).toMatch(new RegExp(`${third} is not responding`))
  expect(offers).toEqual(expect.arrayContaining(['retry', 'rollback']))
  await world.lab.boot(host)
  await untilSound(world, 3)
  await decide(run, 'retry', 'it is back')
  await run.result()
}
