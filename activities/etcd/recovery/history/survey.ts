import { RefusedError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { unimportantKeys } from '../../../kubernetes/objects.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { noLease } from '../../access/client/keyspace.ts'
import { type KeySelection, phaseOf, registry } from './selection.ts'
import { type Burst, BurstFinder, type KeyChange, type RevisionMark } from './bursts.ts'
import { type KeyEvent, readPastRevisions } from './read.ts'
import { type HistorySources, revisionMarkOf } from './sources.ts'

/** The most revisions that one survey reads, and the most keys that it keeps track of. */
export const [mostRevisions, mostTracked] = [2_000_000, 2_000_000]

export interface HistoryPeriod {
  /** The revisions after `after`, up to `last`. */
  readonly after: number
  readonly last: number
  /** Changes that are known to be outside these times are left out. */
  readonly sinceMs?: number
  readonly untilMs?: number
  /** Gives each first part of a path its own bursts. */
  readonly isSplit?: boolean
}

export type KeySurvey = Awaited<ReturnType<typeof surveyKeys>>

const routineKey = new RegExp(unimportantKeys)
const isRoutine = (key: string): boolean => key.startsWith(registry) && routineKey.test(key)

const topOf = (key: string): string => /^[ -~]{1,200}?\//.exec(key)?.[0] ?? key.slice(0, 1)
const mostTops = 1000

/** Reads a period's changes to the selected keys, and groups them. Folds those that a restore would not undo. */
export async function surveyKeys(
  context: ActionContext,
  sources: HistorySources,
  selection: KeySelection,
  { after, last, sinceMs = 0, untilMs = Infinity, isSplit }: HistoryPeriod,
) {
  const finders = new Map<string, BurstFinder>()
  const gaps: [from: number, last: number][] = []
  const folded = { leased: 0, routine: 0 }
  let edge: RevisionMark | undefined = after > 1 ? revisionMarkOf(sources, after) : undefined
  const finderOf = (key: string): BurstFinder => {
    const top = isSplit ? topOf(key) : ''
    const name = finders.has(top) || finders.size < mostTops ? top : key.slice(0, 1)
    let finder = finders.get(name)
    if (!finder) {
      finders.set(name, (finder = new BurstFinder()))
      if (edge) finder.skipTo(edge)
    }
    return finder
  }
  const select = ({ key: bytes, version, isLeased, value }: KeyEvent) => {
    if (!selection.has(bytes)) return undefined
    const key = bytes.toString('latin1')
    const how: KeyChange['how'] = version === 0 ? 'deleted' : version === 1 ? 'created' : 'changed'
    const isNamespace = version > 0 && key.startsWith(`${registry}namespaces/`)
    return { key, how, isLeased, phase: isNamespace ? phaseOf(value()) : undefined }
  }
  const foldsRoutine = !isRoutine(selection.range.key.toString('latin1'))
  // A deletion does not say whether its key had a lease.
  const leased = new Set<string>()
  const listedAt = Math.max(after, sources.oldest)
  let listing = listedAt < last ? listLeased(sources, selection, listedAt) : undefined
  listing?.catch(() => undefined)
  const isKept = ({ key, how, isLeased }: NonNullable<ReturnType<typeof select>>): boolean => {
    const hadLease = leased.delete(key)
    if (foldsRoutine && isRoutine(key)) folded.routine++
    else if (how === 'deleted' ? hadLease : isLeased) folded.leased++
    else return true
    if (isLeased) leased.add(key)
    return false
  }
  const add = (mark: RevisionMark, changes: readonly KeyChange[]): void => {
    const groups = new Map<BurstFinder, KeyChange[]>()
    for (const change of changes) {
      const finder = finderOf(change.key)
      if (!groups.get(finder)?.push(change)) groups.set(finder, [change])
    }
    // One request that deletes across several parts is one burst.
    if (groups.size > 1 && changes.every(({ how }) => how === 'deleted')) finderOf('').add(mark, changes)
    else for (const [finder, some] of groups) finder.add(mark, some)
  }
  let nextMs = 0
  for await (const part of readPastRevisions(context, sources, [after, last], select)) {
    if ('edge' in part) {
      ;({ edge } = part)
      gaps.push([gaps.at(-1)?.[1] === part.from - 1 ? (gaps.pop()?.[0] ?? 0) : part.from, edge.revision])
      for (const finder of finders.values()) finder.skipTo(edge)
      continue
    }
    for (const { changes, ...mark } of part.revisions) {
      if (listing && mark.revision > listedAt) {
        for (const key of await listing) leased.add(key)
        listing = undefined
      }
      if (mark.afterMs > untilMs) return finished()
      if (changes.length === 0) continue
      const before = { ...folded }
      const kept = changes.filter(isKept)
      if (mark.beforeMs < sinceMs) Object.assign(folded, before)
      else add(mark, kept)
    }
    if (performance.now() < nextMs) continue
    nextMs = performance.now() + 200
    const done = (part.revisions.at(-1)?.revision ?? after) - after
    context.progress({ text: 'reading the history', done, total: last - after, unit: 'entries' })
    if ([...finders.values()].reduce((sum, { lives }) => sum + lives.size, 0) > mostTracked)
      throw new RefusedError(
        `More than ${mostTracked} keys changed in that period. Specify a longer prefix, or a time.`,
        { code: 'too-large' },
      )
  }
  return finished()

  function finished() {
    const all = [...finders.values()]
    return {
      bursts: all.flatMap((one) => one.finish()).toSorted((a, b) => a.first.revision - b.first.revision),
      missingAt: (revision: number): ReadonlyMap<Burst, number> =>
        new Map(all.flatMap((one) => [...one.missingAt(revision)])),
      /** The revisions that could not be read. */
      gaps,
      beginsLate: gaps[0]?.[0] === after + 1,
      /** False if neither etcd nor a snapshot with all later changes has a revision. */
      canRestore(revision: number): boolean {
        const base = Math.max(...sources.snapshots.filter((one) => one <= revision))
        return (
          revision >= sources.oldest ||
          (base > 0 && !gaps.some(([from, end]) => from <= revision && end > base))
        )
      },
      folded,
    }
  }
}

async function listLeased({ keyspace }: HistorySources, selection: KeySelection, revision: number) {
  const keys: string[] = []
  try {
    for await (const { key, lease } of keyspace?.list(selection.range, revision) ?? [])
      if (lease !== noLease && selection.has(key)) keys.push(key.toString('latin1'))
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code !== 'compacted') throw error
  }
  return keys
}
