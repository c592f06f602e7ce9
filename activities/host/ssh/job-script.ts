import { shellScript, inShell } from '../../common/shell-script.ts'

/**
 * The shell side of remote jobs, written in POSIX sh using only tools common to Linux, busybox and macOS.
 *
 * Files on the host, with modes 0700 and 0600:
 *   WORKDIR/jobs/KEY/host       a symlink to `@NAME`, the first host to use KEY; another inventory host on the same
 *                               machine uses WORKDIR/jobs/KEY@NAME/
 *   WORKDIR/jobs/KEY/started    one line per start, append-only: `N TIME PID`
 *   WORKDIR/jobs/KEY/N/         the directory of try N; the process that creates it runs the command
 *     job.json                  the request, with long words shortened; the audit log has them in full
 *     pid                       `PID STAMP` of the runner; the stamp detects a reused PID
 *     stdin, out, err           the streams; the waiter turns the middle of a long output into a hole
 *     out.hole, err.hole        the position at which that hole ends
 *     out.cut, err.cut          on a host without holes, the number of bytes dropped from the start
 *     code                      `CODE CLAIMED ENDED` (times in seconds since 1970), renamed into place at the end; its
 *                               disk space is reserved at the start, because the command may fill the disk
 *     reported                  the failure was reported to the caller: the next call starts try N+1
 */

export const findJobFunction = shellScript('host/ssh/find-job-function.sh')

/** Defines `flush`. */
export const flushFunction = shellScript('host/files/flush-function.sh')

export const runnerScript = shellScript('host/ssh/job-runner.sh')

export const waiterScript = shellScript('host/ssh/job-waiter.sh')

/** Returns the argv that marks a try's failure as reported. On a full disk the marker file is empty. */
export const markReported = (dir: string, attempt: string): readonly string[] =>
  inShell('reported', reportScript, dir, attempt)

const reportScript = String.raw`${flushFunction}
umask 077
printf '%s\n' "$2" >"$1/reported.$$"
flush "$1/reported.$$"
mv "$1/reported.$$" "$1/reported" && flush "$1"`
