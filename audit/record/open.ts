import type { Archive } from './archive.ts'
import { openPostgresStore } from './postgres.ts'
import { openSqliteStore } from './sqlite.ts'

export const isPostgres = (place: string): boolean => /^postgres(ql)?:/.test(place)

/** Opens the audit log at a `postgres://…` URL or in a SQLite file. Throws `StoreError`. */
export async function openStore(
  place: string,
  options: { readonly readOnly?: boolean } = {},
): Promise<Archive> {
  return isPostgres(place) ? openPostgresStore(place, options) : openSqliteStore(place, options)
}
