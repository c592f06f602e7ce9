import type { TemporalConnection } from '../../client/connection.ts'
import { listRuns } from '../../client/run.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { missingActions, removedActionsAdvice } from '../../dsl/program/outdated.ts'
import type { Program } from '../../dsl/program/program.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'

const { ok, problem, unknown } = findingsOf('runs')

/** Each query may make a worker replay a history, so only a few run at once. */
const atOnce = 10
const mostRuns = 10_000

/** Checks that this version has every action that the open runs need. A worker of any version can answer. */
export async function checkOpenRuns(
  connection: TemporalConnection,
  catalogue: Catalogue,
): Promise<readonly DoctorFinding[]> {
  const runs = await listRuns(connection, { open: true, limit: mostRuns + 1 })
  if (runs.length > mostRuns)
    return [
      unknown(
        `More than ${mostRuns} runs are open, which is too many to check.`,
        'End the runs that you no longer need. `quorate runs --open` lists them.',
      ),
    ]
  const findings: DoctorFinding[] = []
  for (let at = 0; at < runs.length; at += atOnce) {
    const checks = runs.slice(at, at + atOnce).map(({ id }) => checkRun(connection, id, catalogue))
    findings.push(...(await Promise.all(checks)).flat())
  }
  return findings.length > 0 || runs.length === 0
    ? findings
    : [ok(`Open runs that this version can continue: ${runs.length}.`)]
}

async function checkRun(
  connection: TemporalConnection,
  id: string,
  catalogue: Catalogue,
): Promise<readonly DoctorFinding[]> {
  const handle = connection.client.workflow.getHandle(id)
  let answers: readonly [Program | null, RunStatus]
  try {
    answers = await connection.ask(() =>
      Promise.all([handle.query<Program | null>('program'), handle.query<RunStatus>('status')]),
    )
  } catch (error) {
    const text = `Could not find out which actions the run ${id} needs: ${messageOf(error)}`
    return [unknown(text, 'Run `quorate doctor` again while a worker is running.')]
  }
  const [program, { view }] = answers
  // A run that has not loaded yet will compile its runbook on whichever worker loads it.
  if (program === null) return []
  const statuses = new Map(view.steps.map(({ step, status }) => [step, status]))
  const missing = missingActions(program, (key) => statuses.get(key), catalogue)
  if (missing.length === 0) return []
  return [
    problem(
      missing.map(({ what, neededTo }) => `To ${neededTo}, the run ${id} needs ${what}.`).join('\n'),
      `End the run, if possible while the old workers still run: \`quorate show ${id}\`. For a custom action, check QUORATE_ACTIONS. ${removedActionsAdvice}`,
    ),
  ]
}
