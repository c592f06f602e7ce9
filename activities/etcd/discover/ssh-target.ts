import { existsSync } from 'node:fs'
import { homedir, userInfo } from 'node:os'
import { join } from 'node:path'
import { addressHint, bareAddress, isAddress } from '../../../dsl/util/address.ts'
import type { Host, SshSettings } from '../../../dsl/inventory/inventory.ts'
import { InputError } from '../../common/failure.ts'
import { runProgram } from '../../common/run-program.ts'

/** A host as a person names it: `[USER@]ADDRESS[:PORT]`. */
export interface Target {
  readonly address: string
  readonly user?: string
  readonly port?: number
}

/** Throws `InputError` with what to write instead. */
export function parseTarget(text: string): Target {
  const [, user, place = ''] = /^(?:([^@\s]+)@)?(.*)$/s.exec(text) ?? []
  const [, host = place, digits] = isAddress(place) ? [] : (/^(\[.*\]|[^:]*):(\d{1,5})$/.exec(place) ?? [])
  const port = digits === undefined ? undefined : Number(digits)
  if (!isAddress(host) || port === 0 || (port ?? 0) > 65_535)
    throw new InputError(
      `"${text}" is no host. Write [USER@]ADDRESS[:PORT], such as ops@10.0.0.1. ${addressHint(place)}`,
    )
  return {
    address: bareAddress(host),
    ...(user !== undefined && { user }),
    ...(port !== undefined && { port }),
  }
}

/** Settings that a person has given for all hosts. Paths are absolute. */
export type GivenSsh = Partial<SshSettings>

/** How to reach a host: its settings with each key to try, and the hosts on the way there. */
export interface SshRoute {
  readonly host: Host
  readonly identities: readonly string[]
  /** Hosts to connect through, by name. */
  readonly via: Readonly<Record<string, Host>>
}

/**
 * Finds out how this machine reaches a host. What a person has given wins, then OpenSSH's own configuration, which
 * `ssh -G` prints without connecting. Source: ssh(1), ssh_config(5).
 */
export async function findSshRoute(target: Target, given: GivenSsh): Promise<SshRoute> {
  const config = await sshConfig(target, given)
  const jumps = (config('proxyjump')[0] ?? 'none') === 'none' ? [] : (config('proxyjump')[0] ?? '').split(',')
  const last = given.via === undefined ? jumps.at(-1) : undefined
  const before = last === undefined ? undefined : await findSshRoute(parseTarget(last), withoutUser(given))
  const identities = given.identity === undefined ? keysIn(config('identityfile')) : [given.identity]
  const [, knownHosts = '~/.ssh/known_hosts'] = /^(\S+)/.exec(config('userknownhostsfile')[0] ?? '') ?? []
  const address = bareAddress(config('hostname')[0] ?? target.address)
  const via = given.via ?? before?.host.name
  return {
    host: {
      name: address.replace(/[^A-Za-z0-9._-]+/g, '-'),
      address,
      workDir: '/var/lib/quorate',
      ssh: {
        port: target.port ?? given.port ?? Number(config('port')[0] ?? 22),
        user: target.user ?? given.user ?? config('user')[0] ?? userInfo().username,
        identity: identities[0] ?? join(homedir(), '.ssh/id_ed25519'),
        knownHosts: given.knownHosts ?? atHome(knownHosts),
        sudo: false,
        ...(via !== undefined && { via }),
      },
    },
    identities,
    via: before === undefined ? {} : { ...before.via, [before.host.name]: before.host },
  }
}

const withoutUser = ({ user: _user, port: _port, ...others }: GivenSsh): GivenSsh => others

const atHome = (path: string): string => (path.startsWith('~/') ? join(homedir(), path.slice(2)) : path)

/** Without a configuration, ssh tries the keys with the usual names. */
const usualKeys = ['~/.ssh/id_ed25519', '~/.ssh/id_ecdsa', '~/.ssh/id_rsa']

const keysIn = (paths: readonly string[]): readonly string[] =>
  (paths.length === 0 ? usualKeys : paths).map(atHome).filter((path) => existsSync(path))

/** Returns the values of OpenSSH's configuration for a host, by key. There are none on a machine without `ssh`. */
async function sshConfig({ address, user, port }: Target, given: GivenSsh) {
  const login = user ?? given.user
  const argv = [
    'ssh',
    '-G',
    ...(login === undefined ? [] : ['-l', login]),
    ...(port === undefined ? [] : ['-p', String(port)]),
    address,
  ]
  const program = { argv, directory: homedir(), reads: true }
  const { code, stdout } = await runProgram(program, AbortSignal.timeout(10_000)).catch(() => ({
    code: 1,
    stdout: '',
  }))
  const lines = code === 0 ? stdout.split('\n') : []
  return (key: string): readonly string[] =>
    lines.flatMap((line) => (line.startsWith(`${key} `) ? [line.slice(key.length + 1).trim()] : []))
}
