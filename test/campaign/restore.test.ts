import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { fill, startWriter } from '../../lab/writer.ts'
import { lostRevisions, revisionsAbove, untilLeaderless } from '../support/recovery.ts'
import { until } from '../support/until.ts'
import {
  filesOnHosts,
  footprint,
  membersNow,
  type Started,
  startRun,
  startWorld,
  textOf,
  type World,
} from '../support/world.ts'
import { approve, failureMessage, failureOf, waitingOf } from '../hosts/decisions.ts'

const runOf = (world: World, runbook: string, inputs: object = {}): Promise<Started> =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })

/**
 * Tests etcd-restore-snapshot on the process lab while a client writes. test/campaign/hosts/restore.test.ts covers
 * etcd 3.7.
 */
describe.each<[EtcdMinor]>([['3.5']])('etcd %s', (version) => {
  let world: World
  beforeAll(async () => {
    world = await startWorld({ version, spares: 1 })
    await fill(world.endpoints.slice(0, 3), 300)
  })
  afterAll(() => world?.close())

  test('while the quorum exists, the run refuses and changes nothing', async () => {
    const before = await footprint(world)
    const run = await runOf(world, 'etcd-restore-snapshot')
    expect(await failureMessage(run)).toMatch(
      /demo has not lost (its )?quorum: .*(is the leader|follows leader|is serving quorum reads)/,
    )
    expect(await footprint(world)).toEqual(before)
  })

  test('after the loss of two members, only the writes after the snapshot are lost', async () => {
    const { outputs: backup } = await (await runOf(world, 'etcd-backup')).result()
    const revision = Number(backup['revision'])
    const writer = startWriter({ endpoints: world.endpoints, prefix: 'later/', workers: 2, pauseMs: 20 })
    await until('some writes after the backup', () => writer.figures().acknowledged > 50)
    await world.lab.kill('h2')
    await world.lab.kill('h3')
    await untilLeaderless(world)
    const acknowledged = new Map(writer.acknowledged())

    const run = await runOf(world, 'etcd-restore-snapshot', { stable: '1s' })
    const question = await approve(run)
    expect(question).toContain(`revision ${revision}, taken at ${textOf(backup['takenAt'])}`)
    expect(question).toContain('NOTHING NEEDS TO BE LOST')
    const { outputs } = await run.result()
    await until('writes to go on', () => writer.figures().acknowledged > acknowledged.size + 20)
    await writer.stop()

    expect(await lostRevisions(world, writer)).toEqual(revisionsAbove(acknowledged, revision))
    expect(outputs).toMatchObject({ lostAfterRevision: revision, snapshotTakenAt: backup['takenAt'] })
    expect(outputs).toMatchObject({ agree: true, left: [] })
    expect(Number(outputs['revision'])).toBeGreaterThan(1e9)
    expect(outputs['clusterId']).not.toBe(outputs['clusterIdBefore'])

    const members = await membersNow(world)
    expect(members).toHaveLength(3)
    expect(new Set(members.map(({ hash }) => hash)).size).toBe(1)
    expect(['h1', 'h2', 'h3'].map((host) => renamedDataOn(world, host).length)).toEqual([1, 1, 1])
    expect(['h1', 'h2', 'h3'].flatMap((host) => copiesOn(world, host))).toEqual([])
  })
})

describe('etcd-restore-snapshot refuses and changes nothing if the snapshot is', () => {
  let world: World
  let snapshot: { readonly host: string; readonly path: string }
  beforeAll(async () => {
    world = await startWorld({ version: '3.6', spares: 1 })
    await fill(world.endpoints.slice(0, 3), 100)
    const { outputs } = await (await runOf(world, 'etcd-backup')).result()
    snapshot = { host: textOf(outputs['host']), path: textOf(outputs['path']) }
    await world.lab.kill('h2')
    await world.lab.kill('h3')
    await untilLeaderless(world)
  })
  afterAll(() => world?.close())

  const copied = (change: (path: string) => void): string => {
    const path = join(world.directory, `copy-${Math.random().toString(36).slice(2)}.db`)
    writeFileSync(path, readFileSync(snapshot.path))
    change(path)
    return path
  }
  const flip = (path: string): void => {
    const bytes = readFileSync(path)
    bytes[9000] = (bytes[9000] ?? 0) ^ 1
    writeFileSync(path, bytes)
  }
  const cases: readonly (readonly [string, (path: string) => void, RegExp])[] = [
    ['truncated', (path) => truncateSync(path, 10_000), /is truncated: it has 10000 bytes/],
    [
      'corrupt in one bit',
      flip,
      /SHA-256 is [0-9a-f]{64}, but the checksum in its last 32 bytes is [0-9a-f]{64}/,
    ],
    ['followed by another byte', (path) => appendFileSync(path, 'x'), /the snapshot is incomplete/],
    ['a text file', (path) => writeFileSync(path, 'hello'), /is not an etcd snapshot/],
  ]
  test.each(cases)('%s', async (_what, change, message) => {
    const before = filesNow(world)
    const snapshotPath = copied(change)
    const run = await runOf(world, 'etcd-restore-snapshot', { snapshotHost: snapshot.host, snapshotPath })
    expect(await failureMessage(run)).toMatch(message)
    expect(filesNow(world)).toEqual(before)
  })

  test('a bare database, and a person says no to it', async () => {
    const snapshotPath = copied((path) => truncateSync(path, readFileSync(path).length - 32))
    const run = await runOf(world, 'etcd-restore-snapshot', { snapshotHost: snapshot.host, snapshotPath })
    expect((await waitingOf(run)).approval?.message).toContain('The snapshot has NO HASH')
    await run.handle.executeUpdate('reject', { args: [{ by: 'ada' }] })
    // The message begins with the members that are down.
    expect((await failureOf(run)).details).toMatchObject([
      { cause: expect.stringMatching(/^Rolled back.*rejected by ada/) },
    ])
  })

  test('sound, but the log of a member has a directory that the inventory does not name', async () => {
    const { environment } = world.lab.host('h2').layout
    const configured = readFileSync(environment, 'utf8')
    writeFileSync(environment, `${configured}ETCD_WAL_DIR=/var/lib/etcd-wal\n`)
    try {
      const before = filesNow(world)
      const run = await runOf(world, 'etcd-restore-snapshot')
      expect(await failureMessage(run)).toMatch(
        /etcd on h2 stores its WAL in \/var\/lib\/etcd-wal, .*Nothing was changed/,
      )
      expect(filesNow(world)).toEqual(before)
    } finally {
      writeFileSync(environment, configured)
    }
  })

  test('from another cluster', async () => {
    const other = await startWorld({ version: '3.6', members: 1, spares: 0 })
    try {
      const inventory = readFileSync(other.lab.inventory, 'utf8')
      expect(inventory).toContain('etcd-1')
      const { outputs } = await (await runOf(other, 'etcd-backup')).result()
      const before = filesNow(world)
      const bytes = readFileSync(textOf(outputs['path'])).toString('latin1').replaceAll('etcd-1', 'abcd-1')
      expect(bytes).toContain('abcd-1')
      const foreign = copied((path) => writeFileSync(path, withDigest(Buffer.from(bytes, 'latin1'))))
      const run = await runOf(world, 'etcd-restore-snapshot', { snapshotHost: 'h1', snapshotPath: foreign })
      expect(await failureMessage(run)).toMatch(/belongs to a different cluster: it lists abcd-1/)
      expect(filesNow(world)).toEqual(before)
    } finally {
      await other.close()
    }
  })
})

/** Replaces the last 32 bytes with the SHA-256 of the rest, as `snapshot save` does. */
const withDigest = (bytes: Buffer): Buffer => {
  const body = bytes.subarray(0, bytes.length - 32)
  return Buffer.concat([body, createHash('sha256').update(body).digest()])
}

const renamedDataOn = (world: World, host: string): readonly string[] => {
  const { dataDir } = world.lab.host(host).layout
  return readdirSync(dirname(dataDir)).filter((name) => name.startsWith(`${basename(dataDir)}.quorate-`))
}

const copiesOn = (world: World, host: string): readonly string[] => {
  const { workDir } = world.lab.host(host).layout
  return existsSync(`${workDir}/restore`) ? readdirSync(`${workDir}/restore`) : []
}

const filesNow = (world: World) => [
  filesOnHosts(world),
  world.lab.hosts.map(({ name }) => copiesOn(world, name)),
]
