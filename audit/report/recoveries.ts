import { isInspection } from '../../dsl/systems.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { readers } from '../plugins.ts'
import { type Archive, inSnapshot } from '../record/archive.ts'
import type { RunQuery, RunRow } from '../record/store.ts'
import { verifyRun } from '../verify/verify-one.ts'
import type { VerifyOptions } from '../verify/verify.ts'
import { readReport, summaryOnly } from './build.ts'
import { maxEventsVerifiedAtOnce, mayRecover } from './listed.ts'
import { readProgram } from './program.ts'
import { recoveryKind, type RecoveryRow, recoveryRow } from './recovery-row.ts'

export const maxRecoveries = 1000

/** Lists the runs that restored data or quorum, or tried to, newest first. Throws `StoreError`. */
export async function listRecoveries(store: Archive, query: RunQuery, trust?: VerifyOptions) {
  const among = (query.among ?? (await store.runKinds())).filter(({ runbook }) => !isInspection(runbook))
  const { limit = maxRecoveries } = query
  const recoveries: RecoveryRow[] = []
  const programs = new Map<string | undefined, boolean>()
  let events = 0
  const add = async (view: Archive, row: RunRow): Promise<void> => {
    const digest = row.began?.program
    if (!programs.has(digest)) programs.set(digest, mayRestore(await readProgram(view, digest)))
    if (row.ended?.outcome === 'planned' || !(mayRecover(row) || programs.get(digest))) return
    const report = await readReport(view, row.run, { limits: summaryOnly })
    const kind = report && recoveryKind(report)
    if (!report || !kind) return
    events += row.events
    const verification = events <= maxEventsVerifiedAtOnce ? await verifyRun(view, row.run, trust) : undefined
    const { parent } = report.answer.admission ?? {}
    const incident =
      parent === undefined ? undefined : await readReport(view, parent, { limits: summaryOnly })
    recoveries.push(recoveryRow(row, kind, { ...report, verification }, incident))
  }
  let after: string | undefined
  do {
    const { runs, next } = await store.runs({ ...query, among, after, limit: 2000 })
    await inSnapshot(store, async (view) => {
      for (const row of runs) if (recoveries.length <= limit) await add(view, row)
    })
    after = next
  } while (after !== undefined && recoveries.length <= limit)
  return { recoveries: recoveries.slice(0, limit), isComplete: recoveries.length <= limit }
}

const restoringActions = readers.flatMap((reader) => reader.restoringActions ?? [])

/** Judges a runbook by its content, so that custom runbooks are listed too. */
const mayRestore = (program: Awaited<ReturnType<typeof readProgram>>): boolean =>
  program === undefined ||
  program['quorum'] === 'lost' ||
  restoringActions.some((action) => action in recordOf(program['actions']))
