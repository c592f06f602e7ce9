import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import { approve, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld, versionOf } from '../../hosts/world.ts'

describeOnHosts('a cluster of one member', () => {
  let world: HostsWorld
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.5', versions: ['3.6'], members: 1, spares: 0 })
    await world.lab.etcdctl('h1', 'put', 'kept', 'yes')
  })
  afterAll(() => world?.close())

  const processId = () => shell(world.lab, 'h1', 'pidof etcd')

  test.each([
    ['etcd-rolling-restart', '3.5'],
    ['etcd-rolling-upgrade', '3.6'],
    ['etcd-downgrade', '3.5'],
  ])('%s asks for the downtime, and ends with etcd %s', async (runbook, minor) => {
    const version = versionOf(world.lab, minor)
    const before = await processId()
    const inputs = runbook === 'etcd-rolling-restart' ? {} : { version }
    const run = await world.start(runbook, { cluster: 'demo', soak: '500ms', ...inputs })
    await waitingOf(run)
    expect(await processId()).toBe(before)
    expect(await approve(run)).toMatch(/demo has only one member\.\n.*It will be unavailable/s)
    await run.result()
    await untilSound(world, 1)
    expect(await processId()).not.toBe(before)
    expect((await world.lab.etcdctl('h1', 'endpoint', 'status')).stdout).toContain(version)
    expect((await world.lab.etcdctl('h1', 'get', 'kept', '--print-value-only')).stdout.trim()).toBe('yes')
  })
})
