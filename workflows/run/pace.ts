import { sleep, workflowInfo } from '@temporalio/workflow'

/** Steps per workflow task before yielding. Each costs about 2 ms, as the SDK captures a stack trace per promise. */
const stepsInTask = 200

/**
 * Creates the `breathe` port. All workflows on a worker share one thread, so a task that has processed many steps
 * yields with a timer. Tasks are distinguished by the history length, which is the same on replay.
 * Source: https://typescript.temporal.io/api/interfaces/workflow.WorkflowInfo#historylength.
 */
export function pacer(): () => Promise<void> | undefined {
  let task = 0
  let steps = 0
  let pause: Promise<void> | undefined
  return () => {
    const { historyLength } = workflowInfo()
    if (historyLength !== task) [task, steps, pause] = [historyLength, 0, undefined]
    if (++steps > stepsInTask) pause ??= sleep(1, { summary: 'yield to other runs' })
    return pause
  }
}
