import { type ChildProcess, spawn } from 'node:child_process'
import { constants } from 'node:os'
import type { ServerChannel } from 'ssh2'

/** Runs a program over a channel in its own session, as sshd does. */
export function runCommand(
  channel: ServerChannel,
  [program, ...words]: readonly [string, ...string[]],
  cwd: string,
  env: Readonly<Record<string, string>>,
) {
  const child = spawn(program, words, { cwd, env, detached: true, stdio: 'pipe' })
  connectStreams(channel, child)
  reportEnd(channel, child, program)
  /** Sends a signal to the process group of the command. */
  const signal = (name: string): void => signalGroup(child, name)
  /** Stops the command after the client disconnects: sends SIGHUP to its process group and closes its pipes. */
  const hangUp = (): void => {
    signal('HUP')
    child.stdin?.destroy()
    child.stdout?.destroy()
    child.stderr?.destroy()
  }
  channel.on('close', hangUp)
  return { signal, hangUp }
}

function connectStreams(channel: ServerChannel, child: ChildProcess): void {
  for (const stream of [channel, channel.stderr, child.stdin, child.stdout, child.stderr]) {
    stream?.on('error', ignore)
  }
  if (child.stdin !== null) channel.pipe(child.stdin)
  child.stdout?.pipe(channel, { end: false })
  child.stderr?.pipe(channel.stderr, { end: false })
}

/** Ignores a stream error. The stream closes after an error, and the close is handled separately. */
function ignore(): void {}

/** Sends the exit status when the command exits, and closes the channel once no process has its output open. */
function reportEnd(channel: ServerChannel, child: ChildProcess, program: string): void {
  child.on('error', (error) => {
    channel.stderr.write(`cannot start ${program}: ${error.message}\n`)
    channel.exit(127)
    channel.end()
  })
  child.on('exit', (code, signal) => {
    if (code !== null) channel.exit(code)
    else if (signal !== null) channel.exit(signal.slice('SIG'.length), false, '')
  })
  child.on('close', () => channel.end())
}

function signalGroup(child: ChildProcess, name: string): void {
  const signals: Readonly<Record<string, number>> = constants.signals
  const number = signals[`SIG${name}`]
  if (child.pid === undefined || number === undefined) return
  try {
    process.kill(-child.pid, number)
  } catch {
    // The process group has already exited.
  }
}
