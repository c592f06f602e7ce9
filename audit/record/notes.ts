import { capitalized } from './failure.ts'
import { type Database, number, statement, text } from './sql.ts'
import { StoreError } from './store.ts'

/** What workers must agree on. Notes are only added, belong to no run, and are not sealed. */
export interface Notes {
  /** False for a Postgres database that an earlier version prepared. It has no notes, and takes none. */
  isReady(): Promise<boolean>
  /** Reads the notes of a topic from the number `from` on, oldest first. Throws `StoreError`. */
  read(topic: NoteTopic, from?: number): Promise<readonly StoredNote[]>
  /** Resolves once the note is durable. Throws `StoreError`; the note may or may not have been written then. */
  add(topic: NoteTopic, note: string): Promise<void>
}

export type NoteTopic = 'inventory' | 'seal-key' | `once/${string}`

export interface StoredNote {
  /** Counts the notes of a topic from 1, in the order in which readers see them. */
  readonly n: number
  readonly text: string
}

export const prepareAgain = (name: string): string =>
  `${capitalized(name)} was prepared by an earlier version. Its owner has to run \`quorate audit prepare\` again.`

export function createNotes(database: Database): Notes {
  let hasTable = false
  const isReady = async (): Promise<boolean> => (hasTable ||= await database.hasTable('notes'))
  return {
    isReady,
    async read(topic, from = 1) {
      if (!(await isReady())) return []
      const sql = 'select n, text from notes where topic = ? and n >= ? order by n'
      const rows = await database.read(sql, [topic, from])
      return rows.map((row) => ({ n: number(row, 'n'), text: text(row, 'text') }))
    },
    async add(topic, note) {
      if (!(await isReady())) throw new StoreError(prepareAgain(database.name))
      await database.write([`notes ${topic}`], function* () {
        const next = '(select coalesce(max(n), 0) + 1 from notes where topic = ?)'
        yield statement(`insert into notes (topic, n, text) values (?, ${next}, ?)`, topic, topic, note)
      })
    },
  }
}
