import { createHash } from 'node:crypto'
import { chmod, copyFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { cacheDirectory, createBinaryFinder, type EtcdBinaries } from '../programs/binaries.ts'
import { installOnce, type ProgramSet } from '../programs/install.ts'
import type { KubernetesPrograms } from '../programs/kubernetes-programs.ts'
import { runCommand } from '../programs/run-command.ts'
import { labScript, labScriptPath } from '../script.ts'

/** The user IDs on all lab hosts. */
export const etcdUserId = 980
export const opsUserId = 1000

/**
 * Returns the directory of the hosts' common root file system: Debian trixie with systemd, OpenSSH and all programs
 * that a kind of host needs. Only SSH, the network and services of `more` packages are enabled. It is read-only and
 * cached. mmdebstrap creates it in about half a minute when its packages or customize-root.sh change.
 */
export async function rootFileSystem(more: readonly string[], say: (line: string) => void): Promise<string> {
  const all = [...packages, ...more]
  const recipe = createHash('sha256')
    .update(JSON.stringify([all, labScript(customize), etcdUserId, opsUserId]))
    .digest('hex')
    .slice(0, 12)
  return join(await installed(rootSet(`hosts-root-${recipe}`, all), say), 'root')
}

/**
 * Returns a layer with `/opt/etcd/VERSION` for the overlay. It is a copy, so that hosts cannot change the cached
 * programs.
 */
export async function etcdLayer(binaries: EtcdBinaries, say: (line: string) => void): Promise<string> {
  const { version, etcd, etcdctl, etcdutl } = binaries
  const programs = { etcd, etcdctl, ...(etcdutl !== undefined && { etcdutl }) }
  return installed(layerSet(`etcd ${version}`, `opt/etcd/${version}`, programs), say)
}

/** Returns a layer with kubelet and kubeadm in `/usr/bin`. */
export async function kubernetesLayer(
  { version, kubelet, kubeadm }: KubernetesPrograms,
  say: (line: string) => void,
): Promise<string> {
  return installed(layerSet(`kubernetes ${version}`, 'usr/bin', { kubelet, kubeadm }), say)
}

/** Finds the programs of a version, which may be `3.6.16` or `3.6`. */
export async function etcdOfVersion(version: string): Promise<EtcdBinaries> {
  const minor = etcdMinors.find((known) => version === known || version.startsWith(`${known}.`))
  if (minor === undefined)
    throw new Error(`A hosts lab cannot run etcd ${version}, only ${etcdMinors.join(', ')}.`)
  const found = await createBinaryFinder().etcd(minor)
  if (version !== minor && version !== found.version)
    throw new Error(`etcd ${version} is not available. The version for ${minor} is ${found.version}.`)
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

async function installed(set: ProgramSet, say: (line: string) => void): Promise<string> {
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
          say('creating it with mmdebstrap, which takes about half a minute, once')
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
    check: async () => undefined,
  }
}

/** `paths` are the programs on this machine by their names on the hosts. */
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
    check: async () => undefined,
  }
}
