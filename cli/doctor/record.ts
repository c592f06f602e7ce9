import { accessSync, constants, existsSync, readdirSync, statfsSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import { checkRetention } from '../../audit/collect/retention.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { prepareAgain } from '../../audit/record/notes.ts'
import { openStore } from '../../audit/record/open.ts'
import { openAnchors } from '../../audit/verify/anchor.ts'
import { openRecordKey } from '../../audit/verify/record-key.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import { bytesText } from '../../dsl/util/duration.ts'
import { errorCodeOf, messageOf } from '../../dsl/util/text.ts'
import type { Configuration } from '../../worker/settings/configuration.ts'
import { asSaid, type DoctorFinding, findingsOf } from './finding.ts'

const { ok, warning, problem, unknown } = findingsOf('record')

const elsewhere =
  'A worker makes it at its first start. If the workers run elsewhere, run `quorate doctor` there.'

/** Creates and writes nothing. */
export async function checkRecord(
  configuration: Configuration,
  connection: TemporalConnection | undefined,
): Promise<readonly DoctorFinding[]> {
  const { audit } = configuration
  const around = checkSettings(configuration)
  if (isAbsolute(audit) && !existsSync(audit))
    return [unknown(`This user sees no record at ${audit}.`, elsewhere), ...around]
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
        ? [warning(prepareAgain(store.name), asSaid)]
        : []),
      await checkSealKey(store, configuration),
    ]
  } catch (error) {
    return [problem(messageOf(error), asSaid), ...around]
  } finally {
    await store?.close()
  }
}

function checkSettings({ anchors, breakGlass, stateDirectory }: Configuration): readonly DoctorFinding[] {
  const findings: DoctorFinding[] = []
  try {
    openAnchors(anchors)
  } catch (error) {
    findings.push(problem(messageOf(error), 'Correct QUORATE_ANCHORS.'))
  }
  if (breakGlass !== undefined)
    findings.push(
      warning('Runs may go on without the record.', 'Unset QUORATE_AUDIT_BREAK_GLASS once the record works.'),
    )
  const directory = join(stateDirectory, 'audit')
  if (namesIn(directory).some((name) => name.startsWith('held-back.')))
    findings.push(
      warning(
        `${directory} has events that the record lacks.`,
        'Make the record writable, and start a worker here. It adds them.',
      ),
    )
  return findings
}

function namesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory)
  } catch {
    return []
  }
}

const leastFreeBytes = 2 ** 28

function checkFile(file: string): readonly DoctorFinding[] {
  try {
    for (const path of [file, dirname(file)]) accessSync(path, constants.W_OK)
  } catch (error) {
    const remedy = "Give the worker's user the file and its directory, or run `quorate doctor` as that user."
    return [problem(`This user cannot write ${file} (${errorCodeOf(error)}).`, remedy)]
  }
  const { bavail, bsize } = statfsSync(file)
  if (bavail * bsize >= leastFreeBytes) return []
  const text = `The disk of the record has ${bytesText(bavail * bsize)} left. When it is full, runs stop.`
  return [warning(text, 'Free some space. `quorate audit gc` removes old runs.')]
}

async function checkCollected(
  store: Archive,
  connection: TemporalConnection,
): Promise<readonly DoctorFinding[]> {
  try {
    const { warning: text } = await connection.ask(() => checkRetention({ ...connection, store }), 30_000)
    return text === undefined ? [] : [warning(text, asSaid)]
  } catch (error) {
    return [
      unknown(`Whether the record has all ended runs: ${messageOf(error)}`, 'Run `quorate audit collect`.'),
    ]
  }
}

async function checkSealKey(store: Archive, { auditKey }: Configuration): Promise<DoctorFinding> {
  const keys = findingsOf('keys')
  if (!existsSync(auditKey))
    return keys.unknown(`This user sees no key for the seal at ${auditKey}.`, elsewhere)
  try {
    let found = keys.ok(`${auditKey} seals the record.`)
    await openRecordKey(store, auditKey, (text) => (found = keys.warning(text, asSaid)))
    return found
  } catch (error) {
    return keys.problem(messageOf(error), asSaid)
  }
}
