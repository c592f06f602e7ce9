import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { errorCodeOf, messageOf } from '../dsl/util/text.ts'
import { createFile, makeDirectory, replaceFile } from '../disk/durable.ts'

/**
 * Opens the Ed25519 key in a PEM file, which must be readable only by its owner. If the file does not exist, creates
 * the key and writes the public key to `PATH.pub`. `title` names the key in error messages, such as `The audit log
 * signing key`. Throws `Failure`.
 */
export function openKeyFile(path: string, title: string, Failure: ErrorClass): KeyObject {
  let key: KeyObject
  try {
    key = readKey(path) ?? makeKey(path)
  } catch (error) {
    throw new Failure(`${title} cannot be used: ${messageOf(error)}. ${belongs(path)}`, { cause: error })
  }
  if ((statSync(path).mode & 0o077) !== 0)
    throw new Failure(
      `${title} (${path}) is readable by other users. Run chmod 600 on it, or replace it if it may have been copied.`,
    )
  if (key.asymmetricKeyType === 'ed25519') return key
  throw new Failure(`${title} cannot be used: its type is ${String(key.asymmetricKeyType)}. ${belongs(path)}`)
}

type ErrorClass = new (message: string, options?: ErrorOptions) => Error

/** Returns the public key in SPKI PEM format. */
export function publicPem(key: KeyObject): string {
  return createPublicKey(key).export({ type: 'spki', format: 'pem' }).toString()
}

const belongs = (path: string): string => `Expected an Ed25519 private key in PEM format at ${path}.`

function readKey(path: string): KeyObject | undefined {
  try {
    return createPrivateKey(readFileSync(path))
  } catch (error) {
    if (errorCodeOf(error) === 'ENOENT') return undefined
    throw error
  }
}

/** Creates the key. If several processes do so at once, the first one wins. */
function makeKey(path: string): KeyObject {
  makeDirectory(dirname(path), 0o700)
  const { privateKey } = generateKeyPairSync('ed25519')
  try {
    createFile(path, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 })
    replaceFile(`${path}.pub`, publicPem(privateKey))
  } catch (error) {
    if (errorCodeOf(error) !== 'EEXIST') throw error
  }
  return createPrivateKey(readFileSync(path))
}
