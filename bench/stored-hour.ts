import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { PutObjectCommand } from '@aws-sdk/client-s3'
import { collect, inOrder } from '../activities/common/in-order.ts'
import { chainAt } from '../activities/etcd/backup/continuous/chain.ts'
import { encodeSegment, eventsFingerprint } from '../activities/etcd/backup/continuous/piece.ts'
import { setBackup, startStore } from '../lab/object-store.ts'
import { provideConda } from '../lab/programs/conda-programs.ts'
import { textOf } from '../activities/common/given.ts'
import type { World } from './world.ts'

const SECONDS = 3600
const WRITES_A_SECOND = 50
const KEYS = 5000
const Bucket = 'backups'

export interface StoredHour {
  /** Adds the bucket to the inventory again after a reset. */
  use(): void
  /** The curl arguments for downloading the snapshot. */
  readonly curl: readonly string[]
}

/**
 * Takes a backup to SeaweedFS and stores an hour of changes next to it: one segment per second, with 1 KiB values. The
 * segments are generated with the continuous backup encoder, because a real cluster would take an hour to produce them.
 */
export async function storeHour(world: World, say: (line: string) => void): Promise<StoredHour> {
  await provideConda('seaweedfs', say)
  const store = await startStore('seaweedfs', { parent: world.directory })
  world.closeWith(() => store.stop())
  const offsite = await store.place(Bucket)
  const use = () => setBackup(world.lab.inventory, { places: { offsite }, continuous: true })
  use()
  const startMs = Date.now()
  const { clusterId, revision, path } = await world.execute('etcd-backup', {})
  const [from, endMs] = [Number(revision), Date.now()]
  const start = { clusterId: textOf(clusterId), startMs, from }
  const { directory } = chainAt({ host: '@offsite', directory: 'etcd' }, world.lab.cluster, start)
  const put = async (second: number): Promise<void> => {
    const { name, bytes } = await generateSegment({ from, endMs, second, writes: WRITES_A_SECOND })
    await store.client.send(new PutObjectCommand({ Bucket, Key: join(directory, name), Body: bytes }))
  }
  await collect(inOrder(Array.from({ length: SECONDS }).keys(), 8, put))
  const { accessKeyId, secretAccessKey } = await store.client.config.credentials()
  const signed = ['--aws-sigv4', 'aws:amz:us-east-1:s3', '--user', `${accessKeyId}:${secretAccessKey}`]
  const unsignedBody = ['--header', 'x-amz-content-sha256: UNSIGNED-PAYLOAD']
  return {
    use,
    curl: [...signed, ...unsignedBody, `http://127.0.0.1:${store.port}/${Bucket}/${textOf(path)}`],
  }
}

/**
 * Generates the segment for one second of writes after a snapshot at revision `from`. In its timestamps, one
 * millisecond stands for one second.
 */
export function generateSegment({
  from,
  endMs,
  second,
  writes,
}: Readonly<Record<'from' | 'endMs' | 'second' | 'writes', number>>) {
  const revisions = Array.from({ length: writes }, (_, at) => {
    const number = second * writes + at
    const key = Buffer.from(`changed/${number % KEYS}`).toString('base64')
    const event: [string, string, string, number] = [key, randomBytes(1024).toString('base64'), '0', 1]
    return { revision: from + number + 1, afterMs: endMs + second, beforeMs: endMs + second, events: [event] }
  })
  const end = {
    last: from + (second + 1) * writes,
    wholeMs: endMs + second,
    mark: eventsFingerprint(revisions.at(-1)?.events ?? []),
  }
  return encodeSegment(end, { revisions, leases: {} }, undefined)
}
