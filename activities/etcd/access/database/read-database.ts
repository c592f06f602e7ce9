import { z } from 'zod'
import { hex32, snapshotStatus } from './snapshot-script.ts'
import { oneLine } from '../../../../dsl/util/text.ts'
import type { KeyspaceHash } from '../client/answers.ts'
import { ActionError } from '../../../common/failure.ts'
import { shellScript } from '../../../common/shell-script.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The data directory of a stopped member. */
export interface Stopped {
  readonly host: RemoteHost
  readonly layout: Pick<EtcdLayout, 'binDir'>
  readonly path: string
}

const status = snapshotStatus.extend({ totalSize: z.number() })

export type DatabaseStatus = Readonly<
  Record<'revision' | 'totalKey' | 'dbSizeBytes', number> & { hash: string }
>

/**
 * Reads a database's hash, revision, key count and size. If etcdutl rejects the database, returns the reason. Throws if
 * etcdutl cannot run.
 */
export async function readDatabase(stopped: Stopped): Promise<DatabaseStatus | { readonly damage: string }> {
  const asked = await askOfCopy(stopped, ['snapshot', 'status', '-w', 'json'])
  if ('damage' in asked) return asked
  const { hash, revision, totalKey, totalSize } = status.parse(asked.value)
  return { hash: hex32(hash), revision, totalKey, dbSizeBytes: totalSize }
}

const keyspace = z.object({ hash: z.number(), hashRevision: z.number(), compactRevision: z.number() })

/** Hashes the keys of a database the same way as a running member. Requires etcdutl 3.6 (`etcdutl hashkv --help`). */
export async function hashDatabase(stopped: Stopped, revision: number): Promise<KeyspaceHash> {
  const asked = await askOfCopy(stopped, ['hashkv', '--rev', String(revision), '-w', 'json'])
  if ('damage' in asked) throw new ActionError(asked.damage)
  return keyspace.parse(asked.value)
}

/** Runs an etcdutl command on a copy of the database, because etcdutl may write to the file that it opens. */
async function askOfCopy(
  { host, layout, path }: Stopped,
  words: readonly string[],
): Promise<{ readonly value: unknown } | { readonly damage: string }> {
  const { code, stdout, stderr } = await host.exec({
    argv: ['sh', '-c', copyScript, 'survey', layout.binDir, path, host.workDir, ...words],
    privileged: true,
    timeoutMs: 10 * 60_000,
  })
  if (code === 0) return { value: JSON.parse(stdout) }
  const why = `The database in ${path} on ${host.name} cannot be read: ${oneLine(stderr.trim(), 300)}.`
  if (code === 3) return { damage: why }
  throw new ActionError(why)
}

const copyScript = shellScript('etcd/access/database/read-database.sh')
