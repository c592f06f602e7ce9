import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { jobsOf, membersNow, type Started, startRun, startWorld, type World } from '../support/world.ts'
import { begun, failureMessage } from '../hosts/decisions.ts'

/**
 * Runs etcd-bootstrap in the process lab, where scripts start and stop etcd. The data and configuration are removed
 * before each test. test/campaign/hosts/bootstrap.test.ts runs it on real hosts.
 */
describe.each<[EtcdMinor]>([['3.7']])('a new cluster of etcd %s', (version) => {
  let world: World
  beforeAll(async () => {
    world = await startWorld({ version })
  })
  afterAll(() => world?.close())
  beforeEach(async () => {
    for (const { name, layout } of world.lab.hosts) {
      await world.lab.run(name, 'etcd-stop')
      rmSync(layout.environment, { force: true })
      for (const path of renamedData(name)) rmSync(path, { recursive: true })
      rmSync(layout.dataDir, { recursive: true, force: true })
    }
  })

  const bootstrap = (inputs: object = { acknowledgeNoTls: true }): Promise<Started> =>
    startRun(world.connection, 'etcd-bootstrap', { cluster: 'demo', stable: '1s', ...inputs })

  function renamedData(host: string): readonly string[] {
    const { dataDir } = world.lab.host(host).layout
    return readdirSync(dirname(dataDir))
      .map((name) => `${dirname(dataDir)}/${name}`)
      .filter((path) => path.startsWith(`${dataDir}.quorate-`))
  }

  async function expectCluster(run: Started): Promise<unknown> {
    const { outputs } = await run.result()
    expect(outputs).toMatchObject({ voters: 3, agree: true })
    const members = await membersNow(world)
    expect(members).toHaveLength(3)
    expect(new Set(members.map(({ leader }) => leader)).size).toBe(1)
    for (const host of ['h1', 'h2', 'h3'])
      expect(readFileSync(world.lab.host(host).layout.environment, 'utf8')).toContain('STATE=existing')
    expect(existsSync(world.lab.host('h4').layout.environment)).toBe(false)
    return outputs
  }

  test('is refused without TLS unless that is acknowledged', async () => {
    expect(await failureMessage(await bootstrap({}))).toContain('acknowledgeNoTls=true')
    expect(existsSync(world.lab.host('h1').layout.environment)).toBe(false)
  })

  // These steps change several hosts at once.
  test.each(['hosts', 'start'])(
    'is made although the worker is killed at the step %s, and each command on a host runs once',
    async (step) => {
      const run = await bootstrap()
      await begun(run, step)
      await world.worker.kill()
      await world.worker.start()
      await expectCluster(run)
      const jobs = jobsOf(world, (await run.status()).run.key)
      expect(jobs.length).toBeGreaterThanOrEqual(6)
      expect(jobs.filter(({ starts, codes }) => starts !== 1 || codes.join() !== '0')).toEqual([])
    },
  )

  test('is not made where a cluster runs', async () => {
    await expectCluster(await bootstrap())
    const before = await membersNow(world)
    const second = await bootstrap()
    expect(await failureMessage(second)).toMatch(/is running on h1, so a cluster already exists/)
    expect((await membersNow(world)).map(({ memberId }) => memberId)).toEqual(
      before.map(({ memberId }) => memberId),
    )
  })
})
