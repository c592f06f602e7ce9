import { buffer } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import { unzipSync } from 'fflate'
import { extract } from 'tar-stream'

/** File contents, keyed by base name. */
export type ExtractedFiles = ReadonlyMap<string, Uint8Array>

/**
 * Extracts the files with the given base names from a zip archive (such as a wheel) or a `.tar.gz`. Directory names are
 * ignored, so an archive cannot place files outside the caller's directory. Throws if a file is missing or the archive
 * is corrupted.
 */
export async function extractFiles(archive: Uint8Array, wanted: readonly string[]): Promise<ExtractedFiles> {
  const files = isZip(archive)
    ? filesInZip(archive, wanted)
    : await filesInTar(await gunzipped(archive), wanted)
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

async function filesInTar(tar: Uint8Array, wanted: readonly string[]): Promise<ExtractedFiles> {
  const files = new Map<string, Uint8Array>()
  const entries = extract()
  entries.end(tar)
  try {
    for await (const entry of entries) {
      const name = baseName(entry.header.name)
      if (entry.header.type === 'file' && wanted.includes(name)) files.set(name, await buffer(entry))
      else entry.resume()
    }
  } catch (cause) {
    throw new Error('the archive is truncated or corrupted', { cause })
  }
  return files
}

function baseName(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1)
}
