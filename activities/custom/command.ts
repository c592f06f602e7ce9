import { WrongResult } from '../../dsl/program/returned.ts'
import type { Json } from '../../dsl/util/json.ts'
import type { OnPrint } from '../common/output-piece.ts'
import { inShell, shellScript } from '../common/shell-script.ts'
import type { ActionContext, OutputSource } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../common/failure.ts'
import { endOfStdout } from '../host/ssh/cut-output.ts'
import { JobFailed } from '../host/ssh/job.ts'
import type { RemoteCommand, Exited } from '../host/ssh/remote-host.ts'
import { type EarlyStop, killedBySigpipe, stopAdvice } from './script-command.ts'
import { withoutSecrets, withRedaction } from '../common/redact/leaving.ts'
import { redactedEnd, secrets } from '../common/redact/secrets.ts'

/** A user-defined command. */
export interface CustomCommand {
  readonly host: string
  readonly command: RemoteCommand
  /** The meaning of each exit code. By default, 0 means `done` and any other code means `failed`. */
  readonly exitCodes: Readonly<Record<string, 'done' | 'failed' | 'refused'>>
  /** See `CommandLine`. */
  readonly stopsEarly?: EarlyStop | undefined
  /** Parses the output. Throws `WrongResult`. */
  readonly read: (output: string) => Json
  /** Returns the result for an output that is too long to parse, given its end. Without this, such an output is an error. */
  readonly readEnd?: ((end: string) => Json) | undefined
}

interface Result {
  readonly exitCode: number
  readonly returned: Json
}

/** Runs a read-only command. */
export async function runReading(asked: CustomCommand, context: ActionContext): Promise<Result> {
  return resultOf(asked, await look(asked, context))
}

/** Runs a read-only command. Returns its result if it exits with code 0, otherwise undefined. */
export async function runIfCheckPasses(
  asked: CustomCommand,
  context: ActionContext,
): Promise<Result | undefined> {
  const ended = await look(asked, context)
  // A check that was cut off says nothing about whether the change is needed.
  const isCutOff = asked.stopsEarly && ended.code === killedBySigpipe
  return ended.code === 0 || isCutOff ? resultOf(asked, ended) : undefined
}

const look = ({ host, command }: CustomCommand, context: ActionContext): Promise<Exited> =>
  withOutputShown(context, { host, received: command.received }, (onPrint) =>
    context.host(host).exec({
      ...command,
      onPrint,
      reads: true,
      privileged: true,
      keepsEnd: true,
      timeoutMs: context.timeoutMs,
    }),
  )

/** Runs a command, and adds what it prints to the log of its step, if it has one. */
export const withOutputShown = <Ended>(
  { showOutput }: ActionContext,
  source: OutputSource,
  run: (onPrint?: OnPrint) => Promise<Ended>,
): Promise<Ended> => (showOutput ? showOutput(source, run) : run())

/** Runs a command only once, even if the connection or the worker fails partway through. */
export async function runChanging(asked: CustomCommand, context: ActionContext): Promise<Result> {
  const { argv, ...command } = asked.command
  const limited = {
    shown: argv,
    ...command,
    argv: ['timeout', ...limitsOf(context.timeoutMs), ...keepingOutput(argv)],
  }
  const { signal } = context
  const redactor = secrets.including(command.received)
  const job = withOutputShown(context, { host: asked.host, received: command.received }, (onPrint) =>
    context.host(asked.host).job(jobKey(context), { ...limited, onPrint }, { signal }),
  )
  const ended = await job.catch((error: unknown) => {
    if (error instanceof JobFailed) return error.printed
    throw withoutSecrets(error, redactor)
  })
  if (ended.code === timedOut)
    throw new ActionError(
      `The command on ${asked.host} timed out and was killed. Increase the timeout of the step.${redactor.text(saidBy(ended))}`,
    )
  return resultOf(asked, ended)
}

const withPipes = shellScript('custom/with-pipes.sh')

/**
 * A job prints to files, and `>/dev/stderr` opens such a file again and empties it. Source: proc_pid_fd(5). Other
 * commands get no pipes, because a daemon that one starts would hold them open.
 */
const keepingOutput = (argv: readonly string[]): readonly string[] =>
  argv.some((word) => /\/(dev\/std(out|err)|(dev|proc\/self)\/fd\/[12])\b/.test(word))
    ? inShell('pipes', withPipes, ...argv)
    : argv

/** The exit code of timeout(1) when it kills the command. */
const timedOut = 124

/**
 * Returns the arguments for timeout(1). The command is stopped before the step times out, so that its outcome is known.
 * Uses whole seconds, because only GNU timeout accepts fractions.
 */
function limitsOf(timeoutMs: number): readonly string[] {
  const seconds = Math.max(1, Math.floor((timeoutMs * 0.9) / 1000))
  return ['-k', String(Math.max(1, Math.floor(seconds / 20))), String(seconds)]
}

/** Returns a command's result. Throws if the exit code does not mean `done` or the output cannot be parsed. */
export const resultOf = (asked: CustomCommand, ended: Exited): Promise<Result> =>
  withRedaction(async () => judgeEnd(asked, ended), secrets.including(asked.command.received))

function judgeEnd(asked: CustomCommand, ended: Exited): Result {
  const { host, exitCodes, stopsEarly } = asked
  const { code } = ended
  const meaning = exitCodes[String(code)] ?? (code === 0 ? 'done' : 'failed')
  if (meaning === 'done') return { exitCode: code, returned: returnedBy(asked, ended) }
  const message = `The command on ${host} exited with code ${code}.${saidBy(ended)}`
  const advice = stopsEarly && stopAdvice(code, stopsEarly)
  throw meaning === 'refused'
    ? new RefusedError(message, { precondition: 'other-side-agrees' })
    : new ActionError(advice ? `${message.trimEnd()}\n${advice}` : message)
}

const saidBy = (ended: Exited): string => {
  const said = redactedEnd(ended.stderr.trim() || endOfStdout(ended), 2000)
  return said === '' ? '' : ` Output: ${said}`
}

function returnedBy({ host, read, readEnd }: CustomCommand, ended: Exited): Json {
  return parseResult(`The command on ${host} finished, but its output is invalid`, () => {
    if (ended.cutStdout === undefined) return read(ended.stdout)
    if (readEnd) return readEnd(ended.cutStdout)
    throw new WrongResult('it is larger than 1 MiB')
  })
}

/** Parses the result of something that has already run, so an invalid result leaves the outcome unknown. */
export function parseResult(problem: string, parse: () => Json): Json {
  try {
    return parse()
  } catch (error) {
    throw error instanceof WrongResult ? new UnknownOutcomeError(`${problem}: ${error.message}.`) : error
  }
}
