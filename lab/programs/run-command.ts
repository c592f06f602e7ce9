import { spawn } from 'node:child_process'
import { endWithParent } from '../end-with-parent.ts'

export interface CommandOptions {
  readonly cwd?: string
  readonly env?: NodeJS.ProcessEnv
  readonly timeoutMs: number
  /** How many trailing lines of output to include in an error. Default: 1. */
  readonly linesInError?: number
}

/**
 * Runs a program and returns the last 64 KiB of its stdout and stderr. If the program fails, cannot be started or times
 * out, throws an error with the tail of the output. The program is terminated when this process exits.
 */
export function runCommand(
  program: string,
  args: readonly string[],
  options: CommandOptions,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      ...(options.cwd !== undefined && { cwd: options.cwd }),
      env: options.env ?? process.env,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const cancel = child.pid === undefined ? () => undefined : endWithParent(child.pid)
    let output = ''
    let timedOut = false
    const timer = setTimeout(() => {
      timedOut = true
      child.kill('SIGKILL')
    }, options.timeoutMs)
    const keep = (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-KEPT_OUTPUT_CHARACTERS)
    }
    child.stdout.on('data', keep)
    child.stderr.on('data', keep)
    const settle = (problem: string | undefined) => {
      clearTimeout(timer)
      cancel()
      if (problem === undefined) resolve(output)
      else reject(new Error(problem))
    }
    child.once('error', (error: NodeJS.ErrnoException) =>
      settle(error.code === 'ENOENT' ? `"${program}" is not on the PATH` : `${program}: ${error.message}`),
    )
    child.once('close', (code, signal) => {
      if (timedOut) settle(`${program} did not finish within ${options.timeoutMs / 1000} s`)
      else if (code !== 0)
        settle(`${program} exited with ${code ?? signal}: ${endOf(output, options.linesInError)}`)
      else settle(undefined)
    })
  })
}

const KEPT_OUTPUT_CHARACTERS = 64 * 1024

function endOf(output: string, lines = 1): string {
  return output.trim().split('\n').slice(-lines).join('\n').trim()
}
