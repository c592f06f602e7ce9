/**
 * The workflow task timeout in milliseconds, used by both the server and the worker. The server's default of 10 s is
 * too short to replay a whole history on a busy machine. This is also the maximum delay after a worker dies in the
 * middle of a task. Source: https://docs.temporal.io/encyclopedia/detecting-workflow-failures.
 */
export const workflowTaskTimeout = 30_000
