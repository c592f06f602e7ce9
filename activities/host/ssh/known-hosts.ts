import { createHash, createHmac } from 'node:crypto'
import { bareAddress, comparable } from '../../../dsl/util/address.ts'

/** One line of a known_hosts file (sshd(8), SSH_KNOWN_HOSTS FILE FORMAT). */
interface KnownHost {
  readonly line: number
  readonly revoked: boolean
  /** True for a CA key, which signs host certificates and is not itself a host key. */
  readonly authority: boolean
  readonly patterns: string
  /** For example `ssh-ed25519`. */
  readonly type: string
  /** The key in SSH's wire format. */
  readonly blob: Buffer
}

/** `absent`: the file has no key for the host. `changed`: the file has only different keys for the host. */
export type HostKeyVerdict =
  | { readonly kind: 'known' }
  | { readonly kind: 'absent' }
  | { readonly kind: 'revoked'; readonly line: number }
  | {
      readonly kind: 'changed'
      readonly expected: readonly { readonly line: number; readonly fingerprint: string }[]
    }

/**
 * Checks the key that a host presents against the known_hosts file. An unknown key is never trusted.
 * For a port other than 22, a line without a port is accepted if its key matches. A mismatch on such a line is ignored,
 * because a second SSH server on the host may have its own key.
 */
export function judgeHostKey(file: string, address: string, port: number, key: Buffer): HostKeyVerdict {
  const entries = entriesFor(file, address, port)
  const same = entries.filter(({ blob }) => blob.equals(key))
  const revoked = same.find((entry) => entry.revoked)
  if (revoked !== undefined) return { kind: 'revoked', line: revoked.line }
  if (same.length > 0) return { kind: 'known' }
  const name = knownHostName(address, port)
  const expected = entries.filter((entry) => !entry.revoked && namesHost(entry.patterns, name))
  if (expected.length === 0) return { kind: 'absent' }
  return {
    kind: 'changed',
    expected: expected.map(({ line, type, blob }) => ({
      line,
      fingerprint: `${type} ${hostKeyFingerprint(blob)}`,
    })),
  }
}

/** Returns the types of the keys that the file has for a host. */
export function knownKeyTypes(file: string, address: string, port: number): readonly string[] {
  return [...new Set(knownKeys(file, address, port).map(({ type }) => type))]
}

/** Returns the keys that the file has for a host, excluding revoked keys. */
export function knownKeys(
  file: string,
  address: string,
  port: number,
): readonly { readonly type: string; readonly base64: string }[] {
  const entries = entriesFor(file, address, port)
  const revoked = entries.filter((entry) => entry.revoked)
  return entries
    .filter(({ blob }) => !revoked.some((entry) => entry.blob.equals(blob)))
    .map(({ type, blob }) => ({ type, base64: blob.toString('base64') }))
}

/** Returns the CA keys that the file trusts for a host. */
export const authoritiesFor = (file: string, address: string, port: number): readonly Buffer[] =>
  linesFor(file, address, port).flatMap(({ authority, blob }) => (authority ? [blob] : []))

export const isRevoked = (file: string, address: string, port: number, key: Buffer): boolean =>
  linesFor(file, address, port).some(({ revoked, blob }) => revoked && blob.equals(key))

/** Returns a host's name in known_hosts format, which includes the port only if it is not 22. */
export const knownHostName = (address: string, port: number): string =>
  port === 22 ? address.toLowerCase() : `[${address.toLowerCase()}]:${port}`

/** Returns `SHA256:…`, as `ssh-keygen -l` prints it. */
export const hostKeyFingerprint = (key: Buffer): string =>
  `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`

/**
 * Returns the lines for this port. Adds the lines without a port if no key is known for this port.
 * Source: OpenSSH, sshconnect.c, `check_host_key`, case `HOST_NEW`.
 */
function entriesFor(file: string, address: string, port: number): readonly KnownHost[] {
  const lines = linesOf(file).filter(({ authority }) => !authority)
  const named = (name: string) => lines.filter(({ patterns }) => namesHost(patterns, name))
  const own = named(knownHostName(address, port))
  return own.some(({ revoked }) => !revoked) ? own : [...own, ...named(knownHostName(address, 22))]
}

/** Returns the lines for a host, with this port or without one. */
const linesFor = (file: string, address: string, port: number): readonly KnownHost[] =>
  linesOf(file).filter(({ patterns }) =>
    [port, 22].some((each) => namesHost(patterns, knownHostName(address, each))),
  )

const linesOf = (file: string): readonly KnownHost[] =>
  file.split('\n').flatMap((text, index) => parseLine(text.trim(), index + 1))

function parseLine(text: string, line: number): readonly KnownHost[] {
  if (text === '' || text.startsWith('#')) return []
  const words = text.split(/\s+/)
  const marker = text.startsWith('@') ? words.shift() : undefined
  const [patterns, type, base64] = words
  const [revoked, authority] = [marker === '@revoked', marker === '@cert-authority']
  if (marker !== undefined && !revoked && !authority) return []
  if (patterns === undefined || type === undefined || base64 === undefined) return []
  return [{ line, revoked, authority, patterns, type, blob: Buffer.from(base64, 'base64') }]
}

function namesHost(patterns: string, name: string): boolean {
  if (patterns.startsWith('|')) return matchesHash(patterns, name)
  const each = patterns.toLowerCase().split(',')
  const excluded = each.some((pattern) => pattern.startsWith('!') && matchesPattern(pattern.slice(1), name))
  return !excluded && each.some((pattern) => matchesPattern(pattern, name))
}

/** Matches a hashed name, `|1|salt|hash`: the HMAC-SHA1 of the name with the salt as key. */
function matchesHash(pattern: string, name: string): boolean {
  const [, version, salt, hash] = pattern.split('|')
  if (version !== '1' || salt === undefined || hash === undefined) return false
  const expected = createHmac('sha1', Buffer.from(salt, 'base64')).update(name).digest()
  return expected.equals(Buffer.from(hash, 'base64'))
}

export function matchesPattern(pattern: string, name: string): boolean {
  const source = (pattern.startsWith('[') ? comparable(pattern) : bareAddress(pattern))
    .replace(/[\\^$.+()|{}[\]]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.')
  return new RegExp(`^${source}$`).test(name)
}
