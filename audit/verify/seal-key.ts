import { createPublicKey, sign } from 'node:crypto'
import { openKeyFile, publicPem } from '../../client/key-file.ts'
import { sha256 } from '../record/chain.ts'
import { messageOf } from '../record/failure.ts'
import { type StoredCheckpoint, StoreError } from '../record/store.ts'

/** Signs checkpoints. Nobody with write access to the audit log should be able to read the key file. */
export interface SealKey {
  readonly sign: (text: string) => Pick<StoredCheckpoint, 'signature' | 'publicKey'>
  /** PEM-encoded SPKI, needed for verification. */
  readonly publicKey: string
  readonly fingerprint: string
}

/**
 * Opens the Ed25519 key in a PEM file that only its owner can read. The first call generates the key and writes the
 * public key to `PATH.pub`. Throws `StoreError`.
 */
export function openSealKey(path: string): SealKey {
  try {
    const key = openKeyFile(path, 'The audit log signing key')
    const publicKey = publicPem(key)
    return {
      sign: (text) => ({ signature: sign(null, Buffer.from(text), key).toString('base64'), publicKey }),
      publicKey,
      fingerprint: fingerprint(publicKey),
    }
  } catch (error) {
    throw new StoreError(messageOf(error), { cause: error })
  }
}

/** Returns the hex SHA-256 of the SPKI. Throws if the string is not a public key. */
export function fingerprint(publicKey: string): string {
  return sha256(createPublicKey(publicKey).export({ type: 'spki', format: 'der' }))
}
