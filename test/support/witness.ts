import { expect } from '@jest/globals'
import type { Report } from '../../audit/report/model.ts'
import type { WriterFigures } from '../../lab/writer.ts'
import { quorateProcess } from './cli-process.ts'
import { eventually } from './until.ts'

/** Returns the report on a run once its end is on record, as `quorate audit report` prints it. */
export const reportOn = (environment: Readonly<Record<string, string>>, run: string): Promise<Report> =>
  eventually(async () => {
    const { out, err } = await quorateProcess(['audit', 'report', run, '--json'], environment)
    const report: Report | undefined = out === '' ? undefined : JSON.parse(out)
    if (report === undefined || report.answer.outcome === 'open')
      throw new Error(`The end of ${run} is not in the audit log. ${err}`)
    return report
  })

/** A client notices a change only with its next request, and waits for a dead member until its timeout. */
export const clientLagMs = 2500

/** Checks that the outage of a client lies within the limits of a report. */
export function expectOutage(
  { recovery }: Report,
  { longestGapAtMs: stoppedMs, longestGapMs }: WriterFigures,
): void {
  const { stopped, resumed } = recovery ?? {}
  const resumedMs = stoppedMs + longestGapMs
  expect(stoppedMs).toBeGreaterThanOrEqual(stopped?.earliestMs ?? NaN)
  expect(stoppedMs).toBeLessThanOrEqual(stopped?.latestMs ?? NaN)
  expect(resumedMs).toBeGreaterThanOrEqual(resumed?.earliestMs ?? NaN)
  expect(resumedMs).toBeLessThanOrEqual((resumed?.latestMs ?? NaN) + clientLagMs)
  // The upper limit is of use only if it is close.
  expect(resumed?.latestMs).toBeLessThan(resumedMs + 2 * clientLagMs)
}
