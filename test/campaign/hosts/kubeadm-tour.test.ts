import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { hostAndPort } from '../../../lab/hosts/names.ts'
import { apiServerPort } from '../../../lab/hosts/kubeadm/kubeadm.ts'
import { loadInventory } from '../../../worker/inventory/inventory.ts'
import { quorate } from '../../support/command.ts'
import { moreWrites, revisionsAbove, untilLeaderless } from '../../support/recovery.ts'
import { clientLagMs, reportOn } from '../../support/witness.ts'
import { textOf } from '../../support/world.ts'
import { startApiWriter } from '../../hosts/api-writer.ts'
import { approve } from '../../hosts/decisions.ts'
import { describeOnKubeadm, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'

/**
 * Tests the first steps on kubeadm control planes and their worst failure. The campaign runs every procedure on them.
 */
describeOnKubeadm('the control plane of kubeadm', () => {
  let world: HostsWorld
  const planes = ['h1', 'h2', 'h3']
  const run = (runbook: string, inputs: object = {}) => world.start(runbook, { cluster: 'demo', ...inputs })

  beforeAll(async () => {
    world = await startHostsWorld({ kubeadm: true, spares: 0 })
  })
  afterAll(() => world?.close())

  test('one address is enough for its inventory', async () => {
    const { lab, directory } = world
    const file = join(directory, 'discovered.yaml')
    const found = await quorate([
      'inventory',
      'discover',
      `ops@${lab.host('h2').address}`,
      '--yes',
      '--inventory',
      file,
      '--identity',
      join(lab.directory, 'ssh/id_ed25519'),
      '--known-hosts',
      join(lab.directory, 'ssh/known_hosts'),
    ])
    expect(found).toMatchObject({ code: 0, out: expect.stringMatching(/was written/) })
    const [written, own] = [await loadInventory(file), await loadInventory(lab.inventory)]
    const { members, etcd } = written.clusters['kubernetes'] ?? {}
    expect({ members, etcd }).toEqual({
      members: own.clusters['demo']?.members,
      etcd: own.clusters['demo']?.etcd,
    })
  })

  test('etcd-inspect finds nothing wrong with what kubeadm has set up', async () => {
    const { outputs } = await (await run('etcd-inspect')).result()
    // The lab's inventory has no backup destination, which is the only legitimate warning.
    const warnings = [expect.stringContaining('backup.places')]
    expect(outputs).toMatchObject({ problems: [], warnings, runbooks: [] })
    expect(outputs['advice']).toEqual([expect.stringContaining('No action is needed')])
  })

  test('two of three hosts are lost, and kubernetes-restore brings the API server back from the backup', async () => {
    const { outputs: backup } = await (await run('etcd-backup')).result()
    const [survivor, revision] = [textOf(backup['host']), Number(backup['revision'])]
    const dead = planes.filter((host) => host !== survivor)
    const writer = startApiWriter(world.lab, [survivor])
    await moreWrites(writer)
    await Promise.all(dead.map((host) => world.lab.kill(host)))
    await untilLeaderless(world)
    const acknowledged = new Map(writer.acknowledged())
    const inputs = { way: 'snapshot', acknowledgeUnreachable: dead, stable: '1s' }
    const restoring = await run('kubernetes-restore', inputs)
    expect(await approve(restoring)).toContain(`control plane stops on ${survivor}`)
    expect((await restoring.result()).outputs).toMatchObject({
      restoredRevision: revision,
      apiServers: [survivor],
    })
    await moreWrites(writer)
    await writer.stop()
    const { lost } = await writer.verify(hostAndPort(world.lab.host(survivor).address, apiServerPort))
    expect(lost).toHaveLength(revisionsAbove(acknowledged, revision).length)

    const { recovery } = await reportOn(world.environment, restoring.id)
    const { longestGapAtMs: stoppedMs, longestGapMs } = writer.figures()
    expect(stoppedMs).toBeGreaterThanOrEqual(recovery?.stopped.earliestMs ?? NaN)
    expect(stoppedMs).toBeLessThanOrEqual(recovery?.stopped.latestMs ?? NaN)
    // API server clients resume writing after etcd does, at about the time that the API server becomes ready.
    expect(stoppedMs + longestGapMs).toBeGreaterThan(recovery?.resumed.earliestMs ?? NaN)
    expect(stoppedMs + longestGapMs).toBeLessThan((recovery?.apiReadyMs ?? NaN) + clientLagMs)
    expect(recovery).toMatchObject({
      source: { kind: 'snapshot', revision },
      now: expect.stringMatching(/^1 of 1 member healthy/),
    })
    expect(recovery?.source?.objects?.lost).toBeGreaterThanOrEqual(lost.length - 2)
  })
})
