import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import type { Etcd3, IRequestOp } from 'etcd3'
import fc from 'fast-check'
import { parseSegmentName } from '../../activities/etcd/backup/continuous/piece.ts'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { inCampaign, sampled, seed, campaignTest } from '../support/breadth.ts'
import { restored, startFollower } from '../support/changes.ts'
import { allKeysOf, otherClient } from '../support/keys.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { setBackup } from '../support/object-store.ts'
import { until } from '../support/until.ts'

/** The continuous backup on a real etcd, without Temporal. */
describe.each<EtcdMinor>(sampled(['3.6', '3.5', '3.7']))('etcd %s', (minor) => {
  let at: LabActions
  let client: Etcd3
  const told: string[] = []
  let follower: ReturnType<typeof startFollower>
  const chains = () => join(at.root, 'vault/demo.changes')

  const follow = () => void (follower = startFollower(at, told))
  const untilWhole = () => follower.untilWhole()
  const revisionNow = async (): Promise<number> =>
    Number((await client.kv.range({ key: Buffer.from('x') })).header.revision)

  beforeAll(async () => {
    at = await startLabActions({ minor, members: 1, spares: 1 })
    const { address, clientPort } = at.lab.host('h1')
    client = otherClient(`${address}:${clientPort}`)
    await write(fc.sample(step, { seed, numRuns: 40 }))
    setBackup(at.lab.inventory, { host: 'h2', directory: join(at.root, 'vault'), continuous: true })
    follow()
    await untilWhole()
  })
  afterAll(async () => {
    await follower?.stop()
    client?.close()
    await at?.close()
  })

  const key = fc
    .tuple(fc.constantFrom('a/', 'b/', '\xff'), fc.nat(12))
    .map((parts) => Buffer.from(parts.join(''), 'latin1'))
  const value = fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes))
  const lease = fc.constantFrom('0', '0', '11', '12', '13')
  const step = fc.oneof(
    {
      weight: 8,
      arbitrary: fc.uniqueArray(fc.record({ key, value: fc.option(value, { freq: 3 }), lease }), {
        minLength: 1,
        maxLength: 5,
        selector: (one) => one.key.toString('hex'),
      }),
    },
    { weight: 1, arbitrary: fc.constantFrom('a/', 'b/1', '11', '12', '13') },
  )
  type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never

  /**
   * Applies the steps. A string is a prefix to delete or a lease to revoke. Lease 11 has etcd's minimum TTL and
   * expires.
   */
  async function write(steps: readonly Step[]): Promise<void> {
    const ignore = (error: Error) => expect(error.message).toMatch(/lease (already exists|not found)/)
    for (const one of steps) {
      if (typeof one === 'string') {
        await (one.includes('/')
          ? client.delete().prefix(one)
          : client.leaseClient.leaseRevoke({ ID: one }).catch(ignore))
        continue
      }
      for (const ID of new Set(one.map((put) => put.lease).filter((id) => id !== '0')))
        await client.leaseClient.leaseGrant({ ID, TTL: ID === '11' ? 2 : 900 }).catch(ignore)
      const success = one.map(({ value: bytes, ...put }): IRequestOp =>
        bytes === null
          ? { request_delete_range: { key: put.key } }
          : { request_put: { ...put, value: bytes } },
      )
      await client.kv.txn({ success }).catch(ignore)
    }
  }

  test('random puts, deletes, transactions and leases come back as etcd had them at a random revision', async () => {
    const writes = fc.array(step, { minLength: 20, maxLength: 150, size: 'max' })
    await fc.assert(
      fc.asyncProperty(writes, fc.nat(), async (steps, pick) => {
        const before = await revisionNow()
        await write(steps)
        const revision = before + 1 + (pick % ((await revisionNow()) - before))
        await untilWhole()
        expect((await restored(at, { revision })).keys).toEqual(await allKeysOf(client, revision))
      }),
      { seed, numRuns: inCampaign ? 8 : 2, endOnFailure: true },
    )
  })

  test('a time has the writes before it, and none after it', async () => {
    await client.put('time').value('before')
    await untilWhole()
    const time = new Date().toISOString()
    const { header } = await client.put('time').value('after')
    await untilWhole()
    const { revision, wholeUntil } = await at.act('backup.point', { time })
    const [had] = (await client.kv.range({ key: Buffer.from('time'), revision })).kvs
    expect([had?.value.toString(), revision < Number(header.revision)]).toEqual(['before', true])
    expect(Date.parse(time) - Date.parse(wholeUntil)).toBeGreaterThanOrEqual(0)
  })

  test('a missing or damaged piece is refused, and the latest state ends before it', async () => {
    const revision = await revisionNow()
    await untilWhole()
    const { snapshotRevision, changesPath } = await at.act('backup.point')
    const piece = readdirSync(changesPath)
      .map(parseSegmentName)
      .find((one) => one && one.first > snapshotRevision && one.first <= one.last)
    const file = join(changesPath, piece?.name ?? '')
    const bytes = readFileSync(file)
    renameSync(file, `${file}.away`)
    await expect(at.act('backup.point', { revision })).rejects.toThrow(
      `revisions ${piece?.first} to ${piece?.last} are missing`,
    )
    writeFileSync(file, bytes.subarray(1))
    await expect(at.act('backup.point', { revision })).rejects.toThrow('is damaged')
    expect(await at.act('backup.point')).toMatchObject({
      revision: (piece?.first ?? 0) - 1,
      problems: [expect.any(String)],
    })
    renameSync(`${file}.away`, file)
  })

  test('a hole is reported although another place is whole', async () => {
    const [vault, copy] = [join(at.root, 'vault'), join(at.root, 'copy')]
    const { snapshotRevision, changesPath } = await at.act('backup.point')
    await follower?.stop()
    cpSync(vault, copy, { recursive: true })
    const piece = readdirSync(changesPath)
      .map(parseSegmentName)
      .find((one) => one && one.first > snapshotRevision && one.first <= one.last)
    rmSync(join(changesPath.replace(vault, copy), piece?.name ?? ''))
    const own = { host: 'h2', directory: vault, continuous: true }
    setBackup(at.lab.inventory, { ...own, places: { other: { host: 'h1', directory: copy } } })
    expect(await at.act('backup.point')).toMatchObject({
      changesHost: 'h2',
      problems: [expect.stringContaining('are missing')],
    })
    setBackup(at.lab.inventory, own)
    follow()
  })

  campaignTest(
    'it goes on after a pause, and a compaction that it missed begins a new chain and is told',
    async () => {
      await follower?.stop()
      await client.put('paused').value('1')
      follow()
      await untilWhole()
      expect([readdirSync(chains()).length, told]).toEqual([1, []])
      await follower?.stop()
      for (const text of ['2', '3']) await client.put('paused').value(text)
      await client.kv.compact({ revision: await revisionNow() })
      follow()
      await untilWhole()
      expect(told).toEqual([expect.stringMatching(/has a gap.*compacted/)])
      const { header } = await client.put('paused').value('4')
      await untilWhole()
      expect(await at.act('backup.point')).toMatchObject({
        problems: [],
        changesPath: join(chains(), readdirSync(chains())[1] ?? ''),
      })
      expect((await at.act('backup.point')).revision).toBeGreaterThanOrEqual(Number(header.revision))
    },
  )

  campaignTest('a cluster that gives out revisions a second time begins a new chain', async () => {
    const { dataDir } = at.lab.host('h1').layout
    await at.lab.stopHost('h1')
    cpSync(dataDir, `${dataDir}.earlier`, { recursive: true })
    await at.lab.startHost('h1')
    const put = (text: string) =>
      until('a write', () =>
        client
          .put('fork')
          .value(text)
          .then(Boolean, () => false),
      )
    await put('lost')
    await untilWhole()
    await follower?.stop()
    await at.lab.stopHost('h1')
    rmSync(dataDir, { recursive: true })
    renameSync(`${dataDir}.earlier`, dataDir)
    await at.lab.startHost('h1')
    for (let time = 0; time < 4; time++) await put('kept')
    follow()
    await untilWhole()
    expect(told.at(-1)).toMatch(/has a gap.*different changes at revision/)
  })
})
