import { createHash } from 'node:crypto'
import { chmod, copyFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createBinaryFinder, type EtcdBinaries } from '../programs/binaries.ts'
import { cacheDirectory, installOnce, type ProgramSet } from '../programs/install.ts'
import type { KubernetesPrograms } from '../programs/kubernetes-programs.ts'
import { runCommand } from '../programs/run-command.ts'
import type { OnProgress } from '../programs/ways.ts'
import { readLabScript, labScriptPath } from '../script.ts'

/** The user IDs on all lab hosts. */
export const etcdUserId = 980
export const opsUserId = 1000

/**
 * Returns the directory of the root file system that all hosts share: Debian trixie with systemd, OpenSSH and the
 * programs for every host kind. Only SSH, networking and the services of the packages in `more` are enabled. The file
 * system is read-only and cached; mmdebstrap rebuilds it in about 30 seconds when the packages or customize-root.sh
 * change.
 */
export async function rootFileSystem(more: readonly string[], say: OnProgress): Promise<string> {
  const all = [...packages, ...more]
  const recipe = createHash('sha256')
    .update(JSON.stringify([all, readLabScript(customize), etcdUserId, opsUserId]))
    .digest('hex')
    .slice(0, 12)
  return join(await createOnce(rootSet(`hosts-root-${recipe}`, all), say), 'root')
}

/**
 * Returns an overlay layer with `/opt/etcd/VERSION`. It is a copy, so that hosts cannot modify the cached binaries.
 */
export async function ensureEtcdLayer(binaries: EtcdBinaries, say: OnProgress): Promise<string> {
  const { version, etcd, etcdctl, etcdutl } = binaries
  const programs = { etcd, etcdctl, ...(etcdutl !== undefined && { etcdutl }) }
  return createOnce(layerSet(`etcd ${version}`, `opt/etcd/${version}`, programs), say)
}

/** Returns a layer with kubelet and kubeadm in `/usr/bin`. */
export async function ensureKubernetesLayer(
  { version, kubelet, kubeadm }: KubernetesPrograms,
  say: OnProgress,
): Promise<string> {
  return createOnce(layerSet(`kubernetes ${version}`, 'usr/bin', { kubelet, kubeadm }), say)
}

/** Finds the etcd binaries for a version such as `3.6.16` or `3.6`. */
export async function findEtcdVersion(version: string): Promise<EtcdBinaries> {
  const minor = etcdMinors.find((known) => version === known || version.startsWith(`${known}.`))
  if (minor === undefined)
    throw new Error(`A hosts lab cannot run etcd ${version}. Supported versions: ${etcdMinors.join(', ')}.`)
  const found = await createBinaryFinder().etcd(minor)
  if (version !== minor && version !== found.version)
    throw new Error(`etcd ${version} is not available. The available ${minor} release is ${found.version}.`)
  return found
}

const etcdMinors = ['3.4', '3.5', '3.6', '3.7'] as const

const packages = [
  'systemd',
  'systemd-sysv',
  'dbus',
  'openssh-server',
  'sudo',
  'ca-certificates',
  'openssl',
  'procps',
  'iproute2',
  'iputils-ping',
  'nftables',
  'iptables',
  'socat',
  'curl',
  'python3-minimal',
  'zstd',
  'age',
  'rsync',
  'haproxy',
  'daemontools',
  'docker.io',
  'docker-cli',
  'dnsmasq-base',
  'docker-compose',
  'libpam-systemd',
  'csh',
  'fish',
  'catatonit',
]

const customize = 'hosts/customize-root.sh'

/** Returns the cache directory with a part of the hosts' file systems, creating it first if it is missing. */
export async function createOnce(set: ProgramSet, say: OnProgress): Promise<string> {
  const result = await installOnce(set, { cacheDirectory: cacheDirectory(), onProgress: say })
  if (result.kind === 'installed') return result.directory
  throw new Error(`Could not create ${set.title}: ${result.reasons.join('; ')}.`)
}

function rootSet(name: string, debianPackages: readonly string[]): ProgramSet {
  return {
    name,
    title: 'the root file system of lab hosts',
    programs: ['sshd', 'haproxy', 'dockerd'].map((program) => `root/usr/sbin/${program}`),
    ways: [
      {
        name: 'mmdebstrap',
        async install(directory, say) {
          say('building with mmdebstrap (first use only, takes about 30 seconds)')
          const root = join(directory, 'root')
          const script = labScriptPath(customize).replaceAll("'", String.raw`'\''`)
          const hook = `--customize-hook=sh '${script}' "$1" ${etcdUserId} ${opsUserId}`
          await runCommand(
            'mmdebstrap',
            ['--variant=minbase', `--include=${debianPackages.join(',')}`, hook, 'trixie', root],
            { timeoutMs: 15 * 60_000 },
          )
          await chmod(root, 0o755)
        },
      },
    ],
  }
}

/** `paths` maps each binary's name on the hosts to its path on this machine. */
function layerSet(title: string, place: string, paths: Readonly<Record<string, string>>): ProgramSet {
  return {
    name: `hosts-${title.replace(' ', '-')}`,
    title: `${title} for lab hosts`,
    programs: Object.keys(paths).map((name) => `${place}/${name}`),
    ways: [
      {
        name: 'a copy',
        async install(directory) {
          await mkdir(join(directory, place), { recursive: true, mode: 0o755 })
          await chmod(directory, 0o755)
          for (const [name, path] of Object.entries(paths)) {
            await copyFile(path, join(directory, place, name))
            await chmod(join(directory, place, name), 0o755)
          }
        },
      },
    ],
  }
}
