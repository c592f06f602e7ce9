import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parse, stringify } from 'yaml'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { type Lab, startProcessLab } from '../../lab/process.ts'
import { startTemporal } from '../../lab/temporal.ts'
import { workerProcess } from '../support/world.ts'
import { quorateProcess } from '../support/cli-process.ts'

/** `quorate fleet` on three clusters of one member each. */

const names = ['east', 'north', 'south']
const labs = new Map<string, Lab>()
const closers: (() => Promise<unknown>)[] = []
let environment: Readonly<Record<string, string>>

beforeAll(async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-fleet-'))
  closers.push(() => Promise.resolve(rmSync(directory, { recursive: true, force: true })))
  const finder = createBinaryFinder()
  const programs = await finder.etcd('3.6')
  for (const cluster of names) {
    const lab = await startProcessLab({
      directory: join(directory, cluster),
      programs,
      cluster,
      members: 1,
      spares: 0,
    })
    closers.push(() => lab.stop())
    labs.set(cluster, lab)
  }
  const inventory = join(directory, 'inventory.yaml')
  writeFileSync(inventory, stringify(merged([...labs.values()].map(readInventory))))
  const temporal = await startTemporal({
    binary: (await finder.temporal()).path,
    logFile: join(directory, 'temporal.log'),
    databaseFile: join(directory, 'temporal.db'),
  })
  closers.push(() => temporal.stop())
  environment = {
    TEMPORAL_ADDRESS: temporal.address,
    TEMPORAL_NAMESPACE: temporal.namespace,
    QUORATE_INVENTORY: inventory,
    QUORATE_STATE: join(directory, 'state'),
    QUORATE_HOME: join(directory, 'home'),
    QUORATE_BY: 'ada',
  }
  const worker = workerProcess(environment, directory)
  await worker.start()
  closers.push(() => worker.stop())
})

afterAll(async () => {
  for (const close of closers.toReversed()) await close()
})

interface Source {
  readonly defaults: { readonly ssh: Readonly<Record<string, unknown>> }
  readonly hosts: Readonly<Record<string, { readonly ssh: object }>>
  readonly clusters: Readonly<Record<string, { readonly members: Readonly<Record<string, string>> }>>
}

const readInventory = ({ inventory }: Lab): Source => parse(readFileSync(inventory, 'utf8')) as Source

/** Merges the inventories of the labs. The hosts get new names, because each lab has a host h1. */
function merged(sources: readonly Source[]): object {
  const parts = sources.map(({ defaults, hosts, clusters }) => {
    const [name = ''] = Object.keys(clusters)
    const [host = { ssh: {} }] = Object.values(hosts)
    return {
      host: [`${name}-1`, { ...host, ssh: { ...defaults.ssh, ...host.ssh } }] as const,
      cluster: [
        name,
        { labels: { env: name === 'north' ? 'prod' : 'test' }, members: { 'etcd-1': `${name}-1` } },
      ] as const,
    }
  })
  return {
    inventory: 1,
    hosts: Object.fromEntries(parts.map(({ host }) => host)),
    clusters: Object.fromEntries(parts.map(({ cluster }) => cluster)),
  }
}

const quorate = (...words: readonly string[]) => quorateProcess(words, environment)

interface FleetJson {
  readonly phase: string
  readonly result: { readonly outputs: { readonly clusters: readonly { cluster: string; run: string }[] } }
}

test('clusters with a label are backed up, the canary first, each by a run of its own', async () => {
  const { code, out } = await quorate(
    ...['fleet', 'etcd-backup', '--clusters', 'env=test', '--canary', 'south', '--soak', '1s', '--json'],
  )
  expect(code).toBe(0)
  // The last line is the result. The lines before it report progress.
  const { phase, result } = JSON.parse(out.trim().split('\n').at(-1) ?? '') as FleetJson
  expect(phase).toBe('done')
  expect(result.outputs.clusters.map(({ cluster }) => cluster)).toEqual(['south', 'east'])
  for (const { cluster, run } of result.outputs.clusters) {
    const shown = JSON.parse((await quorate('show', run, '--json')).out) as { by: string; result: object }
    expect(shown).toMatchObject({
      by: 'ada',
      cluster,
      result: { outputs: { path: expect.stringContaining(`${cluster}-r`) } },
    })
  }
})

test('a fleet run stops at the first failure and prints the command for the remaining clusters', async () => {
  await labs.get('north')?.kill('h1')
  const { code, out } = await quorate('fleet', 'etcd-backup', '--clusters', '*')
  expect(code).toBe(1)
  expect(out).toMatch(/✔ east /)
  expect(out).toMatch(/✖ north /)
  expect(out).toMatch(
    /Succeeded: east\.\s+Not started: south\. To run on these clusters:\s+quorate\s+fleet\s+etcd-backup\s+--clusters\s+south/,
  )
  const runs = JSON.parse((await quorate('runs', '--json')).out) as readonly { id: string }[]
  expect(runs.filter(({ id }) => id.endsWith('-south'))).toHaveLength(1)
})

test.each<[string, readonly string[], RegExp]>([
  ['no clusters', ['etcd-backup'], /--clusters is required/],
  ['a misspelt cluster', ['etcd-backup', '--clusters', 'est'], /Did you mean "east"\?/],
  [
    'a canary that is not selected',
    ['etcd-backup', '--clusters', 'env=test', '--canary', 'north'],
    /"north" is not one of/,
  ],
  ['a runbook for disasters', ['etcd-recover', '--clusters', '*'], /Run it on that cluster only/],
  ['an unknown input', ['etcd-backup', '--clusters', '*', '--input', 'kep=3'], /kep/],
  ['an unknown runbook', ['etcd-bakup', '--clusters', '*'], /etcd-backup/],
])('%s is refused, and no run is started', async (_what, words, message) => {
  const before = JSON.parse((await quorate('runs', '--json')).out) as readonly { runbook: string }[]
  const { code, out, err } = await quorate('fleet', ...words)
  expect(`${out}${err}`).toMatch(message)
  expect(code).toBe(2)
  const after = JSON.parse((await quorate('runs', '--json')).out) as readonly { runbook: string }[]
  const runs = (all: typeof before) => all.filter(({ runbook }) => runbook !== 'quorateFleet').length
  expect(runs(after)).toBe(runs(before))
})
