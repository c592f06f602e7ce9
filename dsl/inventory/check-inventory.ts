import { isAddress } from '../util/address.ts'
import { backupComplaints, type BackupSource } from './backup-settings.ts'
import type { JoinedParts } from './inventory-parts.ts'
import { describeConflict, hostsOfGroup, hostVariables } from './group-variables.ts'
import {
  type ClusterSource,
  type GroupSource,
  type InventorySource,
  maxVarsLength,
} from './inventory-schema.ts'
import { suggest } from '../util/near.ts'
import type { Problem } from '../yaml/problem.ts'
import { problemAt, type ProblemDetails } from '../yaml/source.ts'
import { entryOf, nodeAt, type Path, type YamlFile } from '../yaml/yaml-node.ts'
import { wrongAddress } from '../plugin/inventory-section.ts'
import { sections } from './plugins.ts'

interface Check {
  readonly fileAt: JoinedParts['fileAt']
  readonly inventory: InventorySource
  readonly problems: Problem[]
}

/** Checks the addresses and cross-references in a structurally valid inventory. */
export function checkInventory({ content: inventory, fileAt }: JoinedParts): readonly Problem[] {
  const check: Check = { fileAt, inventory, problems: [] }
  for (const [name, { address }] of Object.entries(inventory.hosts))
    if (!isAddress(address)) complain(check, ['hosts', name, 'address'], wrongAddress(address))
  checkVia(check)
  checkTransport(check)
  for (const [name, group] of Object.entries(inventory.groups)) checkGroup(check, name, group)
  checkVariables(check)
  for (const [name, cluster] of Object.entries(inventory.clusters)) checkCluster(check, name, cluster)
  for (const section of sections)
    section.check(inventory, {
      problems: check.problems,
      atValue: (...given) => complain(check, ...given),
      atKey: (...given) => complainAtKey(check, ...given),
      requireHost: (...given) => checkHost(check, ...given),
    })
  return check.problems
}

function complain({ fileAt, problems }: Check, path: Path, complaint: ProblemDetails): void {
  const { source, root } = fileOf(fileAt, path)
  problems.push(problemAt(source, nodeAt(root, path).range, complaint))
}

function complainAtKey({ fileAt, problems }: Check, path: Path, complaint: ProblemDetails): void {
  const { source, root } = fileOf(fileAt, path)
  const entry = entryOf(nodeAt(root, path.slice(0, -1)), String(path.at(-1)))
  problems.push(problemAt(source, entry?.keyRange ?? root.range, complaint))
}

function fileOf(fileAt: Check['fileAt'], path: Path): YamlFile {
  const file = fileAt(path)
  if (file === undefined) throw new Error(`No inventory file contains ${path.join('.')}.`)
  return file
}

/** The number of suggestions is limited, because each suggestion requires a comparison with every host name. */
const maxSuggestions = 10

/** Returns true if a host exists, and reports it otherwise. `advice` replaces the list of similar names. */
function checkHost(check: Check, path: Path, host: string, advice?: string): boolean {
  const { inventory, problems } = check
  if (Object.hasOwn(inventory.hosts, host)) return true
  const hint = problems.length < maxSuggestions ? suggest(host, Object.keys(inventory.hosts)) : undefined
  complain(check, path, { code: 'UNKNOWN_HOST', message: `Unknown host "${host}".`, hint: advice ?? hint })
  return false
}

/**
 * Rejects OpenSSH-only keys that ssh2 would ignore. Also rejects an alias in the defaults, because it would point all
 * hosts at one machine.
 */
function checkTransport(check: Check): void {
  const { hosts, defaults } = check.inventory
  if (defaults.ssh?.alias !== undefined)
    complain(check, ['defaults', 'ssh', 'alias'], {
      code: 'WRONG_VALUE',
      message: 'An alias refers to a single host, so it cannot be a default.',
      hint: 'Move it under that host. To share SSH settings between hosts, use "like".',
    })
  const hasOpenSsh = (name: string) => (hosts[name]?.ssh?.transport ?? defaults.ssh?.transport) === 'openssh'
  const names = Object.keys(hosts)
  const unused = [
    ...(names.length === 0 || names.some(hasOpenSsh) ? [] : [{ path: ['defaults'], ssh: defaults.ssh }]),
    ...names.flatMap((name) => (hasOpenSsh(name) ? [] : [{ path: ['hosts', name], ssh: hosts[name]?.ssh }])),
  ]
  for (const { path, ssh } of unused)
    for (const key of ['alias', 'like', 'config'] as const)
      if (ssh?.[key] !== undefined)
        complain(check, [...path, 'ssh', key], {
          code: 'WRONG_VALUE',
          message: `"${key}" only applies when using the OpenSSH client on the worker's machine.`,
          hint: 'Add "transport: openssh".',
        })
}

function checkVia(check: Check): void {
  const { hosts, defaults } = check.inventory
  const byDefault = (name: string) => (defaults.ssh?.via === name ? undefined : defaults.ssh?.via)
  const viaOf = (name: string) => hosts[name]?.ssh?.via ?? byDefault(name)
  for (const name of Object.keys(hosts)) {
    const via = viaOf(name)
    const path =
      hosts[name]?.ssh?.via === undefined ? ['defaults', 'ssh', 'via'] : ['hosts', name, 'ssh', 'via']
    if (via !== undefined && checkHost(check, path, via) && circles(name, viaOf)) {
      const message = `The connection to "${name}" through "${via}" loops back to "${name}".`
      complain(check, path, { code: 'VIA', message })
    }
  }
}

function circles(from: string, viaOf: (name: string) => string | undefined): boolean {
  const seen = new Set<string>()
  for (let name: string | undefined = from; name !== undefined; name = viaOf(name)) {
    if (seen.has(name)) return name === from
    seen.add(name)
  }
  return false
}

const onlyHosts = 'A group can only contain hosts, not other groups.'

function checkGroup(check: Check, name: string, group: GroupSource): void {
  const { inventory } = check
  if (Object.hasOwn(inventory.hosts, name)) {
    const message = `"${name}" is already the name of a host, which would make selections ambiguous. Rename the group.`
    complainAtKey(check, ['groups', name], { code: 'NAME_TAKEN', message })
  }
  const seen = new Set<string>()
  hostsOfGroup(group).forEach((host, index) => {
    const path = ['groups', name, ...(Array.isArray(group) ? [] : ['hosts']), index]
    if (seen.has(host))
      complain(check, path, { code: 'HOST_TWICE', message: `The group already lists "${host}".` })
    else checkHost(check, path, host, Object.hasOwn(inventory.groups, host) ? onlyHosts : undefined)
    seen.add(host)
  })
  if (Array.isArray(group)) return
  group.overrides?.forEach((other, index) => {
    if (Object.hasOwn(inventory.groups, other)) return
    const hint = suggest(other, Object.keys(inventory.groups))
    const message = `Unknown group "${other}".`
    complain(check, ['groups', name, 'overrides', index], { code: 'WRONG_VALUE', message, hint })
  })
}

function checkVariables(check: Check): void {
  const { byHost, conflicts } = hostVariables(check.inventory)
  // Many hosts usually share a conflict, and one example is enough.
  const reported = new Set<string>()
  for (const conflict of conflicts) {
    const { variable, groups } = conflict
    const key = [variable, ...groups].join(' ')
    if (reported.has(key)) continue
    reported.add(key)
    const path = ['groups', groups.at(-1) ?? '', 'vars', variable]
    complainAtKey(check, path, { code: 'VARIABLE_CONFLICT', ...describeConflict(conflict) })
  }
  for (const [host, vars] of byHost)
    if (JSON.stringify(vars).length > maxVarsLength)
      complainAtKey(check, ['hosts', host], {
        code: 'WRONG_VALUE',
        message: `With those of its groups and the defaults, the variables of "${host}" exceed ${maxVarsLength} characters as JSON.`,
        hint: 'Move long values into files, or into the runbook that uses them.',
      })
}

function checkCluster(check: Check, name: string, cluster: ClusterSource): void {
  const at = ['clusters', name]
  if (Object.keys(cluster.members).length === 0) {
    complainAtKey(check, at, { code: 'MISSING', message: `Cluster "${name}" has no members.` })
  }
  const seen = new Map<string, string>()
  for (const [member, host] of Object.entries(cluster.members)) {
    checkUse(check, [...at, 'members', member], host, seen, `member "${member}"`)
  }
  cluster.spares.forEach((host, index) => checkUse(check, [...at, 'spares', index], host, seen, asSpare))
  cluster.leftOut.forEach((host, index) => checkUse(check, [...at, 'leftOut', index], host, seen, 'left out'))
  if (cluster.backup) checkBackup(check, name, cluster.backup)
  if (cluster.tls) checkTls(check, name, cluster.tls)
}

function checkBackup(check: Check, name: string, backup: BackupSource): void {
  const at = ['clusters', name, 'backup']
  const places = Object.entries(backup.places).map(([place, { host }]) => ({ path: ['places', place], host }))
  for (const { path, host } of [{ path: [], host: backup.host }, ...places]) {
    if (host === undefined || !checkHost(check, [...at, ...path, 'host'], host)) continue
    const { hosts, defaults } = check.inventory
    const message = `There is no login on "${host}", so it cannot store backups.`
    if ((hosts[host]?.ssh?.transport ?? defaults.ssh?.transport) === 'none')
      complain(check, [...at, ...path, 'host'], { code: 'WRONG_VALUE', message })
  }
  for (const { path, ...complaint } of backupComplaints(backup))
    complain(check, [...at, ...path], { code: 'WRONG_VALUE', ...complaint })
}

function checkTls(check: Check, name: string, { cert, key }: NonNullable<ClusterSource['tls']>): void {
  if ((cert === undefined) === (key === undefined)) return
  const [given, missing] = cert === undefined ? ['key', 'cert'] : ['cert', 'key']
  const message = `"${given}" also requires "${missing}".`
  complainAtKey(check, ['clusters', name, 'tls', given], { code: 'MISSING', message })
}

const asSpare = 'a spare'

/** Checks that a host exists and is listed only once in its cluster. `as` describes its use: `member "m1"`. */
function checkUse(check: Check, path: Path, host: string, seen: Map<string, string>, as: string): void {
  const before = seen.get(host)
  if (!checkHost(check, path, host)) return
  if (before === undefined) seen.set(host, as)
  else if (as === asSpare && before !== as) {
    const message = `Host "${host}" cannot be a spare, because it runs ${before}.`
    complain(check, path, { code: 'SPARE_IS_MEMBER', message })
  } else {
    const message = `The cluster already lists host "${host}" as ${before}.`
    const hint =
      'To run several members on one machine, define a host for each, with the same address but its own ports, dataDir, service and config under "etcd".'
    complain(check, path, { code: 'HOST_TWICE', message, ...(as.startsWith('member') && { hint }) })
  }
}
