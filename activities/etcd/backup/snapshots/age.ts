import { Readable } from 'node:stream'
import { ReadableStream } from 'node:stream/web'
import { Decrypter, Encrypter } from 'age-encryption'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { readText } from '../../../common/text-file.ts'
import { ActionError, attempt, RefusedError } from '../../../common/failure.ts'
import { collect } from '../../../common/in-order.ts'
import { secrets } from '../../../common/redact/secrets.ts'
import { messageOf } from '../../../../dsl/util/text.ts'

/** Encrypts or decrypts a stream as it passes through the worker. */
export type Transform = (read: Readable) => Readable

/**
 * Encrypts to age recipients (`age1…`) in the age format (https://age-encryption.org/v1). Throws `RefusedError` if a
 * recipient is invalid.
 */
export function encryptedTo(recipients: readonly string[]): Transform {
  const encrypter = new Encrypter()
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient)
    } catch (cause) {
      throw new RefusedError(`"${recipient}" is not a valid age recipient: it must start with age1.`, {
        cause,
        precondition: 'recipients-valid',
      })
    }
  }
  return (read) => piped(read, (stream) => encrypter.encrypt(stream))
}

/**
 * Decrypts with the identities in an `age-keygen` file, which has one `AGE-SECRET-KEY-1…` per line. The identities
 * never leave the worker. Throws `RefusedError` if the file contains no identity.
 */
export async function decryptWith(identityFile: string): Promise<Transform> {
  const text = await readText(identityFile).catch((error: NodeJS.ErrnoException) => {
    throw undecryptable(
      `Could not read the age identity file ${identityFile}: ${error.code ?? error.message}.`,
    )
  })
  secrets.addLines('age identity', text)
  const identities = text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
  const decrypter = new Decrypter()
  try {
    for (const identity of identities) decrypter.addIdentity(identity)
  } catch (cause) {
    // The library's message may contain the key.
    throw undecryptable(`${identityFile} contains a line that is not a valid age identity.`, {
      cause: cause instanceof Error ? cause.name : 'unknown',
    })
  }
  if (identities.length === 0) throw undecryptable(`${identityFile} contains no age identity.`)
  return (read) =>
    piped(
      read,
      (stream) => decrypter.decrypt(stream),
      (cause) =>
        new ActionError(`Could not decrypt the backup with ${identityFile}: ${messageOf(cause)}.`, {
          cause,
        }),
    )
}

/**
 * Returns the cluster's decryption transform. `where` describes the encrypted data. Throws `RefusedError` if no
 * identity is configured.
 */
export async function decryption(
  { name, backup }: Pick<Cluster, 'name' | 'backup'>,
  where: string,
): Promise<Transform> {
  if (backup?.identity !== undefined) return decryptWith(backup.identity)
  throw undecryptable(
    `${where} is encrypted, but the inventory specifies no identity to decrypt it with (clusters.${name}.backup.identity).`,
  )
}

const undecryptable = (why: string, options?: ErrorOptions): RefusedError =>
  new RefusedError(why, { ...options, precondition: 'snapshot-decryptable' })

/**
 * Returns the reason why the inventory's identity does not match these recipients, if any. Reads only the identity
 * file.
 */
export async function whyUndecryptable(
  cluster: Pick<Cluster, 'name' | 'backup'>,
  recipients: readonly string[],
): Promise<string | undefined> {
  const tried = await attempt(async () => {
    const decrypt = await decryption(cluster, `A backup of ${cluster.name}`)
    await collect(decrypt(encryptedTo(recipients)(Readable.from([Buffer.from('quorate')]))))
  })
  return 'why' in tried ? tried.why : undefined
}

/** Returns the encryption transform configured in the inventory, if any. */
export const encryption = ({ backup }: Pick<Cluster, 'backup'>): Transform | undefined =>
  backup === undefined || backup.recipients.length === 0 ? undefined : encryptedTo(backup.recipients)

type Ciphering = (stream: ReadableStream<Uint8Array>) => Promise<AsyncIterable<Uint8Array>>

function piped(
  read: Readable,
  cipher: Ciphering,
  explain: (cause: unknown) => unknown = (cause) => cause,
): Readable {
  const ciphered = async function* () {
    try {
      yield* await cipher(ReadableStream.from(read))
    } catch (cause) {
      throw cause instanceof ActionError ? cause : explain(cause)
    }
  }
  return Readable.from(ciphered(), { objectMode: false })
}
