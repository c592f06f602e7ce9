import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parse, stringify } from 'yaml'
import { failureMessage, waitingOf } from '../hosts/decisions.ts'
import { quorate } from '../support/command.ts'
import { ofName, recordedEvents, recordOf } from '../support/recorded-events.ts'
import { startRun, startWorld, type World } from '../support/world.ts'

/** Tests runs against an inventory directory with 2,000 clusters, groups, labels and variables. */

const own = mkdtempSync(join(tmpdir(), 'quorate-inventory-'))

const files = {
  'web.port.yaml': `action: 1
name: web.port
title: read the port
description: Prints the port that the inventory has for the host.
effect: read
inputs: { host: { description: The host } }
outputs: { port: { type: integer, description: The port } }
run: |
  printf '{"port":%s}' "$INVENTORY_HOST_VAR_PORT"
`,
  'touch-hosts.yaml': `runbook: 1
name: touch-hosts
title: Touch hosts
inputs: { on: { type: hosts, description: The hosts }, cluster: { type: cluster, description: The cluster } }
steps:
  - forEach: inputs.on
    as: host
    steps:
      - uses: host.run.change
        with:
          host: \${{ host }}
          run: [touch, '${own}/\${{ host }}-\${{ inventory.hosts[host].vars.port }}-\${{ run.by }}']
`,
  'roll.yaml': `runbook: 1
name: roll
title: Roll
inputs:
  on: { type: hosts, description: The hosts }
  cluster: { type: cluster, default: demo, description: The cluster }
  ask: { type: boolean, default: false, description: Whether to ask }
steps:
  - { id: ask, if: inputs.ask, approve: { message: Go on } }
  - { call: touch-hosts, with: { on: '\${{ inputs.on }}' } }
  - { call: touch-hosts, with: { on: zone=c } }
  - id: live
    gate: web.port
    with: { host: '\${{ inputs.on[0] }}' }
    until: gate.port >= inventory.hosts[inputs.on[0]].vars.port
outputs: { live: '\${{ steps.live.port }}', on: '\${{ inputs.on }}' }
`,
}

let world: World
let directory: string
let hosts: Record<string, object>

const write = (name: string, content: object) =>
  writeFileSync(
    join(directory, name),
    stringify({ inventory: 1, ...content }, { aliasDuplicateObjects: false }),
  )

/** Puts h1, h2 and h3 in zones a, b and c, with consecutive ports starting at `port` + 1. */
function writeHosts(port: number, web: readonly string[]): void {
  const described = Object.entries(hosts).map(([name, host], index) => [
    name,
    { ...host, labels: { zone: 'abcd'[index] }, vars: { port: port + index + 1, unread: 'private' } },
  ])
  write('hosts.yaml', { hosts: Object.fromEntries(described), groups: { web } })
}

beforeAll(async () => {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(own, name), text)
  directory = join(own, 'inventory')
  mkdirSync(directory)
  write('hosts.yaml', {})
  world = await startWorld({
    settings: { QUORATE_RUNBOOKS: own, QUORATE_ACTIONS: own, QUORATE_INVENTORY: directory },
  })
  const { defaults, clusters, ...lab } = parse(readFileSync(world.lab.inventory, 'utf8'))
  hosts = lab.hosts
  write('defaults.yaml', { defaults })
  write('demo.yaml', { clusters })
  for (let file = 0; file < 10; file++) {
    const names = Array.from({ length: 200 }, (_, index) => `far-${file}-${index}`)
    const entries = (entry: (name: string) => object) =>
      Object.fromEntries(names.map((name) => [name, entry(name)]))
    write(`far-${file}.yaml`, {
      hosts: entries(() => ({ address: '127.0.0.1', vars: { port: 1 } })),
      clusters: entries((name) => ({ kind: 'other', members: { one: name } })),
    })
  }
  writeHosts(80, ['h2', 'h1'])
})
afterAll(async () => {
  await world?.close()
  rmSync(own, { recursive: true })
})

const command = (...words: readonly string[]) =>
  quorate(words, { ...world.environment, QUORATE_HOME: join(own, 'home'), QUORATE_BY: 'ada' })

const touched = (name: string) => readFileSync(join(own, name), 'utf8') === ''

test('a run and its record keep the hosts and values of its start, and own actions see those of today', async () => {
  const run = await startRun(world.connection, 'roll', { on: 'web', ask: true }, { by: 'bob' })
  await waitingOf(run)
  writeHosts(90, ['h3'])
  expect(await command('approve', run.id)).toMatchObject({ code: 0 })
  expect(await run.result()).toMatchObject({ outputs: { on: ['h2', 'h1'], live: 92 } })
  expect(['h1-81-bob', 'h2-82-bob', 'h3-83-bob'].every(touched)).toBe(true)
  const [began] = ofName(await recordedEvents(recordOf(world), run.id), 'run.began')
  expect(began?.data.inputs).toMatchObject({ on: ['h2', 'h1'] })
  expect(began?.data.inventory).toEqual({
    hosts: {
      h1: { vars: { port: 81 } },
      h2: { vars: { port: 82 } },
      h3: { labels: { zone: 'c' }, vars: { port: 83 } },
    },
    groups: {},
  })
})

test('a plan shows the hosts and values, and is carried out only with the same', async () => {
  const file = join(own, 'plan.json')
  writeHosts(70, ['h1'])
  const { out } = await command('plan', 'roll', '-i', 'on=web', '--out', file)
  expect(out).toMatch(/h1-71-ada[^]*h3-73-ada/)
  for (const [port, web] of [
    [70, 'h2'],
    [60, 'h1'],
  ] as const) {
    writeHosts(port, [web])
    expect((await command('run', '--plan', file)).out).toMatch(
      /inventory\s+(has\s+changed|no\s+longer\s+matches)/,
    )
  }
  writeHosts(70, ['h1'])
  expect(await command('run', '--plan', file)).toMatchObject({ code: 0 })
  expect(touched('h1-71-ada')).toBe(true)
})

test('an empty selection is refused, in a run and in a plan', async () => {
  const run = await startRun(world.connection, 'roll', { on: 'web,zone=d' })
  expect(await failureMessage(run)).toContain('"web,zone=d" selects no hosts; choose from the groups (web)')
  expect((await command('plan', 'roll', '-i', 'on=zone=x')).out).toMatch(/matches\s+no\s+hosts/)
})

test('a move changes the file of its cluster, and no other', async () => {
  const before = readFileSync(join(directory, 'hosts.yaml'), 'utf8')
  await (await world.start({ cluster: 'demo', member: 'etcd-2', to: 'h4' })).result()
  expect(parse(readFileSync(join(directory, 'demo.yaml'), 'utf8')).clusters.demo).toMatchObject({
    members: { 'etcd-2': 'h4' },
    spares: ['h2'],
  })
  expect(readFileSync(join(directory, 'hosts.yaml'), 'utf8')).toBe(before)
})
