import type { Readable } from 'node:stream'
import { ActionError } from '../../common/failure.ts'
import { SshHost } from './hosts.ts'
import { dialWithin, type Reached, type Unreached } from './race.ts'
import { type Exited, type RemoteHost, whyFailed } from './remote-host.ts'

/**
 * Passes the output of a command to `take` in chunks, until `take` returns false or the command exits. Throws
 * `ActionError` if the command fails.
 */
export async function readBytes(
  host: RemoteHost,
  argv: readonly string[],
  take: (chunk: Buffer) => boolean,
  signal: AbortSignal,
): Promise<void> {
  const enough = new AbortController()
  const onStdout = (chunk: Buffer): void => {
    if (!enough.signal.aborted && !take(chunk)) enough.abort()
  }
  const ssh = overSsh(host.readFrom ?? host)
  try {
    const { code, stderr } = await ssh.runWithRetry(ssh.privilegedArgv(argv), {
      onStdout,
      signal: AbortSignal.any([signal, enough.signal]),
    })
    if (code !== 0)
      throw new ActionError(`${argv.join(' ')} on ${host.name} exited with code ${code}: ${stderr.trim()}`)
  } catch (error) {
    if (!enough.signal.aborted) throw error
  }
}

/**
 * Streams the output of a read-only command. `what` describes it in errors. Throws `ActionError` if the command fails.
 */
export async function* streamOutput(
  host: RemoteHost,
  argv: readonly string[],
  what: string,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const exited = yield* overSsh(host.readFrom ?? host).output(argv, signal)
  if (exited.code !== 0) throw new ActionError(`${what} cannot be read: ${whyFailed(exited)}.`)
}

/** Pipes data from this process into a command. `what` describes the data in a plan. See `SshHost.send`. */
export function pipeTo(
  to: RemoteHost,
  what: string,
  write: readonly string[],
  read: () => Readable,
  signal: AbortSignal,
  onStdout?: (chunk: Buffer) => void,
): Promise<Exited> {
  to.refuseTransfer?.(what)
  return overSsh(to.readFrom ?? to).send(write, { stdin: read(), signal, ...(onStdout && { onStdout }) })
}

/** Connects from a host to a TCP port. This also runs during planning, so the caller must use it only for reads. */
export function connectFrom(
  host: RemoteHost,
  { address, port }: { readonly address: string; readonly port: number },
  timeoutMs: number,
  ifFailed?: Unreached['silence'],
): Promise<Reached | Unreached> {
  const ssh = overSsh(host.readFrom ?? host)
  return dialWithin(timeoutMs, (signal) => ssh.dial(address, port, signal), ifFailed)
}

export function overSsh(host: RemoteHost): SshHost {
  if (host instanceof SshHost) return host
  throw new TypeError(`Host ${host.name} was not created by createHosts.`)
}
