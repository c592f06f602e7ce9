import { spawn } from 'node:child_process'
import { Socket } from 'node:net'

/**
 * Terminates `pid` when this process exits, even on `kill -9`. Sends SIGTERM, then SIGKILL after `graceMs`. Returns a
 * cancel function. Call that function once `pid` has exited, because the PID can be reused.
 */
export function endWithParent(pid: number | undefined, graceMs = 5_000): () => void {
  // A child that could not be started has no PID.
  if (pid === undefined) return () => undefined
  return runOnProcessExit(END, [String(pid), String(Math.ceil(graceMs / 1000))])
}

/**
 * Runs a shell script with the given arguments when this process exits. A watcher shell blocks on a pipe that closes
 * on exit. Returns a function that cancels the watcher.
 */
export function runOnProcessExit(script: string, words: readonly string[]): () => void {
  const watcher = spawn('sh', ['-c', `read -r _; ${script}`, 'quorate-watcher', ...words], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  watcher.on('error', () => undefined)
  watcher.unref()
  // A referenced pipe would keep this process alive.
  if (watcher.stdin instanceof Socket) watcher.stdin.unref()
  return () => {
    watcher.kill('SIGKILL')
    watcher.stdin.destroy()
  }
}

const END =
  'kill -TERM "$1" || exit 0; n=0; while [ "$n" -lt "$2" ]; do sleep 1; kill -0 "$1" || exit 0; n=$((n+1)); done; kill -KILL "$1"'
