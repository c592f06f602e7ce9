// Workflows whose activity does nothing. They show the time that Temporal itself needs.
import { proxyActivities, sleep } from '@temporalio/workflow'

const { nothing } = proxyActivities<{ readonly nothing: () => Promise<void> }>({ startToCloseTimeout: '1m' })

export async function bare(steps: number, waitMs: number): Promise<void> {
  for (let step = 0; step < steps; step++) await nothing()
  if (waitMs > 0) await sleep(waitMs)
}
