import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { authorityIn } from '../../../lab/hosts/pki.ts'
import { untilSound } from '../../support/membership.ts'
import { untilLeaderless } from '../../support/recovery.ts'
import { type Inputs, leaderNow, manyWrites, whileWriting, whoIsWhere } from '../../support/world.ts'
import { approve, failureMessage } from '../../hosts/decisions.ts'
import { describeOnHosts, hostsFootprint, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'

/**
 * A cluster with authentication. Quorate logs in as `root` with a password. The writing client is the user `app`, whose
 * name is in its certificate.
 */

let world: HostsWorld
/** The same cluster with the certificate of `app`, which can only read and write keys. */
let app: HostsWorld
/** The same cluster with the certificate of `root`, to check the members. */
let root: HostsWorld

const run = (runbook: string, inputs: Inputs = {}) => world.start(runbook, { cluster: 'demo', ...inputs })

/** Runs a runbook while the client writes. Checks that no write is lost and that the cluster is healthy. */
async function succeed(runbook: string, inputs: Inputs = {}) {
  const work = async () => (await run(runbook, inputs)).result()
  const { result, lost, acknowledged } = await whileWriting(app, work, manyWrites)
  expect(lost).toEqual([])
  expect(acknowledged).toBeGreaterThan(20)
  await untilSound(root, Object.keys(whoIsWhere(world).hosts))
  return result.outputs
}

describeOnHosts('with authentication', () => {
  describe.each([['3.7']])('in etcd %s', (version) => {
    beforeAll(async () => {
      world = await startHostsWorld({ version, spares: 1 })
      ;[app, root] = [await accessAs('app'), await accessAs('root')]
      await enableAuth()
    })
    afterAll(() => world?.close())

    test('a run without a user or with a wrong password changes nothing and says what to correct', async () => {
      const before = await hostsFootprint(root)
      const refusal = async () => failureMessage(await run('etcd-rolling-restart'))
      expect(await refusal()).toMatch(/permission denied.*requires the root role.*`auth` in the inventory/)
      configurePassword('a guess')
      expect(await refusal()).toMatch(
        /The user name or password is incorrect\. Fix `auth` for the cluster in the inventory/,
      )
      expect(await hostsFootprint(root)).toEqual(before)
      configurePassword('secret')
    })

    test('etcd-inspect finds no problem', async () => {
      const { problems, unknown, runbooks } = await succeed('etcd-inspect')
      expect({ problems, unknown, runbooks }).toEqual({ problems: [], unknown: [], runbooks: [] })
    })

    test('a backup is taken and verified', async () => {
      const outputs = await succeed('etcd-backup')
      expect(outputs['path']).toMatch(/demo-r\d+/)
      expect(outputs['keys']).toBeGreaterThan(500)
    })

    test('every member is restarted', async () => {
      expect(await succeed('etcd-rolling-restart', { soak: '500ms' })).toMatchObject({ agree: true })
    })

    test('the leader moves to another host with its data', async () => {
      const member = await leaderNow(root)
      const to = whoIsWhere(world).free.name
      await succeed('etcd-migrate-node', { member, to, stable: '1s' })
      expect(whoIsWhere(world).hosts).toMatchObject({ [member]: to })
    })

    test('a dead member is replaced, although a learner accepts no logins', async () => {
      const { hosts, free } = whoIsWhere(world)
      const [member = '', on = ''] = Object.entries(hosts).at(0) ?? []
      await world.lab.stopEtcd(on)
      const outputs = await succeed('etcd-replace-member', {
        member,
        to: free.name,
        stable: '1s',
        patience: '15s',
      })
      expect(outputs).toMatchObject({ member, to: free.name })
    })

    test('a worker without a token recovers the cluster from a survivor that has no leader', async () => {
      const [, ...lost] = Object.values(whoIsWhere(world).hosts)
      for (const host of lost)
        await world.lab.run(host, [
          'sh',
          '-c',
          'systemctl kill -s KILL etcd; systemctl stop etcd; rm -rf /var/lib/etcd/member',
        ])
      await world.worker.stop()
      await world.worker.start()
      await untilLeaderless(root)
      const started = await run('etcd-recover', { stable: '1s' })
      await approve(started)
      expect((await started.result()).outputs).toMatchObject({ way: 'survivor' })
      await untilSound(root, 3)
    })
  })
})

/** Returns the world with a new client certificate for the given user. */
async function accessAs(user: string): Promise<HostsWorld> {
  const pki = join(world.lab.directory, 'pki')
  await authorityIn(pki).issue(join(pki, user), { commonName: user, names: [] })
  const [ca, cert, key] = ['ca.crt', `${user}.crt`, `${user}.key`].map((name) =>
    readFileSync(join(pki, name)),
  )
  if (!ca || !cert || !key) throw new Error(`${user} has no certificate.`)
  return { ...world, tls: { ca, cert, key } }
}

async function enableAuth(): Promise<void> {
  const commands = [
    ['role', 'add', 'app'],
    ['role', 'grant-permission', 'app', '--prefix=true', 'readwrite', ''],
    ['user', 'add', 'app', '--no-password'],
    ['user', 'grant-role', 'app', 'app'],
    ['user', 'add', 'root:secret'],
    ['user', 'grant-role', 'root', 'root'],
    ['auth', 'enable'],
  ]
  for (const words of commands) expect(await world.lab.etcdctl('h1', ...words)).toMatchObject({ code: 0 })
}

/** Configures the inventory so that Quorate logs in as `root` with a password. */
function configurePassword(password: string): void {
  writeFileSync(join(world.lab.directory, 'password'), `${password}\n`, { mode: 0o600 })
  const inventory = readFileSync(world.lab.inventory, 'utf8')
  if (/^ +auth:/m.test(inventory)) return
  const auth = 'auth: { user: root, password: file:password }'
  writeFileSync(world.lab.inventory, inventory.replace(/^( +)members:/m, `$1${auth}\n$1members:`))
}
