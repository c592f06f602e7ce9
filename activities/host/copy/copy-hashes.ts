import { createHash } from 'node:crypto'
import { ActionError } from '../../common/failure.ts'
import { blockBytes, type ManifestEntry } from './copy-manifest.ts'
import { shellScript, inShell } from '../../common/shell-script.ts'
import { programText } from '../../common/program-text.ts'

/** Both ends of a copy hash their blocks with the same function. The names are OpenSSL's. */
export type HashName = 'sha256' | 'blake2b512'

/** Prints `sha256` if the CPU has SHA instructions, and `blake2b512` if the host has a tool that supports BLAKE2. */
const abilities = `
grep -q -w -E 'sha_ni|sha2' /proc/cpuinfo 2>/dev/null && echo sha256
command -v b2sum >/dev/null 2>&1 || openssl dgst -blake2b512 </dev/null >/dev/null 2>&1 && echo blake2b512
exit 0`

export const abilitiesArgv: readonly string[] = ['sh', '-c', abilities]

/**
 * Chooses the fastest hash function for two hosts from the output of `abilities`. Without CPU support, SHA-256 is three
 * times slower than BLAKE2.
 */
export function hashFor(ends: readonly string[]): HashName {
  const all = (name: HashName): boolean => ends.every((words) => words.split('\n').includes(name))
  return !all('sha256') && all('blake2b512') ? 'blake2b512' : 'sha256'
}

/** Suffix of the hash cache directory for sealed files (files that are no longer written to). */
export const sealedSuffix = '.sealed'

const python = programText('host/copy/hash-blocks.py')

const script = shellScript('host/copy/hash-blocks.sh')

/** Builds the hashing command. `kept` is the hash cache directory on the host. */
export const hashesArgv = (root: string, name: HashName, kept: string): readonly string[] =>
  inShell('hashes', script, root, name, kept, `${kept}${sealedSuffix}`, python)

/** Builds the script's stdin. */
export const hashesInput = (files: readonly ManifestEntry[]): string =>
  files.map(({ path, sizeBytes }) => `${Math.ceil(sizeBytes / blockBytes)}\n${path}\n`).join('')

/** Parses the script's output into hashes by path. Trailing blocks that could not be read are omitted. */
export function parseHashes(
  text: string,
  files: readonly ManifestEntry[],
  where: string,
): ReadonlyMap<string, readonly string[]> {
  const parts = text.split('file\n').slice(1)
  if (!text.endsWith('end\n') || parts.length !== files.length)
    throw new ActionError(`The hashes of ${where} are incomplete. Retry.`)
  return new Map(files.map(({ path }, index) => [path, hashesIn(parts[index] ?? '')]))
}

function hashesIn(part: string): readonly string[] {
  const found: string[] = []
  for (const line of part.split('\n')) {
    const [, block, hash] = /^(\d+) ([0-9a-f]{64,})$/.exec(line) ?? []
    if (block !== undefined && hash !== undefined) found[Number(block)] = hash
  }
  return found
}

/** Returns true if this is the hash of an all-zero block. */
export function isOfZeros(hash: string | undefined, bytes: number): boolean {
  if (hash === undefined) return false
  const name: HashName = hash.length === 64 ? 'sha256' : 'blake2b512'
  return hash === (bytes === blockBytes ? fullBlock[name] : hashOfZeros(name, bytes))
}

const hashOfZeros = (name: HashName, bytes: number): string =>
  createHash(name).update(Buffer.alloc(bytes)).digest('hex')

const fullBlock = {
  sha256: hashOfZeros('sha256', blockBytes),
  blake2b512: hashOfZeros('blake2b512', blockBytes),
}
