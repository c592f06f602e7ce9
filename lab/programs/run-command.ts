import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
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
export async function runCommand(
  program: string,
  args: readonly string[],
  { cwd, env = process.env, timeoutMs, linesInError = 1 }: CommandOptions,
): Promise<string> {
  const child = spawn(program, args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
  const cancel = endWithParent(child.pid)
  const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs)
  try {
    const { output } = await collectOutput(child).catch(({ code, message }: NodeJS.ErrnoException) => {
      throw new Error(code === 'ENOENT' ? `"${program}" is not on the PATH` : `${program}: ${message}`)
    })
    if (child.killed) throw new Error(`${program} did not finish within ${timeoutMs / 1000} s`)
    if (child.exitCode === 0) return output
    const end = output.trim().split('\n').slice(-linesInError).join('\n').trim()
    throw new Error(`${program} exited with ${child.exitCode ?? child.signalCode}: ${end}`)
  } finally {
    clearTimeout(timer)
    cancel()
  }
}

/**
 * Sends a child its input and waits until it has exited. `output` is the last 64 KiB of both streams, and `code` is 255
 * after a signal. Throws if the child cannot be started.
 */
export async function collectOutput(child: ChildProcess, stdin: string | Buffer = '') {
  const printed = { stdout: '', stderr: '', output: '' }
  for (const stream of ['stdout', 'stderr'] as const)
    child[stream]?.on('data', (chunk: Buffer) => {
      printed[stream] += chunk.toString()
      printed.output = (printed.output + chunk.toString()).slice(-KEPT_OUTPUT_CHARACTERS)
    })
  // A program that ignores its input may exit before all of it is written. That is not an error.
  child.stdin?.on('error', () => undefined).end(stdin)
  await once(child, 'close')
  return { code: child.exitCode ?? 255, ...printed }
}

const KEPT_OUTPUT_CHARACTERS = 64 * 1024
