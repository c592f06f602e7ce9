// Installs the dependencies and builds the package when necessary. The check takes a few milliseconds.
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

const packageDirectory = () => dirname(dirname(fileURLToPath(import.meta.url)))

/**
 * Installs and builds the package if necessary. On failure, throws an Error with a one-sentence message for the user.
 * If two processes call this at the same time, the second one waits.
 */
export async function makeReady(root = packageDirectory(), say = sayOnStderr) {
  if (!isClone(root) && !existsSync(mainIn(root)))
    throw new Error(
      'This Quorate installation is incomplete because npm did not run its build script. Reinstall it with --ignore-scripts=false.',
    )
  if (needsInstall(root))
    await withLock(root, say, async () => {
      if (needsInstall(root)) await install(root, say)
    })
  await makeBuilt(root, say)
}

/** Builds the package if necessary. Its dependencies must be installed. */
export async function makeBuilt(root = packageDirectory(), say = sayOnStderr) {
  if (needsBuild(root))
    await withLock(root, say, async () => {
      if (needsBuild(root)) await build(root, say)
    })
}

/** Returns true if node_modules is missing or was installed from a different package-lock.json. */
export function needsInstall(root) {
  const lock = join(root, 'package-lock.json')
  // An installed package has no lock file. npm installs its dependencies.
  if (!existsSync(lock)) return false
  const installed = join(root, 'node_modules', '.package-lock.json')
  if (!existsSync(installed)) return true
  const stamp = join(root, 'node_modules', STAMP)
  if (existsSync(stamp)) return !readFileSync(stamp).equals(readFileSync(lock))
  return statSync(lock).mtimeMs > statSync(installed).mtimeMs
}

/** Returns true if dist is missing or older than a source file. */
export function needsBuild(root) {
  const stamp = join(root, 'dist', STAMP)
  if (!isClone(root)) return false
  if (!existsSync(stamp) || !existsSync(mainIn(root))) return true
  return newestSource(root) > statSync(stamp).mtimeMs
}

const STAMP = '.quorate-stamp'
export const SOURCES = [
  'dsl',
  'disk',
  'workflows',
  'views',
  'runbook-tests',
  'activities',
  'audit',
  'worker',
  'client',
  'chatops',
  'console',
  'scripts',
  'cli',
  'lab',
  'bench',
]
const LOCK_TIMEOUT_MS = 10 * 60_000

/** Distinguishes a source checkout from an installed package, which contains only the built files. */
const isClone = (root) => existsSync(join(root, 'tsconfig.json'))
const mainIn = (root) => join(root, 'dist', 'command', 'main.js')

const sayOnStderr = (line) => process.stderr.write(`${line}\n`)

function newestSource(root) {
  const configs = readdirSync(root).filter((name) => /^(tsconfig.*|package)\.json$/.test(name))
  const files = [
    ...configs.map((name) => join(root, name)),
    ...SOURCES.flatMap((directory) => sources(join(root, directory))),
  ]
  return files.reduce((newest, file) => Math.max(newest, statSync(file).mtimeMs), 0)
}

function sources(directory) {
  if (!existsSync(directory)) return []
  return readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    // Avoid `join`, which would take longer than reading the directories.
    const path = `${directory}/${entry.name}`
    if (entry.isDirectory()) return sources(path)
    return /\.(ts|mjs)$/.test(entry.name) && !entry.name.endsWith('.test.ts') ? [path] : []
  })
}

async function install(root, say) {
  say('Installing dependencies (first run only, about a minute) …')
  const startedMs = Date.now()
  const quietly = ['--no-audit', '--no-fund', '--loglevel=error']
  // No dependency needs its install script. See docs/development/dependencies.md.
  await run('npm', ['ci', '--include=dev', '--ignore-scripts', ...quietly], {
    root,
    failure: 'Could not install dependencies',
    advice: 'check your network connection and npm configuration, then try again',
  })
  copyFileSync(join(root, 'package-lock.json'), join(root, 'node_modules', STAMP))
  say(`Installed in ${seconds(startedMs)}.`)
}

async function build(root, say) {
  say('Building Quorate …')
  const startedMs = Date.now()
  const failure = 'Could not build Quorate'
  const advice =
    'if you changed the source code, fix the errors above; otherwise remove dist/ and node_modules/ and try again'
  // Set the stamp file's time to the start of the build, so that a file saved during the build counts as newer.
  const startedAt = new Date(startedMs)
  await run(
    process.execPath,
    [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-b', 'tsconfig.json'],
    {
      root,
      failure,
      advice,
    },
  )
  for (const next of ['dist/worker/bundle.js', 'scripts/bundle.mjs', 'scripts/prune.mjs'])
    if (existsSync(join(root, next))) await run(process.execPath, [next], { root, failure, advice })
  writeFileSync(join(root, 'dist', STAMP), '')
  utimesSync(join(root, 'dist', STAMP), startedAt, startedAt)
  say(`Built in ${seconds(startedMs)}.`)
}

/** Runs a program and sends its output to stderr, because stdout is reserved for the command (`--json`). */
async function run(program, args, { root, failure, advice }) {
  const { spawn } = await import('node:child_process')
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      cwd: root,
      stdio: ['ignore', 2, 2],
    })
    child.once('error', (error) =>
      reject(new Error(`${failure}: ${program} failed to start (${error.message}); ${advice}.`)),
    )
    child.once('exit', (code, signal) => {
      if (code === 0) resolve()
      else reject(new Error(`${failure} (${program} exited with ${code ?? signal}); ${advice}.`))
    })
  })
}

async function withLock(root, say, work) {
  const release = await takeLock(root, say)
  try {
    await work()
  } finally {
    release()
  }
}

/** Acquires the lock, which is a directory. Takes over the lock if the owning process no longer exists. */
async function takeLock(root, say) {
  const lock = join(root, '.quorate', 'setup.lock')
  mkdirSync(dirname(lock), { recursive: true })
  const deadline = Date.now() + LOCK_TIMEOUT_MS
  let said = false
  for (;;) {
    try {
      mkdirSync(lock)
      writeFileSync(join(lock, 'pid'), String(process.pid))
      return () => rmSync(lock, { recursive: true, force: true })
    } catch (error) {
      if (error.code !== 'EEXIST') throw error
    }
    if (isAbandoned(lock)) {
      rmSync(lock, { recursive: true, force: true })
      continue
    }
    if (Date.now() > deadline)
      throw new Error(
        `Another process has been setting up Quorate for 10 minutes. If there is no such process, remove ${lock}.`,
      )
    if (!said) say('Another process is setting up Quorate. Waiting for it to finish …')
    said = true
    await new Promise((resolve) => setTimeout(resolve, 200))
  }
}

function isAbandoned(lock) {
  try {
    const pid = Number(readFileSync(join(lock, 'pid'), 'utf8'))
    process.kill(pid, 0)
    return false
  } catch (error) {
    if (error.code === 'EPERM') return false
    if (error.code === 'ESRCH') return true
    // The pid file is briefly missing after the lock is created. If it stays missing, the owner has died.
    return ageMs(lock) > 5_000
  }
}

function ageMs(path) {
  try {
    return Date.now() - statSync(path).mtimeMs
  } catch {
    return 0
  }
}

const seconds = (sinceMs) => `${((Date.now() - sinceMs) / 1000).toFixed(1)} s`
