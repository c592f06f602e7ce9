import { accessSync, constants, existsSync, readdirSync, statfsSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { checkRetention } from '../../audit/collect/retention.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { prepareAgainMessage } from '../../audit/record/notes.ts'
import { openStore } from '../../audit/record/open.ts'
import { openAnchors } from '../../audit/verify/anchor.ts'
import { findUnknownKey } from '../../audit/verify/installed-keys.ts'
import { openRecordKey } from '../../audit/verify/record-key.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { bytesText } from '../../dsl/util/duration.ts'
import { errorCodeOf, messageOf } from '../../dsl/util/text.ts'
import type { Configuration } from '../../worker/settings/configuration.ts'
import { seeMessageRemedy, type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem, unknown } = findingsOf('record')

const elsewhere =
  'A worker creates it on first start. If the workers run elsewhere, run `quorate doctor` there.'

/** Checks the audit log without creating or writing anything. */
export async function checkAuditLog(
  configuration: Configuration,
  connection: TemporalConnection | undefined,
): Promise<readonly DoctorFinding[]> {
  const { audit } = configuration
  const around = checkSettings(configuration)
  if (isAbsolute(audit) && !existsSync(audit))
    return [unknown(`No audit log at ${audit} is visible to this user.`, elsewhere), ...around]
  let store: Archive | undefined
  try {
    store = await openStore(audit, { readOnly: true })
    const { total } = await store.runs({ limit: 1 })
    return [
      ok(`Runs in ${store.name}: ${total}.`),
      ...(isAbsolute(audit) ? checkFile(audit) : []),
      ...around,
      ...(connection ? await checkCollected(store, connection) : []),
      ...(store.isShared && !(await store.notes.isReady())
        ? [warning(prepareAgainMessage(store.name), seeMessageRemedy)]
        : []),
      await checkSealKey(store, configuration),
    ]
  } catch (error) {
    return [problem(messageOf(error), seeMessageRemedy), ...around]
  } finally {
    await store?.close()
  }
}

function checkSettings({ anchors, breakGlass, stateDirectory }: Configuration): readonly DoctorFinding[] {
  const findings: DoctorFinding[] = []
  try {
    openAnchors(anchors)
  } catch (error) {
    findings.push(problem(messageOf(error), 'Fix QUORATE_ANCHORS.'))
  }
  if (breakGlass !== undefined)
    findings.push(
      warning(
        'Runs are allowed to continue without the audit log.',
        'Unset QUORATE_AUDIT_BREAK_GLASS once the audit log is working.',
      ),
    )
  const directory = join(stateDirectory, 'audit')
  if (orElse(() => readdirSync(directory))?.some((name) => name.startsWith('held-back.')))
    findings.push(
      warning(
        `${directory} contains events that are missing from the audit log.`,
        'Make the audit log writable, then start a worker on this machine to add them.',
      ),
    )
  return findings
}

const leastFreeBytes = 2 ** 28

function checkFile(file: string): readonly DoctorFinding[] {
  try {
    for (const path of [file, dirname(file)]) accessSync(path, constants.W_OK)
  } catch (error) {
    const remedy =
      "Make the worker's user the owner of the file and its directory, or run `quorate doctor` as that user."
    return [problem(`This user cannot write to ${file} (${errorCodeOf(error)}).`, remedy)]
  }
  const { bavail, bsize } = statfsSync(file)
  if (bavail * bsize >= leastFreeBytes) return []
  const text = `The audit log's disk has only ${bytesText(bavail * bsize)} free. Runs will stop if it fills up.`
  return [warning(text, 'Free up disk space. `quorate audit gc` removes old runs.')]
}

async function checkCollected(
  store: Archive,
  connection: TemporalConnection,
): Promise<readonly DoctorFinding[]> {
  try {
    const { warning: text } = await connection.ask(() => checkRetention({ ...connection, store }), 30_000)
    return text === undefined ? [] : [warning(text, seeMessageRemedy)]
  } catch (error) {
    return [
      unknown(
        `Could not determine whether the audit log contains all finished runs: ${messageOf(error)}`,
        'Run `quorate audit collect`.',
      ),
    ]
  }
}

async function checkSealKey(
  store: Archive,
  { auditKey, stateDirectory }: Configuration,
): Promise<DoctorFinding> {
  const keys = findingsOf('keys')
  if (!existsSync(auditKey))
    return keys.unknown(`No signing key at ${auditKey} is visible to this user.`, elsewhere)
  try {
    let found = keys.ok(`${auditKey} is the signing key for the audit log.`)
    await openRecordKey(store, auditKey, (text) => (found = keys.warning(text, seeMessageRemedy)))
    const unknownKey = await findUnknownKey(store, [auditKey, join(stateDirectory, 'audit', 'seal.pem')])
    if (unknownKey === undefined) return found
    return keys.warning(
      `The audit log has seals by the key ${unknownKey}, which this machine has no file for.`,
      'Run `quorate audit verify`.',
    )
  } catch (error) {
    return keys.problem(messageOf(error), seeMessageRemedy)
  }
}
