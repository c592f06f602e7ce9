import { z } from 'zod'
import { hex32 } from '../backup/snapshot-script.ts'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { KeyspaceHash } from '../client/answers.ts'
import { ActionError } from '../../common/failure.ts'
import { shellScript } from '../../common/shell-script.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'

/** The data directory of a stopped member. */
export interface Stopped {
  readonly host: RemoteHost
  readonly layout: Pick<EtcdLayout, 'binDir'>
  readonly path: string
}

const status = z.object({
  hash: z.number(),
  revision: z.number(),
  totalKey: z.number(),
  totalSize: z.number(),
})

/** Reads hash, revision, number of keys and size of a database. */
export async function readDatabase(stopped: Stopped) {
  const { hash, revision, totalKey, totalSize } = status.parse(
    await askOfCopy(stopped, ['snapshot', 'status', '-w', 'json']),
  )
  return { hash: hex32(hash), revision, totalKey, dbSizeBytes: totalSize }
}

const keyspace = z.object({ hash: z.number(), hashRevision: z.number(), compactRevision: z.number() })

/** Hashes the keys of a database like a running member does. Needs etcdutl 3.6 (`etcdutl hashkv --help`). */
export async function hashDatabase(stopped: Stopped, revision: number): Promise<KeyspaceHash> {
  return keyspace.parse(await askOfCopy(stopped, ['hashkv', '--rev', String(revision), '-w', 'json']))
}

/** Runs an etcdutl command on a copy of the database, because etcdutl may write to the file that it opens. */
async function askOfCopy({ host, layout, path }: Stopped, words: readonly string[]): Promise<unknown> {
  const { code, stdout, stderr } = await host.exec({
    argv: ['sh', '-c', copyScript, 'survey', layout.binDir, path, host.workDir, ...words],
    privileged: true,
    timeoutMs: 10 * 60_000,
  })
  if (code !== 0)
    throw new ActionError(`The database in ${path} on ${host.name} cannot be read: ${stderr.trim()}.`)
  return JSON.parse(stdout)
}

const copyScript = shellScript('etcd/restore/read-database.sh')
