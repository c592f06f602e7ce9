import { existsSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import type { Archive } from '../audit/record/archive.ts'
import type { RunRow } from '../audit/record/store.ts'
import type { SealKey } from '../audit/verify/seal-key.ts'
import { closeAfter } from '../dsl/util/attempt.ts'
import { type Invocation, NoAuditLog, NotInAuditLog, UsageError, setting } from './command.ts'
import { stateDirectory, homeDirectory } from './home.ts'

/** The flag shared by all commands that read the audit log. */
export const recordFlag = {
  record: {
    value: 'PLACE',
    help: 'audit log file or postgres://… URL (default: audit log of the local worker)',
  },
}

/** The flags and environment that select a command's audit log. */
export type RecordChoice = Pick<Invocation, 'environment'> & Partial<Pick<Invocation, 'flags'>>

/** Checks whether an audit log was specified or the local worker has one. */
export const hasRecord = ({ flags, environment }: RecordChoice): boolean =>
  (flags?.text('record') ?? setting(environment, 'QUORATE_AUDIT')) !== undefined ||
  existsSync(recordPlace(undefined, environment, false))

/** Opens the audit log for the duration of `use`. It is read-only unless `write` is set. */
export async function withRecord<Answer>(
  { flags, environment, write = false }: RecordChoice & { readonly write?: boolean },
  use: (store: Archive) => Promise<Answer>,
): Promise<Answer> {
  const place = recordPlace(flags?.text('record'), environment)
  if (!isDatabase(place) && !existsSync(place))
    throw new NoAuditLog(
      `No audit log found at ${place}. A worker creates it at startup. Use --record or QUORATE_AUDIT to specify another location.`,
    )
  const { openStore } = await import('../audit/record/open.ts')
  return closeAfter(await openStore(place, { readOnly: !write }), use)
}

export const isDatabase = (place: string): boolean => /^postgres(ql)?:/.test(place)

/** Returns the audit log's file or database URL: `--record`, `$QUORATE_AUDIT`, or the local worker's audit log. */
export function recordPlace(
  given: string | undefined,
  environment: NodeJS.ProcessEnv,
  mayBeOfLab = true,
): string {
  const named = given ?? setting(environment, 'QUORATE_AUDIT')
  if (named !== undefined) return isDatabase(named) ? named : resolve(named)
  const own = join(localRecord(environment), 'record.db')
  // A lab's audit log is retained after `quorate down`.
  const ofLab = join(homeDirectory(environment), 'up', 'audit', 'record.db')
  const usesLab = mayBeOfLab && setting(environment, 'QUORATE_STATE') === undefined
  return usesLab && !existsSync(own) && existsSync(ofLab) ? ofLab : own
}

/** Returns the directory that holds the local worker's audit log and signing key. */
const localRecord = (environment: NodeJS.ProcessEnv): string => join(stateDirectory(environment), 'audit')

/**
 * Returns the path of the audit log's signing key: `$QUORATE_AUDIT_KEY`, otherwise `seal.pem` next to the audit log. If
 * the audit log is in Postgres, the key is in the state directory.
 */
export function sealKeyFile({ flags, environment }: RecordChoice): string {
  const own = setting(environment, 'QUORATE_AUDIT_KEY')
  if (own !== undefined) return resolve(own)
  const place = recordPlace(flags?.text('record'), environment)
  return join(isDatabase(place) ? localRecord(environment) : dirname(place), 'seal.pem')
}

/** Opens the audit log's signing key. Throws `StoreError` if the audit log specifies a different key. */
export async function openSealKeyForCommand(store: Archive, invocation: Invocation): Promise<SealKey> {
  const { openRecordKey } = await import('../audit/verify/record-key.ts')
  return openRecordKey(store, sealKeyFile(invocation), invocation.terminal.err)
}

/** Finds a run by its key, its workflow ID (the newest such run) or a unique part of an ID. Throws `UsageError`. */
export async function findRecorded(store: Archive, text: string): Promise<RunRow> {
  const [byKey] = (await store.runs({ run: text, limit: 1 })).runs
  if (byKey) return byKey
  const { runs, total } = await store.runs({ text, limit: mostCompared })
  const exact = runs.find(({ workflow }) => workflow === text)
  if (exact) return exact
  const matching = runs.filter(({ workflow }) => workflow.includes(text))
  // Prefer a prefix: `my-restart-demo` means the run of that runbook, not `plan-my-restart-demo-…`.
  const beginning = matching.filter(({ workflow }) => workflow.startsWith(text))
  const alike = beginning.length > 0 ? beginning : matching
  const [only] = alike
  if (only && alike.every(({ workflow }) => workflow === only.workflow) && total <= mostCompared) return only
  const hidden = alike.length === 0 && (await findHidden(store, text))
  if (hidden) return hidden
  if (alike.length === 0)
    throw new NotInAuditLog(
      `Run "${text}" not found in the audit log. Use \`quorate audit list\` to list all runs.`,
    )
  const some = [...new Set(alike.map(({ workflow }) => workflow))].slice(0, 5).join(', ')
  throw new UsageError(
    `"${text}" matches several runs: ${some}${alike.length > 5 ? ', …' : ''}. Specify more of the ID.`,
  )
}

/** Finds a run that lists no longer have because it was tampered with. Its row is marked as damaged. */
async function findHidden(store: Archive, text: string): Promise<RunRow | undefined> {
  const { withAuditor } = await import('../audit/verify/auditor.ts')
  return withAuditor(store, undefined, async (auditor) => {
    const visible = (await auditor.hidden()).runs.filter(
      (one) => one.run !== '' && auditor.maySee(one) && !(store.maySee && one.runbook === undefined),
    )
    const found =
      visible.find(({ run, workflow }) => run === text || workflow === text) ??
      visible.find(({ workflow }) => workflow.includes(text))
    return (
      found && {
        run: found.run,
        workflow: found.workflow,
        beganMs: NaN,
        events: 0,
        sealed: 0,
        isDamaged: true,
      }
    )
  })
}

const mostCompared = 200
