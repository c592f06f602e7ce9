import { maxVarsLength, validName, validVariable } from '../../dsl/inventory/inventory-schema.ts'
import { defined, type Json, type Values } from '../../dsl/util/json.ts'
import { effectiveVariables, type FlatGroup, flatGroups } from './inheritance.ts'
import type { AnsibleVariables, AnsibleListing } from './listing.ts'
import { type ImportedLogin, importLogin } from './login.ts'
import { type AddNote, type ImportNote, ImportNotes } from './notes.ts'
import { differingFrom, majorityValues, shareValues, type SharingGroup } from './shared-values.ts'
import type { JumpHost } from './ssh-arguments.ts'
import { carriedValue } from './values.ts'

/** Converts an Ansible inventory to the content of a Quorate inventory. */

export interface ImportOptions {
  /** True for a variable that the user does not want. */
  readonly omits: (name: string) => boolean
  /** Makes a path that is relative to the working directory relative to the new inventory. */
  readonly pathOf: (path: string) => string
}

export interface ImportedInventory {
  readonly defaults: Values
  readonly hosts: Values
  readonly groups: Values
  readonly notes: readonly ImportNote[]
}

interface ImportedHost {
  readonly name: string
  readonly login: ImportedLogin
  readonly vars: Values
}

/** Leaves room in a file of 256 KiB for the group's variables. */
const maxGroupLength = 220_000

export function convertListing(listing: AnsibleListing, options: ImportOptions): ImportedInventory {
  const notes = new ImportNotes()
  const flat = flatGroups(listing)
  const names = new Names(listing, notes)
  const hosts = new Map<string, ImportedHost>()
  for (const [host, given] of effectiveVariables(listing, flat)) {
    const found = importHost(host, given, options, (code, name) => notes.add(code, name, { host }))
    if (found) hosts.set(host, { ...found, name: names.ofHost(host) })
    else notes.add('no-address', host)
  }
  const { everyone, groups, labels } = importGroups(flat, hosts, { ...options, names, notes })
  for (const name of new Set([...listing.groups.values()].flatMap(({ children }) => children)))
    if (!listing.groups.has(name) && name !== 'ungrouped') notes.add('empty-group', name)
  const shared = shareValues(
    new Map([...hosts.values()].map(({ name, vars }) => [name, vars])),
    everyone,
    groups,
  )
  const logins = sshSettings([...hosts.values()], options, (address) => {
    const name = names.unused(`jump-${address}`)
    notes.add('jump-host', name)
    return name
  })
  // Ansible uses the ssh command, so logins may depend on its configuration.
  const ssh = { ...majorityValues(logins.map((login) => login.ssh)), transport: 'openssh' }
  const hostEntries = logins.map(({ name, address, ssh: own }) => [
    name,
    {
      address,
      ...nonEmpty({
        labels: labels.get(name) ?? {},
        ssh: differingFrom(ssh, own),
        vars: shared.hosts.get(name) ?? {},
      }),
    },
  ])
  const groupEntries = shared.groups.map(({ name, hosts: members, vars, overrides }) => [
    name,
    Object.keys(vars).length === 0 ? members : nonEmpty({ hosts: members, vars, overrides }),
  ])
  return {
    defaults: nonEmpty({ ssh, vars: shared.defaults }),
    hosts: Object.fromEntries(hostEntries),
    groups: Object.fromEntries(groupEntries),
    notes: notes.all(),
  }
}

const nonEmpty = (fields: Readonly<Record<string, Values | readonly Json[]>>): Values =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => Object.keys(value).length > 0))

/** Keeps the names of hosts and groups valid and distinct. */
class Names {
  readonly #hosts: AnsibleListing['hosts']
  readonly #taken: Set<string>
  readonly #notes: ImportNotes

  constructor({ hosts, groups }: AnsibleListing, notes: ImportNotes) {
    this.#hosts = hosts
    this.#taken = new Set([...hosts.keys(), ...groups.keys()])
    this.#notes = notes
  }

  ofHost(name: string): string {
    return validName.test(name) ? name : this.#renamed(name, name)
  }

  ofGroup(name: string): string {
    if (this.#hosts.has(name)) return this.#renamed(name, `${name}-group`)
    return this.ofHost(name)
  }

  unused(wish: string): string {
    const base = wish.replace(/[^\w.-]+/g, '-').replace(/^[._-]+|[._-]+$/g, '') || 'unnamed'
    let name = base
    for (let number = 2; this.#taken.has(name); number++) name = `${base}-${number}`
    this.#taken.add(name)
    return name
  }

  #renamed(name: string, wish: string): string {
    const newName = this.unused(wish)
    this.#notes.add('renamed', name, { newName })
    return newName
  }
}

const isSetting = (name: string): boolean => name.startsWith('ansible_')

function importHost(host: string, given: AnsibleVariables, { omits }: ImportOptions, note: AddNote) {
  const known = { ...given, inventory_hostname: host, inventory_hostname_short: host.split('.')[0] }
  const settings = Object.keys(given).filter(isSetting)
  const login = importLogin(
    host,
    new Map(settings.map((name) => [name, carriedValue(name, known, () => false)])),
    note,
  )
  return login && { login, vars: importVariables(Object.keys(given), known, omits, note) }
}

function importVariables(
  names: readonly string[],
  known: AnsibleVariables,
  omits: ImportOptions['omits'],
  note: AddNote,
): Values {
  const vars = new Map<string, Json>()
  for (const name of names.filter((one) => !isSetting(one) && !omits(one))) {
    const isValid = validVariable.test(name) && name !== '__proto__'
    const carried = isValid ? carriedValue(name, known, omits) : ({ code: 'variable-name' } as const)
    if ('code' in carried) note(carried.code, name)
    else vars.set(name, carried.value)
    if ('hasDecimalText' in carried) note('decimal', name)
  }
  let length = 1
  const sizes = [...vars].map(([name, value]) => ({
    name,
    size: JSON.stringify({ [name]: value }).length - 1,
  }))
  for (const { name, size } of sizes.toSorted((a, b) => a.size - b.size))
    if ((length += size) > maxVarsLength && vars.delete(name)) note('too-large', name)
  return Object.fromEntries(vars)
}

function importGroups(
  flat: readonly FlatGroup[],
  hosts: ReadonlyMap<string, ImportedHost>,
  { names, notes, omits }: ImportOptions & { readonly names: Names; readonly notes: ImportNotes },
) {
  const isExport = flat.some(({ vars }) => Object.keys(vars).length > 0)
  const labels = new Map<string, Values>()
  const groups: SharingGroup[] = []
  let everyone: SharingGroup = { name: 'all', hosts: [] }
  for (const { name, vars, hosts: listed } of flat) {
    const members = listed.flatMap((host) => hosts.get(host)?.name ?? [])
    // The notes of the hosts already cover what is left out here.
    const defines = isExport ? importVariables(Object.keys(vars), vars, omits, () => undefined) : undefined
    const group = { hosts: members, ...defined({ defines }) }
    if (name === 'all') everyone = { name, ...group }
    else if (name === 'ungrouped') continue
    else if (members.length === 0) notes.add('empty-group', name)
    else if (members.join("', '").length <= maxGroupLength)
      groups.push({ name: names.ofGroup(name), ...group })
    else {
      const label = names.ofGroup(name)
      for (const host of members) labels.set(host, { ...labels.get(host), [label]: 'true' })
      notes.add('large-group', label)
    }
  }
  return {
    everyone,
    labels,
    groups: isExport ? groups : groups.toSorted((a, b) => b.hosts.length - a.hosts.length),
  }
}

/** Returns the hosts with their `ssh` sections, followed by the jump hosts that the inventory lacks. */
function sshSettings(
  hosts: readonly ImportedHost[],
  { pathOf }: ImportOptions,
  nameOfJump: (address: string) => string,
) {
  const keyOf = (route: readonly JumpHost[]) =>
    JSON.stringify(route.map(({ address, port, user, identity }) => [address, port, user, identity]))
  // Without -i, a jump host is reached with any key, so that of its own entry will do.
  const known = new Map(
    hosts
      .filter(({ login }) => !login.isUnreachable)
      .flatMap(({ name, login: { identity, ...login } }) =>
        [login, { ...login, ...defined({ identity }) }].map(
          (last) => [keyOf([...login.jumps, last]), name] as const,
        ),
      ),
  )
  const added: ReturnType<typeof entry>[] = []
  function via(route: readonly JumpHost[], config: string | undefined): string | undefined {
    const last = route.at(-1)
    if (last === undefined || known.has(keyOf(route))) return known.get(keyOf(route))
    const name = nameOfJump(last.address)
    known.set(keyOf(route), name)
    added.push(entry(name, { ...last, jumps: route.slice(0, -1), ...defined({ config }) }))
    return name
  }
  function entry(name: string, login: ImportedLogin): { name: string; address: string; ssh: Values } {
    const { address, user, port, sudo, identity, config, jumps, isUnreachable } = login
    const paths = { identity: identity && pathOf(identity), config: config && pathOf(config) }
    const route = isUnreachable ? { transport: 'none' } : { via: via(jumps, config) }
    const settings = defined({
      user,
      port,
      ...paths,
      sudo,
      ...route,
      ...(isUnreachable && { config: undefined }),
    })
    return { name, address, ssh: settings }
  }
  return [...hosts.map(({ name, login }) => entry(name, login)), ...added]
}
