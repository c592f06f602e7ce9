import { execFile } from 'node:child_process'
import { resolve } from 'node:path'

/** The exit code and output of a command. */
export interface Exited {
  readonly code: number
  readonly out: string
  readonly err: string
}

/** Runs `quorate` in a new process, with additional environment variables. The process is killed after 90 s. */
export function quorateProcess(
  words: readonly string[],
  environment: Readonly<Record<string, string>>,
  cwd?: string,
): Promise<Exited> {
  const argv = [resolve(__dirname, '../../cli/bootstrap.mjs'), ...words]
  // A recovery's report as JSON contains every command, and can exceed the default buffer of 1 MiB.
  const options = { env: { ...process.env, ...environment }, timeout: 90_000, maxBuffer: 2 ** 26, cwd }
  return new Promise((done) => {
    const child = execFile(process.execPath, argv, options, (_error, out, err) =>
      done({ code: child.exitCode ?? -1, out, err }),
    )
  })
}
