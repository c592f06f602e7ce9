import { execFileSync } from 'node:child_process'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { authorityIn } from '../../../lab/hosts/pki.ts'
import { certificatesFrom } from './certificates.ts'
import { followAdvice } from '../../support/follow-advice.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'
import { untilLeaderless } from '../../support/recovery.ts'
import { startRun } from '../../support/world.ts'
import { untilSound } from '../../support/membership.ts'
import { failureMessage } from '../../hosts/decisions.ts'

/** The cluster has lost quorum because all certificates have expired. The data is intact and must not be restored. */
describeOnHosts('the certificates of all members have expired', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', spares: 0 })
  })
  afterAll(() => world?.close())

  test('etcd-recover refuses and names the cause, and new certificates restore the quorum', async () => {
    const pki = join(world.lab.directory, 'pki')
    for (const { name, address } of world.lab.hosts) {
      for (const use of ['server', 'peer']) await putExpired(world, name, address, use, pki)
      await world.lab.run(name, ['systemctl', 'restart', '--no-block', 'etcd'])
    }
    await untilLeaderless(world)

    const recovery = await startRun(world.connection, 'etcd-recover', { cluster: 'demo' })
    expect(await failureMessage(recovery)).toMatch(
      /certificates of h1, h2, h3 have expired.* nothing needs to be restored/,
    )

    // With kubespray, the worker's own certificate expires together with those of the members.
    const own = ['crt', 'key'].map((end) => ({
      end,
      path: join(pki, `client.${end}`),
      valid: readFileSync(join(pki, `client.${end}`)),
    }))
    for (const { end, path } of own) copyFileSync(join(world.directory, `expired-h1-peer.${end}`), path)
    const { outputs } = await (await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' })).result()
    expect(outputs['findings']).toEqual(
      expect.arrayContaining(
        ['quorum-certificates-expired', 'worker-certificate-expires'].map((code) =>
          expect.objectContaining({ code }),
        ),
      ),
    )
    for (const { path, valid } of own) writeFileSync(path, valid)

    const renewed = await certificatesFrom(authorityIn(pki), world, join(world.directory, 'renewed'))
    const advice = /^demo has lost quorum .* The certificates of h1, h2, h3 have expired/
    expect(await followAdvice(world, advice, { DIRECTORY: renewed })).toEqual([])
    await untilSound(world, 3)
  })
})

/** Installs a new key and an already expired certificate on a host. */
async function putExpired(
  world: HostsWorld,
  host: string,
  address: string,
  use: string,
  pki: string,
): Promise<void> {
  const path = join(world.directory, `expired-${host}-${use}`)
  const openssl = (...words: readonly string[]) => execFileSync('openssl', words, { stdio: 'pipe' })
  const uses = ['-addext', 'extendedKeyUsage=serverAuth,clientAuth']
  const names = ['-addext', `subjectAltName=IP:${address},IP:127.0.0.1,DNS:${host}`]
  const key = [
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:prime256v1',
    '-noenc',
    '-keyout',
    `${path}.key`,
  ]
  openssl(
    'req',
    '-new',
    '-config',
    '/dev/null',
    '-subj',
    `/CN=${host}`,
    ...key,
    ...uses,
    ...names,
    '-out',
    `${path}.csr`,
  )
  const signed = ['-CA', join(pki, 'ca.crt'), '-CAkey', join(pki, 'ca.key'), '-copy_extensions', 'copy']
  openssl('x509', '-req', '-days', '0', '-in', `${path}.csr`, ...signed, '-out', `${path}.crt`)
  for (const end of ['crt', 'key']) {
    const write = `cat >/etc/etcd/pki/${use}.${end}`
    const { code } = await world.lab.run(host, [
      'sh',
      '-c',
      `printf %s "$1" | ${write}`,
      'put',
      readFileSync(`${path}.${end}`, 'utf8'),
    ])
    expect(code).toBe(0)
  }
}
