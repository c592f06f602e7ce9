// Downloads any missing binaries that the tests need. With `CI=true` it also installs Debian packages.
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { root, run } from './jest.mjs'
import { lastReleaseIn, otherNode, releases } from './versions.mjs'

const ci = process.env.CI === 'true'

const finderFor = async (say) =>
  (await import('../dist/lab/programs/binaries.js')).createBinaryFinder({ onProgress: say })

/** Provides only what `npm test` uses: Temporal and the two etcd versions needed for an upgrade. */
export async function provideForProcedures(say) {
  const finder = await finderFor(say)
  await Promise.all([finder.temporal(), finder.etcd('3.6').then(() => finder.etcd('3.5'))])
  return {}
}

/** Provides everything for `npm run test:full`. Returns the environment variables that tell the tests where it is. */
export async function provideForFull(say) {
  const finder = await finderFor(say)
  const fetched = async () => {
    await provideForProcedures(say)
    await provideObjectStore('seaweedfs', say)
    await finder.temporalTestServer()
    await finder.etcd('3.7')
    await provideRelease(say)
  }
  // Only one apt-get can run at a time.
  const installed = async () => {
    await provideSynapse(say)
    await provideHosts(say)
    await providePostgres(say)
    if (spawnSync('haproxy', ['-v']).status !== 0) await aptInstall('haproxy', say)
    if (spawnSync('socat', ['-V']).status !== 0) await aptInstall('socat', say)
    if (spawnSync('redis-server', ['--version']).status !== 0) await aptInstall('redis-server', say)
    const shells = ['tcsh', 'zsh', 'fish'].filter((shell) => spawnSync(shell, ['-c', 'true']).status !== 0)
    if (shells.length > 0) await aptInstall(shells.join(' '), say)
    return findBrowser(say)
  }
  const [browser] = await Promise.all([installed(), fetched()])
  return browser ? { QUORATE_CHROMIUM: browser } : {}
}

/** Provides everything for the campaign. Returns the same variables. */
export async function provideForCampaign(say) {
  await (await finderFor(say)).etcd('3.4')
  const environment = await provideForFull(say)
  await provideKubernetes(say)
  await provideOtherNode(say)
  await provideObjectStore('garage', say)
  // Since Debian 13, each Prometheus binary has its own package.
  const programs = ['squid', 'buildah', 'prometheus', 'promtool', 'prometheus-alertmanager']
  for (const name of programs) if (spawnSync(name, ['--version']).status !== 0) await aptInstall(name, say)
  return environment
}

/** Provides a second supported version of Node, from npm. */
async function provideOtherNode(say) {
  const { directory, name, program } = otherNode(await cacheDirectory())
  if (existsSync(program)) return
  say(`Fetching ${name} …`)
  mkdirSync(directory, { recursive: true })
  const quietly = ['--loglevel=error', '--no-audit', '--no-fund']
  await run('npm', ['install', '--prefix', directory, '--no-save', ...quietly, name])
}

/** Extracts the last release from this clone's history, then installs and builds it. */
async function provideRelease(say) {
  const directory = lastReleaseIn(await cacheDirectory())
  const commit = releases.at(-1)
  if (!existsSync(directory)) {
    const draft = mkdtempSync(`${directory}.`)
    const script = 'git cat-file -e "$1" && git archive "$1" | tar -x -C "$2"'
    if ((await run('sh', ['-c', script, 'sh', commit, draft])) !== 0) {
      rmSync(draft, { recursive: true })
      return say(`The test of an upgrade is skipped: this clone lacks ${commit}. Run git fetch --unshallow.`)
    }
    say(`Building the release ${commit} …`)
    await lendPackages(draft)
    renameSync(draft, directory)
  }
  const version = [join(directory, 'cli/bootstrap.mjs'), '--version']
  await run(process.execPath, version, { npm_config_prefer_offline: 'true' })
}

/** Hard-links this clone's packages into a checkout that needs the same ones, which saves a minute. */
async function lendPackages(checkout) {
  const packagesOf = (directory) => {
    const { packages } = JSON.parse(readFileSync(join(directory, 'package-lock.json'), 'utf8'))
    return JSON.stringify({ ...packages, '': undefined })
  }
  if (packagesOf(checkout) !== packagesOf(root)) return
  // Without the stamp of `cli/setup.mjs`, packages count as installed if they are newer than the lock file.
  const script =
    'cp -al node_modules "$1" 2>/dev/null && rm -f "$1/node_modules/.quorate-stamp" || rm -rf "$1/node_modules"'
  await run('sh', ['-c', script, 'sh', checkout])
}

const cacheDirectory = async () => (await import('../dist/lab/programs/binaries.js')).cacheDirectory()

/** Provides an S3-compatible server. */
async function provideObjectStore(kind, say) {
  const { provideConda } = await import('../dist/lab/programs/conda-programs.js')
  const why = await provideConda(kind, say)
  if (why !== undefined) say(`The tests of backups in S3 are skipped. ${why}`)
}

/** Provides the Matrix server for the chat tests. */
async function provideSynapse(say) {
  const { findSynapse, whyNoSynapse } = await import('../dist/lab/programs/synapse-program.js')
  if (whyNoSynapse() !== undefined) await aptInstall('python3-pip', say)
  const why = whyNoSynapse()
  if (why === undefined) await findSynapse(say)
  else say(`The tests of the chat on a Matrix server are skipped. ${why}`)
}

/** Provides the packages and the root file system of the hosts lab. */
async function provideHosts(say) {
  const { installHostsLabPackages, whyNoHostsLab } = await import('../dist/lab/hosts/requirements.js')
  if (ci && whyNoHostsLab() !== undefined) await installHostsLabPackages(say)
  const why = whyNoHostsLab()
  if (why !== undefined) {
    say(`The tests on real hosts are skipped. ${why}`)
    return
  }
  const { rootFileSystem } = await import('../dist/lab/hosts/root-file-system.js')
  await rootFileSystem([], say)
}

/** Provides kubelet, kubeadm and kube-apiserver. Without `CI=true` it does not build them, which takes half an hour. */
async function provideKubernetes(say) {
  const { findKubernetes } = await import('../dist/lab/programs/kubernetes-programs.js')
  try {
    await findKubernetes({ onProgress: say, build: ci })
  } catch (error) {
    say(`The tests on control planes of Kubernetes are skipped. ${error.message}`)
  }
}

/** Returns the path of Chromium for the browser tests. */
export async function findBrowser(say) {
  const [chosen, headless] = [process.env.QUORATE_CHROMIUM, '/usr/bin/chromium-headless-shell']
  const find = () =>
    [chosen, headless, '/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome']
      .filter(Boolean)
      .find((path) => existsSync(path))
  // The headless shell draws no browser windows, so it needs far less CPU time.
  if (!chosen && !existsSync(headless)) await aptInstall('chromium-headless-shell', say)
  const found = find()
  if (found === undefined)
    say(
      'No Chromium: the tests of pages are skipped. Install it (Debian: apt-get install chromium-headless-shell), or set QUORATE_CHROMIUM.',
    )
  return found
}

/** Provides Postgres and PgBouncer for the audit log tests. */
async function providePostgres(say) {
  const { whyNoPooler, whyNoPostgres } = await import('../dist/lab/postgres.js')
  for (const [name, whyNot] of [
    ['postgresql', whyNoPostgres],
    ['pgbouncer', whyNoPooler],
  ]) {
    if (whyNot() !== undefined) await aptInstall(name, say)
    const why = whyNot()
    if (why !== undefined) say(`The audit log tests that need it are skipped. ${why}`)
  }
}

/** Installs Debian packages. Does nothing without `CI=true`, root and apt-get. */
function aptInstall(name, say) {
  if (!ci || process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) return Promise.resolve()
  say(`Installing ${name} …`)
  // A fresh machine often updates itself on first boot, so another apt-get may hold the lock.
  const apt = 'apt-get -qq -o DPkg::Lock::Timeout=300'
  const script = `${apt} update; ${apt} install -y --no-install-recommends ${name}`
  return new Promise((resolve) => {
    const child = spawn('sh', ['-c', `{ ${script}; } >/dev/null`], {
      stdio: ['ignore', 2, 2],
      env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    })
    child.once('error', resolve)
    child.once('exit', resolve)
  })
}
