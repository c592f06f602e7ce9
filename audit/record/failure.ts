import { recordOf } from '../../dsl/util/json.ts'
import { errorCodeOf } from '../../dsl/util/text.ts'
import { StoreError } from './store.ts'

/**
 * The message of a thrown value. `instanceof Error` would not do: in tests, Node's errors belong to another realm.
 */
export function messageOf(error: unknown): string {
  const { message } = recordOf(error)
  return typeof message === 'string' ? message : String(error)
}

/** The error's code, such as `ENOENT` or `SQLITE_BUSY` (https://sqlite.org/rescode.html), or "". */
export function codeOf(error: unknown): string {
  const { sqliteCodeName: code } = recordOf(error)
  return typeof code === 'string' ? code : errorCodeOf(error)
}

/** Advice by the beginning of an error's code. */
export type AdviceByCode = readonly (readonly [start: string, text: string])[]

/** Turns the error of a database into a `StoreError` with advice. `name` is the record's name in messages. */
export function storeError(name: string, error: unknown, advice: AdviceByCode): StoreError {
  if (error instanceof StoreError) return error
  const code = codeOf(error)
  const [, more = ''] = advice.find(([start]) => code.startsWith(start)) ?? []
  const message = `${capitalized(name)} cannot be read or written: ${messageOf(error) || code}. ${more}`
  return new StoreError(message.trim(), { cause: error })
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
