import { rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { fill } from '../../lab/writer.ts'
import { sampled } from '../support/breadth.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { liveEndpoints, membersNow, startRun, startWorld, textOf, type World } from '../support/world.ts'
import { approve } from '../hosts/decisions.ts'

/** All members lose their data, again and again. Each time etcd-recover restores the cluster from its backups. */
describe.each<[EtcdMinor]>(sampled([['3.6'], ['3.5'], ['3.7']]))('etcd %s', (version) => {
  let world: World
  beforeAll(async () => {
    world = await startWorld({ version })
  }, 120_000)
  afterAll(() => world?.close(), 60_000)

  const run = (runbook: string, inputs: object = {}) =>
    startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
  const backup = async () => {
    await fill(await liveEndpoints(world), 50, `keys/${Math.random()}/`)
    return (await (await run('etcd-backup')).result()).outputs
  }

  test.each(sampled([1, 2, 3]))(
    'the cluster comes back after loss %i of all data',
    async () => {
      const sound = await backup()
      const truncated = await backup()
      truncateSync(textOf(truncated['path']), 5000)
      const hosts = Object.values(world.lab.members)
      for (const host of hosts) await world.lab.kill(host)
      for (const host of hosts)
        rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
      await untilLeaderless(world)

      const recovering = await run('etcd-recover', { stable: '500ms' })
      const question = await approve(recovering)
      expect(question).toMatch(
        new RegExp(
          `after revision ${Number(sound['revision'])}, .* up to the highest known one \\(${Number(truncated['revision'])}\\)`,
        ),
      )
      expect(question).toContain(`${textOf(truncated['path'])} on ${textOf(truncated['host'])}, taken at`)
      expect((await recovering.result()).outputs).toMatchObject({ way: 'snapshot', margin: 1, problems: [] })
      const members = await membersNow(world)
      expect([members.length, new Set(members.map(({ hash }) => hash)).size]).toEqual([3, 1])
    },
    120_000,
  )
})
