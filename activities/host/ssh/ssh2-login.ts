import { readFile } from 'node:fs/promises'
import { connect as connectTcp } from 'node:net'
import type { Duplex } from 'node:stream'
import ssh2, { type ConnectConfig, type ServerHostKeyAlgorithm } from 'ssh2'
import { interactiveLoginMs } from '../../../dsl/inventory/timeouts.ts'
import type { Host } from '../../../dsl/inventory/inventory.ts'
import { ActionError, RefusedError } from '../../common/failure.ts'
import { dialWithin } from './race.ts'
import type { Connection } from './connection.ts'
import { fetchCertificate, hostKeyAlgorithms } from './fetch-certificate.ts'
import { type CertifiedKey, judgeHostCertificate } from './host-certificate.ts'
import { ChannelRefused, type ConnectSettings, HostSilent, Login, LoginRefused } from './login.ts'
import {
  authoritiesFor,
  hostKeyFingerprint,
  judgeHostKey,
  knownHostName,
  knownKeyTypes,
} from './known-hosts.ts'
import { describeHost } from './ssh-words.ts'
import { unreadable, type UserKeys, userKeys } from './user-keys.ts'
import { WireReader } from './wire.ts'
import { errorCodeOf } from '../../../dsl/util/text.ts'

/**
 * Logs in to a host with ssh2, over TCP or through `via`. The host key must match the known_hosts file. Throws
 * `InputError` if a file named in the inventory cannot be read, `RefusedError` for an invalid host key, and
 * `ActionError` otherwise.
 */
export function logInWithSsh2(
  host: Host,
  via: Connection | undefined,
  settings: ConnectSettings,
): Promise<Login> {
  const lateMs = Date.now() + settings.connectTimeoutMs + 1000
  return tryLogin(host, via, settings).catch((error: unknown) => {
    // A timeout that fires late means that this process was stalled, which says nothing about the host.
    if (Date.now() < lateMs || !(error instanceof ActionError) || error instanceof LoginRefused) throw error
    return tryLogin(host, via, settings)
  })
}

async function tryLogin(host: Host, via: Connection | undefined, settings: ConnectSettings): Promise<Login> {
  const keys = await userKeys(host, settings.agent)
  const knownHosts = await readFile(host.ssh.knownHosts, 'utf8').catch((cause: unknown) => {
    throw unreadable(host, 'knownHosts', cause)
  })
  const deadline = Date.now() + settings.connectTimeoutMs
  const remaining = () => ({ ...settings, connectTimeoutMs: Math.max(1, deadline - Date.now()) })
  const open = (limits: ConnectSettings) =>
    via ? openThrough(host, via, limits.connectTimeoutMs) : openTcp(host, limits)
  const [address, { port }] = [keyAddress(host), host.ssh]
  const hasKeys = knownKeyTypes(knownHosts, address, port).length > 0
  if (hasKeys || authoritiesFor(knownHosts, address, port).length === 0)
    return authenticate(host, await open(settings), { keys, knownHosts }, remaining())

  const id = `${host.ssh.via} ${host.address} ${port}`
  const kept = certificates.get(id)
  const certificate =
    kept ??
    (await fetchCertificate(await open(settings), remaining().connectTimeoutMs).catch((cause: Error) => {
      throw connectError(host, keys, cause)
    }))
  if (certificate) certificates.set(id, certificate)
  const certified = certificate
    ? judgeHostCertificate(certificate, { knownHosts, address, port }, Date.now())
    : { why: 'it has no certificate' }
  try {
    return await authenticate(host, await open(remaining()), { keys, knownHosts, certified }, remaining())
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error
    certificates.delete(id)
    if (kept === undefined) throw error
    return tryLogin(host, via, settings)
  }
}

/**
 * Caches each host's certificate, because sshd penalizes connections that never log in: sshd_config(5),
 * `PerSourcePenalties`.
 */
const certificates = new Map<string, Buffer>()

function openTcp(host: Host, { connectTimeoutMs, reachTimeoutMs }: ConnectSettings): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connectTcp({ host: host.address, port: host.ssh.port, noDelay: true, keepAlive: true })
    const limitTo = (ms: number) => setTimeout(() => socket.destroy(timedOut(ms)), ms)
    let timer = limitTo(connectTimeoutMs)
    // The shorter timeout begins after the name has been resolved.
    if (reachTimeoutMs !== undefined)
      socket.once('connectionAttempt', () => {
        clearTimeout(timer)
        timer = limitTo(reachTimeoutMs)
      })
    socket.once('error', (cause) => {
      clearTimeout(timer)
      const isSilent = ['', 'ETIMEDOUT', 'EHOSTUNREACH'].includes(errorCodeOf(cause))
      reject(unreached(host, cause, isSilent ? HostSilent : ActionError))
    })
    socket.once('connect', () => {
      clearTimeout(timer)
      socket.removeAllListeners('error')
      resolve(socket)
    })
  })
}

const timedOut = (timeoutMs: number): Error => new Error(`no response within ${timeoutMs / 1000} s`)

async function openThrough(host: Host, via: Connection, timeoutMs: number): Promise<Duplex> {
  const result = await dialWithin(timeoutMs, (signal) => via.dial(host.address, host.ssh.port, signal))
  if ('stream' in result) return result.stream
  throw new ActionError(
    `Host ${describeHost(host)} is unreachable through ${via.host.name}: ${result.why.replace(/\.$/, '')}. ` +
      `Check that ${via.host.name} can reach that address and allows TCP forwarding.`,
  )
}

interface Credentials {
  readonly keys: UserKeys
  readonly knownHosts: string
  /** Set if known_hosts has only a CA for the host. */
  readonly certified?: CertifiedKey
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
      refusal = refuseHostKey(host, credentials, key)
      return refusal === undefined
    }
    const fail = (cause: Error): void => {
      // If the agent refuses to sign with one key, ssh2 tries the next.
      if (levelOf(cause) === 'agent') return
      clearTimeout(timer)
      socket.destroy()
      reject(refusal ?? connectError(host, credentials.keys, cause))
    }
    let timer = setTimeout(
      fail,
      settings.connectTimeoutMs,
      new Error('Timed out while waiting for handshake'),
    )
    // The host has responded by this point, and the agent may prompt the user before signing.
    credentials.keys.onAgent(() => {
      clearTimeout(timer)
      const late = `The login with the SSH agent did not finish within ${interactiveLoginMs / 1000} s. Confirm the key if the agent prompts you.`
      timer = setTimeout(
        () => fail((refusal = new LoginRefused(`Host ${describeHost(host)}: ${late}`))),
        interactiveLoginMs,
      )
    })
    // The client may emit several errors, and an error without a listener crashes the process.
    client.on('error', fail)
    client.once('close', () => fail(new Error('the host closed the connection')))
    client.once('ready', () => {
      clearTimeout(timer)
      client.removeAllListeners('error').removeAllListeners('close')
      resolve(loginOver(client, socket))
    })
    client.connect({ ...clientConfig(host, credentials, settings), sock: socket, hostVerifier: verify })
    socket.once('data', () => settings.onGreeting?.())
  })
}

function loginOver(client: ssh2.Client, socket: Duplex): Login {
  const login = new Login({
    exec: (line) =>
      new Promise((resolve, reject) => {
        client.exec(line, (error, channel) => (error ? reject(error) : resolve(channel)))
      }),
    forward: (address, port) =>
      new Promise((resolve, reject) => {
        client.forwardOut('127.0.0.1', 0, address, port, (error, channel) =>
          error ? reject(asRefusal(error)) : resolve(channel),
        )
      }),
    end: () => void client.end(),
    destroy: () => void socket.destroy(),
  })
  // A channel through a bastion stays half-open when the host closes the connection.
  client.once('end', () => login.lose()).once('close', () => login.lose())
  client.on('error', ({ message }) => login.lose(message))
  return login
}

const asRefusal = (error: Error): Error =>
  'reason' in error && typeof error.reason === 'number'
    ? new ChannelRefused(error.reason, error.message.replace(/^.*open failure: ?/, ''))
    : error

function clientConfig(
  host: Host,
  { keys, knownHosts, certified }: Credentials,
  settings: ConnectSettings,
): ConnectConfig {
  const types =
    certified && 'key' in certified
      ? [new WireReader(certified.key).text()]
      : knownKeyTypes(knownHosts, keyAddress(host), host.ssh.port)
  return {
    username: host.ssh.user,
    authHandler: [...keys.methods],
    readyTimeout: 0,
    keepaliveInterval: settings.keepaliveIntervalMs,
    keepaliveCountMax: settings.keepaliveCount,
    algorithms: { serverHostKey: preferKnown(types) },
  }
}

/** Orders the algorithms so that a host with several keys presents one that known_hosts contains. */
function preferKnown(types: readonly string[]): ServerHostKeyAlgorithm[] {
  const isKnown = (algorithm: string) => types.includes(algorithm.startsWith('rsa-') ? 'ssh-rsa' : algorithm)
  return [...hostKeyAlgorithms.filter(isKnown), ...hostKeyAlgorithms.filter((one) => !isKnown(one))]
}

/** The known_hosts file has no key for a host. */
export class UnknownHostKeyError extends RefusedError {
  readonly host: Host
  /** The key that the host presented, in SSH's wire format. */
  readonly key: Buffer

  constructor(message: string, host: Host, key: Buffer) {
    super(message, { code: 'host-key-untrusted' })
    this.host = host
    this.key = key
  }
}

const keyAddress = ({ address, ssh }: Host): string => ssh.keyOf ?? address

function refuseHostKey(host: Host, { knownHosts, certified }: Credentials, key: Buffer): Error | undefined {
  if (certified && 'key' in certified && certified.key.equals(key)) return undefined
  const verdict = judgeHostKey(knownHosts, keyAddress(host), host.ssh.port, key)
  const shown = `Host ${describeHost(host)} presented the key ${hostKeyFingerprint(key)}`
  const file = host.ssh.knownHosts
  const untrusted = (message: string) => new RefusedError(message, { code: 'host-key-untrusted' })
  switch (verdict.kind) {
    case 'known':
      return undefined
    case 'absent': {
      const message = certified
        ? `${shown}. ${file} has a CA for the host, but ${'why' in certified ? certified.why : 'its certificate is for a different key'}. ` +
          'Install a valid certificate on the host, or compare the fingerprint with the one on the host itself and add its key to that file.'
        : `${shown}, but ${file} has no key for ${knownHostName(keyAddress(host), host.ssh.port)}. ` +
          'Compare the fingerprint with the one on the host itself, then add its key to that file.'
      return new UnknownHostKeyError(message, host, key)
    }
    case 'revoked':
      return untrusted(`${shown}, which ${file}:${verdict.line} marks as revoked. Do not use this host.`)
    case 'changed': {
      const expected = verdict.expected
        .map((entry) => `${entry.fingerprint} (line ${entry.line})`)
        .join(' or ')
      return untrusted(
        `${shown}, but ${file} expects ${expected}. Either the host was reinstalled or someone is intercepting the ` +
          'connection. Check the fingerprint on the host itself before you change that file.',
      )
    }
  }
}

const levelOf = (error: Error): unknown => ('level' in error ? error.level : undefined)

const otherTransport =
  'If you can log in with `ssh`, set ssh.transport: openssh to use your SSH configuration.'

function connectError(host: Host, keys: UserKeys, cause: Error): ActionError {
  const shown = `Host ${describeHost(host)}`
  if (levelOf(cause) === 'client-authentication' || /Too many authentication failures/.test(cause.message))
    return new LoginRefused(
      `${shown}: login failed with ${keys.named()}. Add the public key to ~/.ssh/authorized_keys for ${host.ssh.user}, ` +
        `or fix ssh.user and ssh.identity. ${otherTransport}`,
      { cause },
    )
  if (levelOf(cause) !== 'handshake') return unreached(host, cause)
  return new LoginRefused(`${shown}: ${cause.message}. ${otherTransport}`, { cause })
}

const unreached = (host: Host, cause: Error, Kind = ActionError): ActionError =>
  new Kind(`Host ${describeHost(host)}: ${explain(cause)} ${otherTransport}`, { cause })

function explain(cause: Error): string {
  const code = errorCodeOf(cause)
  if (code === 'ECONNREFUSED') {
    return 'the connection was refused. Start its SSH server, or fix address and ssh.port in the inventory.'
  }
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') {
    return 'its address cannot be resolved. Fix the address in the inventory, or check DNS.'
  }
  return `the connection failed: ${cause.message}. Boot the host if it is off. Otherwise, check the network, and verify "address" and "ssh.port" in the inventory.`
}
