// Workflows with no Quorate code, used to measure Temporal's own overhead.
import { proxyActivities, sleep } from '@temporalio/workflow'

const { nothing, look } = proxyActivities<Record<'nothing' | 'look', () => Promise<void>>>({
  startToCloseTimeout: '1m',
})

export async function bareLooks(steps: number): Promise<void> {
  for (let step = 0; step < steps; step++) await look()
}

export async function bare(steps: number, waitMs: number): Promise<void> {
  for (let step = 0; step < steps; step++) await nothing()
  if (waitMs > 0) await sleep(waitMs)
}
