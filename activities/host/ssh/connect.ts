import { readFile } from 'node:fs/promises'
import { connect as connectTcp } from 'node:net'
import type { Duplex } from 'node:stream'
import ssh2, { type ConnectConfig, type ServerHostKeyAlgorithm } from 'ssh2'
import { bracketed } from '../../../dsl/util/address.ts'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { ActionError, InputError, RefusedError } from '../../common/failure.ts'
import { type Contender, firstReached } from './race.ts'
import { Connection } from './connection.ts'
import { Login } from './login.ts'
import { fingerprint, judgeHostKey, knownHostName, knownKeyTypes } from './known-hosts.ts'
import { secrets } from '../../common/redact/secrets.ts'
import { messageOf } from '../../../dsl/util/text.ts'

export interface ConnectSettings {
  /** Covers TCP, key exchange and login together. */
  readonly connectTimeoutMs: number
  /** A dead link is detected after about `keepaliveCount + 1` intervals. */
  readonly keepaliveIntervalMs: number
  readonly keepaliveCount: number
  /** Called when the first bytes of the SSH server arrive. */
  readonly onGreeting?: () => void
}

export const defaultConnectSettings: ConnectSettings = {
  connectTimeoutMs: 10_000,
  keepaliveIntervalMs: 2_000,
  keepaliveCount: 3,
}

/** Connects to a host. Throws the errors of `logIn`, now or later when the connection needs another login. */
export async function connect(
  host: Host,
  via: Connection | undefined,
  settings: ConnectSettings,
): Promise<Connection> {
  const login = (): Promise<Login> => logIn(host, via, settings)
  return new Connection(host, await login(), login)
}

/**
 * Logs in to a host, over TCP or through `via`. The host key must match the known_hosts file. Throws `InputError` if a
 * file named in the inventory cannot be read, `RefusedError` for an invalid host key, and `ActionError` otherwise.
 */
async function logIn(host: Host, via: Connection | undefined, settings: ConnectSettings): Promise<Login> {
  const privateKey = await readNamed(host, 'ssh.identity', host.ssh.identity)
  secrets.addLines(`ssh.identity of ${host.name}`, privateKey.toString('latin1'))
  const knownHosts = (await readNamed(host, 'ssh.knownHosts', host.ssh.knownHosts)).toString('utf8')
  const deadline = Date.now() + settings.connectTimeoutMs
  const socket = via === undefined ? await openTcp(host, settings) : await openThrough(host, via, settings)
  const remaining = { ...settings, connectTimeoutMs: Math.max(1, deadline - Date.now()) }
  return authenticate(host, socket, { privateKey, knownHosts }, remaining)
}

/** Returns `etcd-1 (root@10.0.0.11:22)`, for messages. */
export const describeHost = ({ name, address, ssh }: Host): string =>
  `${name} (${ssh.user}@${bracketed(address)}:${ssh.port})`

async function readNamed(host: Host, field: string, path: string): Promise<Buffer> {
  try {
    return await readFile(path)
  } catch (cause) {
    throw new InputError(
      `Cannot read ${path}, which the inventory names as ${field} of host ${host.name}: ${messageOf(cause)}. ` +
        `Put the file there or correct ${field}.`,
      { cause },
    )
  }
}

function openTcp(host: Host, { connectTimeoutMs }: ConnectSettings): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connectTcp({ host: host.address, port: host.ssh.port, noDelay: true, keepAlive: true })
    const timer = setTimeout(() => socket.destroy(timedOut(connectTimeoutMs)), connectTimeoutMs)
    socket.once('error', (cause) => {
      clearTimeout(timer)
      reject(connectError(host, cause))
    })
    socket.once('connect', () => {
      clearTimeout(timer)
      socket.removeAllListeners('error')
      resolve(socket)
    })
  })
}

const timedOut = (timeoutMs: number): Error => new Error(`no answer within ${timeoutMs / 1000} s`)

async function openThrough(
  host: Host,
  via: Connection,
  { connectTimeoutMs }: ConnectSettings,
): Promise<Duplex> {
  const contender: Contender = async (signal) => {
    const dialled = await via.dial(host.address, host.ssh.port, signal)
    if ('stream' in dialled) return dialled
    return { silence: 'unknown', why: 'failed' in dialled ? dialled.failed || 'it failed' : dialled.cannot }
  }
  const result = await firstReached([contender], { leadMs: 0, timeoutMs: connectTimeoutMs })
  if ('stream' in result) return result.stream
  throw new ActionError(
    `Host ${describeHost(host)} cannot be reached through ${via.host.name}: ${result.why.replace(/\.$/, '')}. ` +
      `Check that ${via.host.name} reaches that address and allows TCP forwarding.`,
  )
}

interface Credentials {
  readonly privateKey: Buffer
  readonly knownHosts: string
}

function authenticate(
  host: Host,
  socket: Duplex,
  credentials: Credentials,
  settings: ConnectSettings,
): Promise<Login> {
  return new Promise((resolve, reject) => {
    const client = new ssh2.Client()
    let refusal: Error | undefined
    const verify = (key: Buffer): boolean => {
      refusal = refuseHostKey(host, credentials.knownHosts, key)
      return refusal === undefined
    }
    const fail = (cause: Error): void => {
      socket.destroy()
      reject(refusal ?? connectError(host, cause))
    }
    // The client may emit several errors, and an error without a listener ends the process.
    client.on('error', fail)
    client.once('close', () => fail(new Error('the host closed the connection')))
    client.once('ready', () => {
      client.removeAllListeners('error').removeAllListeners('close')
      resolve(new Login(client, socket))
    })
    try {
      client.connect({ ...clientConfig(host, credentials, settings), sock: socket, hostVerifier: verify })
      socket.once('data', () => settings.onGreeting?.())
    } catch (cause) {
      // ssh2 throws for an invalid private key.
      fail(cause instanceof Error ? cause : new Error(String(cause)))
    }
  })
}

function clientConfig(
  host: Host,
  { privateKey, knownHosts }: Credentials,
  settings: ConnectSettings,
): ConnectConfig {
  const types = knownKeyTypes(knownHosts, keyAddress(host), host.ssh.port)
  return {
    username: host.ssh.user,
    privateKey,
    authHandler: ['publickey'],
    readyTimeout: settings.connectTimeoutMs,
    keepaliveInterval: settings.keepaliveIntervalMs,
    keepaliveCountMax: settings.keepaliveCount,
    algorithms: { serverHostKey: preferKnown(types) },
  }
}

const hostKeyAlgorithms: readonly {
  readonly type: string
  readonly algorithms: readonly ServerHostKeyAlgorithm[]
}[] = [
  { type: 'ssh-ed25519', algorithms: ['ssh-ed25519'] },
  { type: 'ecdsa-sha2-nistp256', algorithms: ['ecdsa-sha2-nistp256'] },
  { type: 'ecdsa-sha2-nistp384', algorithms: ['ecdsa-sha2-nistp384'] },
  { type: 'ecdsa-sha2-nistp521', algorithms: ['ecdsa-sha2-nistp521'] },
  { type: 'ssh-rsa', algorithms: ['rsa-sha2-512', 'rsa-sha2-256'] },
]

/** Orders the algorithms so that a host with several keys shows one that known_hosts contains. */
function preferKnown(types: readonly string[]): ServerHostKeyAlgorithm[] {
  const known = hostKeyAlgorithms.filter(({ type }) => types.includes(type))
  const others = hostKeyAlgorithms.filter(({ type }) => !types.includes(type))
  return [...known, ...others].flatMap(({ algorithms }) => algorithms)
}

/** The known_hosts file has no key for a host. */
export class UnknownHostKeyError extends RefusedError {
  readonly host: Host
  /** The key that the host shows, in SSH's wire format. */
  readonly key: Buffer

  constructor(message: string, host: Host, key: Buffer) {
    super(message)
    this.host = host
    this.key = key
  }
}

const keyAddress = ({ address, ssh }: Host): string => ssh.keyOf ?? address

function refuseHostKey(host: Host, knownHosts: string, key: Buffer): Error | undefined {
  const verdict = judgeHostKey(knownHosts, keyAddress(host), host.ssh.port, key)
  const shown = `Host ${describeHost(host)} shows the key ${fingerprint(key)}`
  const file = host.ssh.knownHosts
  switch (verdict.kind) {
    case 'known':
      return undefined
    case 'absent':
      return new UnknownHostKeyError(
        `${shown}, and ${file} has no key for ${knownHostName(keyAddress(host), host.ssh.port)}. ` +
          'Compare the fingerprint with the one on the host itself, then add its key to that file.',
        host,
        key,
      )
    case 'revoked':
      return new RefusedError(
        `${shown}, which ${file}:${verdict.line} marks as revoked. Do not use this host.`,
      )
    case 'changed': {
      const expected = verdict.expected
        .map((entry) => `${entry.fingerprint} (line ${entry.line})`)
        .join(' or ')
      return new RefusedError(
        `${shown}, but ${file} expects ${expected}. Either the host was reinstalled, or somebody intercepts the ` +
          'connection. Check the fingerprint on the host itself before you change that file.',
      )
    }
  }
}

function connectError(host: Host, cause: Error): ActionError {
  return new ActionError(`Host ${describeHost(host)}: ${explain(host, cause)}`, { cause })
}

function explain(host: Host, cause: Error): string {
  const code = 'code' in cause ? cause.code : undefined
  const level = 'level' in cause ? cause.level : undefined
  if (code === 'ECONNREFUSED') {
    return 'the connection was refused. Start its SSH server, or correct address and ssh.port in the inventory.'
  }
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') {
    return 'its address cannot be resolved. Correct the address in the inventory, or the name service.'
  }
  if (level === 'client-authentication') {
    return (
      `login failed with the key ${host.ssh.identity}. ` +
      `Add its public half to ~/.ssh/authorized_keys of ${host.ssh.user}, or correct ssh.user and ssh.identity.`
    )
  }
  if (/privateKey/.test(cause.message)) {
    return `${host.ssh.identity} is not a usable private key (${cause.message}); passphrases are not supported.`
  }
  return `it cannot be reached: ${cause.message}. Check the host, the network, and address and ssh.port in the inventory.`
}
