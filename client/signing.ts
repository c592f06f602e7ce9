import { createPublicKey, sign } from 'node:crypto'
import { type Signature, signedText, type SignedStatement } from '../dsl/policy/signed.ts'
import { Rejected } from './errors.ts'
import { openKeyFile } from './key-file.ts'

/** Signs start requests and decisions for the users that the policy lists under this signer. Keep the key secret. */
export type SigningKey = ReturnType<typeof openSigningKey>

/**
 * Opens the key in a PEM file, which must be readable only by its owner. Creates the key if it does not exist.
 * Signatures made with the key attest that the user has `roles`. Throws `Rejected`.
 */
export function openSigningKey(path: string, signer: string, roles?: readonly string[]) {
  const key = openKeyFile(path, 'The decision signing key', Rejected)
  const { x = '' } = createPublicKey(key).export({ format: 'jwk' })
  return {
    /** The signer's name under `signers` in the policy. */
    signer,
    /** The public key in the policy's format: `ed25519:` and 32 bytes in base64. */
    publicKey: `ed25519:${Buffer.from(x, 'base64url').toString('base64')}`,
    sign(statement: SignedStatement, atMs = Date.now()): Signature {
      const signed = { signer, atMs, ...(roles && { roles }) }
      return {
        ...signed,
        value: sign(null, Buffer.from(signedText(statement, signed)), key).toString('base64'),
      }
    },
  }
}
