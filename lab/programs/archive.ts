import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import { unzipSync } from 'fflate'

/** File contents, keyed by base name. */
export type ExtractedFiles = ReadonlyMap<string, Uint8Array>

/**
 * Extracts the files with the given base names from a zip archive (such as a wheel) or a `.tar.gz`. Directory names are
 * ignored, so an archive cannot place files outside the caller's directory. Throws if a file is missing or the archive
 * is corrupted.
 */
export async function extractFiles(archive: Uint8Array, wanted: readonly string[]): Promise<ExtractedFiles> {
  const files = isZip(archive) ? filesInZip(archive, wanted) : filesInTar(await gunzipped(archive), wanted)
  const missing = wanted.filter((name) => !files.has(name))
  if (missing.length > 0) throw new Error(`the archive does not contain ${missing.join(' or ')}`)
  return files
}

function isZip(archive: Uint8Array): boolean {
  return archive[0] === 0x50 && archive[1] === 0x4b
}

function filesInZip(archive: Uint8Array, wanted: readonly string[]): ExtractedFiles {
  const entries = unzipSync(archive, { filter: (entry) => wanted.includes(baseName(entry.name)) })
  return new Map(Object.entries(entries).map(([name, content]) => [baseName(name), content]))
}

const gunzipped = promisify<Uint8Array, Buffer>(gunzip)

/** Reads POSIX ustar: each 512-byte header has the name at offset 0, the octal size at 124 and the type at 156. */
function filesInTar(tar: Uint8Array, wanted: readonly string[]): ExtractedFiles {
  const files = new Map<string, Uint8Array>()
  let offset = 0
  while (offset + BLOCK_BYTES <= tar.length && tar[offset] !== 0) {
    const name = baseName(text(tar, offset, 100))
    const sizeBytes = Number.parseInt(text(tar, offset + 124, 12).trim(), 8)
    const start = offset + BLOCK_BYTES
    if (!(sizeBytes >= 0) || start + sizeBytes > tar.length)
      throw new Error('the archive is truncated or corrupted')
    // The type of a regular file is "0" or NUL.
    const isFile = tar[offset + 156] === 0x30 || tar[offset + 156] === 0
    if (isFile && wanted.includes(name)) files.set(name, tar.subarray(start, start + sizeBytes))
    offset = start + Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES
  }
  return files
}

const BLOCK_BYTES = 512

function text(bytes: Uint8Array, offset: number, lengthBytes: number): string {
  const field = bytes.subarray(offset, offset + lengthBytes)
  const end = field.indexOf(0)
  return new TextDecoder().decode(end === -1 ? field : field.subarray(0, end))
}

function baseName(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1)
}
