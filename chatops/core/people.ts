import { createHash, randomInt } from 'node:crypto'
import { type ChatDatabase, parseRow, texts } from './database.ts'
import type { ChatPlace } from './platform.ts'

export interface Enrolment {
  readonly account: string
  readonly operator: string
  readonly sinceMs: number
}

export type Enrolled =
  | { readonly kind: 'enrolled'; readonly operator: string }
  /** The account is already enrolled. Nothing was changed, and the code is still valid. */
  | { readonly kind: 'already'; readonly operator: string }
  /** The code is wrong, used or expired. The caller is not told which, because they may be guessing. */
  | { readonly kind: 'unknown' }

/** A command or click that was refused. */
export interface RefusedAttempt {
  readonly atMs: number
  readonly account: string
  readonly operator?: string | undefined
  readonly place: ChatPlace
  readonly text: string
  readonly why: string
}

export const peopleSchema = `
create table if not exists accounts (
  account text not null primary key, operator text not null, since integer not null
) strict;
create table if not exists codes (hash text not null primary key, operator text not null, until integer not null) strict;
create table if not exists attempts (at integer not null, json text not null) strict;
`

/**
 * Maps chat accounts to operators. An account is a platform name plus a user ID, such as `matrix:@ada:example.org`. An
 * operator is a name in the policy. An operator can have several accounts, but each account has one operator.
 */
export type People = ReturnType<typeof openPeople>

export function openPeople(database: ChatDatabase) {
  const operatorOf = (account: string): string | undefined =>
    texts(database, 'select operator from accounts where account = ?', account)[0]
  const enrol = database.transaction((code: string, account: string): Enrolled => {
    const already = operatorOf(account)
    if (already !== undefined) return { kind: 'already', operator: already }
    const redeem = 'delete from codes where hash = ? and until >= ? returning operator'
    const [operator] = texts(database, redeem, hashOf(code), Date.now())
    if (operator === undefined) return { kind: 'unknown' }
    database.prepare('insert into accounts values (?, ?, ?)').run(account, operator, Date.now())
    return { kind: 'enrolled', operator }
  })
  return {
    operatorOf,
    all: (): readonly Enrolment[] =>
      database
        .prepare('select account, operator, since as sinceMs from accounts order by operator, since')
        .all()
        .map(({ account, operator: name, sinceMs }: Enrolment) => ({ account, operator: name, sinceMs })),
    /** Creates a code that expires at `untilMs`. The first account to send it is enrolled as the operator. */
    offer(name: string, untilMs: number): string {
      const code = newCode()
      database.prepare('delete from codes where until < ?').run(Date.now())
      database.prepare('insert into codes values (?, ?, ?)').run(hashOf(code), name, untilMs)
      return code
    },
    enrol: (code: string, account: string): Enrolled => enrol.immediate(code, account),
    /** Removes an account, or all accounts of an operator. Returns how many were removed. */
    remove: (who: string): number =>
      database.prepare('delete from accounts where operator = ? or account = ?').run(who, who).changes,
    /** Records a refused attempt. Only the newest 10,000 are kept. */
    refused(attempt: RefusedAttempt): void {
      database.prepare('insert into attempts values (?, ?)').run(attempt.atMs, JSON.stringify(attempt))
      database
        .prepare('delete from attempts where rowid <= (select max(rowid) from attempts) - ?')
        .run(MOST_ATTEMPTS)
    },
    /** Newest first. */
    attempts: (most: number): readonly RefusedAttempt[] =>
      texts(database, 'select json from attempts order by rowid desc limit ?', most).map(
        parseRow<RefusedAttempt>,
      ),
  }
}

const MOST_ATTEMPTS = 10_000

/** Excludes easily confused letters, and vowels so that codes cannot spell words. */
const LETTERS = 'bcdfghjkmnpqrstvwxz'

/** Generates an easy-to-type code with 68 random bits, such as `bcdf-ghjk-mnpq-rstv`. */
function newCode(): string {
  const letters = Array.from({ length: 16 }, () => LETTERS[randomInt(LETTERS.length)]).join('')
  return letters.replace(/(.{4})(?=.)/g, '$1-')
}

const hashOf = (code: string): string =>
  createHash('sha256')
    .update(code.toLowerCase().replace(/[^a-z]/g, ''))
    .digest('hex')
