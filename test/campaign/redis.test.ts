import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { quorateProcess } from '../support/cli-process.ts'
import { until } from '../support/until.ts'
import { startWorld, type World } from '../support/world.ts'
import { redisPassword, type RedisSite, startRedis } from '../support/redis-site.ts'

const example = resolve(__dirname, '../../examples/redis')
const describeHere = spawnSync('redis-server', ['--version']).status === 0 ? describe : describe.skip

/** A runbook with no checks other than the guard. */
const restartOne = `runbook: 1
name: restart-one
title: Restart one server
inputs: { cluster: { type: cluster }, host: { type: host } }
steps:
  - uses: redis.restart
    with: { host: '\${{ inputs.host }}' }
    onFailure: fail
`

describeHere('Redis with Sentinel, with the files in examples/', () => {
  let world: World
  let site: RedisSite
  let own: string

  beforeAll(async () => {
    own = mkdtempSync(join(tmpdir(), 'quorate-redis-'))
    writeFileSync(join(own, 'restart-one.yaml'), restartOne)
    const settings = {
      QUORATE_ACTIONS: join(example, 'actions'),
      QUORATE_RUNBOOKS: [join(example, 'runbooks'), own].join(delimiter),
      QUORATE_HEARTBEAT_TIMEOUT: '20s',
      REDIS_PASSWORD: redisPassword,
    }
    world = await startWorld({ members: 1, spares: 3, settings })
  })
  afterAll(async () => {
    await world?.close()
    rmSync(own, { recursive: true })
  })

  async function quorate(...words: readonly string[]) {
    const { code, out, err } = await quorateProcess(words, world.environment)
    return { code, said: `${out}${err}`.replace(/\s+/g, ' ') }
  }
  const check = () => quorate('inventory', 'check', 'cache')
  const untilHealthy = () => until('a healthy cluster', async () => (await check()).code === 0, 90_000)

  async function refusalOf(cluster: string, host: string): Promise<string> {
    const before = site.restarts()
    const { code, said } = await quorate('run', 'restart-one', '-c', cluster, '-i', `host=${host}`)
    expect([code === 0, site.restarts()]).toEqual([false, before])
    return said
  }

  /** Writes consecutive numbers to the primary and returns the acknowledged ones. */
  async function writeUntil(ended: AbortSignal): Promise<readonly string[]> {
    const acknowledged: string[] = []
    for (let number = 0; !ended.aborted; number++) {
      const write = site.ask(await site.primary(), 'redis', 'sadd', 'written', `${number}`)
      if ((await write.catch(() => []))[0] === '1') acknowledged.push(`${number}`)
    }
    return acknowledged
  }

  describe.each([3, 2])('of %i servers', (servers) => {
    beforeAll(async () => {
      site = await startRedis(world, servers)
      await untilHealthy()
      const hasQuorum = async (host: string) =>
        (await site.ask(host, 'sentinel', 'sentinel', 'ckquorum', 'cache')).join().startsWith('OK 3')
      for (const host of ['h1', 'h2']) await until('all Sentinels', () => hasQuorum(host))
    })
    afterAll(() => site?.close())

    test('the guard refuses the primary, also through another cluster', async () => {
      expect(await refusalOf('cache', 'h1')).toMatch(
        /r1 on h1 was not taken out of service: it is the primary/,
      )
      expect(await refusalOf('staging', 'h1')).toMatch(/Cluster staging has no host h1/)
    })

    test('the guard asks `spare`, also about a server that is not healthy', async () => {
      await site.ask('h1', 'redis', 'config', 'set', 'min-replicas-to-write', `${servers - 1}`)
      expect(await refusalOf('cache', 'h2')).toMatch(/the primary would reject writes/)
      await site.ask('h1', 'redis', 'config', 'set', 'min-replicas-to-write', '0')
      await site.ask('h2', 'sentinel', 'shutdown')
      expect(await refusalOf('cache', 'h2')).toMatch(/did not confirm that the Sentinels have quorum/)
      await site.start('h2', 'sentinel')
      await untilHealthy()
    })

    test('a plan is carried out: the primary comes last, and no acknowledged write is lost', async () => {
      const plan = join(world.directory, `plan-${servers}.json`)
      const planned = await quorate(
        'plan',
        'redis-rolling-restart',
        '-c',
        'cache',
        '-i',
        'soak=1s',
        '--out',
        plan,
      )
      expect(planned).toMatchObject({
        code: 0,
        said: expect.stringMatching(/Whether the guard will allow .* it is the primary/),
      })
      const ended = new AbortController()
      const writing = writeUntil(ended.signal)
      const ran = await quorate('run', '--plan', plan).finally(() => ended.abort())
      const acknowledged = await writing
      expect(ran).toEqual({ code: 0, said: expect.stringMatching(/primary:? +r[23]/) })
      expect(site.restarts()).toEqual([...['h2', 'h3'].slice(0, servers - 1), 'h1'])
      const kept = new Set(await site.ask(await site.primary(), 'redis', 'smembers', 'written'))
      expect(acknowledged.length).toBeGreaterThan(0)
      expect(acknowledged.filter((number) => !kept.has(number))).toEqual([])
    })

    test('two primaries are a difference from the inventory', async () => {
      // Stop the Sentinels, which would turn h1 back into a replica.
      await Promise.all(['h1', 'h2', 'h3'].map((host) => site.ask(host, 'sentinel', 'shutdown')))
      await site.ask('h1', 'redis', 'replicaof', 'no', 'one')
      expect(await check()).toEqual({
        code: 1,
        said: expect.stringMatching(/r1 and r[23] each claim to be the leader/),
      })
    })
  })
})
