import { ActionError } from '../../common/failure.ts'
import { inShell } from '../../common/shell-script.ts'
import { digestFunction } from './shell-functions.ts'
import type { RemoteHost } from '../ssh/remote-host.ts'

const script = `${digestFunction}\n[ -f "$1" ] || { echo 'no such file' >&2; exit 1; }\ndigest <"$1"`

/** Returns the SHA-256 of a file. Throws `ActionError` if the file does not exist. */
export async function readDigest(host: RemoteHost, path: string): Promise<string> {
  const argv = inShell('digest', script, path)
  const exited = await host.exec({ argv, reads: true, privileged: true, timeoutMs: 30 * 60_000 })
  if (exited.code === 0) return exited.stdout.trim()
  throw new ActionError(`${path} on ${host.name} cannot be read: ${exited.stderr.trim()}.`)
}
