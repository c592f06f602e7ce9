/** The exit codes of all commands. */
export const exitCodes = {
  done: 0,
  /** The run failed, was rolled back, aborted or cancelled, or the command itself failed. */
  failed: 1,
  /** The usage or an input is invalid. Nothing was started or changed. */
  usage: 2,
  /** The run is waiting for a decision. */
  waiting: 3,
  /** Temporal or a worker is not responding. */
  unreachable: 4,
  /** Another run holds the cluster's lock. */
  locked: 5,
  /** Interrupted by Ctrl-C. Shells use the same code. */
  interrupted: 130,
} as const

export type ExitCode = (typeof exitCodes)[keyof typeof exitCodes]
