/**
 * The time that one task of a workflow may take, in milliseconds, for the server and for the worker. A task may have to
 * replay a whole history on a busy machine, and the server's default is 10 s. It is also the longest wait after a worker
 * has died in the middle of a task. Source: https://docs.temporal.io/encyclopedia/detecting-workflow-failures.
 */
export const workflowTaskTimeout = 30_000
