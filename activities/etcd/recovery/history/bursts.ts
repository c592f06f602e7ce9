import { objectIn } from '../../../kubernetes/objects.ts'
import { maxUncertaintyMs } from '../../backup/continuous/piece.ts'
import { accountKeyOf, type NamespacePhase, namespaceOf, registry } from './selection.ts'

/** Groups changes into bursts. docs/reference/backup-storage.md defines them. Keys are strings of bytes (Latin-1). */

/** A revision, and the times between which it was written. */
export interface RevisionMark {
  readonly revision: number
  readonly afterMs: number
  readonly beforeMs: number
}

export interface KeyChange {
  readonly key: string
  readonly how: 'created' | 'changed' | 'deleted'
  /** Set for a write to a Kubernetes namespace's own key. */
  readonly phase?: NamespacePhase | undefined
}

export interface Burst {
  first: RevisionMark
  last: RevisionMark
  created: number
  changed: number
  deleted: number
  /** The first keys, and the beginning that all keys share. If keys were deleted, only those count. */
  names: string[]
  shared: string
  kinds?: Map<string, number> | undefined
  /** The Kubernetes namespace whose deletion this is. */
  namespace?: string
  /** How many of its deleted keys were overwritten in the minute before it, and the first of those writes. */
  overwritten?: { readonly count: number; readonly revision: number }
  /** True if it may have begun before the history that was read. */
  readonly isCut: boolean
}

/** The time between a key's creation and its deletion, in revisions. 0 is before the history that was read. */
interface KeyLife {
  readonly born: number
  /** Its last write, unless that created it. */
  changed: RevisionMark | undefined
  died: number
  burst: Burst | undefined
  readonly former: KeyLife | undefined
}

export const [pauseMs, pauseRevisions] = [10_000, 1000]
/** A minute, in pauses. */
const longPauses = 6
const [mostNames, mostOpen] = [21, 32]

export const isTimed = ({ afterMs, beforeMs }: RevisionMark): boolean =>
  Math.abs(beforeMs - afterMs) <= maxUncertaintyMs

/** Returns the distance between two revisions, in units of the pause that ends a burst. */
const pausesBetween = (early: RevisionMark, late: RevisionMark): number =>
  isTimed(early) && isTimed(late)
    ? Math.abs(late.beforeMs - early.beforeMs) / pauseMs
    : Math.max((late.afterMs - early.beforeMs) / pauseMs, (late.revision - early.revision) / pauseRevisions)

export const changesIn = ({ created, changed, deleted }: Burst): number => created + changed + deleted

interface OpenBurst {
  readonly burst: Burst
  /** The largest net loss of keys so far, and the last deletion that kept the burst open. */
  peak: number
  active: RevisionMark
  /** The latest creation of any of its keys. */
  born: number
  /** How many keys were changed during the burst before they were deleted, and the first such change just before it. */
  marked: number
  firstMark: RevisionMark | undefined
}

/**
 * Every change is counted in exactly one burst. Several bursts of deletions can be open at once, because a key joins
 * only one before which it existed. Short-lived keys therefore never prolong a burst.
 */
export class BurstFinder {
  readonly lives = new Map<string, KeyLife>()
  readonly #bursts: Burst[] = []
  #open: OpenBurst[] = []
  readonly #terminations = new Map<string, { readonly burst: Burst; isCertain: boolean }>()
  /** The writes of the current slot, which is one pause long, and the burst that has the slot before it. */
  #slot: Burst | undefined
  #writes: { readonly burst: Burst; readonly slotSize: number } | undefined
  #edge: RevisionMark | undefined

  /** Declares that the changes up to this revision are unknown. */
  skipTo(edge: RevisionMark): void {
    this.#closeWrites()
    this.#edge = edge
  }

  add(mark: RevisionMark, all: readonly KeyChange[]): void {
    const changes = all.filter((change) => !this.#addToTermination(mark, change))
    const deleted = changes.filter(({ how }) => how === 'deleted')
    if (changes.length === 0) return
    if (deleted.length === 0) {
      if (this.#overwritesNewKeys(changes)) this.#closeWrites()
      if (this.#slot && pausesBetween(this.#slot.first, mark) > 1) this.#closeSlot()
      this.#slot ??= this.#begin(mark)
      for (const change of changes) this.#count(this.#slot, mark, change)
      return
    }
    const open = this.#openFor(mark, deleted)
    const { burst } = open
    for (const { key } of deleted) this.#noteMark(open, this.lives.get(key))
    for (const change of changes) this.#count(burst, mark, change)
    // Keys that are replaced as fast as they are deleted would otherwise make one endless burst.
    if (burst.deleted - burst.created > open.peak || pausesBetween(burst.first, mark) <= longPauses)
      open.active = mark
    open.peak = Math.max(open.peak, burst.deleted - burst.created)
  }

  /** Returns the bursts, oldest first. */
  finish(): readonly Burst[] {
    this.#closeWrites()
    this.#close(() => true)
    return this.#bursts.toSorted((a, b) => a.first.revision - b.first.revision)
  }

  /** Counts the keys of each burst that are missing now, and did not exist at a revision either. */
  missingAt(revision: number): ReadonlyMap<Burst, number> {
    const counts = new Map<Burst, number>()
    for (const last of this.lives.values()) {
      let life: KeyLife | undefined = last
      while (life && life.born > revision) life = life.former
      if (last.burst && !(life && life.died > revision))
        counts.set(last.burst, (counts.get(last.burst) ?? 0) + 1)
    }
    return counts
  }

  /** Keys that were `born` after the unknown changes could not have joined a burst among them. */
  #begin(first: RevisionMark, born = 0): Burst {
    const isCut =
      this.#edge !== undefined && born <= this.#edge.revision && pausesBetween(this.#edge, first) <= 1
    return { first, last: first, created: 0, changed: 0, deleted: 0, names: [], shared: '', isCut }
  }

  /** Returns the oldest open burst before which all these keys existed, or a new one. */
  #openFor(mark: RevisionMark, deleted: readonly KeyChange[]): OpenBurst {
    let [born, written] = [0, 0]
    for (const { key } of deleted) {
      const life = this.lives.get(key)
      born = Math.max(born, life?.born ?? 0)
      written = Math.max(written, born, life?.changed?.revision ?? 0)
    }
    const created = (this.#slot?.created ?? 0) + (this.#writes?.burst.created ?? 0)
    this.#close(({ active, burst }) => pausesBetween(active, mark) > 1 || created > 100 + burst.deleted)
    // A stray deletion must not take a key that was written since, because a restore would bring back an older value.
    const isUnderWay = ({ burst, firstMark }: OpenBurst) =>
      burst.deleted >= (firstMark ? 1 : 3) * deleted.length
    const found = this.#open.find((open) => open.burst.first.revision > (isUnderWay(open) ? born : written))
    if (found) {
      for (const between of [this.#slot, this.#writes?.burst]) {
        found.burst.created += between?.created ?? 0
        found.burst.changed += between?.changed ?? 0
      }
      this.#slot = this.#writes = undefined
      return found
    }
    this.#closeWrites()
    if (this.#open.length === mostOpen) {
      const [smallest] = this.#open.toSorted((a, b) => a.burst.deleted - b.burst.deleted)
      this.#close((open) => open === smallest)
    }
    const open = {
      burst: this.#begin(mark, born),
      peak: 0,
      active: mark,
      born,
      marked: 0,
      firstMark: undefined,
    }
    this.#bursts.push(open.burst)
    this.#open.push(open)
    return open
  }

  #noteMark(open: OpenBurst, life: KeyLife | undefined): void {
    const { burst, firstMark = burst.first } = open
    open.born = Math.max(open.born, life?.born ?? 0)
    if (!life?.changed) return
    const [{ revision }, pauses] = [life.changed, pausesBetween(life.changed, burst.first)]
    if (revision > burst.first.revision) open.marked++
    if (revision > burst.first.revision || pauses > longPauses) return
    const { count = 0, revision: earliest = revision } = burst.overwritten ?? {}
    burst.overwritten = { count: count + 1, revision: Math.min(earliest, revision) }
    if (revision < firstMark.revision && pauses <= 1) open.firstMark = life.changed
  }

  /** If most keys were marked and then deleted, the burst began with the first mark. */
  #close(isOver: (open: OpenBurst) => boolean): void {
    for (const { burst, marked, firstMark, born } of this.#open.filter(isOver))
      if (firstMark && firstMark.revision > born && marked >= Math.max(2, burst.deleted / 2))
        burst.first = firstMark
    this.#open = this.#open.filter((open) => !isOver(open))
  }

  /** The state before a burst that created a key cannot undo an overwrite of that key. */
  #overwritesNewKeys(changes: readonly KeyChange[]): boolean {
    const run = [this.#writes?.burst, this.#slot].filter((one) => one !== undefined)
    const from = run[0]?.first.revision ?? Infinity
    return (
      run.reduce((sum, { created, changed }) => sum + created - 10 * changed, 0) > 0 &&
      changes.some(({ key, how }) => how === 'changed' && (this.lives.get(key)?.born ?? 0) >= from)
    )
  }

  /** Continues the burst of writes, unless there was a pause or their rate has changed tenfold. */
  #closeSlot(): void {
    const [slot, writes] = [this.#slot, this.#writes]
    if (!slot) return
    this.#slot = undefined
    const sizes = [changesIn(slot), writes?.slotSize ?? 0]
    const isAlike = Math.max(...sizes) < 10 * Math.min(...sizes)
    if (!writes || !isAlike || pausesBetween(writes.burst.last, slot.first) > 1) {
      if (writes) this.#bursts.push(writes.burst)
      this.#writes = { burst: slot, slotSize: changesIn(slot) }
      return
    }
    const { burst } = writes
    burst.last = slot.last
    burst.created += slot.created
    burst.changed += slot.changed
    burst.names = [...new Set([...burst.names, ...slot.names])].slice(0, mostNames)
    burst.shared = sharedStart(burst.shared, slot.shared)
    for (const [kind, count] of slot.kinds ?? []) countKind(burst, kind, count)
    this.#writes = { burst, slotSize: changesIn(slot) }
  }

  #closeWrites(): void {
    this.#closeSlot()
    if (this.#writes) this.#bursts.push(this.#writes.burst)
    this.#writes = undefined
  }

  /**
   * The deletion of a namespace is one burst, from the write that marks it to the removal of its key, however long that
   * takes. An encrypted write is taken for that mark if the default service account is deleted within a minute.
   */
  #addToTermination(mark: RevisionMark, change: KeyChange): boolean {
    const { key, how, phase } = change
    const namespace = phase === undefined && this.#terminations.size === 0 ? undefined : namespaceOf(key)
    if (namespace === undefined) return false
    let ending = this.#terminations.get(namespace)
    const isLate = ending?.isCertain === false && pausesBetween(ending.burst.first, mark) > longPauses
    const isAnew = phase === 'hidden' && ending?.isCertain === false && ending.burst.deleted === 0
    if (isLate || isAnew || phase === 'active') {
      this.#terminations.delete(namespace)
      ending = undefined
    }
    if (!ending && how === 'changed' && phase !== undefined && phase !== 'active') {
      ending = { burst: this.#begin(mark), isCertain: phase === 'terminating' }
      this.#bursts.push(ending.burst)
      this.#terminations.set(namespace, ending)
    }
    if (!ending) return false
    this.#count(ending.burst, mark, change)
    ending.isCertain ||= how === 'deleted' && key === accountKeyOf(namespace)
    const isEnd = how === 'deleted' && key === `${registry}namespaces/${namespace}`
    if (ending.isCertain || isEnd) ending.burst.namespace = namespace
    if (isEnd) this.#terminations.delete(namespace)
    return true
  }

  #count(burst: Burst, mark: RevisionMark, { key, how }: KeyChange): void {
    const { revision } = mark
    const known = this.lives.get(key)
    const life =
      known && how !== 'created' && known.died === 0
        ? known
        : {
            born: how === 'created' ? revision : 0,
            changed: undefined,
            died: 0,
            burst: undefined,
            former: known,
          }
    if (life !== known) this.lives.set(key, life)
    if (how === 'deleted') [life.died, life.burst] = [revision, burst]
    if (how === 'changed') life.changed = mark
    if (how === 'deleted' && burst.deleted === 0) [burst.names, burst.kinds] = [[], undefined]
    burst[how]++
    burst.last = mark
    if (how !== 'deleted' && burst.deleted > 0) return
    burst.shared = burst.names.length === 0 ? key : sharedStart(burst.shared, key)
    if (burst.names.length < mostNames && !burst.names.includes(key)) burst.names.push(key)
    const kind = key.startsWith(registry) ? objectIn(key)?.kind : undefined
    if (kind !== undefined) countKind(burst, kind, 1)
  }
}

function countKind(burst: Burst, kind: string, count: number): void {
  burst.kinds ??= new Map()
  burst.kinds.set(kind, (burst.kinds.get(kind) ?? 0) + count)
}

function sharedStart(start: string, key: string): string {
  if (key.startsWith(start)) return start
  let length = 0
  while (start[length] === key[length]) length++
  return start.slice(0, length)
}

const largeKeys = 10

/**
 * Returns the burst that a restore undoes: the latest one that small or habitual deletions do not hide. `standsOut` is
 * true if no older history could change that choice much.
 */
export function chooseBurst(bursts: readonly Burst[]): { burst: Burst; standsOut: boolean } | undefined {
  const sizes = bursts.flatMap(({ deleted }) => deleted || []).toSorted((a, b) => a - b)
  const largest = sizes.at(-1) ?? 0
  const unusual = sizes.length < 5 ? 0 : 3 * (sizes[sizes.length >> 1] ?? 0)
  const least = Math.max(1, Math.min(largeKeys, largest / 4), largest >= unusual ? unusual : 0)
  const [burst] = bursts
    .filter(({ deleted }) => deleted >= least)
    .toSorted((a, b) => b.last.revision - a.last.revision)
  return burst && { burst, standsOut: burst.deleted >= Math.max(largeKeys, unusual) }
}
