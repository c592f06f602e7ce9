import { ActionError } from '../../common/failure.ts'
import type { Exited } from './remote-host.ts'

/** How much of the end of a stream is kept where the whole is not: for stderr, for jobs and for the audit log. */
export const tailBytes = 1024 * 1024

/** The longest stdout that a command can return. */
export const longestStdout = 64 * 1024 * 1024

/** A command was killed because it printed more than `longestStdout`. */
export class OutputTooLong extends ActionError {
  constructor(host: string) {
    super(`A command on ${host} printed more than 64 MiB and was killed. Its output was not used.`)
  }
}

/** Returns the result of a command whose stdout has lost its start. */
export const withCutStdout = (host: string, code: number, cutStdout: string, stderr: string): Exited => ({
  code,
  stderr,
  cutStdout,
  get stdout(): string {
    throw new ActionError(`A command on ${host} printed 1 MiB or more, and only the end of that was kept.`)
  },
})

/** Returns the stdout of a command, or the end of it. For messages and progress, not for parsing. */
export const endOfStdout = (exited: Exited): string => exited.cutStdout ?? exited.stdout
