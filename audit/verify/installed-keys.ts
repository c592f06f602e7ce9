import { readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { makeDirectory, replaceFile } from '../../disk/durable.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import type { Store } from '../record/store.ts'
import { fingerprint, type SealKey } from './seal-key.ts'

/**
 * Returns the fingerprints of an installation's signing keys. For each path, these are the key, its public half in
 * `PATH.pub`, and the files `seal*.pem` and `seal*.pem.pub` in that directory, which hold earlier keys and those of
 * other workers. Skips what this user cannot read.
 */
export function readInstalledKeys(paths: readonly string[]): ReadonlySet<string> {
  const files = paths.flatMap((path) => [path, `${path}.pub`, ...keysIn(dirname(path))])
  return new Set(files.flatMap((file) => orElse(() => fingerprint(readFileSync(file, 'utf8'))) ?? []))
}

/** Ignores a directory such as /tmp, to which anyone can add a key. */
function keysIn(directory: string): readonly string[] {
  const names = orElse(() => (statSync(directory).mode & 0o002 ? [] : readdirSync(directory))) ?? []
  return names.filter((name) => /^seal.*\.pem(\.pub)?$/.test(name)).map((name) => join(directory, name))
}

/** Returns the fingerprint of the first key in the audit log that is not installed. Checks no signatures. */
export async function findUnknownKey(store: Store, paths: readonly string[]): Promise<string | undefined> {
  const used = new Set<string>()
  for await (const { publicKey } of store.checkpoints()) used.add(publicKey)
  const installed = readInstalledKeys(paths)
  return Array.from(used, fingerprint).find((key) => !installed.has(key))
}

/** Saves the public half of a key, so that its seals can still be verified after the key has been replaced. */
export function keepPublicKey(directory: string, key: SealKey): void {
  makeDirectory(directory, 0o700)
  replaceFile(join(directory, `seal-${key.fingerprint.slice(0, 16)}.pem.pub`), key.publicKey)
}
