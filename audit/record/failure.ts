import { recordOf } from '../../dsl/util/json.ts'
import { errorCodeOf, capitalized } from '../../dsl/util/text.ts'
import { StoreError, StoreOutage } from './store.ts'

/**
 * Returns the message of a thrown value. Avoids `instanceof Error`, because in tests Node's errors come from another
 * realm.
 */
export function thrownMessage(error: unknown): string {
  const { message } = recordOf(error)
  return typeof message === 'string' ? message : String(error)
}

/** Returns the error's code, such as `ENOENT` or `SQLITE_BUSY` (https://sqlite.org/rescode.html), or "". */
export function storeErrorCode(error: unknown): string {
  const { sqliteCodeName: code } = recordOf(error)
  return typeof code === 'string' ? code : errorCodeOf(error)
}

/** Hints for the user, keyed by error code prefix. */
export type AdviceByCode = Readonly<Record<string, string>>

/** Converts a database error to a `StoreError` with a hint. `name` is the name of the audit log in messages. */
export function storeError(name: string, error: unknown, advice: AdviceByCode): StoreError {
  if (error instanceof StoreError) return error
  const code = storeErrorCode(error)
  const [, more = ''] = Object.entries(advice).find(([start]) => code.startsWith(start)) ?? []
  const message = `${capitalized(name)} cannot be read or written: ${thrownMessage(error) || code}. ${more}`
  return new (lasting.test(code) ? StoreError : StoreOutage)(message.trim(), { cause: error })
}

/**
 * Errors that waiting does not clear: invalid data, a damaged file, and a wrong login, database, grant or certificate.
 * The numbers are SQLSTATE classes: https://www.postgresql.org/docs/current/errcodes-appendix.html.
 */
const lasting =
  /^(SQLITE_(CONSTRAINT|TOOBIG|CORRUPT|NOTADB)|2[238]|3D|42|54|SELF_SIGNED|DEPTH_ZERO|UNABLE_TO_)/
