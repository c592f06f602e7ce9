import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { editInventory } from '../../hosts/bare.ts'
import { describeOnHosts, type HostsWorld, shell, startHostsWorld } from '../../hosts/world.ts'
import { eventually, until } from '../../support/until.ts'
import { inventoryText } from '../../support/world.ts'
import { repeatedByKills } from './kills.ts'
import { expectConformance } from '../../support/conformance.ts'

const example = resolve(__dirname, '../../../examples/rabbitmq')

/** Stops a node without asking RabbitMQ first, as the runbooks of the example do. */
const stopOne = `runbook: 1
name: stop-one
title: Stop a node
description: For a test.
inputs: { cluster: { type: cluster }, host: { type: host } }
cluster: \${{ inputs.cluster }}
steps:
  - uses: host.run.disrupt
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}', run: [rabbitmqctl, stop_app] }
`

describeOnHosts('RabbitMQ, with the files in examples/', () => {
  let world: HostsWorld
  const own = mkdtempSync(join(tmpdir(), 'quorate-rabbitmq-'))
  const on = (host: string, script: string): Promise<string> => shell(world.lab, host, script)

  beforeAll(async () => {
    writeFileSync(join(own, 'stop-one.yaml'), stopOne)
    world = await startHostsWorld({
      members: 3,
      spares: 1,
      start: false,
      packages: ['rabbitmq-server'],
      prepare: (lab) =>
        editInventory({ lab }, (source) => {
          const members = { 'mq-1': 'h1', 'mq-2': 'h2', 'mq-3': 'h3' }
          source.clusters = { queues: { kind: 'rabbitmq', members, spares: ['h4'] } }
        }),
      workerEnvironment: {
        QUORATE_ACTIONS: join(example, 'actions'),
        QUORATE_RUNBOOKS: [join(example, 'runbooks'), own].join(':'),
      },
    })
    for (const host of ['h1', 'h2', 'h3', 'h4']) await on(host, 'systemctl start rabbitmq-server.service')
    for (const host of ['h2', 'h3'])
      await on(host, 'rabbitmqctl stop_app && rabbitmqctl join_cluster rabbit@h1 && rabbitmqctl start_app')
    await on('h1', 'rabbitmq-plugins enable rabbitmq_management')
    await on('h1', `${api} -X PUT -d '${queue}' ${url}/queues/%2F/orders`)
    for (let order = 1; order <= 20; order++)
      await on('h1', `${api} -d '${message(order)}' ${url}/exchanges/%2F/amq.default/publish`)
  })
  afterAll(async () => {
    await world?.close()
    rmSync(own, { recursive: true })
  })

  const api = 'curl --fail --silent --show-error --user guest:guest --header content-type:application/json'
  const url = 'http://localhost:15672/api'
  const queue = '{"durable":true,"arguments":{"x-queue-type":"quorum"}}'
  const message = (order: number): string =>
    JSON.stringify({ properties: {}, routing_key: 'orders', payload: `${order}`, payload_encoding: 'string' })
  const messages = (host: string): Promise<string> =>
    on(host, 'rabbitmqctl --silent list_queues name messages_ready')

  test('its nodes are restarted one after the other, once each, although the worker is killed at every step', async () => {
    const started = () => Promise.all(['h1', 'h2', 'h3'].map((host) => on(host, startsScript)))
    const before = await started()
    const run = await world.start('rabbitmq-rolling-restart', { cluster: 'queues', soak: '1s' })
    expect(await repeatedByKills(world, run)).toEqual([])
    expect(await started()).toEqual(before.map((count) => `${Number(count) + 1}`))
    expect(await messages('h1')).toBe('orders\t20')
  })

  test('it conforms', async () => {
    await expectConformance({
      ...{ world, cluster: 'queues', member: 'mq-2', code: 'member-down' },
      ...{ remedy: 'rabbitmq-start-node', restart: 'rabbitmq-rolling-restart' },
      stop: () => on('h2', 'systemctl stop rabbitmq-server.service'),
      hasData: async () => (await messages('h2')).startsWith('orders'),
    })
    await eventually(async () => expect(await messages('h2')).toBe('orders\t20'))
  })

  test('a node that a queue needs is not taken out of service', async () => {
    await on('h1', 'rabbitmq-queues shrink rabbit@h3 --errors-only')
    const run = await world.start('stop-one', { cluster: 'queues', host: 'h1' })
    await until('the run to wait', async () => (await run.status()).view.waiting !== undefined)
    expect((await run.status()).view.waiting?.failure).toMatchObject({
      guard: 'quorum',
      message: expect.stringMatching(
        /mq-1 on h1 was not taken out of service: queue 'orders' .* will become unavailable/,
      ),
    })
    await run.handle.executeUpdate('abort', { args: [{ by: 'test' }] })
    await on(
      'h1',
      'rabbitmqctl --quiet status >/dev/null && rabbitmq-queues grow rabbit@h3 all --errors-only',
    )
  })

  test('a node is replaced, and no message is lost', async () => {
    const run = await world.start('rabbitmq-replace-node', { cluster: 'queues', member: 'mq-2', to: 'h4' })
    expect(await repeatedByKills(world, run)).toEqual([])
    expect((await run.result()).outputs).toEqual({ node: 'rabbit@h4' })
    expect(await on('h4', 'rabbitmqctl --quiet cluster_status --formatter json')).toMatch(
      /"disk_nodes":\["rabbit@h1","rabbit@h3","rabbit@h4"\]/,
    )
    expect(await on('h2', 'systemctl is-enabled rabbitmq-server.service || true')).toBe('disabled')
    expect(await messages('h4')).toBe('orders\t20')
    expect(inventoryText(world)).toMatch(/mq-2: h4/)
  })
})

const startsScript = 'journalctl --unit=rabbitmq-server.service --output=cat | grep -c "^Started "'
