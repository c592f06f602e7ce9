// Removes outdated files from dist/, because npm would pack them: modules whose sources were deleted, and parts of the
// command from earlier builds.
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'

/**
 * Keeps parts from earlier builds for a day, because running processes may still load them. `now` removes them at once.
 */
export function prune(root, now = false) {
  const dist = join(root, 'dist')
  const directories = readdirSync(dist).filter((directory) => existsSync(join(root, directory)))
  const orphans = directories.flatMap((directory) =>
    readdirSync(join(dist, directory), { recursive: true })
      .map((path) => join(directory, path))
      .filter((path) => /\.(js|js\.map|d\.ts)$/.test(path))
      .filter((path) => !existsSync(join(root, path.replace(/\.(js|js\.map|d\.ts)$/, '.ts')))),
  )
  for (const path of [...orphans, ...oldParts(dist, now)]) rmSync(join(dist, path), { force: true })
}

const aDayMs = 24 * 60 * 60_000

function oldParts(dist, now) {
  const directory = join(dist, 'command')
  const used = new Set()
  const use = (name) => {
    if (used.has(name)) return
    used.add(name)
    for (const [, part] of readFileSync(join(directory, name), 'utf8').matchAll(/"\.\/([\w-]+\.js)"/g))
      if (existsSync(join(directory, part))) use(part)
  }
  use('main.js')
  return readdirSync(directory)
    .filter((name) => !used.has(name))
    .filter((name) => now || Date.now() - statSync(join(directory, name)).mtimeMs > aDayMs)
    .map((name) => join('command', name))
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  prune(dirname(dirname(process.argv[1])), process.argv.includes('--now'))
