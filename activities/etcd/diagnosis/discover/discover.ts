import type { Inventory } from '../../../../dsl/inventory/inventory.ts'
import { ActionError, attempt, InputError } from '../../../common/failure.ts'
import { turns } from '../../../common/turns.ts'
import { destinationOf } from '../../../host/ssh/ssh-words.ts'
import { type Answered, scanHost } from './ask-host.ts'
import { groupIntoClusters, isAt, type ScannedHost } from './clusters.ts'
import { type Discovery, discoveryOf } from './discovery.ts'
import { createLogin, type Trust } from './log-in.ts'
import { freeName, knownHost } from './names.ts'
import type { Silent } from './remarks.ts'
import {
  findKnownRoute,
  findRouteLike,
  findSshRoute,
  type GivenSsh,
  parseTarget,
  type SshRoute,
} from './ssh-target.ts'
import { own } from '../../../../dsl/util/json.ts'
import { addressOf } from './membership.ts'

export interface DiscoverOptions {
  /** Hosts as the user specified them: `[USER@]ADDRESS[:PORT]`, or a host name from the inventory. */
  readonly hosts: readonly string[]
  /** The current inventory. Its settings are used for the hosts that it lists. */
  readonly inventory: Pick<Inventory, 'hosts' | 'clusters'>
  /** SSH settings for all other hosts. */
  readonly ssh: GivenSsh
  /** Formats the path of a key or known_hosts file for the inventory. */
  readonly shown: (path: string) => string
  /** The name of the cluster, if there is only one. */
  readonly cluster?: string | undefined
  readonly trust: Trust
  readonly onProgress: (line: string) => void
}

/** A discovery result whose connections are still open. */
export interface OpenDiscovery extends Discovery {
  /** Reads a file on one of the discovered hosts. Throws `ActionError` if that fails. */
  read(host: string, path: string): Promise<string>
  close(): Promise<void>
}

/** An etcd cluster rarely has more than seven members, so this is enough for many clusters at once. */
const mostHosts = 100

/**
 * Inspects hosts for etcd members, queries those members for the rest of the cluster, then inspects the remaining
 * hosts. Read-only. Throws `InputError` for an invalid host, and `ActionError` if no host responds.
 */
export async function discover(options: DiscoverOptions): Promise<OpenDiscovery> {
  if (options.hosts.length > mostHosts)
    throw new InputError(
      `Too many hosts: the maximum is ${mostHosts}, but ${options.hosts.length} were specified.`,
    )
  const inTurn = turns()
  // Prompts for different hosts must not interleave.
  const confirm: Trust['confirm'] = (unknown) => inTurn(() => options.trust.confirm(unknown))
  const logIn = createLogin({ ...options.trust, confirm })
  const asking: Asking = { ...options, logIn, answered: [], silent: [], tried: new Set() }
  const { answered: hosts, silent } = asking
  const close = async () => void (await Promise.all(hosts.map(({ session }) => session.close())))
  const users = usersOf(options.hosts)
  const named = await Promise.all(options.hosts.map((host, at) => wayOf(options, host, users[at])))
  try {
    await askAll(asking, named, true)
    if (hosts.length === 0) throw new ActionError(silent.map(({ why }) => why).join('\n'))
    if (groupIntoClusters(hosts).length === 0) await askAll(asking, await knownMembers(options), false)
    for (let next = await othersOf(asking); next.length > 0; next = await othersOf(asking))
      await askAll(asking, next, false)
    return {
      ...discoveryOf({ ...options, hosts, silent, nowMs: Date.now() }),
      read: async (name, path) => {
        const host = hosts.find((each) => each.name === name)
        if (host === undefined) throw new InputError(`${name} was not inspected during discovery.`)
        return host.session.read('cat -- "$1"', path)
      },
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

/** Returns routes to the members of the inventory's cluster, so that hosts without etcd can be added as spares. */
function knownMembers({ inventory, cluster }: DiscoverOptions): Promise<readonly SshRoute[]> {
  const [only, another] = Object.values(inventory.clusters).filter(
    ({ name, kind }) => kind === undefined && (cluster ?? name) === name,
  )
  const hosts = another ? [] : Object.values(only?.members ?? {})
  return Promise.all(
    hosts.flatMap((name) => inventory.hosts[name] ?? []).map((host) => findKnownRoute(inventory, host)),
  )
}

/** Returns the user for each host, defaulting to the previous host's user so that `ops@h1 h2` works. */
function usersOf(hosts: readonly string[]): readonly (string | undefined)[] {
  let user: string | undefined
  return hosts.map((host) => (user = /^([^@\s]+)@/.exec(host)?.[1] ?? user))
}

interface Asking extends DiscoverOptions {
  readonly logIn: ReturnType<typeof createLogin>
  readonly answered: (Answered & ScannedHost)[]
  /** Hosts that did not respond. */
  readonly silent: Silent[]
  /** The addresses of members whose hosts have already been tried. */
  readonly tried: Set<string>
}

async function wayOf({ inventory, ssh }: DiscoverOptions, text: string, user?: string): Promise<SshRoute> {
  const listed = own(inventory.hosts, text)
  if (listed) return findKnownRoute(inventory, listed)
  const target = parseTarget(text)
  const way = await findSshRoute({ ...target, ...(user !== undefined && { user }) }, ssh)
  const known = knownHost(inventory, [target.address, way.host.address], way.host.ssh.port)
  if (known && target.user === undefined) return findKnownRoute(inventory, known)
  // Any host in the inventory may be a jump host, because `defaults.ssh.via` can refer to it.
  return { ...way, via: { ...inventory.hosts, ...way.via } }
}

async function askAll(asking: Asking, ways: readonly SshRoute[], named: boolean): Promise<void> {
  const hosts = asking.answered
  const answers = await Promise.all(
    ways.map(async (way) => {
      asking.onProgress(`inspecting ${destinationOf(way.host)} …`)
      const answer = await attempt(async () => {
        const session = await asking.logIn(way)
        return scanHost(session).catch(async (error: unknown) => {
          await session.close()
          throw error
        })
      })
      if ('value' in answer) return [answer.value]
      asking.silent.push({ host: way.host, via: way.via, why: answer.why })
      return []
    }),
  )
  for (const answered of answers.flat()) {
    // The same host may be specified twice: by name and by address.
    const same = hosts.find((host) => isSame(host, answered))
    if (same === undefined) hosts.push({ ...answered, named, name: nameOf(asking, answered) })
    else await answered.session.close()
    if (same && !named && !isAt(same, answered.address)) {
      const why = `the SSH connection ended up on ${same.name} instead. Specify this host explicitly, as you would for ssh`
      asking.silent.push({ host: answered.host, via: answered.session.via, why })
    }
  }
}

function isSame(one: Answered, other: Answered): boolean {
  const machine = ({ session, look, host }: Answered) =>
    JSON.stringify([session.ownName, look.addresses, host.ssh.port])
  return machine(one) === machine(other)
}

function nameOf({ inventory, answered: hosts }: Asking, { host, look, session }: Answered): string {
  const unique = look.addresses.filter((address) => !/^(127\.|172\.17\.|::1$)/.test(address))
  const known =
    knownHost(inventory, [host.address], host.ssh.port) ?? knownHost(inventory, unique, host.ssh.port)
  if (known && !hosts.some(({ name }) => name === known.name)) return known.name
  const taken = new Set([...Object.keys(inventory.hosts), ...hosts.map(({ name }) => name)])
  return freeName([session.ownName, host.name], taken)
}

/**
 * Returns routes to member hosts not yet inspected. Each uses the SSH settings of the host that reported the member.
 */
async function othersOf(asking: Asking): Promise<readonly SshRoute[]> {
  const { inventory, answered: hosts, silent, tried, ssh } = asking
  for (const { host } of silent) tried.add(host.address)
  const [model] = hosts
  if (model === undefined || hosts.length + silent.length >= mostHosts) return []
  const members = groupIntoClusters(hosts)
    .flatMap(({ seats }) => seats.filter(({ host }) => host === undefined))
    .map(({ member }) => ({ name: member.name, address: addressOf(member) }))
  const unknown = [...new Map(members.map((member) => [member.address, member])).values()]
    .filter(
      ({ address }) => address !== '' && !tried.has(address) && !hosts.some((host) => isAt(host, address)),
    )
    .slice(0, mostHosts - hosts.length - silent.length)
  return Promise.all(
    unknown.map((member) => {
      tried.add(member.address)
      const known = knownHost(inventory, [member.address])
      return known ? findKnownRoute(inventory, known) : findRouteLike(model.session, member, ssh)
    }),
  )
}
