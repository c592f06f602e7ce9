import { createPublicKey, sign } from 'node:crypto'
import { openKeyFile, publicPem } from '../../client/key-file.ts'
import { sha256 } from '../record/chain.ts'
import { StoreError } from '../record/store.ts'

/** Signs checkpoints. Nobody with write access to the audit log should be able to read the key file. */
export type SealKey = ReturnType<typeof openSealKey>

/**
 * Opens the Ed25519 key in a PEM file that only its owner can read. The first call generates the key and writes the
 * public key to `PATH.pub`. Throws `StoreError`.
 */
export function openSealKey(path: string) {
  const key = openKeyFile(path, 'The audit log signing key', StoreError)
  const publicKey = publicPem(key)
  return {
    sign: (text: string) => ({ signature: sign(null, Buffer.from(text), key).toString('base64'), publicKey }),
    /** PEM-encoded SPKI, needed for verification. */
    publicKey,
    fingerprint: fingerprint(publicKey),
  }
}

/** Returns the hex SHA-256 of the SPKI. Throws if the string is not a public key. */
export function fingerprint(publicKey: string): string {
  return sha256(createPublicKey(publicKey).export({ type: 'spki', format: 'der' }))
}
