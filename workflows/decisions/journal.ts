// A Temporal validator refuses an update without a trace, and a handler refuses it on record. Auditors ask who tried to
// approve without the role, so validators refuse only updates without a meaning. The journal keeps all others.
import type { DecisionEntry, EvidenceEntry, NewEntry } from '../contract/evidence-entry.ts'

/** The journal as one execution passes it to the next. */
export interface CarriedJournal {
  readonly entries: readonly EvidenceEntry[]
  /** The number of the newest entry. */
  readonly last: number
  readonly refused: number
}

/** The journal is copied with every continue-as-new, so its size is limited. The worker's record has all entries. */
const mostKept = 400

/** The questions and decisions of a run, in order. */
export class Journal {
  #entries: readonly EvidenceEntry[]
  #last: number
  #refused: number
  #written: number

  constructor({ entries, last, refused }: CarriedJournal = { entries: [], last: 0, refused: 0 }) {
    this.#entries = entries
    this.#last = last
    this.#refused = refused
    this.#written = last
  }

  note(content: NewEntry, atMs: number): void {
    const entry: EvidenceEntry = { number: ++this.#last, at: new Date(atMs).toISOString(), ...content }
    this.#entries = [...this.#entries, entry].slice(-mostKept)
    if (content.kind === 'decision' && content.outcome === 'refused' && !content.inAdvance) this.#refused++
  }

  get entries(): readonly EvidenceEntry[] {
    return this.#entries
  }

  /** The decision of an update, in this execution or a former one. */
  decided(update: string): DecisionEntry | undefined {
    return this.#entries.find(
      (entry): entry is EvidenceEntry & DecisionEntry => entry.kind === 'decision' && entry.update === update,
    )
  }

  /** The number of old entries that were dropped. */
  get leftOut(): number {
    return this.#last - this.#entries.length
  }

  /** The number of refused decisions. */
  get refused(): number {
    return this.#refused
  }

  /** The entries that are not in the worker's record yet. */
  get unwritten(): readonly EvidenceEntry[] {
    return this.#entries.filter(({ number }) => number > this.#written)
  }

  /** All entries up to this number are in the worker's record. */
  wrote(number: number): void {
    this.#written = number
  }

  carried(): CarriedJournal {
    return { entries: this.#entries, last: this.#last, refused: this.#refused }
  }
}
