import type { Archive } from '../record/archive.ts'
import type { RunKind } from '../record/store.ts'

/** Returns whether the requesting user is allowed to see runs of this kind. */
export type MaySee = (kind: RunKind) => boolean

/** Restricts the store to the runs that the user is allowed to see. Every page looks up its runs through `runs`. */
export async function visiblePart(store: Archive, maySee: MaySee): Promise<Archive> {
  const all = await store.runKinds()
  const among = all.filter(maySee)
  return { ...store, runs: (query) => store.runs({ ...query, among: query?.among?.filter(maySee) ?? among }) }
}
