import { constants, open } from 'node:fs/promises'
import { dirname, isAbsolute } from 'node:path'
import { workersMachine } from '../../../dsl/inventory/workers-machine.ts'
import { errorCodeOf } from '../../../dsl/util/text.ts'
import { jsonIn } from '../../common/as-json.ts'
import { manifest } from '../backup/manifest.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { measureSize } from '../../host/inspect/room.ts'
import { type Backup, findBackups } from '../backup/store.ts'

/** A snapshot that a person has named, with the manifest beside it if there is one. */
export interface NamedSnapshot {
  readonly bytes: number
  readonly backup: Backup | undefined
}

interface Unusable {
  readonly is: 'no'
  readonly why: string
}

const no = (why: string): Unusable => ({ is: 'no', why })

/** Looks at a snapshot on a host or on the worker's machine. An answer says why it cannot be used. */
export async function findSnapshot(
  context: Pick<ActionContext, 'host'>,
  { cluster, host, path }: Readonly<Record<'cluster' | 'host' | 'path', string>>,
): Promise<NamedSnapshot | Unusable> {
  if (host === workersMachine) return findOnWorker(path)
  const [bytes, { backups }] = await Promise.all([
    measureSize(context.host(host), path),
    findBackups(context, cluster, [{ host, directory: dirname(path) }]),
  ])
  if (bytes === undefined) return no(`There is no file ${path} on ${host}. Name a snapshot that exists.`)
  return { bytes, backup: backups.find((backup) => backup.path === path) }
}

/** Other files than snapshots are refused, so that no key of the worker is sent to a host. */
async function findOnWorker(path: string): Promise<NamedSnapshot | Unusable> {
  const where = `${path} on the worker's machine`
  if (!isAbsolute(path)) return no(`${where} must be an absolute path.`)
  const read = await readHead(path, 32).catch((error: unknown) => errorCodeOf(error))
  if (typeof read === 'string') return no(`${where} cannot be read (${read}). Name a snapshot that exists.`)
  const { head, bytes } = read
  const isEncrypted = head.toString('latin1').startsWith('age-encryption.org/')
  if (isEncrypted !== path.endsWith('.age'))
    return no(
      `${where} is ${isEncrypted ? '' : 'not '}encrypted with age, so its name must ${isEncrypted ? '' : 'not '}end with .age.`,
    )
  if (!isEncrypted && !head.subarray(16, 20).equals(boltMagic))
    return no(`${where} is not a snapshot of etcd. If it is compressed, unpack it first.`)
  const text = await readHead(`${path}.json`, 16_384).catch(() => undefined)
  const { data } = manifest.safeParse(jsonIn(text?.head.toString() ?? ''))
  if (data !== undefined && data.storedBytes !== bytes)
    return no(`${where} has ${bytes} bytes, but its manifest says ${data.storedBytes}. Copy it again.`)
  return { bytes, backup: data && { host: workersMachine, path, manifest: data, present: true } }
}

/** The first page of a database has a header of 16 bytes and then this number. Source: bbolt, `Magic` in internal/common. */
const boltMagic = Buffer.from([0xed, 0xda, 0x0c, 0xed])

async function readHead(
  path: string,
  most: number,
): Promise<{ readonly head: Buffer; readonly bytes: number }> {
  // Without this flag, opening a named pipe waits for a writer.
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(most), 0, most, 0)
    return { head: buffer.subarray(0, bytesRead), bytes: (await file.stat()).size }
  } finally {
    await file.close()
  }
}
