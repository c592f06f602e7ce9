// Downloads the programs that the tests need, if they are missing. With `CI=true` it also installs Debian packages.
import { spawn, spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import process from 'node:process'

const ci = process.env.CI === 'true'

/** Provides everything for tests with these minor versions of etcd. Returns the path of Chromium, if there is one. */
export async function provide(minors, say) {
  const { createBinaryFinder } = await import('../dist/lab/programs/binaries.js')
  const finder = createBinaryFinder({ onProgress: say })
  const fetched = async () => {
    await provideObjectStore('seaweedfs', say)
    await finder.temporal()
    await finder.temporalTestServer()
    for (const minor of minors.filter((each) => each !== '3.4')) await finder.etcd(minor)
  }
  // Only one apt-get can run at a time.
  const installed = async () => {
    if (minors.includes('3.4')) await finder.etcd('3.4')
    await provideSynapse(say)
    await provideHosts(say)
    await providePostgres(say)
    if (spawnSync('haproxy', ['-v']).status !== 0) await aptInstall('haproxy', say)
    for (const shell of ['tcsh', 'zsh', 'fish'])
      if (spawnSync(shell, ['-c', 'true']).status !== 0) await aptInstall(shell, say)
    return findBrowser(say)
  }
  const [browser] = await Promise.all([installed(), fetched()])
  return browser
}

/** Provides a server with the interface of S3. */
export async function provideObjectStore(kind, say) {
  const { provideStore } = await import('../dist/lab/programs/store-programs.js')
  const why = await provideStore(kind, say)
  if (why !== undefined) say(`The tests of backups in S3 are skipped. ${why}`)
}

/** Provides Redis, which only the campaign needs. */
export async function provideRedis(say) {
  if (spawnSync('redis-server', ['--version']).status !== 0) await aptInstall('redis-server', say)
}

/** Provides a proxy and a builder of images, which only the campaign needs. */
export async function provideForDeploying(say) {
  for (const name of ['squid', 'buildah'])
    if (spawnSync(name, ['--version']).status !== 0) await aptInstall(name, say)
}

/** Provides Prometheus, promtool and Alertmanager, which only the campaign needs. */
export async function providePrometheus(say) {
  const has = (program) => spawnSync(program, ['--version']).status === 0
  // Since Debian 13 each has a package of its own.
  for (const program of ['prometheus', 'promtool', 'prometheus-alertmanager'])
    if (!has(program)) await aptInstall(program, say)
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

/** Provides kubelet, kubeadm and kube-apiserver, which only the campaign needs. Without `CI=true` it does not build them, which takes half an hour. */
export async function provideKubernetes(say) {
  const { findKubernetes } = await import('../dist/lab/programs/kubernetes-programs.js')
  try {
    await findKubernetes({ onProgress: say, build: ci })
  } catch (error) {
    say(`The tests on control planes of Kubernetes are skipped. ${error.message}`)
  }
}

/** Returns the path of Chromium for the tests of pages. */
export async function findBrowser(say) {
  const find = () =>
    [process.env.QUORATE_CHROMIUM, '/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome']
      .filter(Boolean)
      .find((path) => existsSync(path))
  if (find() === undefined) await aptInstall('chromium', say)
  const found = find()
  if (found === undefined)
    say(
      'No Chromium: the tests of pages are skipped. Install it (Debian: apt-get install chromium), or set QUORATE_CHROMIUM.',
    )
  return found
}

/** Provides Postgres and PgBouncer for the tests of the record. */
async function providePostgres(say) {
  const { whyNoPooler, whyNoPostgres } = await import('../dist/lab/postgres.js')
  for (const [name, whyNot] of [
    ['postgresql', whyNoPostgres],
    ['pgbouncer', whyNoPooler],
  ]) {
    if (whyNot() !== undefined) await aptInstall(name, say)
    const why = whyNot()
    if (why !== undefined) say(`The tests of the record that need it are skipped. ${why}`)
  }
}

/** Installs a Debian package. Does nothing without `CI=true`, root and apt-get. */
function aptInstall(name, say) {
  if (!ci || process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) return Promise.resolve()
  say(`Installing ${name} …`)
  // A fresh machine often updates itself at first, so another apt-get may hold the lock.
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
