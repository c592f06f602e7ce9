import { basename, dirname } from 'node:path/posix'
import { attempt, ActionError } from '../../../common/failure.ts'
import { inShell } from '../../../common/shell-script.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { copyAndCompare } from '../../../host/copy/copy.ts'
import { revokeKeyFor } from '../../../host/copy/copy-key.ts'
import { durableFunctions, plainName, removeArgv } from '../../../host/files/shell-functions.ts'
import { readDigest } from '../../../host/files/file-digest.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import type { FileOnHost, SentFile } from './send-file.ts'

/** A smaller file arrives sooner through the worker, because one host must first be allowed to log in to the other. */
export const directFromBytes = 64 * 1024 * 1024

interface DirectSending {
  readonly cluster: string
  readonly from: FileOnHost
  readonly file: SentFile
  readonly bytesPerSecond: number
}

/**
 * Sends a backup from host to host, like a data directory. Returns false, having sent nothing, if the source's file
 * system has no hard links. The file gets its name once its SHA-256 matches. Safe to retry after any interruption.
 */
export async function sendBetweenHosts(
  context: ActionContext,
  { cluster, from, file, bytesPerSecond }: DirectSending,
  to: FileOnHost,
): Promise<boolean> {
  // A copy transfers whole directories, so the file gets one of its own at each end.
  const [fromPath, toPath] = [transitIn(dirname(from.path), cluster), transitIn(dirname(to.path), cluster)]
  const arrived = `${toPath}/${basename(from.path)}`
  const run = (host: RemoteHost, argv: readonly string[]) =>
    host.exec({ argv, privileged: true, repeatable: true, timeoutMs: 600_000 })
  try {
    const [linked] = await Promise.all([
      run(from.host, inShell('link', linkScript, fromPath, from.path)),
      run(to.host, removeArgv(toPath)),
    ])
    if (linked.code !== 0) return false
    await copyAndCompare(
      {
        from: from.host,
        fromPath,
        to: to.host,
        toPath,
        key: jobKey(context, to.host.name),
        bytesPerSecond,
        signal: context.signal,
        onProgress: ({ doneBytes: done }) =>
          context.progress({ text: 'storing', done, total: file.sizeBytes, unit: 'bytes' }),
      },
      async () => (await readDigest(to.host, arrived)) === file.sha256,
    )
    const moved = await run(to.host, inShell('move', moveScript, arrived, to.path))
    if (moved.code === 0) return true
    throw new ActionError(`Could not transfer ${to.path} to ${to.host.name}: ${whyFailed(moved)}.`)
  } catch (error) {
    await attempt(() => revokeKeyFor(to.host, toPath))
    throw error
  } finally {
    await Promise.allSettled([run(from.host, removeArgv(fromPath)), run(to.host, removeArgv(toPath))])
  }
}

/** Only one run at a time works on a cluster, so a later backup replaces or removes what an interrupted one left. */
export const transitIn = (directory: string, cluster: string): string =>
  `${directory}/.${plainName(cluster)}.transit`

/** Arguments: directory, file. Nothing is flushed, because the link is of no use after a power failure. */
const linkScript = 'umask 077; rm -rf -- "$1" && mkdir -- "$1" && ln -- "$2" "$1/"'

/** Arguments: the verified file, its final path. */
const moveScript = `${durableFunctions}[ ! -e "$1" ] || commit "$1" "$2" || exit 1; [ -f "$2" ]`
