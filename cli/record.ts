import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import type { Archive } from '../audit/record/archive.ts'
import type { RunRow, Verification } from '../audit/record/store.ts'
import type { SealKey } from '../audit/verify/seal-key.ts'
import type { VerifyOptions } from '../audit/verify/verify.ts'
import { type FlagSpec, type Invocation, NoRecord, NotOnRecord, UsageError } from './command.ts'
import { exitCodes } from './exit-codes.ts'
import { stateDirectory, homeDirectory } from './home.ts'
import { setting } from './setting.ts'
import { plainLine, type Terminal } from './view/terminal.ts'

/** The flag of every command that reads the record. */
export const recordFlag: Readonly<Record<string, FlagSpec>> = {
  record: {
    type: 'string',
    value: 'PLACE',
    help: 'the record: a file, or postgres://… (default: the record of the local worker)',
  },
}

/** What names the record of a command. */
export type RecordChoice = Pick<Invocation, 'environment'> & Partial<Pick<Invocation, 'flags'>>

/** True if a record is named, or the local worker has one. */
export const hasRecord = ({ flags, environment }: RecordChoice): boolean =>
  (flags?.text('record') ?? setting(environment, 'QUORATE_AUDIT')) !== undefined ||
  existsSync(recordPlace(undefined, environment, false))

/** Opens the record for one command. It is read-only unless `write` is set. */
export async function withRecord<Answer>(
  { flags, environment }: RecordChoice,
  use: (store: Archive) => Promise<Answer>,
  { write = false } = {},
): Promise<Answer> {
  const place = recordPlace(flags?.text('record'), environment)
  if (!isDatabase(place) && !existsSync(place))
    throw new NoRecord(
      `There is no record at ${place}. A worker creates it when it starts. Use --record or QUORATE_AUDIT for another place.`,
    )
  const { openStore } = await import('../audit/record/open.ts')
  const store = await openStore(place, { readOnly: !write })
  try {
    return await use(store)
  } finally {
    await store.close()
  }
}

const isDatabase = (place: string): boolean => /^postgres(ql)?:/.test(place)

/** Returns the file or the database of the record: `--record`, `$QUORATE_AUDIT`, else that of the local worker. */
function recordPlace(given: string | undefined, environment: NodeJS.ProcessEnv, mayBeOfLab = true): string {
  const named = given ?? setting(environment, 'QUORATE_AUDIT')
  if (named !== undefined) return isDatabase(named) ? named : resolve(named)
  const own = join(localRecord(environment), 'record.db')
  // The record of a lab stays after `quorate down`.
  const ofLab = join(homeDirectory(environment), 'up', 'audit', 'record.db')
  return mayBeOfLab &&
    !existsSync(own) &&
    setting(environment, 'QUORATE_STATE') === undefined &&
    existsSync(ofLab)
    ? ofLab
    : own
}

/** Returns the directory of the record and the key of the local worker. */
const localRecord = (environment: NodeJS.ProcessEnv): string => join(stateDirectory(environment), 'audit')

/**
 * Returns the file of the key that seals the record: `$QUORATE_AUDIT_KEY`, else `seal.pem` beside the record. For a
 * record in Postgres the key is in the state directory.
 */
function sealKeyFile({ flags, environment }: Pick<Invocation, 'flags' | 'environment'>): string {
  const own = setting(environment, 'QUORATE_AUDIT_KEY')
  if (own !== undefined) return resolve(own)
  const place = recordPlace(flags.text('record'), environment)
  return join(isDatabase(place) ? localRecord(environment) : dirname(place), 'seal.pem')
}

/** Opens the key that seals the record. Throws `StoreError` if the record names another one. */
export async function sealKeyOf(store: Archive, invocation: Invocation): Promise<SealKey> {
  const { openRecordKey } = await import('../audit/verify/record-key.ts')
  return openRecordKey(store, sealKeyFile(invocation), invocation.terminal.err)
}

/**
 * Finds a run by its key, by its workflow ID (the newest run with it), or by a part that only one ID contains. Throws
 * `UsageError`.
 */
export async function findRecorded(store: Archive, text: string): Promise<RunRow> {
  const [byKey] = (await store.runs({ run: text, limit: 1 })).runs
  if (byKey) return byKey
  const { runs, total } = await store.runs({ text, limit: mostCompared })
  const exact = runs.find(({ workflow }) => workflow === text)
  if (exact) return exact
  const matching = runs.filter(({ workflow }) => workflow.includes(text))
  // `my-restart-demo` is the run of that runbook, not `plan-my-restart-demo-…`.
  const beginning = matching.filter(({ workflow }) => workflow.startsWith(text))
  const alike = beginning.length > 0 ? beginning : matching
  const [only] = alike
  if (only && alike.every(({ workflow }) => workflow === only.workflow) && total <= mostCompared) return only
  if (alike.length === 0)
    throw new NotOnRecord(`There is no run "${text}" on record. \`quorate audit list\` lists all runs.`)
  const some = [...new Set(alike.map(({ workflow }) => workflow))].slice(0, 5).join(', ')
  throw new UsageError(
    `"${text}" matches several runs: ${some}${alike.length > 5 ? ', …' : ''}. Write more of the ID.`,
  )
}

const mostCompared = 200

export async function verifyRecorded(
  store: Archive,
  run: string,
  trust?: VerifyOptions,
): Promise<Verification> {
  const { verifyRun } = await import('../audit/verify/verify-one.ts')
  return verifyRun(store, run, trust)
}

/** Prints what was changed in the record of a run, and returns the exit code for it. */
export function sayIfChanged(terminal: Terminal, { ok, wrong }: Verification) {
  for (const { message } of wrong) terminal.err(`WRONG: ${plainLine(message)}`)
  return ok ? exitCodes.done : exitCodes.failed
}
