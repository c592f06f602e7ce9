import { platform } from 'node:os'
import { programOnPath } from '../programs/program.ts'
import { runCommand } from '../programs/run-command.ts'

/** The Debian packages that a hosts lab needs. */
export const hostsLabPackages = [
  'debian-archive-keyring',
  'e2fsprogs',
  'iproute2',
  'mmdebstrap',
  'nftables',
  'openssh-client',
  'openssl',
  'systemd-container',
  'util-linux',
] as const

/** The properties of a machine that determine whether it can run a hosts lab. */
export interface MachineFacts {
  readonly system: NodeJS.Platform
  readonly isRoot: boolean
  /** The search path, in the format of `PATH`. */
  readonly path: string
}

/** Explains why a machine cannot run a hosts lab and how to fix that. Returns undefined if the machine is suitable. */
export function whyNoHostsLab(facts: MachineFacts = thisMachine()): string | undefined {
  if (facts.system !== 'linux')
    return 'A hosts lab requires Linux. Use `quorate up`, which runs on any platform.'
  if (!facts.isRoot)
    return 'A hosts lab requires root because it creates mounts, a network bridge and containers. Use sudo, or `quorate up`, which does not require root.'
  const missing = missingPrograms(facts)
  if (missing.length === 0) return undefined
  return `A hosts lab requires ${missing.join(', ')} on the PATH. Install the packages with \`quorate lab hosts install\`.`
}

/** Throws if this machine cannot run a hosts lab. */
export function requireHostsLab(): void {
  const why = whyNoHostsLab()
  if (why !== undefined) throw new Error(why)
}

/** Installs missing packages with apt-get. Throws if this process is not root, or if apt-get is missing or fails. */
export async function installHostsLabPackages(say: (line: string) => void): Promise<void> {
  const facts = thisMachine()
  if (facts.system !== 'linux' || !facts.isRoot) requireHostsLab()
  if (missingPrograms(facts).length === 0) return
  if (programOnPath('apt-get', facts.path) === undefined)
    throw new Error(
      `apt-get was not found. Install ${missingPrograms(facts).join(', ')} with your system's package manager.`,
    )
  const options = { timeoutMs: 10 * 60_000, env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' } }
  say(`Installing ${hostsLabPackages.join(', ')} …`)
  // A new machine often runs automatic updates first, so another apt-get may hold the lock. The package lists may be
  // usable even if they cannot be updated.
  const waiting = ['-qq', '-o', 'DPkg::Lock::Timeout=300']
  await runCommand('apt-get', [...waiting, 'update'], options).catch(() => undefined)
  await runCommand(
    'apt-get',
    [...waiting, 'install', '-y', '--no-install-recommends', ...hostsLabPackages],
    options,
  )
  requireHostsLab()
}

const programs = [
  'ip',
  'losetup',
  'mkfs.ext4',
  'mmdebstrap',
  'nft',
  'nsenter',
  'openssl',
  'ssh-keygen',
  'systemd-nspawn',
  'unshare',
]

function missingPrograms({ path }: MachineFacts): string[] {
  return programs.filter((name) => programOnPath(name, path) === undefined)
}

function thisMachine(): MachineFacts {
  return { system: platform(), isRoot: process.getuid?.() === 0, path: process.env['PATH'] ?? '' }
}
