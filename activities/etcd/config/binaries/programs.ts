import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../../../dsl/util/text.ts'
import { digestFunction } from '../../../host/files/shell-functions.ts'
import { ActionError } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { readOutput } from '../../access/host/ask.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'

export const programNames = ['etcd', 'etcdctl', 'etcdutl'] as const
export type ProgramName = (typeof programNames)[number]

export interface BinaryDigest {
  readonly sha256: string
  readonly sizeBytes: number
}

/** The binaries in a directory. `etcdutl` is missing in etcd 3.4. */
export type Programs = Readonly<Partial<Record<ProgramName, BinaryDigest>>>

/** Lists a directory on the worker's machine, or returns `undefined` if it does not exist. Throws `ActionError`. */
export function listLocalPrograms(directory: string): Promise<readonly string[] | undefined> {
  return readdir(directory).catch((error: NodeJS.ErrnoException) =>
    error.code === 'ENOENT' ? undefined : throwUnreadable(directory, error),
  )
}

export function throwUnreadable(path: string, error: unknown): never {
  throw new ActionError(`Could not read ${path} on the worker's machine: ${messageOf(error)}.`, {
    cause: error,
  })
}

/** Returns the binaries in a directory on the worker's machine; `undefined` if the directory does not exist. */
export async function readLocalPrograms(directory: string): Promise<Programs | undefined> {
  const names = await listLocalPrograms(directory)
  if (!names) return undefined
  const measure = async (name: ProgramName) => {
    const path = join(directory, name)
    return [name, await digestOf(path).catch((error: unknown) => throwUnreadable(path, error))] as const
  }
  const present = programNames.filter((name) => names.includes(name))
  return Object.fromEntries(await Promise.all(present.map(measure)))
}

/** A run needs the digests three times. Any change to a file changes its inode or its ctime. Source: inode(7). */
const digests = new Map<string, { readonly state: string; readonly digest: BinaryDigest }>()

async function digestOf(path: string): Promise<BinaryDigest> {
  const { ino, ctimeMs, size } = await stat(path)
  const [state, known] = [`${ino} ${ctimeMs} ${size}`, digests.get(path)]
  if (known?.state === state) return known.digest
  const isSettled = Date.now() - ctimeMs > 2000
  const hash = createHash('sha256')
  for await (const part of createReadStream(path, { highWaterMark: 1024 * 1024 })) hash.update(part)
  const digest = { sha256: hash.digest('hex'), sizeBytes: size }
  // Timestamps are coarse, so a new file could change again unnoticed.
  if (isSettled) digests.set(path, { state, digest })
  return digest
}

/** The etcd binary in a directory on a host. */
export interface EtcdProgram {
  /** The version that `etcd --version` prints; undefined if the binary fails to run. */
  readonly version?: string
  /** Why the binary fails to run. */
  readonly whyNot?: string
}

export interface StagedPrograms extends EtcdProgram {
  readonly programs: Programs
}

/** Reads the version of the etcd binary in a directory on a host. Returns `undefined` if there is no binary. */
export async function readEtcdProgram(host: RemoteHost, directory: string): Promise<EtcdProgram | undefined> {
  return etcdIn(await look(host, directory, versionScript))
}

/** Returns the version of the etcd binary in a host's binDir, or "" if there is no working binary. */
export async function readInstalledVersion({ remote, layout }: Pick<EtcdHost, 'remote' | 'layout'>) {
  return (await readEtcdProgram(remote, layout.binDir))?.version ?? ''
}

/** Returns the binaries in a directory on a host and their version, or `undefined` if there is no etcd binary. */
export async function readRemotePrograms(
  host: RemoteHost,
  directory: string,
): Promise<StagedPrograms | undefined> {
  const lines = await look(host, directory, `${digestsScript}${versionScript}`)
  const etcd = etcdIn(lines)
  if (!etcd) return undefined
  const programs = lines.flatMap((line) => {
    const [, name, sizeBytes, sha256] = /^program (\w+) (\d+) ([0-9a-f]{64})$/.exec(line) ?? []
    return name && sha256 ? [[name, { sha256, sizeBytes: Number(sizeBytes) }]] : []
  })
  return { programs: Object.fromEntries(programs), ...etcd }
}

async function look(host: RemoteHost, directory: string, script: string): Promise<readonly string[]> {
  return (await readOutput(host, directory, script, [directory], { timeoutMs: 60_000 })).split('\n')
}

function etcdIn(lines: readonly string[]): EtcdProgram | undefined {
  const said = lines.find((line) => line.startsWith('said '))?.slice('said '.length)
  if (said === undefined) return undefined
  const version = versionIn(said)
  return version === undefined ? { whyNot: said || 'no output' } : { version }
}

/** Returns the version in the output of `etcd --version`. */
export const versionIn = (said: string): string | undefined =>
  /[Vv]ersion: *v?(\d+\.\d+\.\d+\S*)/.exec(said)?.[1]

/** Argument: directory. */
const digestsScript = `${digestFunction}
for name in ${programNames.join(' ')}; do
  [ -f "$1/$name" ] || continue
  echo "program $name $(($(wc -c <"$1/$name"))) $(digest <"$1/$name")"
done
`

/** Argument: directory. */
const versionScript = `[ ! -f "$1/etcd" ] || echo "said $("$1/etcd" --version 2>&1 </dev/null | head -n 1)"`
