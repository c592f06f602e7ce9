import { existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'

export type LabLayout = ReturnType<typeof labLayout>
export type HostLayout = ReturnType<typeof hostLayout>

/** Returns the absolute paths of a process lab. */
export function labLayout(directory: string) {
  return {
    directory,
    inventory: join(directory, 'inventory.yaml'),
    /** The worker's private key for all hosts. */
    identity: join(directory, 'ssh', 'id_ed25519'),
    knownHosts: join(directory, 'ssh', 'known_hosts'),
    owner: join(directory, 'owner'),
    mark: join(directory, 'quorate-lab'),
  }
}

/** Returns the paths of a host: a directory with an SSH server and possibly an etcd member. */
export function hostLayout(directory: string, host: string) {
  const root = join(directory, 'hosts', host)
  return {
    root,
    /** The home directory for SSH logins. */
    home: join(root, 'home'),
    /** The directory where runs store jobs, copies and backups. */
    workDir: join(root, 'home', '.quorate'),
    bin: join(root, 'bin'),
    environment: join(root, 'etc', 'etcd.env'),
    dataDir: join(root, 'var', 'lib', 'etcd'),
    disabled: join(root, 'etc', 'etcd.disabled'),
    etcdLog: join(root, 'var', 'log', 'etcd.log'),
    sshLog: join(root, 'var', 'log', 'ssh.log'),
    authorizedKeys: join(root, 'home', '.ssh', 'authorized_keys'),
  }
}

type Offered = Readonly<Record<'version' | 'etcd' | 'etcdctl', string>> & {
  readonly etcdutl?: string | undefined
}

/** Populates the `binaries` directory next to an inventory, from which runs upload binaries to the hosts. */
export function offerBinaries(directory: string, versions: readonly Offered[]): void {
  for (const { version, ...programs } of versions) {
    const own = join(directory, 'binaries', version)
    rmSync(own, { recursive: true, force: true })
    mkdirSync(own, { recursive: true })
    for (const [name, path] of Object.entries(programs)) if (path) symlinkSync(path, join(own, name))
  }
}

export const sshHostProgram = (): string => join(packageRoot(), 'dist/lab/ssh-host/main.js')

/** Returns the root directory of this package, whether running from source or from `dist/`. */
export function packageRoot(from: string = import.meta.dirname): string {
  if (existsSync(join(from, 'package.json'))) return from
  const parent = dirname(from)
  if (parent === from)
    throw new Error(`No package.json found above ${import.meta.dirname}: the installation is incomplete.`)
  return packageRoot(parent)
}
