import type { Archive } from '../../audit/record/archive.ts'
import { digestOf } from '../../audit/record/chain.ts'
import type { NewEvent, RunBegan } from '../../audit/record/event.ts'
import { parseStored } from '../../audit/record/sql.ts'
import { StoreError } from '../../audit/record/store.ts'
import type { Program } from '../../dsl/program/program.ts'
import type { OpenRecord } from '../record/open-record.ts'
import { answered } from '../record/answered.ts'

/** Trusted facts about a run, with the program that it has reloaded last. Only workers can write them. */
export type LedgerEntry = Awaited<ReturnType<Ledger['read']>>

/** A bounded map that evicts its oldest entries. */
export class Recent<Value> extends Map<string, Value> {
  override set(key: string, value: Value): this {
    this.delete(key)
    if (this.size >= 1000) this.delete(this.keys().next().value ?? '')
    return super.set(key, value)
  }
}

const names = [
  'run.began',
  'run.requested',
  'run.admitted',
  'run.reloaded',
  'run.rechecked',
  'decision.checked',
  'run.ended',
] as const
const ticketLastsMs = 5 * 60_000

/**
 * Stores admissions in the audit log. If the audit log is unavailable, every method throws `StoreError`, unless
 * `breakGlass` is set, in which case the worker continues with what it has in memory.
 */
export class Ledger {
  readonly #record: Pick<OpenRecord, 'port' | 'archive'>
  readonly #breakGlass: boolean
  readonly #events = new Recent<ReadonlyMap<string, NewEvent>>()
  readonly #programs = new Recent<Program>()
  readonly #notes = new Recent<readonly string[]>()

  constructor(record: Pick<OpenRecord, 'port' | 'archive'>, breakGlass: boolean) {
    this.#record = record
    this.#breakGlass = breakGlass
  }

  async read(key: string) {
    this.remember(key, await this.#orElse(async (store) => store.eventsNamed(key, names), []))
    const events = [...(this.#events.get(key)?.values() ?? [])]
    const began = events.find((event) => event.name === 'run.began')?.data
    const admitted = events.find((event) => event.name === 'run.admitted')?.data
    const reloaded = events
      .flatMap((event) => (event.name === 'run.reloaded' ? [event.data] : []))
      .toSorted((a, b) => a.ask - b.ask)
      .at(-1)
    const rechecks = events.flatMap((event) => (event.name === 'run.rechecked' ? [event.data] : []))
    const voidUntil = events.findLastIndex(
      (event) => event.name === 'run.rechecked' && event.data.changes.length > 0,
    )
    return {
      key,
      /** True if a scheduled run has passed its check at another question than this one. */
      hasStarted: (ask: number) => rechecks.some((one) => one.changes.length === 0 && one.ask !== ask),
      reloaded,
      began: began && { ...began, ...(reloaded && { hash: reloaded.hash, program: reloaded.program }) },
      requested: events.find((event) => event.name === 'run.requested')?.data,
      admitted: admitted && { ...admitted, ...rechecks.at(-1)?.admission, ...reloaded?.admission },
      decisions: events
        .slice(voidUntil + 1)
        .flatMap((event) => (event.name === 'decision.checked' ? [event.data] : [])),
      hasEnded: events.some(({ name }) => name === 'run.ended'),
    }
  }

  /** Writes events without redaction, so they must contain only names and digests. */
  async write(key: string, events: readonly NewEvent[]): Promise<void> {
    await this.#record.port.append(events)
    this.remember(key, events)
  }

  /** Caches events that are in the audit log or are buffered for it. */
  remember(key: string, events: readonly NewEvent[], program?: Program): void {
    if (program) this.#programs.set(digestOf(program), program)
    const known = new Map(this.#events.get(key))
    // The order becomes that of the audit log, which also has the events of other workers.
    for (const event of events) known.delete(event.id)
    for (const event of events) known.set(event.id, event)
    if (known.size > 0) this.#events.set(key, known)
  }

  async program({ program: digest }: RunBegan): Promise<Program> {
    const known = this.#programs.get(digest)
    if (known) return known
    const store = await this.#record.archive()
    const blob = await store.blob(digest)
    if (blob === undefined) throw new StoreError(`The program ${digest} is missing from ${store.name}.`)
    const program = parseStored<Program>(store.name, Buffer.from(blob).toString())
    this.#programs.set(digest, program)
    return program
  }

  /** Returns true for the first run to claim the subject, including when that run asks again. */
  async claim(subject: object, key: string): Promise<boolean> {
    return (await this.#note(subject, key))[0] === key
  }

  /** Issues a single-use ticket for a workflow that a worker is about to start. */
  async issueTicket(subject: object): Promise<void> {
    await this.#note({ ticket: subject }, String(Date.now()))
  }

  /** True if a worker issued a ticket shortly before the start and no other run has used it. */
  async useTicket(subject: object, key: string, startedMs: number): Promise<boolean> {
    for (const issued of await this.#note({ ticket: subject }))
      if (
        Math.abs(startedMs - Number(issued)) < ticketLastsMs &&
        (await this.claim({ subject, issued }, key))
      )
        return true
    return false
  }

  /** Adds a note if it is new. Returns all notes about the subject, in the same order for every worker. */
  async #note(subject: object, note?: string): Promise<readonly string[]> {
    const topic = `once/${digestOf(subject)}` as const
    const own = [...new Set([...(this.#notes.get(topic) ?? []), ...(note === undefined ? [] : [note])])]
    if (own.length > 0) this.#notes.set(topic, own)
    return this.#orElse(async ({ notes }) => {
      const read = async () => (await notes.read(topic)).map(({ text }) => text)
      const before = await read()
      if (note === undefined || before.includes(note)) return before
      await notes.add(topic, note)
      return read()
    }, own)
  }

  async #orElse<Value>(work: (store: Archive) => Promise<Value>, fromMemory: Value): Promise<Value> {
    try {
      return await answered(this.#record.archive().then(work))
    } catch (error) {
      if (this.#breakGlass && error instanceof StoreError) return fromMemory
      throw error
    }
  }
}
