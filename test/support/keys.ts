import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Etcd3 } from 'etcd3'

/** A client that shares no code with Quorate's own. */
export const otherClient = (endpoint: string, grpcOptions = {}): Etcd3 =>
  new Etcd3({ hosts: `http://${endpoint}`, grpcOptions })

/** Returns all keys with their values and leases, as strings. */
export async function allKeysOf(client: Etcd3, revision = 0): Promise<Record<string, string>> {
  const { kvs } = await client.kv.range({ key: Buffer.from([0]), range_end: Buffer.from([0]), revision })
  return Object.fromEntries(
    kvs.map(({ key, value, lease }) => [key.toString('hex'), `${value.toString('hex')} ${lease}`]),
  )
}

/** Generates an age identity in a directory and returns the matching `backup` configuration. */
export async function ageSettings(directory: string) {
  const identity = await generateX25519Identity()
  writeFileSync(join(directory, 'backup.key'), identity, { mode: 0o600 })
  return { recipients: [await identityToRecipient(identity)], identity: join(directory, 'backup.key') }
}
