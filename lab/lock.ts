import {
  mkdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { isAlive, startedTicks } from '../disk/process.ts'

/** The holder of a lock. `since` is an ISO time in UTC. `token` distinguishes holders in one process. */
export interface FileLockHolder {
  readonly pid: number
  readonly startedTicks?: string | undefined
  readonly host: string
  readonly since: string
  readonly token: string
}

export interface HeldLock {
  readonly kind: 'locked'
  /** Releases the lock, unless another holder has taken it over. Idempotent. */
  release(): void
  /** Renews the lock. Only needed with `staleAfterMs`. */
  touch(): void
}

export type LockAttempt =
  | HeldLock
  /** `holder` is undefined if the lock changed during the attempt. A retry may succeed. */
  | { readonly kind: 'held'; readonly holder: FileLockHolder | undefined }

export interface LockOptions {
  /** The lock expires if it is not renewed within this time. By default, it only expires when its process exits. */
  readonly staleAfterMs?: number
}

/**
 * Makes one attempt to acquire an inter-process lock, without waiting. Only throws if the directory is not writable.
 * The lock is a directory at `path` with a file that identifies the holder. The directory is prepared elsewhere and
 * renamed into place, so a lock always has a holder. The rename fails if another lock exists. A lock held by a dead
 * process is replaced.
 */
export function tryLock(path: string, options: LockOptions = {}): LockAttempt {
  if (readHolder(path) !== undefined && !removeIfStale(path, options)) return held(path)
  const holder: FileLockHolder = {
    pid: process.pid,
    startedTicks: startedTicks(process.pid),
    host: hostname(),
    since: new Date().toISOString(),
    token: crypto.randomUUID(),
  }
  const candidate = `${path}.${holder.token}`
  mkdirSync(candidate)
  try {
    writeFileSync(join(candidate, HOLDER_FILE), JSON.stringify(holder))
    renameSync(candidate, path)
  } catch (error) {
    rmSync(candidate, { recursive: true, force: true })
    if (codeOf(error) === 'EEXIST' || codeOf(error) === 'ENOTEMPTY') return held(path)
    throw error
  }
  return heldLock(path, holder)
}

const HOLDER_FILE = 'holder.json'

/** Validates a holder without zod, because every command loads this file and zod is slow to load. */
function isHolder(value: unknown): value is FileLockHolder {
  if (typeof value !== 'object' || value === null) return false
  const { pid, host, since, token }: { pid?: unknown; host?: unknown; since?: unknown; token?: unknown } =
    value
  return typeof pid === 'number' && [host, since, token].every((text) => typeof text === 'string')
}

/** An attempt to remove an expired lock is considered abandoned after this time. */
const REMOVAL_TAKES_AT_MOST_MS = 10_000

/**
 * The locks to release when this process exits. They share one listener, because Node limits the number of listeners.
 * After `kill -9`, the locks expire because their process is gone.
 */
const releasesAtExit = new Set<() => void>()
const releaseAll = (): void => releasesAtExit.forEach((release) => release())

function heldLock(path: string, holder: FileLockHolder): HeldLock {
  const release = () => {
    releasesAtExit.delete(release)
    if (readHolder(path)?.token === holder.token) moveAwayAndRemove(path)
  }
  releasesAtExit.add(release)
  if (!process.listeners('exit').includes(releaseAll)) process.once('exit', releaseAll)
  return {
    kind: 'locked',
    release,
    touch() {
      const now = new Date()
      if (readHolder(path)?.token === holder.token) utimesSync(join(path, HOLDER_FILE), now, now)
    },
  }
}

function held(path: string): LockAttempt {
  return { kind: 'held', holder: readHolder(path) }
}

function removeIfStale(path: string, options: LockOptions): boolean {
  if (!isStale(path, options)) return false
  // Another process may see the same expired lock. Without this guard, that process could remove our new lock.
  const removal = `${path}.removing`
  try {
    mkdirSync(removal)
  } catch (error) {
    if (codeOf(error) !== 'EEXIST') throw error
    if (ageMs(removal) > REMOVAL_TAKES_AT_MOST_MS) rmSync(removal, { recursive: true, force: true })
    return false
  }
  try {
    if (!isStale(path, options)) return false
    moveAwayAndRemove(path)
    return true
  } finally {
    rmdirSync(removal)
  }
}

function isStale(path: string, { staleAfterMs }: LockOptions): boolean {
  const holder = readHolder(path)
  if (holder === undefined) return false
  if (staleAfterMs !== undefined && ageMs(join(path, HOLDER_FILE)) > staleAfterMs) return true
  return holder.host === hostname() && !isAlive(holder.pid, holder.startedTicks)
}

/** Renames the directory before removing it, so that no new lock can appear in a directory that is being emptied. */
function moveAwayAndRemove(path: string): void {
  const away = `${path}.${crypto.randomUUID()}`
  try {
    renameSync(path, away)
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return
    throw error
  }
  rmSync(away, { recursive: true, force: true })
}

function readHolder(path: string): FileLockHolder | undefined {
  let text: string
  try {
    text = readFileSync(join(path, HOLDER_FILE), 'utf8')
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
  // A power failure can leave a corrupted file. Treat that as a lock with no holder.
  const nobody = { pid: 0, host: hostname(), since: '', token: '' }
  try {
    const holder: unknown = JSON.parse(text)
    return isHolder(holder) ? holder : nobody
  } catch {
    return nobody
  }
}

function ageMs(path: string): number {
  try {
    return Date.now() - statSync(path).mtimeMs
  } catch {
    return 0
  }
}

function codeOf(error: unknown): unknown {
  return typeof error === 'object' && error !== null && 'code' in error ? error.code : undefined
}
