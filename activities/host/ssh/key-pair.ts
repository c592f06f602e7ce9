import ssh2 from 'ssh2'

export interface KeyPair {
  /** OpenSSH private key text. */
  readonly private: string
  /** `ssh-ed25519 AAAA… COMMENT`. */
  readonly public: string
}

/** Generates an ed25519 key pair. Discards invalid pairs: ssh2 1.17 drops a zero byte in about 1 in 300 pairs. */
export function newKeyPair(comment: string): KeyPair {
  for (;;) {
    const pair = ssh2.utils.generateKeyPairSync('ed25519', { comment })
    if (isValid(pair)) return pair
  }
}

function isValid(pair: KeyPair): boolean {
  const secret = ssh2.utils.parseKey(pair.private)
  const known = ssh2.utils.parseKey(pair.public)
  if (secret instanceof Error || known instanceof Error) return false
  const signature: unknown = secret.sign('probe')
  if (!Buffer.isBuffer(signature)) return false
  // The declared type is boolean, but verify returns an Error if the signature does not match.
  const verdict: unknown = known.verify('probe', signature)
  return verdict === true
}
