// Keeps test files in memory.
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, rmSync, statfsSync, symlinkSync, writeFileSync } from 'node:fs'
import { constants, freemem, tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'

const MEMORY = '/dev/shm'
/** The required free memory. Three concurrent labs use a third of it. */
const NEEDED_BYTES = 12 * 2 ** 30

/**
 * Points TMPDIR to an in-memory directory until this process exits, because etcd, Temporal and the databases sync to
 * disk on every write. The data survives when a process is killed, and power cuts act on disk images. Does nothing
 * if TMPDIR is set or there is not enough free memory.
 */
export function keepFilesInMemory(say) {
  if (process.env.TMPDIR !== undefined || !hasRoom()) return
  removeOld()
  const directory = join(MEMORY, `quorate-${process.pid}`)
  // Postgres runs as another user and must be able to read the directory.
  mkdirSync(directory, { mode: 0o755 })
  process.once('exit', () => remove(directory))
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.once(signal, () => process.exit(128 + constants.signals[signal]))
  // In some containers, programs cannot run from this file system.
  const program = join(directory, 'try')
  writeFileSync(program, '#!/bin/sh\n', { mode: 0o755 })
  if (spawnSync(program).status !== 0) return
  // All labs of this machine must share the list of ports in use.
  const ports = join(tmpdir(), 'quorate-ports')
  mkdirSync(ports, { recursive: true })
  symlinkSync(ports, join(directory, 'quorate-ports'))
  process.env.TMPDIR = directory
  say(`The files of the tests lie in memory, below ${directory}; set TMPDIR to have them elsewhere.`)
}

function hasRoom() {
  try {
    const { bavail, bsize } = statfsSync(MEMORY)
    return Math.min(bavail * bsize, freemem(), process.constrainedMemory() || Infinity) >= NEEDED_BYTES
  } catch {
    return false
  }
}

/** Removes the directories of earlier runs that were killed. */
function removeOld() {
  for (const name of readdirSync(MEMORY)) {
    const [, pid] = /^quorate-(\d+)$/.exec(name) ?? []
    if (pid !== undefined && !isRunning(Number(pid))) remove(join(MEMORY, name))
  }
}

function isRunning(pid) {
  try {
    return process.kill(pid, 0)
  } catch (error) {
    return error.code === 'EPERM'
  }
}

/** Removes a directory. If a process still writes there, the next run removes the rest. */
function remove(directory) {
  try {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
  } catch {
    return
  }
}
