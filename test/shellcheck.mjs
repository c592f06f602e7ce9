// Runs ShellCheck on all scripts. Without one on the PATH, it unpacks Debian's package into the cache, which needs no root.
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { cacheDirectory } from '../dist/lab/programs/binaries.js'

const cwd = join(cacheDirectory(), 'shellcheck')

const fetchScript = `
set -e
mkdir -p lists/partial archives/partial
apt="apt-get -qq -o Dir::State::Lists=$PWD/lists -o Dir::Cache=$PWD -o APT::Sandbox::User=$(id -un)"
$apt update
$apt download shellcheck
dpkg-deb -x shellcheck_*.deb .
rm -rf lists archives ./*.deb ./*.bin`

function findShellcheck() {
  if (spawnSync('shellcheck', ['--version']).status === 0) return 'shellcheck'
  const program = join(cwd, 'usr/bin/shellcheck')
  if (!existsSync(program) && existsSync('/usr/bin/apt-get')) {
    console.error('Fetching ShellCheck …')
    mkdirSync(cwd, { recursive: true })
    spawnSync('sh', ['-c', fetchScript], { cwd, stdio: ['ignore', 2, 2] })
  }
  if (existsSync(program)) return program
  console.error('ShellCheck is missing. Install it (https://www.shellcheck.net), then try again.')
  return process.exit(1)
}

const scriptsIn = (directory) =>
  readdirSync(directory, { recursive: true })
    .filter((path) => path.endsWith('.sh'))
    .map((path) => join(directory, path))

const given = process.argv.slice(2)
const scripts = given.length > 0 ? given : ['.ci/run', ...['activities', 'lab'].flatMap(scriptsIn)]
const program = findShellcheck()

// The check takes a minute or more, so it is not repeated for scripts that passed with the same version and settings.
const inputs = [...scripts, '.shellcheckrc']
  .filter(existsSync)
  .map((path) => [path, readFileSync(path, 'utf8')])
const version = String(spawnSync(program, ['--version']).stdout)
const digest = createHash('sha256')
  .update(JSON.stringify([version, scripts, inputs]))
  .digest('hex')
const passed = join(cwd, `passed-${digest}`)
if (!existsSync(passed)) {
  process.exitCode = spawnSync(program, ['--format=gcc', ...scripts], { stdio: 'inherit' }).status ?? 1
  mkdirSync(cwd, { recursive: true })
  if (process.exitCode === 0 && given.length === 0) writeFileSync(passed, '')
}
