import type { Archive } from '../record/archive.ts'
import type { RunKind } from '../record/store.ts'

/** Tells whether the person who asks for a page may see runs of a kind. */
export type MaySee = (kind: RunKind) => boolean

/** Returns the store with only the runs that a person may see. Every page finds its runs through `runs`. */
export async function visiblePart(store: Archive, maySee: MaySee): Promise<Archive> {
  const all = await store.runKinds()
  const among = all.filter(maySee)
  return { ...store, runs: (query) => store.runs({ ...query, among: query?.among?.filter(maySee) ?? among }) }
}
