import { existsSync } from 'node:fs'
import { homedir, userInfo } from 'node:os'
import { join } from 'node:path'
import { addressHint, bareAddress, isAddress } from '../../../../dsl/util/address.ts'
import type { Host, Inventory, OpenSshSettings, SshSettings } from '../../../../dsl/inventory/inventory.ts'
import { listed } from '../../../../dsl/util/near.ts'
import { InputError } from '../../../common/failure.ts'
import { readSshConfig, settingsForOpenSsh, type SshConfig } from './ssh-config.ts'
import type { HowLoggedIn } from './ssh-remarks.ts'
import { defined } from '../../../../dsl/util/json.ts'

/** A host as specified by the user: `[USER@]ADDRESS[:PORT]`. */
export interface Target {
  readonly address: string
  readonly user?: string
  readonly port?: number
}

/** Parses `[USER@]ADDRESS[:PORT]`. Throws `InputError` with the expected format if it is invalid. */
export function parseTarget(text: string): Target {
  const [, user, place = ''] = /^(?:([^@\s]+)@)?(.*)$/s.exec(text) ?? []
  const [, host = place, digits] = isAddress(place) ? [] : (/^(\[.*\]|[^:]*):(\d{1,5})$/.exec(place) ?? [])
  const port = digits === undefined ? undefined : Number(digits)
  if (!isAddress(host) || port === 0 || (port ?? 0) > 65_535)
    throw new InputError(
      `"${text}" is not a valid host. The format is [USER@]ADDRESS[:PORT], such as ops@10.0.0.1. ${addressHint(place)}`,
    )
  return { address: bareAddress(host), ...defined({ user, port }) }
}

/** Settings that the user specified for all hosts. Paths are absolute. */
export interface GivenSsh
  extends Partial<Omit<SshSettings, 'openssh'>>, Pick<OpenSshSettings, 'config' | 'like'> {
  readonly transport?: 'openssh'
}

/** How to reach a host: its settings, the keys to try, and any jump hosts. */
export interface SshRoute extends HowLoggedIn {
  readonly host: Host
  readonly identities: readonly string[]
  /** Jump hosts, by name. */
  readonly via: Readonly<Record<string, Host>>
  /** The settings for connecting with `ssh`, in case ssh2 cannot log in. */
  readonly fallback?: Host | undefined
  /** True if the host is in the inventory. Its settings are used as they are. */
  readonly isKnown?: true
}

/** Determines how this machine reaches a host. User-specified settings override the OpenSSH configuration. */
export async function findSshRoute(target: Target, given: GivenSsh, jumps = 0): Promise<SshRoute> {
  const [user, port] = [target.user ?? given.user, target.port ?? given.port]
  const config = await readSshConfig({ name: target.address, config: given.config, user, port })
  const [hostname = target.address] = config.values('hostname').map(bareAddress)
  const identities = given.identity === undefined ? keysIn(config) : [given.identity]
  const { passphrase, sudoPassword, via } = given
  const direct = hostAt(isAddress(hostname) ? hostname : target.address, {
    port: port ?? Number(config.values('port')[0] ?? 22),
    user: user ?? config.values('user')[0] ?? userInfo().username,
    identity: identities[0] ?? join(homedir(), '.ssh/id_ed25519'),
    knownHosts: given.knownHosts ?? knownHostsIn(config),
    sudo: false,
    ...defined({ passphrase, sudoPassword, via }),
  })
  const alias = hostname.toLowerCase() === target.address.toLowerCase() ? undefined : target.address
  const openssh = defined({
    config: given.config,
    ...(alias === undefined ? { like: given.like } : { alias }),
    user,
    // Hosts that share an address are distinguished by port.
    port: direct.ssh.port === 22 ? port : direct.ssh.port,
    identity: given.identity,
    knownHosts: given.knownHosts,
  })
  const fallback = { ...direct, ssh: { ...direct.ssh, openssh } }
  const bySsh = { host: fallback, identities: [], via: {}, config }
  const withOpenSsh = (needsOpenSsh?: string): SshRoute => ({ ...bySsh, needsOpenSsh })
  if (given.transport === 'openssh') return withOpenSsh()
  const needs = settingsForOpenSsh(config)
  if (needs.length > 0) return withOpenSsh(`your SSH configuration sets ${listed(needs)}`)
  if (identities.some((key) => existsSync(`${key}-cert.pub`)))
    return withOpenSsh('your key has a certificate')
  const [printed = 'none'] = via === undefined ? config.values('proxyjump') : []
  // `ssh -G` also puts brackets around IPv4 addresses.
  const jump = printed.replace(/\[([\d.]+)\]/, '$1')
  if (jump === 'none') return { host: direct, identities, via: {}, fallback, config }
  const before =
    jumps < mostJumps ? await findSshRoute(parseTarget(jump), withoutUser(given), jumps + 1) : undefined
  if (before === undefined || before.host.ssh.openssh)
    return withOpenSsh('logging in to the bastion requires ssh')
  return {
    host: { ...direct, ssh: { ...direct.ssh, via: before.host.name } },
    identities,
    via: { ...before.via, [before.host.name]: before.host },
    fallback,
    config,
  }
}

/** Limits recursion, because ProxyJump settings can form a loop. */
const mostJumps = 5

/** Returns the route to a host in the inventory. */
export async function findKnownRoute({ hosts }: Pick<Inventory, 'hosts'>, host: Host): Promise<SshRoute> {
  const { alias, like, ...others }: OpenSshSettings = host.ssh.openssh ?? host.ssh
  const config = await readSshConfig({ ...others, name: alias ?? like ?? host.address })
  return { host, identities: [host.ssh.identity], via: hosts, config, isKnown: true }
}

/** Returns the route to a member's host from the SSH configuration, falling back to the route of the `model` host. */
export async function findRouteLike(
  model: Pick<SshRoute, 'host' | 'via' | 'config' | 'needsOpenSsh'>,
  { name, address }: { readonly name: string; readonly address: string },
  given: GivenSsh,
): Promise<SshRoute> {
  const { ssh } = model.host
  const { user, config = given.config, alias, like }: OpenSshSettings = ssh.openssh ?? { user: ssh.user }
  const find = (place: string) =>
    findSshRoute({ address: place, ...defined({ user }) }, { ...given, ...defined({ config }) })
  const own = isAddress(address) ? await find(address) : undefined
  const asTyped = (host: Host): Host => {
    const { alias: _same, ...openssh } = host.ssh.openssh ?? {}
    return hostAt(address, { ...host.ssh, openssh })
  }
  const fallback = own && asTyped(own.fallback ?? own.host)
  const way = { via: model.via, config: own?.config }
  if (ssh.openssh === undefined) {
    if (fallback && own.host.ssh.openssh) return { ...own, host: fallback, via: model.via }
    return { ...way, host: hostAt(address, ssh), identities: [ssh.identity], fallback }
  }
  const withOpenSsh = { ...way, identities: [], needsOpenSsh: model.needsOpenSsh }
  const byName = isAddress(name) ? await find(name) : undefined
  if (byName?.host.address === address)
    return { ...withOpenSsh, host: byName.fallback ?? byName.host, config: byName.config }
  const isCovered = model.config?.changed.every(
    (key) => key === 'hostname' || own?.config?.changed.includes(key),
  )
  const { alias: _other, ...shared } = ssh.openssh
  if (isCovered === true) return { ...withOpenSsh, host: hostAt(address, { ...ssh, openssh: shared }) }
  const openssh = { ...shared, like: alias ?? like ?? model.host.address }
  return { ...withOpenSsh, host: hostAt(address, { ...ssh, openssh }), config: model.config }
}

const hostAt = (address: string, ssh: SshSettings): Host => ({
  name: address.replace(/[^A-Za-z0-9._-]+/g, '-'),
  address,
  workDir: '/var/lib/quorate',
  ssh,
})

const withoutUser = ({ user: _user, port: _port, sudoPassword: _password, ...others }: GivenSsh): GivenSsh =>
  others

/** Expands `~` as ssh does, to the home directory in the user database. `$HOME` is only a fallback. */
function atHome(path: string): readonly string[] {
  if (!path.startsWith('~/')) return [path]
  return [...new Set([userInfo().homedir, homedir()])].map((home) => join(home, path.slice(2)))
}

/** The keys that ssh tries by default. */
const usualKeys = ['~/.ssh/id_ed25519', '~/.ssh/id_ecdsa', '~/.ssh/id_rsa']

function keysIn({ values }: SshConfig): readonly string[] {
  const paths = values('identityfile').length === 0 ? usualKeys : values('identityfile')
  return paths.flatMap((path) => atHome(path).find((each) => existsSync(each)) ?? [])
}

function knownHostsIn({ values }: SshConfig): string {
  const [first = '~/.ssh/known_hosts'] = values('userknownhostsfile')[0]?.split(' ') ?? []
  return first === 'none' ? '/dev/null' : (atHome(first)[0] ?? first)
}
