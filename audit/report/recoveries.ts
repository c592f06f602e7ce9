import { isInspection } from '../../dsl/systems.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { readers } from '../plugins.ts'
import type { Archive } from '../record/archive.ts'
import type { RunKind, RunQuery, RunRow } from '../record/store.ts'
import { type Auditor, tamperedMatching, withAuditor } from '../verify/auditor.ts'
import { integrityOf, isTampered, type TamperedRun } from '../verify/integrity.ts'
import type { VerifyOptions } from '../verify/verify.ts'
import { readReport, summaryOnly } from './build.ts'
import { distinctRuns, isReleasedRecovery, type ListVerdict, mayRecover } from './listed.ts'
import type { Report } from './model.ts'
import { readProgram } from './program.ts'
import { recoveryKind, type RecoveryRow, recoveryRow, tamperedRecoveryRow } from './recovery-row.ts'
import { readVerifiedReport } from './verified.ts'

export const maxRecoveries = 1000

export interface RecoveryList extends ListVerdict {
  /** The runs in `tampered` come first, without figures, and do not count towards the limit. */
  readonly recoveries: readonly RecoveryRow[]
  readonly isComplete: boolean
}

/** Lists the runs that restored data or quorum, or tried to, newest first. Throws `StoreError`. */
export const listRecoveries = (
  store: Archive,
  query: RunQuery,
  trust?: VerifyOptions,
): Promise<RecoveryList> => withAuditor(store, trust, (auditor) => readRecoveries(auditor, query))

export async function readRecoveries(auditor: Auditor, query: RunQuery): Promise<RecoveryList> {
  const { store, seals } = auditor
  const { limit = maxRecoveries } = query
  const programs = new Map<string | undefined, boolean>()
  const restores = async (digest: string | undefined): Promise<boolean> => {
    if (!programs.has(digest)) programs.set(digest, mayRestore(await readProgram(store, digest)))
    return programs.get(digest) === true
  }
  const kinds = new Map<string, RunKind>()
  for (const [run, { runbook, cluster = '' }] of await auditor.listings()) {
    if (runbook === undefined || isInspection(runbook)) continue
    // Without a seal that names the program, only the run's events can rule it out.
    if (isReleasedRecovery(runbook) || (await restores(seals.byRun.get(run)?.listing?.program)))
      kinds.set(keyOf({ runbook, cluster }), { runbook, cluster })
  }
  const among = query.among?.filter((kind) => kinds.has(keyOf(kind))) ?? [...kinds.values()]
  const hidden = await auditor.hidden()
  const found = [...tamperedMatching(auditor, hidden.runs, query)]
  const recoveries: RecoveryRow[] = []
  const add = async (row: RunRow): Promise<void> => {
    const seal = seals.byRun.get(row.run)
    const { runbook, program = row.began?.program } = seal?.listing ?? {}
    const isCandidate =
      mayRecover(row) || isReleasedRecovery(runbook ?? seal?.workflow) || (await restores(program))
    if (!isCandidate) return
    const tampered = await auditor.tampered(row.run)
    if (tampered) found.push(tampered)
    else recoveries.push(...(await readRow(auditor, row)))
  }
  let after: string | undefined
  do {
    const { runs, next } = await auditor.runs({ ...query, among, after, limit: 2000 })
    for (const row of runs) if (recoveries.length <= limit) await add(row)
    after = next
  } while (after !== undefined && recoveries.length <= limit)
  const tampered: TamperedRun[] = []
  for (const one of distinctRuns(found))
    if (!isInspection(one.runbook) && (isReleasedRecovery(one.runbook) || (await restores(one.program))))
      tampered.push(one)
  return {
    tampered,
    hasUnknownKey: seals.hasUnknownKey,
    unchecked: hidden.unchecked,
    recoveries: [...tampered.map(tamperedRecoveryRow), ...recoveries.slice(0, limit)],
    isComplete: recoveries.length <= limit,
  }
}

const keyOf = ({ runbook, cluster }: RunKind): string => JSON.stringify([runbook, cluster])

async function readRow(auditor: Auditor, row: RunRow): Promise<readonly RecoveryRow[]> {
  if (row.ended?.outcome === 'planned') return []
  const report = await readVerifiedReport(auditor, row.run, summaryOnly)
  const kind = report && !report.answer.isPlan && recoveryKind(report)
  if (!report || !kind) return []
  const { parent } = report.answer.admission ?? {}
  if (parent === undefined) return [recoveryRow(row, kind, report)]
  const tampered = await auditor.tampered(parent)
  const incident = tampered ? undefined : await readReport(auditor.store, parent, { limits: summaryOnly })
  const source = tampered ?? incident?.answer
  const integrity = integrityOf(await auditor.verify(parent))
  const isDoubtful = isTampered(integrity) || (integrity !== 'intact' && integrity !== report.integrity)
  const doubts: Report['doubts'] = [
    ...(report.doubts ?? []).filter(({ run }) => run !== parent || !isDoubtful),
    ...(source && isDoubtful ? [{ run: parent, workflow: source.workflow, integrity }] : []),
  ]
  return [recoveryRow(row, kind, { ...report, doubts }, incident)]
}

const restoringActions = new Set(readers.flatMap((reader) => reader.restoringActions ?? []))

/** Judges a runbook by its content, so that custom runbooks are listed too. */
const mayRestore = (program: Awaited<ReturnType<typeof readProgram>>): boolean =>
  program === undefined ||
  program['quorum'] === 'lost' ||
  Object.entries(recordOf(program['actions'])).some(
    ([name, action]) => restoringActions.has(name) || recordOf(action)['recovery'] === 'survey',
  )
