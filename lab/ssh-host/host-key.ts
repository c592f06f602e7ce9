import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import ssh2 from 'ssh2'

export interface SshKeyPair {
  /** The private key in OpenSSH format. */
  readonly private: string
  /** `ssh-ed25519 AAAA… comment`. */
  readonly public: string
}

/** Returns a host's key pair, generating it first if it is missing. Uses the same file name as OpenSSH. */
export function hostKey(directory: string, comment: string): SshKeyPair {
  const path = join(directory, 'ssh_host_ed25519_key')
  if (!existsSync(path)) makeIdentity(path, comment)
  return { private: readFileSync(path, 'utf8'), public: readFileSync(`${path}.pub`, 'utf8').trim() }
}

/** Creates a key pair in the files `path` and `path.pub`, as ssh-keygen does. Returns the line of the public key. */
export function makeIdentity(path: string, comment: string): string {
  mkdirSync(join(path, '..'), { recursive: true, mode: 0o700 })
  const pair = createKeyPair(comment)
  writeFileSync(`${path}.pub`, `${pair.public}\n`)
  writeFileSync(`${path}.new`, pair.private, { mode: 0o600 })
  renameSync(`${path}.new`, path)
  return `${pair.public}\n`
}

/** Generates a key pair. Retries because ssh2 1.17 drops a zero byte from about one pair in 300, making it invalid. */
export function createKeyPair(comment: string): SshKeyPair {
  for (;;) {
    const pair = ssh2.utils.generateKeyPairSync('ed25519', { comment })
    const parsed = ssh2.utils.parseKey(pair.private)
    const known = ssh2.utils.parseKey(pair.public)
    if (parsed instanceof Error || known instanceof Error) continue
    const signature: unknown = parsed.sign('probe')
    if (!Buffer.isBuffer(signature)) continue
    // The declared type is boolean, but ssh2 returns an Error if the key does not match.
    const verdict: unknown = known.verify('probe', signature)
    if (verdict === true) return pair
  }
}
