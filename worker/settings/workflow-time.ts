import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'

/**
 * The time for a task of a workflow, as an option of the worker. Its default of 5 s is too short after a restart on a busy
 * machine, and Node crashes when it interrupts a workflow. The SDK does not document this option, so a test holds it.
 * Source: nodejs/node#38503; Temporal's TypeScript SDK, `WorkerOptionsWithDefaults`.
 */
export const workflowTime = { isolateExecutionTimeout: workflowTaskTimeout } as const
