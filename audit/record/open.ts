import type { Archive } from './archive.ts'
import { openSqliteStore } from './sqlite.ts'

export const isPostgres = (place: string): boolean => /^postgres(ql)?:/.test(place)

/** Opens the audit log at a `postgres://…` URL or in a SQLite file. Throws `StoreError`. */
export async function openStore(
  place: string,
  options: { readonly readOnly?: boolean } = {},
): Promise<Archive> {
  if (!isPostgres(place)) return openSqliteStore(place, options)
  return (await import('./postgres.ts')).openPostgresStore(place, options)
}
