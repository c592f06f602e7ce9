import { basename } from 'node:path/posix'
import { ActionError, attempt } from '../../../common/failure.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { measureSize } from '../../../host/inspect/room.ts'
import { readOutput } from '../../access/host/ask.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { encryption } from '../snapshots/age.ts'
import { findBandwidth } from '../snapshots/bandwidth.ts'
import { directoryOf, hostFiles } from '../snapshots/files.ts'
import { sendFile } from '../snapshots/send-file.ts'
import { hasBackupRoom } from './room.ts'

/**
 * Replaces a snapshot on a host with an encrypted one at `to`. Returns false if the cluster has no recipients. Safe to
 * repeat.
 */
export async function encryptSnapshot(scope: ClusterScope, name: string, path: string, to: string) {
  const { context, cluster } = scope
  const [through, host, { signal }] = [encryption(cluster), context.host(name), context]
  if (through === undefined) return false
  const bytes = await measureSize(host, path)
  if (bytes === undefined) return (await measureSize(host, to)) !== undefined
  const size = { dbSizeBytes: bytes, dbInUseBytes: bytes }
  const room = await hasBackupRoom(scope, { host: name, directories: [directoryOf(to)], size })
  if (room.is !== 'yes') throw new ActionError(room.why)
  const [files, bytesPerSecond] = [hostFiles(host, signal), await findBandwidth(context, cluster)]
  await sendFile({ from: { files, path }, through, bytesPerSecond, signal }, { host, path: to })
  return files.remove(directoryOf(path), [basename(path)])
}

/**
 * Encrypts the snapshots that the cluster's ended runs have left on some hosts, such as those of an aborted restore.
 * Returns a sentence for each that it could not encrypt.
 */
export async function encryptLeftovers(scope: ClusterScope, hosts: readonly string[]) {
  const { context, cluster } = scope
  const { runs } = context
  if (!runs || !encryption(cluster)) return []
  const encryptOn = async (name: string) => {
    const host = context.host(name)
    const listed = await readOutput(host, 'The leftovers', listScript, [
      host.workDir,
      plainName(cluster.name),
    ])
    for (const path of listed.split('\n')) {
      const [key] = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/.exec(path.slice(host.workDir.length)) ?? []
      // The host may also serve a cluster with other recipients.
      const origin = key === undefined ? undefined : await runs.originOf(key)
      if (!origin?.hasEnded || origin.cluster !== cluster.name) continue
      const isCopy = path.startsWith(`${host.workDir}/restore/`)
      await encryptSnapshot(
        scope,
        name,
        path,
        `${isCopy ? `${directoryOf(path)}.${basename(path)}` : path}.age`,
      )
    }
  }
  const ends = await Promise.all(
    hosts.map(async (name) => ({ name, ...(await attempt(() => encryptOn(name))) })),
  )
  return ends.flatMap((end) =>
    'why' in end ? `Snapshots that earlier runs left on ${end.name} may be unencrypted: ${end.why}` : [],
  )
}

/** Arguments: work directory, prefix. */
const listScript = String.raw`
for file in "$1/backups/$2"-survivor-*.db "$1"/restore/*/*; do
  case $file in *[![:print:]]* | *.age) continue ;; esac
  [ ! -f "$file" ] || [ -L "$file" ] || printf '%s\n' "$file"
done
`
