import { WrongResult } from '../../dsl/program/returned.ts'
import type { Json } from '../../dsl/util/json.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../common/failure.ts'
import { JobFailed } from '../host/ssh/job.ts'
import type { RemoteCommand, Exited } from '../host/ssh/remote-host.ts'
import { redactedEnd } from '../common/redact/secrets.ts'

/** A command of a user. */
export interface OwnCommand {
  readonly host: string
  readonly command: RemoteCommand
  /** The meaning of exit codes. By default 0 means `done`, and all others `failed`. */
  readonly exitCodes: Readonly<Record<string, 'done' | 'failed' | 'refused'>>
  /** Reads the output. Throws `WrongResult`. */
  readonly read: (output: string) => Json
}

interface Result {
  readonly exitCode: number
  readonly returned: Json
}

/** Runs a command that changes nothing. */
export async function runReading(asked: OwnCommand, context: ActionContext): Promise<Result> {
  return resultOf(asked, await look(asked, context))
}

/** Returns the result of a command that changes nothing if it ends with exit code 0, else undefined. */
export async function runLook(asked: OwnCommand, context: ActionContext): Promise<Result | undefined> {
  const ended = await look(asked, context)
  return ended.code === 0 ? resultOf(asked, ended) : undefined
}

const look = ({ host, command }: OwnCommand, context: ActionContext): Promise<Exited> =>
  context.host(host).exec({ ...command, reads: true, privileged: true, timeoutMs: context.timeoutMs })

/** Runs a command once, also if the connection or the worker fails in the middle. */
export async function runChanging(asked: OwnCommand, context: ActionContext): Promise<Result> {
  const { argv, ...command } = asked.command
  const limited = { shown: argv, ...command, argv: ['timeout', ...limitsOf(context.timeoutMs), ...argv] }
  const { signal } = context
  const job = context.host(asked.host).job(jobKey(context), limited, { signal })
  const ended = await job.catch((error: unknown) => {
    if (error instanceof JobFailed) return { ...error.printed, code: error.code }
    throw error
  })
  if (ended.code === timedOut)
    throw new ActionError(
      `The command on ${asked.host} did not end in time and was killed. Give the step a longer timeout.${saidBy(ended)}`,
    )
  return resultOf(asked, ended)
}

/** The exit code of timeout(1) for a command that it has killed. */
const timedOut = 124

/**
 * The arguments of timeout(1). The command ends before the step times out, so that its outcome is known. Only GNU's
 * takes fractions of a second.
 */
function limitsOf(timeoutMs: number): readonly string[] {
  const seconds = Math.max(1, Math.floor((timeoutMs * 0.9) / 1000))
  return ['-k', String(Math.max(1, Math.floor(seconds / 20))), String(seconds)]
}

type Ended = Pick<Exited, 'code' | 'stdout' | 'stderr'>

/** Throws if the exit code does not mean `done`, or the output cannot be read. */
export function resultOf({ host, exitCodes, read }: Omit<OwnCommand, 'command'>, ended: Ended): Result {
  const { code, stdout } = ended
  const meaning = exitCodes[String(code)] ?? (code === 0 ? 'done' : 'failed')
  if (meaning === 'done') return { exitCode: code, returned: returnedBy(host, read, stdout) }
  const message = `The command on ${host} ended with exit code ${code}.${saidBy(ended)}`
  throw meaning === 'refused'
    ? new RefusedError(message, { precondition: 'other-side-agrees' })
    : new ActionError(message)
}

const saidBy = ({ stdout, stderr }: Ended): string => {
  const said = redactedEnd(stderr.trim() || stdout, 2000)
  return said === '' ? '' : ` It said: ${said}`
}

/** The host sends no more of a command's output than this. */
const longestOutput = 1_048_576

/** The command has run by now, so a wrong output leaves open whether it did what it should. */
function returnedBy(host: string, read: OwnCommand['read'], stdout: string): Json {
  try {
    if (Buffer.byteLength(stdout) >= longestOutput) throw new WrongResult('it is longer than 1 MiB')
    return read(stdout)
  } catch (error) {
    if (!(error instanceof WrongResult)) throw error
    throw new UnknownOutcomeError(
      `The command on ${host} has ended, but its output cannot be used: ${error.message}.`,
    )
  }
}
