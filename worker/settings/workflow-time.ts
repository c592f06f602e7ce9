import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'

/**
 * Worker option that sets the time limit for a workflow task. The default of 5 s is too short after a restart on a busy
 * machine, and Node crashes when it interrupts a workflow. The option is undocumented in the SDK, so a test covers it.
 * Source: nodejs/node#38503; Temporal's TypeScript SDK, `WorkerOptionsWithDefaults`.
 */
export const workflowTime = { isolateExecutionTimeout: workflowTaskTimeout } as const
