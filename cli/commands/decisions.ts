import type { DownMember } from '../../dsl/inventory/down-members.ts'
import { NoSuchRun } from '../../client/errors.ts'
import { defined } from '../../dsl/util/json.ts'
import type { UpdateName } from '../../workflows/contract/ports.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'
import { type Command, type FlagSpecs, type Invocation, UsageError, exitCodes } from '../command.ts'
import { withConnection } from '../connection.ts'
import { currentUser } from '../identity.ts'
import { runHelp, watchToEnd } from '../follow-run.ts'
import { plainLine } from '../view/terminal.ts'
import { shortId } from '../view/short-id.ts'
import { invalidValue } from '../flag-values.ts'

const comments = {
  comment: { short: 'm', value: 'TEXT', help: 'the reason, for the audit log' },
  reason: { short: 'r', value: 'TEXT', help: 'same as --comment' },
}
const answer = {
  ...comments,
  step: { value: 'STEP', help: 'decide only if the run is waiting at this step' },
  ask: { value: 'N', help: 'decide only if the run is waiting on question N' },
}
const type = { value: 'TEXT', help: 'the text that the run asks you to type' }
const unsigned = { value: 'N', help: "as the worker's owner, confirm the unsigned decision with this number" }
const value = { value: 'VALUE', help: 'the answer; if omitted, the default is used' }
const emergency = {
  help: 'approve as the sole approver, if the policy allows you to; requires --comment and notifies everyone',
}
const reload = { help: 'read the runbook again, show the difference, and ask whether to go on with it' }
const yes = { short: 'y', help: 'with --reload, go on without asking' }
const details = `${runHelp}

A decision that is sent twice changes nothing, and reports the first. With --ask, it applies only to that question. Otherwise it
applies to the current question, unless it repeats your last decision and no command has shown you that question yet.
The decision is recorded under $QUORATE_BY, or USER@MACHINE by default. \`quorate show\` lists all decisions.

The command signs as the owner of this machine's worker, if it can read that key. A policy can require a personal
key instead: set QUORATE_KEY=FILE (see \`quorate key\`).

If the command has to start the servers for a local run, it follows the run like \`quorate watch\` and exits with the same code.`

/** The CLI sends any decision. The run itself rejects those that it is not currently offering. */
export const decisions: readonly Command[] = [
  decision('approve', 'approve a pending request', { ...answer, emergency }),
  decision('reject', 'reject a pending request; the step fails with your comment', answer),
  decision('confirm', 'confirm a manual step, an unsigned start or an unsigned decision', {
    ...answer,
    type,
    decision: unsigned,
  }),
  decision('answer', 'provide a value a run asks for', { ...answer, value }),
  decision('retry', 'retry the failed step, or go on with a corrected runbook', { ...answer, reload, yes }),
  decision('skip', 'continue without the failed step', answer),
  decision('rollback', 'undo the steps of a run, newest first', answer),
  decision('abort', 'stop a run and leave everything as is', answer),
  decision('pause', 'pause a run before its next step', comments),
  decision('resume', 'continue a paused run', comments),
]

export const cancel: Command = {
  name: 'cancel',
  usage: '[RUN]',
  summary: 'stop a run before its next step, without rollback',
  details,
  positionals: { min: 0, max: 1 },
  run: (invocation) =>
    withConnection(invocation, async (connection, stack) => {
      const { findRun, summarizeRun } = await import('../../client/run.ts')
      const { cancelRun } = await import('../../client/decide.ts')
      const id = await findRun(connection, invocation.positionals[0])
      const { hadEnded } = await cancelRun(connection, id, currentUser(invocation.environment))
      const { down = [] } = (await summarizeRun(connection, id)) ?? {}
      const message = hadEnded ? 'The run had already ended.' : 'The run will stop before its next step.'
      const said = `${await leftDownWarning(down, hadEnded)}${message} quorate watch ${shortId(id)}`
      invocation.print({ id, message, ...(down.length > 0 && { down }) }, said)
      return stack?.owns ? watchToEnd(connection, id, invocation) : exitCodes.done
    }),
}

/** Returns a line on the members that a run leaves down by stopping now, or "". */
async function leftDownWarning(down: readonly DownMember[] | undefined, hasEnded: boolean): Promise<string> {
  if (!down?.length) return ''
  const { downText, inspectionAdvice } = await import('../../views/run/headline.ts')
  return `${plainLine(`${downText(down, hasEnded)} Nothing is undone. ${inspectionAdvice(down)}`)}\n`
}

function decision(name: UpdateName, summary: string, flags: FlagSpecs): Command {
  return {
    name,
    usage: `[RUN]${flags['type'] === undefined ? '' : ' [--type TEXT]'}${flags['value'] === undefined ? '' : ' [--value VALUE]'} [--comment TEXT]`,
    summary,
    details,
    flags,
    positionals: { min: 0, max: 1 },
    run: (invocation) =>
      withConnection(invocation, async (connection, stack) => {
        const { positionals, print, environment } = invocation
        const { findRun, findRunToWatch } = await import('../../client/run.ts')
        const { wasShown } = await import('../shown-questions.ts')
        const { awaitStatus } = await import('../../client/watch-run.ts')
        const { boundTo, confirmDecision, decide, findRepetition } = await import('../../client/decide.ts')
        // The first decision may have ended the run.
        const id = await findRun(connection, positionals[0]).catch((error: unknown) =>
          error instanceof NoSuchRun ? findRunToWatch(connection, positionals[0]) : Promise.reject(error),
        )
        const status = await awaitStatus(connection, id)
        const held = heldNumber(invocation)
        const { ask: current, ...question } = boundTo(status)
        const given = { ...argumentOf(invocation), by: currentUser(environment), door: 'cli' }
        const waiting = status?.view.waiting
        const mayRepeat =
          status && (current ?? 0) > 1 && given.ask === undefined && !wasShown(environment, status)
        const repetition = mayRepeat && (await findRepetition(connection, id, name, given, waiting))
        // Without the question's number, the run reports a repetition. A policy can also require users to pass it.
        const seen =
          flags['step'] === undefined
            ? { hash: question.hash }
            : {
                ...question,
                ...(repetition && { step: undefined }),
                ask: waiting?.needsAsk || repetition ? undefined : current,
              }
        const argument = { ...defined(seen), ...given }
        const sinceMs = Date.now()
        const accepted = await (held === undefined
          ? decide(connection, id, name, argument)
          : confirmDecision(connection, id, status, { number: held, by: argument.by, door: 'cli' }))
        if (invocation.flags.on('reload') && !accepted.first) {
          const { reviewReload } = await import('../review-reload.ts')
          const code = await reviewReload(connection, id, accepted, { ...invocation, argument })
          if (code !== exitCodes.done) return code
        } else {
          const warning = name === 'abort' ? await leftDownWarning(status?.down, Boolean(accepted.first)) : ''
          print({ id, ...accepted }, `${warning}${accepted.message}`)
        }
        return stack?.owns ? watchToEnd(connection, id, { ...invocation, sinceMs }) : exitCodes.done
      }),
  }
}

function heldNumber({ flags }: Invocation): number | undefined {
  const number = flags.text('decision')
  if (number === undefined) return undefined
  if (!/^\d{1,6}$/.test(number))
    throw invalidValue('--decision', number, 'the number of a decision, as printed by `quorate show`')
  const other = ['ask', 'step', 'type', 'comment', 'reason'].find((name) => flags.text(name) !== undefined)
  if (other !== undefined)
    throw new UsageError(`--decision confirms a decision as it was sent. Omit --${other}.`)
  return Number(number)
}

function argumentOf({ flags }: Invocation): UpdateArgument {
  const number = flags.text('ask')
  if (number !== undefined && !/^\d{1,6}$/.test(number))
    throw invalidValue('--ask', number, 'a question number, as printed by `quorate show`')
  if (flags.on('yes') && !flags.on('reload')) throw new UsageError('--yes applies only with --reload.')
  // An empty variable in a script must not silently select the default.
  if (flags.text('value') === '') throw new UsageError('--value is empty. Omit it to use the default.')
  return defined({
    comment: flags.text('comment') ?? flags.text('reason'),
    step: flags.text('step'),
    ask: number === undefined ? undefined : Number(number),
    typed: flags.text('type'),
    value: flags.text('value'),
    emergency: flags.on('emergency') || undefined,
    reload: flags.on('reload') || undefined,
  })
}
