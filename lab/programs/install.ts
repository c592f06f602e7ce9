import { accessSync, constants, statSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { isAbsolute, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type HeldLock, tryLock } from '../lock.ts'
import type { OnProgress, InstallMethod } from './ways.ts'

/** The binaries of one version for one platform, stored in one cache directory. */
export interface ProgramSet {
  /** The directory name, such as `etcd-3.6.16-linux-x64`. */
  readonly name: string
  /** The name shown in messages, such as `etcd 3.6.16`. */
  readonly title: string
  readonly programs: readonly string[]
  /** Install methods, tried in order until one succeeds. */
  readonly ways: readonly InstallMethod[]
  /** Throws unless the binaries in the directory run and have the right version. */
  check?(directory: string): Promise<void>
}

export interface InstallOptions {
  /** Default: `cacheDirectory()`. */
  readonly cacheDirectory?: string
  /** Receives a progress line for each slow task. By default, the lines go to stderr. */
  readonly onProgress?: OnProgress | undefined
}

type Settings = { readonly cacheDirectory: string; readonly onProgress: OnProgress }

export type Installed =
  | { readonly kind: 'installed'; readonly directory: string }
  /** The error from each install method, such as `the official release: no response from …`. */
  | { readonly kind: 'failed'; readonly reasons: readonly string[] }

/** A binary could not be installed. The message says what was tried, why it failed and what to do. */
export class BinaryMissingError extends Error {
  override readonly name = 'BinaryMissingError'
}

export const PLATFORM = `${process.platform}-${process.arch}`

/** Returns `$QUORATE_CACHE` if set, otherwise a directory in the platform's cache location. */
export function cacheDirectory(
  env: NodeJS.ProcessEnv = process.env,
  platform: NodeJS.Platform = process.platform,
): string {
  const { QUORATE_CACHE: own, XDG_CACHE_HOME: xdg } = env
  if (own !== undefined && own !== '') {
    if (isAbsolute(own)) return own
    throw new Error(`QUORATE_CACHE must be an absolute path, but is "${own}". Correct it or unset it.`)
  }
  // The XDG specification says to ignore relative paths.
  if (xdg !== undefined && isAbsolute(xdg)) return join(xdg, 'quorate')
  return platform === 'darwin' ? join(homedir(), 'Library/Caches/quorate') : join(homedir(), '.cache/quorate')
}

/**
 * Like `installOnce`, but throws `BinaryMissingError` on failure. `remedy` tells the user what to do, and `onPath` says
 * why the binaries on the PATH were not used.
 */
export async function installOrThrow(
  set: ProgramSet,
  remedy: string,
  options: InstallOptions,
  onPath?: string,
): Promise<string> {
  const result = await installOnce(set, {
    cacheDirectory: options.cacheDirectory ?? cacheDirectory(),
    onProgress: options.onProgress ?? ((line) => process.stderr.write(`${line}\n`)),
  })
  if (result.kind === 'installed') return result.directory
  const tried = [...(onPath === undefined ? [] : [`the PATH: ${onPath}`]), ...result.reasons].join('; ')
  const title = set.title.charAt(0).toUpperCase() + set.title.slice(1)
  throw new BinaryMissingError(
    `${title} is required but could not be installed (${tried}). ${remedy}, then try again.`,
  )
}

/**
 * Returns the cache directory that holds the binaries, installing them first if they are missing. If several processes
 * need them, one installs while the others wait. The directory gets its final name only after all checks pass, so a
 * directory with that name is always complete.
 */
export async function installOnce(set: ProgramSet, options: Settings): Promise<Installed> {
  const directory = join(options.cacheDirectory, set.name)
  if (isWhole(directory, set.programs)) return { kind: 'installed', directory }
  await mkdir(options.cacheDirectory, { recursive: true })
  const lock = await waitForLock(directory, set, options)
  if (lock === undefined) return { kind: 'installed', directory }
  const beat = setInterval(() => lock.touch(), HOLDER_SIGN_OF_LIFE_MS)
  try {
    await removeLeftovers(directory, set, options)
    return await tryWays(directory, set, options)
  } finally {
    clearInterval(beat)
    lock.release()
  }
}

const HOLDER_SIGN_OF_LIFE_MS = 5_000
const HOLDER_GONE_AFTER_MS = 60_000
const WAIT_REPORT_MS = 10_000

/** Waits for the install lock. Returns undefined if another process has installed the binaries in the meantime. */
async function waitForLock(
  directory: string,
  set: ProgramSet,
  options: Settings,
): Promise<HeldLock | undefined> {
  let nextReportAt = 0
  for (;;) {
    const lock = tryLock(`${directory}.lock`, { staleAfterMs: HOLDER_GONE_AFTER_MS })
    if (lock.kind === 'locked') {
      if (!isWhole(directory, set.programs)) return lock
      lock.release()
      return undefined
    }
    if (lock.holder !== undefined && Date.now() >= nextReportAt) {
      options.onProgress(`${set.title}: waiting for process ${lock.holder.pid} to finish installing it`)
      nextReportAt = Date.now() + WAIT_REPORT_MS
    }
    await sleep(200)
    if (isWhole(directory, set.programs)) return undefined
  }
}

/** Removes incomplete directories. This process holds the lock, so no other process is using them. */
async function removeLeftovers(directory: string, set: ProgramSet, options: Settings): Promise<void> {
  await rm(directory, { recursive: true, force: true })
  for (const name of await readdir(options.cacheDirectory)) {
    if (!name.startsWith(draftPrefix(set))) continue
    await rm(join(options.cacheDirectory, name), { recursive: true, force: true })
  }
}

const draftPrefix = ({ name }: ProgramSet): string => `.${name}.`

async function tryWays(directory: string, set: ProgramSet, options: Settings): Promise<Installed> {
  const reasons: string[] = []
  for (const way of set.ways) {
    const draft = await mkdtemp(join(options.cacheDirectory, draftPrefix(set)))
    try {
      await way.install(draft, (line) => options.onProgress(`${set.title}: ${line}`))
      if (!isWhole(draft, set.programs)) throw new Error('an executable is missing')
      await set.check?.(draft)
      await writeFile(join(draft, 'origin.json'), `${JSON.stringify({ title: set.title, from: way.name })}\n`)
      await rename(draft, directory)
      options.onProgress(`${set.title}: installed from ${way.name}`)
      return { kind: 'installed', directory }
    } catch (error) {
      const reason = `${way.name}: ${error instanceof Error ? error.message : String(error)}`
      reasons.push(reason)
      options.onProgress(`${set.title}: ${reason}`)
    } finally {
      await rm(draft, { recursive: true, force: true })
    }
  }
  return { kind: 'failed', reasons }
}

function isWhole(directory: string, programs: readonly string[]): boolean {
  return programs.every((program) => isExecutable(join(directory, program)))
}

/** Returns true if a file is executable and not empty. A power failure can leave an empty file. */
export function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    const { size: sizeBytes, mode } = statSync(path)
    return sizeBytes > 0 && (mode & constants.S_IFMT) === constants.S_IFREG
  } catch {
    return false
  }
}
