import { rmSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { fill, type Writer } from '../../lab/writer.ts'
import { type Application, withApplication } from '../application/application.ts'
import { noViolations, violationsIn, watchRestarts } from '../application/checks.ts'
import { sampled } from '../support/breadth.ts'
import { expectEachCommandOnce, killWorkerAt } from '../support/kills.ts'
import { untilSound } from '../support/membership.ts'
import { lostRevisions, moreWrites, revisionsAbove, writingThroughout } from '../support/recovery.ts'
import { liveEndpoints, startRun, startWorld, textOf, type World } from '../support/world.ts'
import { approve, waitingOf } from '../hosts/decisions.ts'

/**
 * All members lose their data while a client writes, and etcd-recover restores them from backup. The campaign repeats
 * this.
 */
describe.each<[EtcdMinor]>(sampled([['3.6'], ['3.5'], ['3.7']]))('etcd %s', (version) => {
  let world: World
  beforeAll(async () => {
    world = await startWorld({ version, owned: true })
  })
  afterAll(() => world?.close())

  const run = (runbook: string, inputs: object = {}) =>
    startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
  const backup = async () => {
    await fill(await liveEndpoints(world), 50, `keys/${Math.random()}/`)
    return (await (await run('etcd-backup')).result()).outputs
  }

  test.each(sampled([1, 2, 3]))(
    'the cluster comes back after loss %i of all data, although the worker is killed, and only the stated writes are lost',
    async () => {
      let mustBeLost: readonly number[] = []
      const loseAndRecover = async (client: Writer, application: Application) => {
        await moreWrites(client)
        const sound = await backup()
        const truncated = await backup()
        for (const copy of truncated['copies'] as string[]) truncateSync(copy.replace(/^\w+:/, ''), 5000)
        // The backup now names a former holder of the lock.
        await application.passLock()
        const hosts = Object.values(world.lab.members)
        for (const host of hosts) await world.lab.kill(host)
        for (const host of hosts)
          rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })

        const recovering = await run('etcd-recover', { stable: '500ms' })
        await waitingOf(recovering)
        mustBeLost = revisionsAbove(client.acknowledged(), Number(sound['revision']))
        const question = await approve(recovering)
        expect(question).toMatch(
          new RegExp(
            `after revision ${Number(sound['revision'])}, up to the highest known revision \\(${Number(truncated['revision'])}\\)`,
          ),
        )
        expect(question).toContain(`${textOf(truncated['path'])} on ${textOf(truncated['host'])}, taken at`)
        await killWorkerAt(world, recovering, 'restored')
        expect((await recovering.result()).outputs).toMatchObject({
          way: 'snapshot',
          margin: 1,
          problems: [],
        })
        await expectEachCommandOnce(world, recovering)
      }
      // The last holder's lease outlasts the test, so no other contender may get the lock.
      const { result: writer, history } = await withApplication(world, { ttlSeconds: 3600 }, (application) =>
        writingThroughout(world, (client) => loseAndRecover(client, application)),
      )
      expect(violationsIn(history)).toEqual(noViolations)
      expect(watchRestarts(history)).toEqual(world.endpoints.map(() => 1))
      expect(mustBeLost.length).toBeGreaterThan(0)
      expect(await lostRevisions(world, writer)).toEqual(mustBeLost)
      await untilSound(world, 3)
    },
  )
})
