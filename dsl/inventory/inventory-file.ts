import { parseBytes } from '../util/duration.ts'
import { bareAddress } from '../util/address.ts'
import { checkInventory } from './check-inventory.ts'
import { hostsOfGroup, hostVariables } from './group-variables.ts'
import { type InventoryText, type JoinedParts, joinParts } from './inventory-parts.ts'
import type { ClusterSource, HostSource, InventorySource, SshSource } from './inventory-schema.ts'
import { backupFrom, type Resolve, withPath } from './backup-settings.ts'
import type { ClientTls, Cluster, Host, Inventory, OpenSshSettings, SshSettings } from './inventory.ts'
import { timeoutsFrom } from './timeouts.ts'
import { mapValues, defined, type Filled } from '../util/json.ts'
import type { Checked } from '../yaml/problem.ts'
import { sortProblems } from '../yaml/source.ts'
import { workDirOf, hostsIn } from '../plugin/inventory-section.ts'
import { ofSections, type SectionKey, sectionKeys } from './sections.ts'
import { defaultKind } from '../systems.ts'

interface Directories {
  /** The absolute directory of the inventory. Relative paths are resolved against it. */
  readonly baseDirectory: string
  /** The absolute directory for `~`. */
  readonly home: string
}

export type InventoryFile = InventoryText & Directories

/** Parses and validates an inventory. Host settings override cluster settings, which override the defaults. */
export function readInventory({ file, text, ...directories }: InventoryFile): Checked<Inventory> {
  const joined = checkedParts([{ file, text }])
  return joined.ok ? { ok: true, value: inventoryFrom(file, joined.value.content, directories) } : joined
}

/** Parses the files of a directory as one inventory. */
export function readInventoryDirectory(
  directory: string,
  texts: readonly InventoryText[],
  directories: Directories,
): Checked<Inventory> {
  const joined = checkedParts(texts)
  if (!joined.ok) return joined
  const { content, fileAt } = joined.value
  const fileOf = (...path: readonly string[]) => fileAt(path)?.source.file
  const parts = {
    defaults: fileOf('defaults'),
    hosts: mapValues(content.hosts, (_, name) => fileOf('hosts', name)),
    clusters: mapValues(content.clusters, (_, name) => fileOf('clusters', name)),
  }
  return { ok: true, value: { ...inventoryFrom(directory, content, directories), parts } }
}

/** The maximum number of problems reported. One missing file can cause a problem for each of its hosts. */
const maxProblems = 200

function checkedParts(texts: readonly InventoryText[]): Checked<JoinedParts> {
  const joined = joinParts(texts)
  const problems = joined.ok ? checkInventory(joined.value) : joined.problems
  return problems.length === 0
    ? joined
    : { ok: false, problems: sortProblems(problems).slice(0, maxProblems) }
}

function inventoryFrom(file: string, source: InventorySource, directories: Directories): Inventory {
  const resolve: Resolve = (path) => absolutePath(path, directories)
  const timed = Object.values(source.clusters).filter(({ timeouts }) => timeouts)
  const clustersOf = (host: string) => timed.filter((cluster) => hostsIn(cluster).includes(host))
  const { byHost } = hostVariables(source)
  return {
    file,
    hosts: mapValues(source.hosts, (host, name) => ({
      ...hostFrom(source, name, host, resolve),
      ...defined({ vars: byHost.get(name) }),
      ...withTimeouts(source, clustersOf(name)),
    })),
    ...(Object.keys(source.groups).length > 0 && { groups: mapValues(source.groups, hostsOfGroup) }),
    clusters: mapValues(source.clusters, (cluster, name) => clusterFrom(source, name, cluster, resolve)),
  }
}

/** Passes on the keys that need no conversion, so that a new one is declared only in the schema. */
function asWritten<Source extends object, Key extends keyof Source & string>(
  source: Source,
  converted: readonly Key[],
): Filled<Omit<Source, Key | SectionKey>> {
  const left = new Set([...converted, ...Object.keys({ ...sectionKeys.shared, ...sectionKeys.cluster })])
  return Object.assign(
    {},
    ...Object.entries(source).map(([key, value]) => !left.has(key) && { [key]: value }),
  )
}

function withTimeouts(
  { defaults }: InventorySource,
  clusters: readonly ClusterSource[],
): Pick<Host, 'timeouts'> {
  const own = clusters.map(({ timeouts }) => ({ ...defaults.timeouts, ...timeouts }))
  const timeouts = timeoutsFrom(own.length > 0 ? own : [defaults.timeouts ?? {}])
  return timeouts ? { timeouts } : {}
}

function hostFrom(source: InventorySource, name: string, host: HostSource, resolve: Resolve): Host {
  const { defaults } = source
  return {
    name,
    ...asWritten(host, []),
    address: bareAddress(host.address),
    ssh: sshFrom({ ...withoutItself(defaults.ssh, name), ...host.ssh }, resolve),
    workDir: workDirOf(source, name),
  }
}

/** Removes `via` if it names this host, so that a default jump host does not connect through itself. */
function withoutItself(ssh: SshSource | undefined, name: string): SshSource | undefined {
  if (ssh?.via !== name) return ssh
  const { via: _itself, ...others } = ssh
  return others
}

function sshFrom(ssh: SshSource, resolve: Resolve): SshSettings {
  const { passphrase, sudoPassword, transport } = ssh
  if (transport === 'none' || transport === 'local')
    return { ...sshFrom({ copy: 'relay' }, resolve), without: transport }
  return {
    ...asWritten(ssh, ['transport', 'alias', 'like', 'config']),
    ...(ssh.transport === 'openssh' && { openssh: openSshFrom(ssh, resolve) }),
    ...(passphrase !== undefined && { passphrase: withPath(passphrase, resolve) }),
    ...(sudoPassword !== undefined && { sudoPassword: withPath(sudoPassword, resolve) }),
    port: ssh.port ?? 22,
    user: ssh.user ?? 'root',
    identity: resolve(ssh.identity ?? '~/.ssh/id_ed25519'),
    knownHosts: resolve(ssh.knownHosts ?? '~/.ssh/known_hosts'),
    sudo: ssh.sudo ?? false,
  }
}

function openSshFrom(ssh: SshSource, resolve: Resolve): OpenSshSettings {
  const { alias, like, config, user, port, identity, knownHosts } = ssh
  return {
    ...(config !== undefined && { config: resolve(config) }),
    ...defined({ alias, like: alias === undefined ? like : undefined, user, port }),
    ...(identity !== undefined && { identity: resolve(identity) }),
    ...(knownHosts !== undefined && { knownHosts: resolve(knownHosts) }),
  }
}

/** Makes a path absolute and resolves `.` and `..`. */
export function absolutePath(path: string, { baseDirectory, home }: Directories): string {
  const whole = path === '~' || path.startsWith('~/') ? `${home}${path.slice(1)}` : path
  const parts: string[] = []
  for (const part of (whole.startsWith('/') ? whole : `${baseDirectory}/${whole}`).split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '' && part !== '.') parts.push(part)
  }
  return `/${parts.join('/')}`
}

function clusterFrom(
  source: InventorySource,
  name: string,
  cluster: ClusterSource,
  resolve: Resolve,
): Cluster {
  const { kind, leftOut, formerIds, tls, auth, backup, probe } = cluster
  const bandwidth = parseBytes(cluster.bandwidth ?? '')
  const hooks = mapValues({ ...source.defaults.hooks, ...cluster.hooks }, (names = []) => [
    ...new Set([names].flat()),
  ])
  return {
    name,
    ...asWritten(cluster, [
      'kind',
      'leftOut',
      'formerIds',
      'tls',
      'backup',
      'bandwidth',
      'timeouts',
      'hooks',
      'probe',
    ]),
    ...ofSections((section) => section.read(source, cluster, resolve)),
    ...(kind !== undefined && kind !== defaultKind && { kind }),
    members: cluster.members,
    spares: cluster.spares,
    ...(leftOut.length > 0 && { leftOut }),
    ...(formerIds.length > 0 && { formerIds }),
    ...(tls && { tls: filesOf(tls, resolve) }),
    ...(auth && { auth: { user: auth.user, password: withPath(auth.password, resolve) } }),
    ...(backup && { backup: backupFrom(backup, resolve) }),
    ...(bandwidth !== undefined && { bandwidth }),
    ...withTimeouts(source, [cluster]),
    ...(Object.keys(hooks).length > 0 && { hooks }),
    ...(probe && { probe }),
  }
}

function filesOf({ ca, cert, key }: NonNullable<ClusterSource['tls']>, resolve: Resolve): ClientTls {
  return { ca: resolve(ca), ...defined({ cert: cert && resolve(cert), key: key && resolve(key) }) }
}
