import type { UpdateName } from '../../workflows/contract/ports.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'
import { type Command, type FlagSpec, type Invocation, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { whoAsks } from '../identity.ts'
import { exitCodes } from '../exit-codes.ts'
import { runHelp, watchToEnd } from '../follow-run.ts'
import { shortId } from '../view/short-id.ts'

const comment: FlagSpec = { type: 'string', short: 'm', value: 'TEXT', help: 'the reason, for the record' }
const reason: FlagSpec = { type: 'string', short: 'r', value: 'TEXT', help: 'the same as --comment' }
const step: FlagSpec = { type: 'string', value: 'STEP', help: 'decide only if the run waits at this step' }
const ask: FlagSpec = { type: 'string', value: 'N', help: 'decide only if the run waits with this question' }
const typed: FlagSpec = { type: 'string', value: 'TEXT', help: 'the text that the run asks you to type' }
const value: FlagSpec = {
  type: 'string',
  value: 'VALUE',
  help: 'the answer; without it, the default of the question',
}
const emergency: FlagSpec = {
  type: 'boolean',
  help: 'approve alone, if the policy gives you that role; needs --comment, and notifies everybody',
}
const details = `${runHelp}

With --ask the decision answers only that question, so repeating the command is safe. Otherwise it answers the current
one. It is recorded under $QUORATE_BY, else USER@MACHINE. \`quorate show\` lists all decisions.

QUORATE_KEY=FILE signs it, which some policies require (see \`quorate key\`).

If the command has to start the servers of a local run, it follows the run as \`quorate watch\` does, with its exit code.`

const answer = { comment, reason, step, ask }

/** The command line sends every decision. The run itself refuses those that it does not offer. */
export const decisions: readonly Command[] = [
  decision('approve', 'approve what a run asks for', { ...answer, emergency }),
  decision('reject', 'reject what a run asks for; its step fails with your comment', answer),
  decision('confirm', 'confirm that the manual work is done, or that a request may start', {
    ...answer,
    type: typed,
  }),
  decision('answer', 'give the value that a run asks for', { ...answer, value }),
  decision('retry', 'retry the failed step', answer),
  decision('skip', 'continue without the failed step', answer),
  decision('rollback', 'undo the steps of a run, newest first', answer),
  decision('abort', 'end a run and leave everything as it is', answer),
  decision('pause', 'pause a run before its next step', { comment, reason }),
  decision('resume', 'continue a paused run', { comment, reason }),
]

export const cancel: Command = {
  name: 'cancel',
  usage: '[RUN]',
  summary: 'end a run before its next step, without a rollback',
  details,
  flags: {},
  positionals: { min: 0, max: 1 },
  run: (invocation) =>
    withConnection(invocation, async (connection, stack) => {
      const { findRun } = await import('../../client/run.ts')
      const { cancelRun } = await import('../../client/decide.ts')
      const id = await findRun(connection, invocation.positionals[0])
      await cancelRun(connection, id, whoAsks(invocation.environment))
      const message = 'The run ends before its next step.'
      invocation.terminal.out(
        invocation.flags.on('json')
          ? JSON.stringify({ id, message })
          : `${message} quorate watch ${shortId(id)}`,
      )
      return stack?.owns ? watchToEnd(connection, id, invocation) : exitCodes.done
    }),
}

function decision(name: UpdateName, summary: string, flags: Command['flags']): Command {
  return {
    name,
    usage: `[RUN]${flags['type'] === undefined ? '' : ' [--type TEXT]'}${flags['value'] === undefined ? '' : ' [--value VALUE]'} [--comment TEXT]`,
    summary,
    details,
    flags,
    positionals: { min: 0, max: 1 },
    run: (invocation) =>
      withConnection(invocation, async (connection, stack) => {
        const { positionals, terminal, environment } = invocation
        const { describeRun, findRun } = await import('../../client/run.ts')
        const { boundTo, decide } = await import('../../client/decide.ts')
        const id = await findRun(connection, positionals[0])
        const { status } = await describeRun(connection, id)
        const { ask: current, ...question } = boundTo(status)
        // The person has not necessarily seen the current question, so a policy may demand its number from them.
        const seen =
          flags['step'] === undefined
            ? { hash: question.hash }
            : { ...question, ask: status?.view.waiting?.needsAsk ? undefined : current }
        const argument = {
          ...withoutMissing({ ...seen, ...argumentOf(invocation) }),
          by: whoAsks(environment),
          door: 'cli',
        }
        const accepted = await decide(connection, id, name, argument, { sign: connection.keys?.().key })
        terminal.out(invocation.flags.on('json') ? JSON.stringify({ id, ...accepted }) : accepted.message)
        return stack?.owns ? watchToEnd(connection, id, invocation) : exitCodes.done
      }),
  }
}

function argumentOf({ flags }: Invocation): UpdateArgument {
  const number = flags.text('ask')
  if (number !== undefined && !/^\d{1,6}$/.test(number))
    throw new UsageError(
      `--ask is "${number}", but must be the number of a question. \`quorate show\` prints it.`,
    )
  // An empty variable of a script must not choose the default.
  if (flags.text('value') === '')
    throw new UsageError('--value is empty. To answer with the default, leave it out.')
  return withoutMissing({
    comment: flags.text('comment') ?? flags.text('reason'),
    step: flags.text('step'),
    ask: number === undefined ? undefined : Number(number),
    typed: flags.text('type'),
    value: flags.text('value'),
    emergency: flags.on('emergency') || undefined,
  })
}

type Maybe<Value> = { readonly [Key in keyof Value]?: Value[Key] | undefined }

const withoutMissing = (argument: Maybe<UpdateArgument>): UpdateArgument =>
  Object.fromEntries(Object.entries(argument).filter(([, value]) => value !== undefined))
