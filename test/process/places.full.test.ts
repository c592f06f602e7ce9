import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import {
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  PutObjectLockConfigurationCommand,
} from '@aws-sdk/client-s3'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { zipSync } from 'fflate'
import type { StoreKind } from '../../lab/programs/conda-programs.ts'
import { campaignTest, sampled } from '../support/breadth.ts'
import { startFollower } from '../support/changes.ts'
import { until } from '../support/until.ts'
import { quorate } from '../support/command.ts'
import { ageSettings } from '../support/keys.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'
import { describeWithStore, type ObjectStore, setBackup, startObjectStore } from '../support/object-store.ts'
import { putBallast } from '../support/world.ts'

/** Tests backups to several destinations, using real S3 servers. */
describe.each<StoreKind>(sampled(['seaweedfs', 'garage']))('%s', (kind) => {
  describeWithStore(kind)('as a place', () => {
    let at: LabActions
    let store: ObjectStore
    let offsite: { s3: Record<string, string> }
    let vault: { host: string; directory: string }
    const use = (backup: object) => setBackup(at.lab.inventory, backup)
    const fetch = (host: string, path: string, run: string) =>
      at.act('snapshot.distribute', { host, path, to: ['h4'], addHash: true }, { run })

    beforeAll(async () => {
      ;[at, store] = await Promise.all([startLabActions({ members: 1, spares: 3 }), startObjectStore(kind)])
      offsite = await store.place('backups')
      vault = { host: 'h2', directory: join(at.root, 'vault') }
      const { address, clientPort } = at.lab.host('h1')
      await putBallast({ endpoints: [`${address}:${clientPort}`] }, 18 * 2 ** 20)
    })
    afterAll(() => Promise.all([at?.close(), store?.stop()]))

    test('a backup goes to every place, encrypted, and comes back from the bucket', async () => {
      const leftover = { Bucket: 'backups', Key: 'etcd/demo-r000000000001-0123456789.db.age' }
      await store.client.send(new CreateMultipartUploadCommand(leftover))
      use({ places: { offsite, vault }, ...(await ageSettings(at.root)) })
      const { host, path, copies, missed, sha256 } = await at.act('etcd.backup')
      expect([host, copies.length, missed]).toEqual(['@offsite', 2, []])
      const { Uploads = [] } = await store.client.send(new ListMultipartUploadsCommand({ Bucket: 'backups' }))
      expect(Uploads).toEqual([])
      expect(await fetch(host, path, 'own')).toMatchObject({ sha256, hashed: true, unknown: [] })
      const listed = await quorate(['backups', '--inventory', at.lab.inventory, '--verify', '--json'])
      expect(JSON.parse(listed.out).clusters[0].backups).toMatchObject([
        { host: 'h2', state: 'sound' },
        { host: '@offsite', state: 'sound', encrypted: true },
      ])
      expect(listed.code).toBe(0)
      use({ places: { offsite, vault }, ...(await ageSettings(at.root)) })
      expect(await quorate(['backups', '--inventory', at.lab.inventory, '--verify'])).toMatchObject({
        code: 1,
        out: expect.stringContaining('Could not decrypt the backup'),
      })
    })

    test('retention keeps the last sound backup of each place', async () => {
      use({ places: { offsite, vault }, keep: 1 })
      const { path, sizeBytes } = await at.act('etcd.backup')
      await store.client.send(
        new PutObjectCommand({ Bucket: 'backups', Key: path, Body: Buffer.alloc(sizeBytes) }),
      )
      const { removed, kept } = await at.act('backup.prune')
      expect(removed).toEqual([expect.stringMatching(/^h2:.*\.age$/)])
      expect(kept).toHaveLength(3)
      expect((await at.act('backup.list')).newest).toMatchObject({ host: 'h2', state: 'sound' })
    })

    test("other tools' snapshots are taken by their content", async () => {
      const file = readdirSync(vault.directory).find((name) => name.endsWith('.db')) ?? ''
      const snapshot = readFileSync(join(vault.directory, file))
      const k3s = Buffer.from(zipSync({ 'on-demand-h1-1': snapshot }, { level: 1 }))
      await store.client.send(
        new PutObjectCommand({ Bucket: 'backups', Key: 'k3s/on-demand-h1-1.zip', Body: k3s }),
      )
      const zipped = await fetch('@offsite', 'k3s/on-demand-h1-1.zip', 'zip')
      expect(zipped).toMatchObject({ hashed: true, unknown: [expect.stringContaining('no manifest')] })
      writeFileSync(join(at.root, 'bare'), gzipSync(snapshot.subarray(0, -32), { level: 1 }))
      const bare = await fetch('h3', join(at.root, 'bare'), 'bare')
      expect(bare).toMatchObject({ hashed: false, sha256: zipped['sha256'] })
      expect(await at.act('snapshot.verify', { host: 'h4', path: bare['paths'].h4 })).toMatchObject({
        ok: true,
      })
    })

    test('a bucket without recipients gets nothing if it is new, and goes on if it is in use', async () => {
      const { s3 } = await store.place('plain')
      const codes = async () =>
        (await at.act('etcd.survey'))['findings']
          .map(({ code }: { code: string }) => code)
          .filter((code: string) => code.startsWith('bucket'))
      const check = () => quorate(['inventory', 'check', '--inventory', at.lab.inventory])
      const failed = { code: 1, out: expect.stringContaining('@plain') }
      use({ places: { plain: { s3 } }, continuous: true })
      const follower = startFollower(at)
      const copied = async () => (await at.act('backup.list', { verify: 0 }))['backups'].length >= 2
      try {
        await until('a snapshot on the hosts', copied)
      } finally {
        await follower.stop()
      }
      expect(await at.act('etcd.backup')).toMatchObject({
        copies: [expect.stringMatching(/^h1:/), expect.stringMatching(/^h2:/)],
        missed: [expect.stringContaining('Nothing is uploaded to @plain')],
      })
      expect((await store.client.send(new ListObjectsV2Command({ Bucket: 'plain' }))).KeyCount).toBe(1)
      expect([await codes(), await check()]).toMatchObject([['bucket-withheld'], failed])

      use({ places: { plain: { s3, unencrypted: true } } })
      expect(await at.act('etcd.backup')).toMatchObject({ host: '@plain', missed: [] })
      expect(await codes()).toEqual([])
      use({ places: { plain: { s3 } } })
      expect(await at.act('etcd.backup')).toMatchObject({ host: '@plain', missed: [] })
      expect([await codes(), await check()]).toMatchObject([['bucket-unencrypted'], failed])
      const workDirs = ['h1', 'h2'].map((host) => at.lab.host(host).layout.workDir)
      for (const workDir of workDirs) rmSync(join(workDir, 'backups'), { recursive: true })
    })

    if (kind === 'seaweedfs')
      test('a locked backup stays, and a delete marker does not hide it', async () => {
        const locked = await store.place('locked', { locks: true })
        const ObjectLockConfiguration = {
          ObjectLockEnabled: 'Enabled',
          Rule: { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } },
        } as const
        await store.client.send(
          new PutObjectLockConfigurationCommand({ Bucket: 'locked', ObjectLockConfiguration }),
        )
        use({ places: { locked }, keep: 1 })
        const first = await at.act('etcd.backup')
        await at.act('etcd.backup')
        expect(await at.act('backup.prune')).toMatchObject({
          removed: [],
          why: expect.stringContaining('locked'),
        })
        for (const Key of [first['path'], first['manifest']])
          await store.client.send(new DeleteObjectCommand({ Bucket: 'locked', Key }))
        expect((await at.act('backup.list')).backups).toMatchObject([{ state: 'sound' }, { state: 'sound' }])
      })

    /** Forwards some bytes in one direction, then breaks or stalls the connection. */
    async function failingAfter(bytes: number, way: 'up' | 'down', how: 'breaks' | 'stalls') {
      const sockets: Socket[] = []
      const proxy = createServer((client) => {
        const server = connect(store.port, '127.0.0.1')
        const [from, to] = way === 'up' ? [client, server] : [server, client]
        sockets.push(...[from, to].map((socket) => socket.on('error', () => {})))
        to.pipe(from)
        let left = bytes
        from.on('data', (chunk) => {
          if ((left -= chunk.length) > 0) to.write(chunk)
          else for (const socket of [from, to]) void (how === 'breaks' ? socket.destroy() : socket.pause())
        })
      })
      await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve))
      const { port } = proxy.address() as { port: number }
      return {
        place: { ...offsite, s3: { ...offsite.s3, endpoint: `http://127.0.0.1:${port}` } },
        close: () => [proxy.close(), ...sockets.map((socket) => socket.destroy())],
      }
    }

    const faults = [
      ['breaks', 'up', 3e6],
      ['breaks', 'down', 3e6],
      ['stalls', 'up', 3e6],
      ['stalls', 'down', 3e6],
      ['stalls', 'up', 0],
    ] as const
    test.each(sampled(faults))(
      'a store that %s on the way %s after %d bytes holds up no backup',
      async (how, way, bytes) => {
        const failing = await failingAfter(bytes, way, how)
        try {
          use({ places: { offsite: failing.place, vault } })
          const { host, path, missed } = await at.act('etcd.backup')
          expect([host, missed]).toEqual(['h2', [expect.stringContaining('@offsite')]])
          expect((await at.act('backup.list', { verify: 1 })).newest).toMatchObject({ path })
        } finally {
          failing.close()
        }
      },
    )

    campaignTest('wrong keys are named, and no snapshot is left on the member', async () => {
      writeFileSync(join(at.root, 'wrong'), 'not-the-secret')
      use({
        places: {
          offsite: { ...offsite, s3: { ...offsite.s3, secretKey: `file:${join(at.root, 'wrong')}` } },
        },
      })
      await expect(at.act('etcd.backup')).rejects.toThrow(/returned 403.*Check/)
      const left = readdirSync(join(at.lab.host('h1').layout.workDir, 'backups'))
      expect(left.filter((name) => !name.endsWith('.timeline'))).toEqual([])
    })
  })
})
