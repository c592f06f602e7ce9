import { type Exited, type RemoteCommand, type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { ActionError } from '../../../common/failure.ts'

// Read-only commands that run as root.

type Options = Pick<RemoteCommand, 'prints' | 'stdin' | 'timeoutMs'>

/** Runs a script and returns its exit code and output. */
export function askScript(
  host: RemoteHost,
  script: string,
  words: readonly string[] = [],
  options: Options = {},
) {
  return host.exec({ reads: true, privileged: true, argv: ['sh', '-c', script, 'sh', ...words], ...options })
}

/** Returns the output of a script. Throws `ActionError` if it fails. `what` is the subject of the error message. */
export async function readOutput(
  host: RemoteHost,
  what: string,
  script: string,
  words: readonly string[],
  options?: Options,
): Promise<string> {
  return outputOf(await askScript(host, script, words, options), `${what} on ${host.name} could not be read`)
}

/** Returns the output of a command. If it failed, throws `ActionError` with `problem` and the command's error. */
export function outputOf(exited: Exited, problem: string): string {
  if (exited.code === 0) return exited.stdout
  throw new ActionError(`${problem}: ${whyFailed(exited)}.`)
}

/** Returns true if a command such as `test -e PATH` succeeds. */
export const succeeds = async (host: RemoteHost, ...argv: readonly string[]): Promise<boolean> =>
  (await host.exec({ reads: true, privileged: true, argv })).code === 0
