import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals'
import { parse, stringify } from 'yaml'
import { approve, failureOf, waitingOf } from '../hosts/decisions.ts'
import { type Inputs, startRun, startWorld, type World } from '../support/world.ts'

// Runs the runbooks in examples/everyday with Temporal, a worker and SSH. The load balancer, web server, crictl,
// Prometheus and the change service are stubs that record their requests.

let world: World
let server: Server
let url: string
let requests: string[]
let freeBytes: number
const at = (name: string) => join(world.directory, name)
const noted = () => readFileSync(at('noted'), 'utf8').split('\n').slice(0, -1)
const start = (runbook: string, inputs: Inputs) => startRun(world.connection, runbook, inputs)

beforeAll(async () => {
  const settings = {
    QUORATE_RUNBOOKS: resolve(__dirname, '../../examples/everyday'),
    API_AUTH: 'Bearer for-a-test',
    QUORATE_HTTP: '127.0.0.1',
  }
  world = await startWorld({ settings })
  const { clusters: _none, ...inventory } = parse(readFileSync(world.lab.inventory, 'utf8'))
  for (const { name, layout } of world.lab.hosts) {
    inventory.hosts[name].vars = { config: at(`${name}.conf`) }
    for (const program of ['lbctl', 'webctl', 'crictl']) {
      const script = `#!/bin/sh\necho "${name} ${program} $*" >>${at('noted')}\n! grep -qs "broken$" ${at(`${name}.conf`)} || [ "$1" != restart ]\n`
      writeFileSync(join(layout.bin, program), script, { mode: 0o755 })
    }
  }
  writeFileSync(
    world.lab.inventory,
    stringify({ ...inventory, groups: { web: ['h1', 'h2', 'h3'], balancers: ['h4'] } }),
  )
  server = createServer((request, response) => {
    void text(request).then((body) => {
      const query = new URL(request.url ?? '', url).searchParams.get('query')
      requests.push(query ?? `${request.method} ${request.headers.authorization} ${body}`)
      return response.end(JSON.stringify({ data: { result: [{ value: [0, String(freeBytes)] }] } }))
    })
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})
beforeEach(() => {
  requests = []
  writeFileSync(at('noted'), '')
})
afterAll(async () => {
  server?.close()
  await world?.close()
})

test('web servers are updated two at a time, and a bad release is rolled back', async () => {
  await (await start('web-rolling-update', { version: '2.4' })).result()
  const balancer = noted().filter((line) => line.startsWith('h4'))
  expect(balancer.slice(0, 4).toSorted()).toEqual(
    ['disable h1', 'disable h2', 'enable h1', 'enable h2'].map((one) => `h4 lbctl ${one}`),
  )
  expect(balancer.slice(4)).toEqual(['h4 lbctl disable h3', 'h4 lbctl enable h3'])
  const run = await start('web-rolling-update', { version: 'broken', web: 'h3' })
  expect((await waitingOf(run)).offers).toContain('rollback')
  await run.handle.executeUpdate('rollback', { args: [{ by: 'ada' }] })
  expect((await failureOf(run.handle)).message).toMatch(/^Rolled back/)
  expect(readFileSync(at('h3.conf'), 'utf8')).toBe('ServerName h3\nSetEnv RELEASE 2.4\n')
  expect(noted().slice(-2)).toEqual(['h3 webctl restart', 'h4 lbctl enable h3'])
})

test('a full disk is pruned when a person says so, and a false alarm ends by itself', async () => {
  const mountpoint = at('a&b #1')
  mkdirSync(join(mountpoint, 'images'), { recursive: true })
  const inputs = { host: 'h1', mountpoint, prometheus: url }
  freeBytes = 5e10
  await (await start('disk-filling-up', inputs)).result()
  expect([requests, noted()]).toEqual([[`node_filesystem_free_bytes{mountpoint="${mountpoint}"}`], []])
  freeBytes = 1000
  const run = await start('disk-filling-up', inputs)
  expect((await waitingOf(run)).approval?.message).toContain('images')
  await run.handle.executeUpdate('answer', { args: [{ by: 'ada', value: 'prune' }] })
  await run.result()
  expect(noted()).toEqual(['h1 crictl rmi --prune'])
})

test('a change is applied after its review', async () => {
  const run = await start('change-request', { changeId: 'CR-7', api: url })
  expect(await approve(run)).toBe('Apply CR-7?')
  await run.result()
  expect(requests).toEqual(['POST Bearer for-a-test {"id":"CR-7"}'])
})
