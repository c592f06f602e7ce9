import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sshHostProgram } from '../layout.ts'

export type HostProcess = Awaited<ReturnType<typeof launchHost>>

export interface HostProcessOptions {
  readonly dir: string
  /** Default: any free port. */
  readonly port?: number
  /** The PATH for commands on the host. Default: the PATH of this process. */
  readonly path?: string
  /** The user's login shell. Default `/bin/sh`. */
  readonly shell?: string
  /** The maximum number of sessions per connection. Default 10. */
  readonly maxSessions?: number
}

/** Starts a lab host process. Resolves once it accepts connections. If it exits first, rejects with its output. */
export async function launchHost(options: HostProcessOptions) {
  const { dir, port = 0, path = process.env['PATH'], shell = '/bin/sh', maxSessions = 10 } = options
  const limits = ['--shell', shell, '--max-sessions', `${maxSessions}`]
  const argv = [sshHostProgram(), '--dir', dir, '--lab', 'test', '--port', `${port}`, ...limits]
  const child = spawn(process.execPath, argv, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, PATH: path },
  })
  const listening = await portOf(child)
  const key = readFileSync(join(dir, 'ssh_host_ed25519_key.pub'), 'utf8')
  return {
    port: listening,
    /** The host's public key, `ssh-ed25519 AAAA…`. */
    publicKey: key.split(' ').slice(0, 2).join(' ').trim(),
    /** Drops all connections to the host to simulate a network failure. */
    dropConnections: () => dropConnections(child),
    stop: () => stop(child),
  }
}

function portOf(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    let output = ''
    const listen = (chunk: Buffer): void => {
      output += chunk.toString('utf8')
      const port = /^listening on \S+:(\d+)\n/m.exec(output)?.[1]
      if (port !== undefined) resolve(Number(port))
    }
    child.stdout?.on('data', listen)
    child.stderr?.on('data', listen)
    child.once('error', reject)
    child.once('exit', (code) => reject(new Error(`The lab host exited with code ${code}: ${output.trim()}`)))
  })
}

function dropConnections(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    const listen = (chunk: Buffer): void => {
      if (!chunk.includes('cut ')) return
      child.stdout?.off('data', listen)
      resolve()
    }
    child.stdout?.on('data', listen)
    child.kill('SIGUSR2')
  })
}

async function stop(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  child.kill('SIGTERM')
  await once(child, 'exit')
}
