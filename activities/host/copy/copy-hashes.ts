import { createHash } from 'node:crypto'
import { ActionError } from '../../common/failure.ts'
import { pythonFunction } from '../files/shell-functions.ts'
import { blockBytes, type ManifestEntry } from './copy-manifest.ts'

/** Both ends of a copy hash their blocks with the same function. The names are those of OpenSSL. */
export type HashName = 'sha256' | 'blake2b512'

/** Prints `sha256` if the processor has instructions for it, and `blake2b512` if the host has a program for it. */
const abilities = `
grep -q -w -E 'sha_ni|sha2' /proc/cpuinfo 2>/dev/null && echo sha256
command -v b2sum >/dev/null 2>&1 || openssl dgst -blake2b512 </dev/null >/dev/null 2>&1 && echo blake2b512
exit 0`

export const abilitiesArgv: readonly string[] = ['sh', '-c', abilities]

/**
 * Chooses the fastest function for two hosts by the output of `abilities`. Without instructions for it, SHA-256 is
 * three times as slow as BLAKE2.
 */
export function hashFor(ends: readonly string[]): HashName {
  const all = (name: HashName): boolean => ends.every((words) => words.split('\n').includes(name))
  return !all('sha256') && all('blake2b512') ? 'blake2b512' : 'sha256'
}

/** Added to the directory of the hashes, it names the one for files that were sealed when they were hashed. */
export const sealedSuffix = '.sealed'

/**
 * Prints the number and the hash of some blocks. Blocks of zeros, which fill the end of a log, are hashed only once.
 * Arguments: HASH FILE FIRST BLOCKS STRIDE.
 */
const python = String.raw`
import hashlib, sys
new = {"sha256": hashlib.sha256, "blake2b512": hashlib.blake2b}[sys.argv[1]]
file, out, data = open(sys.argv[2], "rb"), open(1, "wb", 0), bytearray(${blockBytes})
zeros, of_zeros = bytes(len(data)), None
for block in range(*map(int, sys.argv[3:])):
  file.seek(block * len(data))
  size = file.readinto(data)
  if size == len(data) and data == zeros:
    found = of_zeros = of_zeros or new(data)
  else:
    found = new(memoryview(data)[:size])
  out.write(("%d %s\n" % (block, found.hexdigest())).encode())
`

/**
 * Hashes the blocks of files, and keeps the hashes in a directory. A file that did not change since is not read again.
 * The hashes get the time when reading began, and count only while they are newer than the file. Their name has
 * the file's inode, size and times. Without `stat -c` that is missing, and the hashes of sealed files are not used.
 * Arguments: ROOT HASH KEPT; stdin: for each file a line with the number of its blocks and a line with its path. Several
 * processes share the blocks of a file and print them in any order.
 */
const script = `
LC_ALL=C
export LC_ALL
set -f
${pythonFunction}
name=$2 kept=$3
cd "$1" && { [ -d "$kept" ] || mkdir -p "$kept"; } || exit 1
choose_sum() {
  if [ "$name" = blake2b512 ] && command -v b2sum >/dev/null 2>&1; then
    sum() { b2sum; }
  elif [ "$name" = sha256 ] && [ "$blocks" -eq 1 ] && command -v sha256sum >/dev/null 2>&1; then
    # openssl hashes faster, but takes longer to start.
    sum() { sha256sum; }
  elif [ "$(openssl dgst "-$name" -r </dev/null 2>/dev/null | wc -c)" -gt 64 ]; then
    sum() { openssl dgst "-$name" -r; }
  elif command -v sha256sum >/dev/null 2>&1; then
    sum() { sha256sum; }
  else
    sum() { shasum -a 256; }
  fi
}
some() {
  [ "$blocks" -gt 1 ] && in_python '${python}' "$name" "./$path" "$1" "$blocks" "$processes" && return
  choose_sum
  block=$1
  while [ "$block" -lt "$blocks" ]; do
    found=$(dd if="./$path" bs=65536 skip=$((block * ${blockBytes / 65536})) count=${blockBytes / 65536} 2>/dev/null | sum)
    echo "$block \${found%% *}"
    block=$((block + processes))
  done
}
while read -r blocks && IFS= read -r path; do
  echo file
  [ -f "./$path" ] || continue
  stamp=$(stat -c %i-%s-%Y-%Z "./$path" 2>/dev/null)
  hashes=$kept${sealedSuffix}/$path.$name.$stamp
  [ -n "$stamp" ] && [ "$hashes" -nt "./$path" ] || hashes=$kept/$path.$name.$stamp
  if [ ! "$hashes" -nt "./$path" ]; then
    : >"$kept/began.$$"
    first=0 processes=$((blocks > 16 ? 4 : 2))
    {
      while [ "$first" -lt "$processes" ] && [ "$first" -lt "$blocks" ]; do
        some "$first" &
        first=$((first + 1))
      done
      wait
    } >"$kept/new.$$"
    touch -r "$kept/began.$$" "$kept/new.$$"
    { [ -d "\${hashes%/*}" ] || mkdir -p "\${hashes%/*}"; } && mv -f "$kept/new.$$" "$hashes" || exit 1
  fi
  cat "$hashes"
done
echo end`

/** `kept` is the directory for the hashes on the host. */
export const hashesArgv = (root: string, name: HashName, kept: string): readonly string[] => [
  'sh',
  '-c',
  script,
  'quorate-hashes',
  root,
  name,
  kept,
]

/** Returns the stdin of the script. */
export const hashesInput = (files: readonly ManifestEntry[]): string =>
  files.map(({ path, sizeBytes }) => `${Math.ceil(sizeBytes / blockBytes)}\n${path}\n`).join('')

/** Parses the output of the script. Returns the hashes by path. Blocks that could not be read are missing at the end. */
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

/** Returns true if a hash is that of a block with only zeros. */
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
