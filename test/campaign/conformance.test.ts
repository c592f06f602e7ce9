import { spawnSync } from 'node:child_process'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { quorateProcess } from '../support/cli-process.ts'
import { expectConformance } from '../support/conformance.ts'
import { until } from '../support/until.ts'
import { startWorld, type World } from '../support/world.ts'
import { redisPassword, startRedis } from '../support/redis-site.ts'

// RabbitMQ needs real hosts, so its turn is in test/campaign/hosts/rabbitmq.test.ts.

let world: World
beforeAll(async () => {
  const example = resolve(__dirname, '../../examples/redis')
  const settings = {
    QUORATE_ACTIONS: join(example, 'actions'),
    QUORATE_RUNBOOKS: join(example, 'runbooks'),
    QUORATE_HEARTBEAT_TIMEOUT: '20s',
    REDIS_PASSWORD: redisPassword,
  }
  world = await startWorld({ settings })
})
afterAll(() => world?.close())

test('etcd conforms', async () => {
  const etcdctl = (...words: string[]) =>
    world.lab.run('h2', 'etcdctl', [`--endpoints=${world.endpoints[1]}`, ...words])
  expect(await etcdctl('put', 'key', 'kept')).toMatchObject({ code: 0 })
  await expectConformance({
    ...{ world, cluster: 'demo', member: 'etcd-2', code: 'member-stopped' },
    ...{ remedy: 'etcd-start-members', restart: 'etcd-rolling-restart' },
    stop: () => world.lab.run('h2', 'etcd-stop'),
    hasData: async () => (await etcdctl('get', 'key')).output.includes('kept'),
  })
})

const withRedis = spawnSync('redis-server', ['--version']).status === 0 ? test : test.skip

withRedis('Redis conforms', async () => {
  const site = await startRedis(world, 3)
  try {
    const plan = () => quorateProcess(['plan', 'redis-rolling-restart', '-c', 'cache'], world.environment)
    await until('the replicas and Sentinels', async () => (await plan()).code === 0)
    expect(await site.ask('h1', 'redis', 'set', 'key', 'kept')).toEqual(['OK'])
    await expectConformance({
      ...{ world, cluster: 'cache', member: 'r2', code: 'replica-stopped' },
      ...{ remedy: 'redis-start-replica', restart: 'redis-rolling-restart' },
      stop: () => site.ask('h2', 'redis', 'shutdown', 'nosave'),
      hasData: async () => (await site.ask('h2', 'redis', 'get', 'key')).includes('kept'),
    })
  } finally {
    await site.close()
  }
})
