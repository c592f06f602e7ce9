import { isOfZeros } from './copy-hashes.ts'
import { blockBytes, type ManifestEntry, type CopyManifest } from './copy-manifest.ts'

/** Consecutive blocks of a file that are sent together. */
export interface BlockRange {
  readonly path: string
  readonly block: number
  readonly count: number
  readonly bytes: number
}

/** A change applied at the destination before any data is sent. Operations run in the order listed here. */
export type Operation =
  | { readonly kind: 'remove'; readonly path: string }
  | { readonly kind: 'directory'; readonly path: string }
  /** All-zero blocks, as found in etcd's preallocated WAL files. */
  | { readonly kind: 'zeros'; readonly path: string; readonly block: number; readonly count: number }
  | { readonly kind: 'size'; readonly path: string; readonly sizeBytes: number }
  | { readonly kind: 'mode'; readonly path: string; readonly mode: number }
  | { readonly kind: 'owner'; readonly path: string; readonly owner: string }

export interface CopyPlan {
  readonly operations: readonly Operation[]
  readonly ranges: readonly BlockRange[]
  readonly sendBytes: number
}

/** Maximum blocks per range, so that progress is reported regularly and a dropped connection loses little work. */
const rangeBlocks = 16

/** Plans the changes that make `to` identical to `from`. Blocks without a hash count as different. */
export function planCopy(from: CopyManifest, to: CopyManifest): CopyPlan {
  const wanted = [...from.entries.values()].toSorted(byPath)
  const files = wanted.filter(({ kind }) => kind === 'file').map((file) => planFile(file, existing(to, file)))
  const ranges = files.flatMap((file) => file.ranges)
  const zeros = files.flatMap((file) => file.zeros)
  const withOwners = from.asRoot && to.asRoot
  const operations: readonly Operation[] = [
    ...removals(from, to),
    ...wanted
      .filter((entry) => entry.kind === 'directory' && existing(to, entry) === undefined)
      .map(makeDirectory),
    ...zeros.map(({ path, block, count }) => ({ kind: 'zeros', path, block, count }) as const),
    ...wanted.flatMap((entry) => adjust(entry, existing(to, entry), withOwners)),
  ]
  return { operations, ranges, sendBytes: ranges.reduce((total, { bytes }) => total + bytes, 0) }
}

export const isEmpty = (plan: CopyPlan): boolean => firstDifference(plan) === undefined

/** Returns the first path that a plan changes. */
export const firstDifference = ({ operations, ranges }: CopyPlan): string | undefined =>
  [...ranges, ...operations].map(({ path }) => path).toSorted()[0]

const byPath = (left: ManifestEntry, right: ManifestEntry): number => (left.path < right.path ? -1 : 1)

/** Returns the destination entry with the same path and kind. */
function existing(to: CopyManifest, { path, kind }: ManifestEntry): ManifestEntry | undefined {
  const entry = to.entries.get(path)
  return entry?.kind === kind ? entry : undefined
}

/**
 * Removes entries that are missing from the source or have a different type there. For nested entries, lists only the
 * outermost.
 */
function removals(from: CopyManifest, to: CopyManifest): readonly Operation[] {
  const gone = [...to.entries.values()].filter(({ path, kind }) => from.entries.get(path)?.kind !== kind)
  const paths = new Set(gone.map(({ path }) => path))
  const outermost = [...paths].filter((path) => !parents(path).some((parent) => paths.has(parent)))
  return outermost.toSorted().map((path) => ({ kind: 'remove', path }))
}

const parents = (path: string): readonly string[] =>
  path
    .split('/')
    .slice(0, -1)
    .map((_, index, names) => names.slice(0, index + 1).join('/'))

const makeDirectory = ({ path }: ManifestEntry): Operation => ({ kind: 'directory', path })

function adjust(
  entry: ManifestEntry,
  there: ManifestEntry | undefined,
  withOwners: boolean,
): readonly Operation[] {
  const { path, kind, sizeBytes, mode, owner } = entry
  const operations: Operation[] = []
  if (kind === 'file' && (there?.sizeBytes !== sizeBytes || lastBlockDiffers(entry, there)))
    operations.push({ kind: 'size', path, sizeBytes })
  if (there?.mode !== mode) operations.push({ kind: 'mode', path, mode })
  if (withOwners && there?.owner !== owner) operations.push({ kind: 'owner', path, owner })
  return operations
}

/** True if the last block may be written as a full block of zeros, so that the file must be truncated afterwards. */
const lastBlockDiffers = (entry: ManifestEntry, there: ManifestEntry): boolean =>
  entry.sizeBytes % blockBytes !== 0 && entry.hashes.at(-1) !== there.hashes[entry.hashes.length - 1]

function planFile(
  file: ManifestEntry,
  there: ManifestEntry | undefined,
): { readonly ranges: readonly BlockRange[]; readonly zeros: readonly BlockRange[] } {
  const count = Math.ceil(file.sizeBytes / blockBytes)
  const ranges: BlockRange[] = []
  const zeros: BlockRange[] = []
  for (let block = 0; block < count; block++) {
    const hash = file.hashes[block]
    if (hash !== undefined && hash === there?.hashes[block]) continue
    const bytes = Math.min(blockBytes, file.sizeBytes - block * blockBytes)
    append(isOfZeros(hash, bytes) ? zeros : ranges, { path: file.path, block, count: 1, bytes })
  }
  return { ranges, zeros }
}

function append(ranges: BlockRange[], next: BlockRange): void {
  const last = ranges.at(-1)
  const joins = last !== undefined && last.block + last.count === next.block && last.count < rangeBlocks
  if (!joins) ranges.push(next)
  else ranges[ranges.length - 1] = { ...last, count: last.count + 1, bytes: last.bytes + next.bytes }
}
