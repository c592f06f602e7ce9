import { spawn } from 'node:child_process'
import { chmodSync, closeSync, mkdirSync, openSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { delimiter, join } from 'node:path'
import { type LabHostFacts, scriptVerbs } from './lab-inventory.ts'
import { type HostLayout, sshHostProgram } from './layout.ts'
import { type ProcessMark, markEnvironment, markOf } from './marker.ts'
import { pollUntil } from './poll.ts'
import type { EtcdBinaries } from './programs/binaries.ts'
import { readLabScript } from './script.ts'
import { collectOutput } from './programs/run-command.ts'

/** Everything needed to set up and start a lab host. */
export interface LabHostSetup {
  readonly facts: LabHostFacts
  readonly lab: string
  readonly user: string
}

/** The etcd binaries installed on every host. */
export type HostPrograms = Omit<EtcdBinaries, 'version'>

/** Creates the directories, scripts and symlinks of a host. */
export function layOutHost(
  layout: HostLayout,
  { etcd, etcdctl, etcdutl }: HostPrograms,
  publicKey: string,
  mark: ProcessMark,
): void {
  const directories = ['bin', 'etc', 'home/.ssh', 'var/lib', 'var/log', 'var/run']
  for (const name of directories) mkdirSync(join(layout.root, name), { recursive: true, mode: 0o700 })
  for (const [name, path] of Object.entries({ etcd, etcdctl, etcdutl }))
    if (path !== undefined) symlinkSync(path, join(layout.bin, name))
  for (const name of scriptVerbs.map((verb) => `etcd-${verb}`)) {
    writeFileSync(join(layout.bin, name), readLabScript(`host-scripts/${name}.sh`))
    chmodSync(join(layout.bin, name), 0o755)
  }
  writeFileSync(join(layout.root, 'etc/lab-mark'), `${markOf(mark)}\n`)
  writeFileSync(layout.authorizedKeys, publicKey, { mode: 0o600 })
}

export function markOfHost({ lab, facts }: LabHostSetup): ProcessMark {
  return { lab, host: facts.name }
}

/** Starts the host's SSH server and returns its PID. Throws with the log tail on failure. */
export async function startSsh(setup: LabHostSetup, signal: AbortSignal): Promise<number> {
  const { facts, user } = setup
  const args = ['--dir', facts.layout.root, '--port', String(facts.sshPort), '--address', facts.address]
  signal.throwIfAborted()
  const words = [sshHostProgram(), ...args, '--user', user, '--lab', markOf(markOfHost(setup))]
  const child = spawnWithLog(process.execPath, words, facts.layout.sshLog, hostEnvironment(setup))
  let ended = false
  child.once('exit', () => (ended = true)).once('error', () => (ended = true))
  child.unref()
  const answers = () => sshAnswers(facts.address, facts.sshPort, 1000)
  if (await pollUntil(answers, SSH_START_TIMEOUT_MS, 30, () => ended || signal.aborted)) return child.pid ?? 0
  signal.throwIfAborted()
  const failure = ended ? 'did not start' : `did not respond within ${SSH_START_TIMEOUT_MS / 1000} s`
  throw new Error(
    `The SSH server of lab host ${facts.name} ${failure} on ${facts.address}:${facts.sshPort}; ${logTail(facts.layout.sshLog)}`,
  )
}

/** Runs a script or program from the host's `bin`. Does not throw on a non-zero exit code. */
export async function runOnHost(setup: LabHostSetup, name: string, args: readonly string[] = []) {
  const program = join(setup.facts.layout.bin, name)
  const child = spawn(program, args, { env: hostEnvironment(setup), stdio: ['ignore', 'pipe', 'pipe'] })
  const { code, output } = await collectOutput(child)
  return { code, output: output.trim() }
}

/** Returns the PID of the host's etcd, or undefined if it is not running. */
export async function etcdPid(setup: LabHostSetup): Promise<number | undefined> {
  const { code, output } = await runOnHost(setup, 'etcd-status')
  const pid = /process (\d+)/.exec(output)?.[1]
  return code === 0 && pid !== undefined ? Number(pid) : undefined
}

/** Waits for all starts to settle, then throws the first error. This way no start keeps running in the background. */
export async function allOrFirstError(starts: readonly Promise<unknown>[]): Promise<void> {
  for (const outcome of await Promise.allSettled(starts)) {
    if (outcome.status === 'rejected') throw outcome.reason
  }
}

/** Starts a program in its own session. Its output is appended to a log. */
export function spawnWithLog(program: string, args: readonly string[], logFile: string, env = process.env) {
  const log = openSync(logFile, 'a')
  const child = spawn(program, args, { detached: true, env, stdio: ['ignore', log, log] })
  closeSync(log)
  return child
}

/** Returns the tail of a log as a clause for an error message. */
export function logTail(file: string, fromByte = 0): string {
  let text: string
  try {
    text = readFileSync(file).subarray(fromByte).toString().trimEnd()
  } catch {
    return `its log ${file} was not found`
  }
  const tail = text.split('\n').slice(-8)
  return text === ''
    ? `it has written nothing to its log ${file}`
    : `its log ${file} ends with:\n${tail.join('\n')}`
}

const SSH_START_TIMEOUT_MS = 30_000

function hostEnvironment(setup: LabHostSetup): NodeJS.ProcessEnv {
  const { layout } = setup.facts
  return {
    HOME: layout.home,
    USER: setup.user,
    PATH: [layout.bin, process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin'].join(delimiter),
    ...markEnvironment(markOfHost(setup)),
  }
}

/** Returns true if an SSH server sends its identification string within the timeout. */
export function sshAnswers(host: string, port: number, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port })
    const done = (answer: boolean) => {
      socket.destroy()
      resolve(answer)
    }
    socket.setTimeout(timeoutMs, () => done(false))
    // If the server closes without a greeting, there is no error and the timeout is cancelled, so handle `close`.
    socket.on('error', () => undefined).once('close', () => done(false))
    socket.once('data', (chunk) => done(chunk.toString().startsWith('SSH-')))
  })
}
