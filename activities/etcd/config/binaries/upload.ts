import { createReadStream } from 'node:fs'
import { digestFunction, durableFunctions } from '../../../host/files/shell-functions.ts'
import { ActionError } from '../../../common/failure.ts'
import { retryOnDisconnect, SshHost } from '../../../host/ssh/hosts.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'

interface Upload {
  /** Path on the worker's machine. */
  readonly from: string
  /** Path on the host. Missing directories are created. */
  readonly to: string
  /** Expected SHA-256 of the file, in hex. */
  readonly sha256: string
  /** File mode in octal, such as 0755. */
  readonly mode: string
  readonly signal?: AbortSignal
}

/**
 * Copies a file from the worker's machine to a host. Skips a file that the host already has, and retries a few times if
 * the connection drops. Throws `ActionError` if the file cannot be written or its SHA-256 does not match.
 */
export async function uploadFile(host: RemoteHost, upload: Upload): Promise<void> {
  host.refuseTransfer?.(`${upload.from} from the worker, as ${upload.to}`)
  if (!(host instanceof SshHost)) throw new TypeError('uploadFile requires a host created by createHosts.')
  return retryOnDisconnect(upload.signal, () => send(host, upload))
}

async function send(host: SshHost, { from, to, sha256, mode, signal }: Upload): Promise<void> {
  const asked = host.privilegedArgv(['sh', '-c', sameScript, 'sh', to, sha256])
  const same = await host.runWithRetry(asked, { timeoutMs: 60_000, signal })
  if (same.code === 0) return
  const argv = ['sh', '-c', receiveScript, 'upload', to, sha256, mode]
  const { code, stderr } = await host.send(argv, { stdin: createReadStream(from), signal })
  if (code === 0) return
  throw new ActionError(
    `Could not write ${to} on ${host.name}: ${redactedEnd(stderr, 500) || `exit code ${code}`}. Nothing else was changed.`,
  )
}

/** Arguments: file, SHA-256. */
const sameScript = `${digestFunction}
[ -f "$1" ] && [ "$(digest <"$1")" = "$2" ]
`

/** Arguments: file, SHA-256, mode. Reads the file from stdin and renames it into place once it is complete. */
const receiveScript = `${digestFunction}${durableFunctions}
umask 022
make_directory "$(dirname "$1")" || exit 1
umask 077
cat >"$1.part" || { rm -f "$1.part"; echo "the disk may be full" >&2; exit 1; }
seen=$(digest <"$1.part")
[ "$seen" = "$2" ] || { rm -f "$1.part"; echo "the SHA-256 of the copy is $seen, expected $2" >&2; exit 1; }
chmod "$3" "$1.part" && commit "$1.part" "$1"
`
