import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import { attempt } from '../../../common/failure.ts'
import { sha256Of } from '../../../common/sha256.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { recordIfDamaged } from '../continuous/chain.ts'
import { type Holdings, withDamage } from '../continuous/holdings.ts'
import { DamagedSegment, maxSegmentBytes } from '../continuous/piece.ts'
import { uncovered } from '../continuous/archive.ts'
import { damagedCopies, withdrawDefects } from '../snapshots/checks.ts'
import { filesAt, pathIn, readWhole } from '../snapshots/files.ts'
import { findBackupDefect, knownDefect } from '../snapshots/store.ts'
import { collect, inOrder } from '../../../common/in-order.ts'

/** A stored file that can be compared with its digest. That needs no key. */
export interface CheckableFile {
  readonly host: string
  readonly path: string
  readonly isModified: boolean
  /** Reads the file and records any news. `why` is "" if it is intact. Throws if it cannot be reached. */
  check(): Promise<{ readonly bytes: number; readonly why: string; readonly isNews: boolean }>
}

export function checkableSnapshots(
  { context }: ClusterScope,
  { backups }: Holdings,
): readonly CheckableFile[] {
  return backups
    .filter(({ present }) => present)
    .map((backup) => ({
      ...backup,
      isModified: backup.isModified === true && knownDefect(backup) === '',
      async check() {
        const why = await findBackupDefect(context, backup)
        const isNews = backup.isModified === true || (why === '') !== (knownDefect(backup) === '')
        return { why, isNews, bytes: backup.manifest.storedBytes }
      },
    }))
}

/** Returns the segments that have changes, newest first. */
export function checkableSegments(
  { context, cluster }: ClusterScope,
  { chains, checks }: Holdings,
): readonly CheckableFile[] {
  const damaged = damagedCopies(checks)
  return chains.toReversed().flatMap(({ place: { host }, directory, ...listed }) =>
    [...listed.damaged, ...uncovered(listed.pieces).toReversed()]
      .filter(({ first, last }) => first <= last)
      .map(({ name, digest }) => {
        const [files, path] = [filesAt(context, cluster.name, host), pathIn(directory, name)]
        const known = damaged.get(`${host}:${path}`)
        const check = async () => {
          const content = await readWhole(files, path, maxSegmentBytes)
          const isIntact = sha256Of(content).startsWith(digest)
          const error = isIntact
            ? undefined
            : new DamagedSegment(files, path, 'it was modified after it was written')
          if (isIntact) await withdrawDefects(context, known ?? [])
          else if (!known) await recordIfDamaged(context, cluster.name, host, error)
          return { bytes: content.length, why: error?.message ?? '', isNews: isIntact === !!known }
        }
        return { host, path, isModified: false, check }
      }),
  )
}

/** For each destination: the bytes per minute, and how soon a file is read again. Reading from a bucket costs money. */
const limits = {
  host: { bytes: 64 * 2 ** 20, againMs: 6 * 3_600_000 },
  bucket: { bytes: 2 ** 20, againMs: 7 * 86_400_000 },
}

/** A small file counts as this share of a minute's bytes, which bounds the requests. */
const mostFilesPerMinute = 20

/** Rereads stored files in turn, at a bounded rate. */
export class Rereader {
  #readMs = new Map<string, number>()
  /** For each destination, the time up to which its reads have used up the rate. */
  readonly #usedMs = new Map<string, number>()

  /** Reads modified files first, then those that have waited longest. Returns true if it has found out something new. */
  async run(
    files: readonly CheckableFile[],
    mostSavedMs: number,
    nowMs = performance.now(),
  ): Promise<boolean> {
    const keyOf = ({ host, path }: CheckableFile) => `${host}:${path}`
    const readMs = (file: CheckableFile) => this.#readMs.get(keyOf(file)) ?? -1e15
    this.#readMs = new Map(files.map((file) => [keyOf(file), readMs(file)]))
    let hasNews = false
    for (const file of files.toSorted(
      (a, b) => Number(b.isModified) - Number(a.isModified) || readMs(a) - readMs(b),
    )) {
      const limit = limits[isNoHost(file.host) ? 'bucket' : 'host']
      const usedMs = Math.max(this.#usedMs.get(file.host) ?? -Infinity, nowMs - mostSavedMs)
      if (usedMs >= nowMs || (nowMs - readMs(file) < limit.againMs && !file.isModified)) continue
      // A segment that cannot be read may just have been merged. The listing shows what is missing.
      const read = await attempt(() => file.check())
      const { bytes = 0, isNews = false } = 'value' in read ? read.value : {}
      hasNews ||= isNews
      this.#readMs.set(keyOf(file), nowMs)
      this.#usedMs.set(file.host, usedMs + 60_000 * Math.max(bytes / limit.bytes, 1 / mostFilesPerMinute))
    }
    return hasNews
  }
}

/** Compares every segment with its digest. Returns the holdings as that leaves them, and the first problems. */
export async function verifySegments(scope: ClusterScope, listed: Holdings) {
  const check = async (file: CheckableFile) => {
    const read = await attempt(() => file.check())
    const size = () => filesAt(scope.context, scope.cluster.name, file.host).size(file.path)
    // The worker may have merged or pruned it meanwhile.
    const isGone = 'why' in read && (await size().catch(() => 0)) === undefined
    return { copy: `${file.host}:${file.path}`, why: isGone ? '' : 'why' in read ? read.why : read.value.why }
  }
  const failed = (await collect(inOrder(checkableSegments(scope, listed), 4, check))).filter(
    ({ why }) => why !== '',
  )
  const damaged = new Set(failed.map(({ copy }) => copy))
  const chains = listed.chains.map((chain) => withDamage(chain, damaged))
  return { holdings: { ...listed, chains }, problems: failed.slice(0, 10).map(({ why }) => why) }
}
