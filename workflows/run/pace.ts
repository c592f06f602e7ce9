import { sleep, workflowInfo } from '@temporalio/workflow'

/** The SDK takes a stack trace for every promise, so a step that waits for nothing still costs about 2 ms. */
const stepsInTask = 200

/**
 * Returns the port `breathe`. All workflows of a worker share one thread, so a task that has gone through many steps
 * ends with a timer. The length of the history tells tasks apart, and is the same in a replay.
 * Source: https://typescript.temporal.io/api/interfaces/workflow.WorkflowInfo#historylength.
 */
export function pacer(): () => Promise<void> | undefined {
  let task = 0
  let steps = 0
  let pause: Promise<void> | undefined
  return () => {
    const { historyLength } = workflowInfo()
    if (historyLength !== task) [task, steps, pause] = [historyLength, 0, undefined]
    if (++steps > stepsInTask) pause ??= sleep(1, { summary: 'let other runs go on' })
    return pause
  }
}
