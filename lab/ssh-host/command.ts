import { type ChildProcess, spawn } from 'node:child_process'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ServerChannel } from 'ssh2'
import { sendSignal } from '../marker.ts'

/** Runs a program over a channel in its own session, as sshd does. */
export function runCommand(
  channel: ServerChannel,
  [program, ...words]: readonly [string, ...string[]],
  cwd: string,
  env: Readonly<Record<string, string>>,
) {
  const child = spawn(program, words, { cwd, env, detached: true, stdio: 'pipe' })
  // A stream closes after an error, and the close is handled separately.
  for (const stream of [channel, channel.stderr, ...child.stdio]) stream?.on('error', () => {})
  channel.pipe(child.stdin)
  child.stdout.pipe(channel, { end: false })
  reportEnd(channel, child, program, forwardErrors(child.stderr, channel))
  let group = child.pid
  /** Sends a signal to the process group of the command. */
  const signal = (name: string): void => {
    if (group !== undefined) sendSignal(-group, `SIG${name}`)
  }
  /** Stops the command after the client disconnects: sends SIGHUP to its process group and closes its pipes. */
  const hangUp = (): void => {
    signal('HUP')
    for (const stream of child.stdio) stream?.destroy()
  }
  channel.on('close', hangUp)
  // From now on, the system may give the command's process ID to an unrelated process.
  child.once('close', () => (group = undefined))
  return { signal, hangUp }
}

/**
 * Sends stderr only while the client's window has room, because ssh2 would never resume it after stdout has waited.
 * Source: ssh2 1.17, `CHANNEL_WINDOW_ADJUST` in lib/server.js.
 */
async function forwardErrors(errors: Readable, channel: ServerChannel): Promise<void> {
  const outgoing: { readonly window: number; readonly state: string } = Object(channel.outgoing)
  try {
    for await (const chunk of errors as AsyncIterable<Buffer>) {
      while (outgoing.state === 'open' && outgoing.window < chunk.length) await sleep(5)
      channel.stderr.write(chunk)
    }
  } catch {
    // The client has disconnected.
  }
}

/** Sends the exit status when the command exits, and closes the channel once no process has its output open. */
function reportEnd(
  channel: ServerChannel,
  child: ChildProcess,
  program: string,
  errors: Promise<void>,
): void {
  child.on('error', (error) => {
    channel.stderr.write(`cannot start ${program}: ${error.message}\n`)
    channel.exit(127)
    channel.end()
  })
  child.on('exit', (code, signal) => {
    if (code !== null) channel.exit(code)
    else if (signal !== null) channel.exit(signal.slice('SIG'.length), false, '')
  })
  child.on('close', () => void errors.then(() => channel.end()))
}
