import { spawn } from 'node:child_process'
import { ActionError } from './failure.ts'
import { asPieces, type OnPrint } from './output-piece.ts'

export interface LocalCommand {
  readonly argv: readonly string[]
  readonly stdin?: string
  /** The working directory. */
  readonly directory: string
  /** True if the program is read-only. Only read-only programs run during planning. */
  readonly reads: boolean
  readonly onPrint?: OnPrint | undefined
}

export interface ProgramResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

const longestOutput = 1_048_576

export function basicVariables(): NodeJS.ProcessEnv {
  const variables = ['PATH', 'HOME', 'USER', 'LANG', 'LC_ALL', 'TZ', 'TMPDIR'].flatMap((name) => {
    const value = process.env[name]
    return value === undefined ? [] : [[name, value] as const]
  })
  return Object.fromEntries(variables)
}

/**
 * Runs a program on the worker's machine. The program inherits only a few basic environment variables, because other
 * variables may contain secrets. If `signal` aborts or the output exceeds 1 MiB, the program and all its child
 * processes are killed.
 */
export function runProgram(
  { argv: [file = '', ...args], stdin = '', directory: cwd, onPrint }: LocalCommand,
  signal: AbortSignal,
): Promise<ProgramResult> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted()
    const child = spawn(file, args, { cwd, env: basicVariables(), detached: true })
    const output = { stdout: [] as Buffer[], stderr: [] as Buffer[] }
    const textOf = (stream: keyof typeof output): string => Buffer.concat(output[stream]).toString()
    const kill = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
      } catch {
        // The process has already exited.
      }
    }
    const onChunk = onPrint && asPieces(onPrint)
    let bytes = 0
    for (const stream of ['stdout', 'stderr'] as const)
      child[stream].on('data', (chunk: Buffer) => {
        onChunk?.(stream, chunk)
        bytes += chunk.length
        if (bytes <= longestOutput) output[stream].push(chunk)
        else kill()
      })
    signal.addEventListener('abort', kill, { once: true })
    // The program may exit without reading its input.
    child.stdin.on('error', () => undefined).end(stdin)
    child.once('error', (cause) =>
      reject(new ActionError(`Could not start ${file}: ${cause.message}.`, { cause })),
    )
    child.once('close', (code) => {
      signal.removeEventListener('abort', kill)
      const long = new ActionError(`${file} was killed because its output exceeded 1 MiB.`)
      if (bytes > longestOutput) reject(long)
      else resolve({ code: code ?? 1, stdout: textOf('stdout'), stderr: textOf('stderr') })
    })
  })
}
