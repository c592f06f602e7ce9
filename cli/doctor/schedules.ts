import type { TemporalConnection } from '../../client/connection.ts'
import { listSchedules } from '../../client/schedule.ts'
import { missedText, scheduleChecker } from '../../worker/monitoring/missed-schedules.ts'
import { type DoctorFinding, findingsOf } from './finding.ts'
import { lintRemedy } from './runbooks.ts'
import { isFinalPhase } from '../../views/run/run.ts'

const { ok, warning, problem } = findingsOf('schedules')

/** `invalid` is the result of `findInvalidRunbooks`. */
export async function checkSchedules(
  connection: TemporalConnection,
  invalid?: ReadonlyMap<string, string>,
): Promise<readonly DoctorFinding[]> {
  const all = await listSchedules(connection)
  const health = await connection.ask(scheduleChecker(connection.client, connection.taskQueue), 120_000)
  const findings = all.flatMap(({ name, runbook, paused, lastRun, lastPhase, lastOutcome }) => {
    const fault = paused ? undefined : invalid?.get(runbook)
    if (fault !== undefined) return problem(`The schedule ${name} cannot run. ${fault}`, lintRemedy)
    const { missed } = health.find((one) => one.name === name) ?? {}
    if (missed)
      return problem(
        missedText(name, missed),
        'Answer or cancel its run, if `quorate runs --open` lists one. This clears with its next run.',
      )
    if (paused) return warning(`The schedule ${name} is paused.`, 'Unpause it in Temporal, or remove it.')
    if (!isFinalPhase(lastPhase) || lastPhase === 'done') return []
    return warning(
      `The last run of the schedule ${name} did not succeed: ${lastOutcome}.`,
      `See \`quorate show ${lastRun}\`.`,
    )
  })
  return findings.length > 0 || all.length === 0
    ? findings
    : [ok(`Schedules that have kept their times: ${all.length}.`)]
}
