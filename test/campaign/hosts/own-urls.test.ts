import { execFileSync } from 'node:child_process'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import { failureMessage } from '../../hosts/decisions.ts'
import {
  describeOnHosts,
  hostsFootprint,
  type HostsWorld,
  shell,
  startHostsWorld,
  versionOf,
} from '../../hosts/world.ts'

const file = '/etc/etcd/etcd.env'
const hosts = ['h1', 'h2', 'h3']

/** Clients use https and peers http. etcd-1 has a second peer port. The spares have an older etcd. */
describeOnHosts('members with URLs of their own', () => {
  let world: HostsWorld
  const sh = (host: string, script: string) => shell(world.lab, host, script)
  const urlsOn = (host: string, ...ports: readonly number[]) =>
    ports.map((port) => `http://${world.lab.host(host).address}:${port}`)
  const start = (runbook: string, inputs: Readonly<Record<string, unknown>>) =>
    world.start(runbook, { cluster: 'demo', ...inputs })

  async function members() {
    const { stdout } = await world.lab.etcdctl('h3', 'member', 'list')
    const rows = stdout
      .trim()
      .split('\n')
      .map((line) => line.split(', '))
    return new Map(rows.map(([id = '', , name = '', urls = '']) => [name, { id, urls: urls.split(',') }]))
  }

  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', versions: ['3.5'], spares: 2 })
    for (const [index, host] of hosts.entries()) {
      const urls = urlsOn(host, 2380, ...(host === 'h1' ? [7001] : [])).join(',')
      const id = (await members()).get(`etcd-${index + 1}`)?.id ?? ''
      await sh(host, `sed -i '/^ETCD_PEER_/d; s#^\\(ETCD_[A-Z_]*_PEER_URLS=\\).*#\\1${urls}#' ${file}`)
      expect(await world.lab.etcdctl('h3', 'member', 'update', id, `--peer-urls=${urls}`)).toMatchObject({
        code: 0,
      })
      await sh(host, 'systemctl restart --no-block etcd')
      await untilSound(world, 3)
    }
    for (const spare of world.lab.spares)
      await sh(spare, `ln -sfn ${versionOf(world.lab, '3.5')} /opt/etcd/current`)
  })
  afterAll(() => world?.close())

  /** Returns why a run was refused, and checks that it changed nothing. */
  async function refusalOf(runbook: string, inputs: Readonly<Record<string, unknown>>) {
    const before = await hostsFootprint(world)
    const why = await failureMessage(await start(runbook, inputs))
    expect(await hostsFootprint(world)).toEqual(before)
    return why
  }

  test('a left-over force-new-cluster ends a restart before it has changed anything', async () => {
    await sh('h2', `echo ETCD_FORCE_NEW_CLUSTER=true >>${file}`)
    expect(await refusalOf('etcd-rolling-restart', {})).toMatch(
      /force-new-cluster is set in \/etc\/etcd\/etcd\.env on h2/,
    )
  })

  test('a member is not removed if its successor on the same host could not start', async () => {
    await sh('h2', `echo ETCD_QUOTA_BACKEND_BYTES=much >>${file}`)
    expect(await refusalOf('etcd-replace-member', { member: 'etcd-2', to: 'h2', inPlace: true })).toMatch(
      /rejects ETCD_QUOTA/,
    )
    await sh('h2', `sed -i '/QUOTA/d' ${file}`)
  })

  test('a move with a read-only inventory keeps schemes and ports, and gives the spare the version of the members', async () => {
    const { inventory } = world.lab
    execFileSync('mount', ['--bind', '-o', 'ro', inventory, inventory])
    try {
      await (await start('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '500ms' })).result()
    } finally {
      execFileSync('umount', [inventory])
    }
    expect((await members()).get('etcd-1')?.urls).toEqual(urlsOn('h4', 2380, 7001))
    expect(await sh('h4', '/opt/etcd/current/etcd --version')).toContain(versionOf(world.lab, '3.6'))
  })

  test('a replacement on the same host keeps them too', async () => {
    const before = (await members()).get('etcd-1')
    await (
      await start('etcd-replace-member', { member: 'etcd-1', to: 'h4', inPlace: true, stable: '500ms' })
    ).result()
    const after = (await members()).get('etcd-1')
    expect(after?.id).not.toBe(before?.id)
    expect(after?.urls).toEqual(urlsOn('h4', 2380, 7001))
  })

  test('a member with force-new-cluster is replaced by one that uses http like its peers', async () => {
    await (await start('etcd-replace-member', { member: 'etcd-2', to: 'h5', stable: '500ms' })).result()
    expect((await members()).get('etcd-4')?.urls).toEqual(urlsOn('h5', 2380))
    await untilSound(world, 3)
  })
})
