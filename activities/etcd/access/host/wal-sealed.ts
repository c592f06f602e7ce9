import { dirname } from 'node:path/posix'

/**
 * Returns the write-ahead log segments that have a successor. etcd flushes a segment before renaming the next one into
 * place, and never writes to it again. Source: etcd 3.5 to 3.7, `cut` in wal/wal.go.
 */
export function sealedSegments<File extends { readonly path: string }>(
  files: readonly File[],
): readonly File[] {
  const segments = files
    .filter(({ path }) => /(^|\/)[0-9a-f]{16}-[0-9a-f]{16}\.wal$/.test(path))
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
  const newest = new Map(segments.map((segment) => [dirname(segment.path), segment]))
  return segments.filter((segment) => newest.get(dirname(segment.path)) !== segment)
}
