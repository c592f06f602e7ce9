import { isLoopback, normalAddress } from '../../../../dsl/util/address.ts'
import { canonicalText } from '../../../../dsl/util/canonical.ts'
import { isJsonMap, type Json, own, type Values, listIn } from '../../../../dsl/util/json.ts'
import { etcdLayout } from '../../../../dsl/etcd/layout.ts'
import { type InventorySource, inventorySchema } from '../../../../dsl/inventory/inventory-schema.ts'
import { mapAt, valueAt, withValue } from '../../../../dsl/inventory/cluster-facts.ts'

/** The information discovered from hosts and members, in inventory form. */
export interface FoundInventory {
  readonly hosts: Readonly<Record<string, FoundHost>>
  readonly clusters: Readonly<Record<string, FoundCluster>>
}

export interface FoundHost {
  readonly address: string
  /** The SSH settings that this machine uses to log in. */
  readonly ssh: Values
  readonly workDir?: string
}

export interface FoundCluster {
  /** Host names by member name. */
  readonly members: Readonly<Record<string, string>>
  readonly spares: readonly string[]
  /** The etcd configuration by host, as far as it could be discovered. */
  readonly etcd: Readonly<Record<string, Values>>
  readonly tls?: Values
  readonly auth?: Values
  readonly managed?: Values
  readonly after?: Readonly<Record<'haproxy' | 'kubeApiserver', readonly Values[]>>
}

/**
 * Merges discovered information into inventory content. Writes only values that the inventory does not already have,
 * explicitly or by default. Preserves everything that cannot be discovered, such as labels and backups. `present` is
 * the content of a valid inventory, or `undefined`.
 */
export function inventoryWith(present: Values | undefined, found: FoundInventory): Values {
  const start = present ?? emptyWith(Object.values(found.hosts))
  const hosts = Object.entries(found.hosts).reduce(withHost, start)
  return Object.entries(found.clusters).reduce(
    (content, [name, cluster]) => withCluster(content, name, cluster),
    hosts,
  )
}

/** Creates an empty inventory whose defaults contain the SSH settings that all hosts share. */
function emptyWith(hosts: readonly FoundHost[]): Values {
  const [first, ...others] = hosts.filter(
    ({ ssh }) => ssh['transport'] !== 'none' && ssh['transport'] !== 'local',
  )
  const shared = Object.entries(first?.ssh ?? {}).filter(
    ([key, value]) =>
      others.every(({ ssh }) => same(ssh[key], value)) && !same(defaultsOf(first?.ssh)[key], value),
  )
  const defaults = shared.length === 0 ? {} : { defaults: { ssh: Object.fromEntries(shared) } }
  return { inventory: 1, ...defaults, hosts: {}, clusters: {} }
}

const sshDefaults: Values = {
  port: 22,
  user: 'root',
  identity: '~/.ssh/id_ed25519',
  knownHosts: '~/.ssh/known_hosts',
  sudo: false,
}

/** With OpenSSH, settings that the inventory omits come from the SSH configuration. */
const defaultsOf = (ssh: Values | undefined): Values =>
  ssh?.['transport'] === 'openssh' ? { sudo: false } : sshDefaults

const same = (one: Json | undefined, other: Json | undefined): boolean =>
  canonicalText({ value: one ?? null }) === canonicalText({ value: other ?? null })

/** Adds a host. An existing entry is left unchanged, because discovery has just connected with its settings. */
function withHost(content: Values, [name, { address, ssh, workDir }]: readonly [string, FoundHost]): Values {
  if (valueAt(content, ['hosts', name]) !== undefined) return content
  const defaults = { ...defaultsOf(ssh), ...mapAt(content, ['defaults', 'ssh']) }
  const own = Object.entries(ssh).filter(([key, value]) => !same(defaults[key], value))
  return withValue(content, ['hosts', name], {
    address,
    ...(own.length > 0 && { ssh: Object.fromEntries(own) }),
    ...(workDir !== undefined && { workDir }),
  })
}

function withCluster(content: Values, name: string, found: FoundCluster): Values {
  const at = ['clusters', name]
  const former = mapAt(content, at)
  const isNew = Object.keys(former).length === 0
  const running = new Set(Object.values(found.members))
  const spares = [...new Set([...textsOf(former['spares']), ...found.spares])].filter(
    (on) => !running.has(on),
  )
  const leftOut = textsOf(former['leftOut']).filter((host) => !running.has(host))
  const cluster: Values = {
    ...former,
    ...(found.managed && { managed: { ...mapAt(former, ['managed']), ...found.managed } }),
    members: found.members,
    ...((spares.length > 0 || former['spares'] !== undefined) && { spares }),
    ...(former['leftOut'] !== undefined && { leftOut }),
  }
  const keys = [...new Set(Object.values(found.etcd).flatMap((etcd) => Object.keys(etcd)))]
  const laidOut = keys.reduce(
    (now, key) => withLayout(now, { name, key, isNew, found }),
    withValue(content, at, cluster),
  )
  return withValue(laidOut, at, {
    ...mapAt(laidOut, at),
    ...(found.tls && { tls: found.managed ? found.tls : { ...found.tls, ...mapAt(former, ['tls']) } }),
    ...(found.auth && { auth: found.auth }),
    ...(found.after && afterWith(mapAt(former, ['after']), found.after)),
  })
}

interface LayoutKey {
  readonly name: string
  readonly key: string
  readonly isNew: boolean
  readonly found: FoundCluster
}

/** Applies one etcd setting. A value that most hosts share is set on the cluster. Other values are set per host. */
function withLayout(content: Values, { name, key, isNew, found }: LayoutKey): Values {
  const wanted = Object.entries(found.etcd).flatMap(([host, etcd]) => {
    const value = own(etcd, key)
    return value === undefined ? [] : [{ host, value }]
  })
  const differing = (now: Values) => {
    const source = inventorySchema.parse(now)
    return wanted.filter(({ host, value }) => !fits(layoutValue(source, name, host, key), value))
  }
  const wrong = differing(content)
  const usual = mostFrequent(wrong.map(({ value }) => value))
  // For a member that did not respond, only its URLs are known.
  const hasTold = (host: string) =>
    /^(peer|client)/.test(key) || own(found.etcd[host] ?? {}, 'dataDir') !== undefined
  const isForAll =
    !optionalKeys.has(key) ||
    Object.values(found.members).every((host) => !hasTold(host) || wanted.some((one) => one.host === host))
  const mayShare = !isOwn(key, usual) && isForAll && (isNew || wrong.length === wanted.length)
  const isShared = usual !== undefined && mayShare && wrong.length * 2 > wanted.length
  const shared = isShared ? withValue(content, ['clusters', name, 'etcd', key], usual) : content
  return (isShared ? differing(shared) : wrong).reduce(
    (now, { host, value }) => withValue(now, ['hosts', host, 'etcd', key], value),
    shared,
  )
}

/** A host cannot unset these keys if its cluster sets them. */
const optionalKeys: ReadonlySet<string> = new Set(['peerScheme', 'clientAddress', 'walDir', 'versionsDir'])

const isOwn = (key: string, value: Json | undefined): boolean =>
  key === 'address' || (key === 'clientAddress' && !(typeof value === 'string' && isLoopback(value)))

function layoutValue(source: InventorySource, cluster: string, host: string, key: string): unknown {
  const entry = source.clusters[cluster]
  return entry && Object.entries(etcdLayout(source, entry, host)).find(([name]) => name === key)?.[1]
}

/** True if a setting matches the discovered value. Keys that were not discovered are ignored. */
function fits(present: unknown, found: Json): boolean {
  if (isJsonMap(found) && typeof present === 'object' && present !== null)
    return Object.entries(found).every(([key, value]) => fits(Reflect.get(present, key), value))
  if (typeof present === 'string' && typeof found === 'string')
    return present === found || (!found.includes('/') && normalAddress(present) === normalAddress(found))
  return JSON.stringify(present) === JSON.stringify(found)
}

function mostFrequent(values: readonly Json[]): Json | undefined {
  const texts = values.map((value) => canonicalText({ value }))
  const count = (at: number) => texts.filter((text) => text === texts[at]).length
  return values[values.map((_, at) => at).toSorted((a, b) => count(b) - count(a) || a - b)[0] ?? -1]
}

/** Adds the external systems that list the members. Existing entries are left unchanged. */
function afterWith(former: Values, found: NonNullable<FoundCluster['after']>): Values {
  const place = (system: Json) =>
    isJsonMap(system) ? canonicalText([system['host'] ?? '', system['path'] ?? '']) : ''
  const lists = Object.entries(found).flatMap(([kind, systems]) => {
    const present = listIn(former[kind])
    const known = new Set(present.map(place))
    const added = systems.filter((system) => !known.has(place(system)))
    return added.length === 0 ? [] : [[kind, [...present, ...added]] as const]
  })
  return lists.length === 0 ? {} : { after: { ...former, ...Object.fromEntries(lists) } }
}

const textsOf = (value: Json | undefined): readonly string[] => listIn(value).map(String)
