// Temporal records an update that a handler refuses, but not one that a validator refuses. Auditors need to see who
// tried to approve without the required role. Validators therefore refuse only malformed updates, and all other
// refusals go into the journal.
import type { DecisionEntry, EvidenceEntry, NewEntry } from '../contract/evidence-entry.ts'

/** The journal as passed from one execution to the next. */
export interface CarriedJournal {
  readonly entries: readonly EvidenceEntry[]
  /** The number of the newest entry. */
  readonly last: number
  readonly refused: number
}

/** The journal is copied on every continue-as-new, so its size is limited. The audit log has all entries. */
const mostKept = 400

/** The questions and decisions of a run, in order. */
export class Journal {
  entries: readonly EvidenceEntry[]
  #last: number
  /** The number of refused decisions. */
  refused: number
  #written: number

  constructor({ entries, last, refused }: CarriedJournal = { entries: [], last: 0, refused: 0 }) {
    this.entries = entries
    this.#last = last
    this.refused = refused
    this.#written = last
  }

  note(content: NewEntry, atMs: number): void {
    const entry: EvidenceEntry = { number: ++this.#last, at: new Date(atMs).toISOString(), ...content }
    this.entries = [...this.entries, entry].slice(-mostKept)
    if (content.kind === 'decision' && content.outcome === 'refused' && !content.inAdvance) this.refused++
  }

  /** Finds the decision made by an update, in this execution or an earlier one. */
  decided(update: string): DecisionEntry | undefined {
    return this.entries.find(
      (entry): entry is EvidenceEntry & DecisionEntry => entry.kind === 'decision' && entry.update === update,
    )
  }

  /** The number that the next entry gets. */
  get next(): number {
    return this.#last + 1
  }

  /** The number of old entries that were dropped. */
  get leftOut(): number {
    return this.#last - this.entries.length
  }

  /** The entries that are not in the audit log yet. */
  get unwritten(): readonly EvidenceEntry[] {
    return this.entries.filter(({ number }) => number > this.#written)
  }

  /** Marks all entries up to this number as written to the audit log. */
  wrote(number: number): void {
    this.#written = number
  }

  carried(): CarriedJournal {
    return { entries: this.entries, last: this.#last, refused: this.refused }
  }
}
