import { expect } from '@jest/globals'
import type { Report } from '../../audit/report/model.ts'
import type { WriterStats } from '../../lab/writer.ts'
import { quorateProcess } from './cli-process.ts'
import { eventually } from './until.ts'

/** Waits until the audit log shows a run as finished, and returns the report that `quorate audit report` prints. */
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

/** Checks that the outage seen by a client is within the bounds given in a report. */
export function expectOutage(
  { recovery }: Report,
  { longestGapAtMs: stoppedMs, longestGapMs }: WriterStats,
): void {
  const { stopped, resumed } = recovery ?? {}
  const resumedMs = stoppedMs + longestGapMs
  expect(stoppedMs).toBeGreaterThanOrEqual(stopped?.earliestMs ?? NaN)
  expect(stoppedMs).toBeLessThanOrEqual(stopped?.latestMs ?? NaN)
  expect(resumedMs).toBeGreaterThanOrEqual(resumed?.earliestMs ?? NaN)
  expect(resumedMs).toBeLessThanOrEqual((resumed?.latestMs ?? NaN) + clientLagMs)
  // The upper bound is only useful if it is tight.
  expect(resumed?.latestMs).toBeLessThan(resumedMs + 2 * clientLagMs)
}
